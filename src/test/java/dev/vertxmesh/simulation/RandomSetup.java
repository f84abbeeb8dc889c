package dev.vertxmesh.simulation;

import java.util.List;

/**
 * Starts three hosts, perhaps an application, a proc mesh and one or two actor meshes, with random
 * properties. Some clusters have only one host until their meshes run.
 */
final class RandomSetup {

  private static final List<String> HOSTS = List.of("a", "b", "c");

  private final World world;
  private final Timeline timeline;
  private final long leaseMillis;
  private final boolean persistent;
  private final boolean singleton;

  RandomSetup(World world, boolean singleton) {
    this.singleton = singleton;
    this.world = world;
    this.timeline = world.timeline;
    this.persistent = timeline.chance(0.5);
    this.leaseMillis = timeline.chance(0.1) ? 60_000 : timeline.pick(List.of(20_000, 30_000));
  }

  void apply() {
    HOSTS.forEach(name -> limit(world.machine(name)));
    boolean grows = timeline.chance(0.2);
    (grows ? HOSTS.subList(0, 1) : HOSTS).forEach(world::start);
    if (timeline.chance(0.25)) {
      world.startApplication();
    }
    if (singleton) {
      spawn(Spec.pool(0).with("replicas", 1).fastFailover().forever());
      spawn(Spec.actors("shop").forever());
    } else {
      spawnMeshes(grows);
    }
    world.snapshots.take();
    HOSTS.stream().filter(name -> world.host(name) == null).forEach(world::start);
  }

  private void spawnMeshes(boolean grows) {
    boolean allStartFirst = timeline.chance(0.2);
    Spec pool = grows ? Spec.pool(0).with("replicas", timeline.random.nextInt(2, 4)) : pool();
    spawn(allStartFirst && timeline.chance(0.5) ? pool.startFirst() : pool);
    spawn(actors("shop", allStartFirst || timeline.chance(0.15)));
    if (timeline.chance(0.3)) {
      spawn(actors("cart", allStartFirst));
    }
  }

  private void limit(Machine machine) {
    if (timeline.chance(0.1)) {
      machine.capacity = timeline.random.nextInt(3, 5);
      world.history.step("host " + machine + " has room for " + machine.capacity + " procs");
    }
    if (timeline.chance(0.1)) {
      machine.hasVariable = false;
      world.history.step("host " + machine + " lacks the variable");
    }
    if (timeline.chance(0.1)) {
      Version missing = Version.good(timeline.random.nextInt(2, 4));
      machine.removeEntry(missing);
      world.history.step("host " + machine + " lacks the class path entry " + missing);
    }
  }

  private Spec pool() {
    int size = timeline.random.nextInt(2, 4);
    Spec pool =
        switch (timeline.random.nextInt(4)) {
          case 0 -> Spec.pool(1).each("procs", size);
          case 1 -> Spec.pool(0).with("replicas", size);
          default -> Spec.pool(size);
        };
    return timeline.chance(0.25) ? pool.fastFailover() : pool;
  }

  private Spec actors(String mesh, boolean startFirst) {
    Spec actors = Spec.actors(mesh);
    if (startFirst) {
      actors.startFirst();
    }
    if (timeline.chance(0.25)) {
      actors.each("actors", 2);
    }
    return timeline.chance(0.15) ? actors.without("restart") : actors;
  }

  private void spawn(Spec spec) {
    world.spawn(
        timeline.pick(world.hosts()).machine.name,
        (persistent ? spec.persistent() : spec).with("lease-ms", leaseMillis));
  }
}
