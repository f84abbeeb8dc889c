package dev.vertxmesh.simulation;

import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.AsyncResult;
import java.time.Duration;
import java.util.List;

/** A proc mesh and an actor mesh whose controllers exit with their node. Checks invariant 10. */
final class OwnedMeshes {

  private static final List<String> NAMES = List.of(Spec.POOL, "shop");
  private static final Duration CLEAN_UP = Duration.ofMinutes(4);

  private final World world;
  private final Timeline timeline;
  private final Host owner;
  private final long leaseMillis;

  OwnedMeshes(World world) {
    this.world = world;
    this.timeline = world.timeline;
    this.owner = timeline.pick(world.hosts());
    this.leaseMillis = timeline.pick(List.of(6_000, 20_000, 60_000));
    spawnOn(owner);
  }

  private void spawnOn(Host node) {
    for (Spec spec : List.of(Spec.pool(2), Spec.actors("shop"))) {
      spec.ownedBy("owner", 0).with("lease-ms", leaseMillis);
      world.history.step("spawn on " + node + ": " + spec);
      AsyncResult<MeshState> spawned = world.await(node.spawn(spec.build()));
      if (spawned.failed()) {
        throw new Violation(Invariant.ORPHANS, "an owned mesh is not spawned", spawned.cause());
      }
    }
  }

  void disturbMap() {
    switch (timeline.random.nextInt(4)) {
      case 0 -> world.cluster.clearLeases();
      case 1 -> world.cluster.stepWallClock(timeline.between(1_000, 3_600_000));
      case 2 -> world.cluster.stepWallClock(timeline.between(1_000, 3_600_000).negated());
      default -> {
        world.history.step("the calls of mesh.leases hang");
        world.cluster.leasesHang = true;
        timeline.after(timeline.between(1_000, 90_000), () -> world.cluster.leasesHang = false);
      }
    }
  }

  void requireSurvivalOfMapFaults() {
    List<Instance> before = live();
    for (int step = 0; step < 2; step++) {
      disturbMap();
      world.run(timeline.between(0, 2 * leaseMillis));
    }
    boolean reported =
        NAMES.stream()
            .flatMap(name -> world.network.events(name).stream())
            .anyMatch(event -> event.kind() == Kind.CONTROLLER_LOST);
    if (reported || !live().equals(before) || !NAMES.stream().allMatch(this::isListed)) {
      throw new Violation(Invariant.ORPHANS, "a fault of the map harms a healthy mesh", live());
    }
  }

  /** Crashes the node of the controllers, unless a fault has, and spawns both meshes again. */
  void requireCleanUpAfterCrash() {
    world.expectFaults();
    if (owner.jvm.isAlive()) {
      world.faults.crash(owner);
    }
    if (!timeline.runUntil(
        () -> NAMES.stream().noneMatch(this::isListed) && live().isEmpty(), CLEAN_UP)) {
      throw new Violation(Invariant.ORPHANS, "an orphan remains", live());
    }
    world.await("one cluster", world.cluster::isWhole);
    spawnOn(timeline.pick(world.hostsUp()));
  }

  private boolean isListed(String mesh) {
    return world.hostsUp().stream().anyMatch(host -> host.member.side.meshes.get(mesh).isPresent());
  }

  private List<Instance> live() {
    return NAMES.stream().flatMap(name -> world.instances.live(name).stream()).toList();
  }
}
