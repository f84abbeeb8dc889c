package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.LifecycleMessages.FindSuccessors;
import dev.vertxmesh.protocol.LifecycleMessages.Successors;
import dev.vertxmesh.reconciler.Observed.Target;
import dev.vertxmesh.reconciler.Shape;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Answers a proc that holds the inboxes of terminated actors, and asks which of those actors will
 * be restarted on it.
 */
record SuccessorFinder(MeshView mesh, PlanLoop loop, Function<String, Ranks> belongingOn) {

  /**
   * How long a query waits for the report of the termination, because the query may arrive first.
   */
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(1);

  /** For actors that run on the proc of their block. */
  static SuccessorFinder onTargets(MeshView mesh, PlanLoop loop, Supplier<List<Target>> targets) {
    return new SuccessorFinder(
        mesh, loop, proc -> targetedAt(proc, targets.get(), mesh.desired().shape()));
  }

  /** For actors that stay in their JVM unless the reconciler moves them. */
  static SuccessorFinder inPlace(MeshView mesh, PlanLoop loop) {
    return new SuccessorFinder(
        mesh,
        loop,
        proc ->
            mesh.ranks(
                slot ->
                    slot.current().member().name().equals(proc)
                        && (!slot.isMoving() || slot.candidate().isPresent())));
  }

  Future<Successors> find(FindSuccessors query) {
    if (!query.mesh().equals(mesh.scope().mesh()) || query.epoch() != mesh.scope().epoch()) {
      return Future.succeededFuture(new Successors(Ranks.none()));
    }
    return loop.await(any -> !isUnreported(query), REPORT_TIMEOUT)
        .map(reported -> new Successors(expectedOn(query.proc()).intersect(query.ranks())));
  }

  private boolean isUnreported(FindSuccessors query) {
    return mesh.ranks(
            slot -> slot.current().isAlive() && slot.current().incarnation() <= query.incarnation())
        .intersects(query.ranks());
  }

  private Ranks expectedOn(String proc) {
    return mesh.ranks(
            slot ->
                slot.current().isAlive()
                    ? slot.current().member().name().equals(proc)
                    : slot.change().isPresent())
        .intersect(belongingOn.apply(proc));
  }

  private static Ranks targetedAt(String proc, List<Target> all, Shape shape) {
    Ranks.Builder targeted = Ranks.builder();

    for (int block = 0; block < all.size(); block++) {
      if (all.get(block).member().name().equals(proc)) {
        targeted.addAll(shape.block(block));
      }
    }
    return targeted.build();
  }
}
