package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.AsyncResult;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Checks invariants 7 and 8 once the meshes have converged: after a failover each has the desired
 * state that it showed before. No failed command surfaces, and nothing that was shown disappears.
 */
final class Settlement {

  private final World world;
  private final Map<Intent, Optional<MeshState>> shown = new LinkedHashMap<>();

  private Settlement(World world) {
    this.world = world;
  }

  /** Runs {@code failover}, which must leave the cluster recovered, and compares. */
  static void check(World world, Runnable failover) {
    Settlement settlement = new Settlement(world);
    world.intents().forEach(intent -> settlement.shown.put(intent, settlement.state(intent)));
    failover.run();
    Convergence.await(world);
    settlement.shown.forEach(settlement::compare);
  }

  private Optional<MeshState> state(Intent intent) {
    AsyncResult<MeshState> state = world.await(world.operator.state(intent.mesh));
    return Optional.ofNullable(state.result());
  }

  private void compare(Intent intent, Optional<MeshState> before) {
    Optional<MeshState> after = state(intent);
    // A mesh that has ended without quorum is taken over once more, to store its tombstone.
    boolean runs = after.filter(state -> !state.status().isTerminated()).isPresent();
    if (before.isEmpty() && runs && !world.losses.mayInclude(intent)) {
      throw new Violation(Invariant.SETTLED, "a mesh that was gone returns", intent.mesh);
    }
    if (before.isEmpty() || after.isEmpty()) {
      return;
    }
    MeshState.DesiredState old = before.get().desired().orElseThrow();
    long generation = after.get().desired().orElseThrow().generation();
    String detail = intent.mesh + " had generation " + old.generation() + ", and has " + generation;
    if (generation < old.generation()) {
      throw new Violation(Invariant.DURABLE, "a failover loses what was shown", detail);
    }
    // The reconciler itself takes back a scaling that it has been waiting for.
    if (generation > old.generation() + (old.waiting().isEmpty() ? 0 : 1)) {
      throw new Violation(Invariant.SETTLED, "a failover brings a command back", detail);
    }
  }
}
