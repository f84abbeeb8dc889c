package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.simulation.Network.Block;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * An application that owns a stop-first actor mesh, and often its procs. Its JVMs crash, freeze and
 * are cut off, and the next one spawns the same names. Checks invariants 1 and 10.
 */
final class ReturningOwners {

  private static final String SHOP = "shop";
  private static final List<String> SHARED_POOLS = List.of("left", "right");
  private static final Duration CLEAN_UP = Duration.ofMinutes(6);

  private final World world;
  private final Timeline timeline;
  private final Duration lease;
  private final String restart;
  private final boolean ownsProcs;
  private final int replicas;
  private final List<OwnerJvm> owners = new ArrayList<>();

  /**
   * Starts the first owner. Without procs of their own, owners use either of two resident pools.
   */
  ReturningOwners(World world) {
    this.world = world;
    this.timeline = world.timeline;
    this.lease = Duration.ofSeconds(timeline.pick(List.of(20, 60, 120)));
    this.restart = timeline.pick(List.of("never", "on-failure", "always"));
    this.ownsProcs = timeline.chance(0.7);
    this.replicas = timeline.random.nextInt(1, 3);
    world.instances.watch(this::onChange);
    if (!ownsProcs) {
      SHARED_POOLS.forEach(pool -> requireSpawned(world.host("a").spawn(procs(pool).build())));
    }
    requireSpawned(startOwner(world.machine("app1")));
    keepRivalsApart();
  }

  /**
   * Owned meshes have no quorum, so two live owners on different sides of a partition can both run
   * theirs. A replaced owner therefore exits if it may get to a host before its successor.
   */
  private void keepRivalsApart() {
    List<OwnerJvm> alive = owners.stream().filter(owner -> owner.jvm.isAlive()).toList();
    for (int index = 0; index + 1 < alive.size(); index++) {
      OwnerJvm earlier = alive.get(index);
      OwnerJvm later = alive.get(alive.size() - 1);
      if (!hasHostOfFirstCluster(later)
          || world.hostsUp().stream()
              .anyMatch(host -> reaches(earlier, host) && !reaches(later, host))) {
        earlier.crash();
      }
    }
    timeline.after(Duration.ofSeconds(1), this::keepRivalsApart);
  }

  private boolean reaches(OwnerJvm owner, Host host) {
    return world.network.passesMembers(owner.machine, host.machine)
        && world.network.passesMembers(host.machine, owner.machine);
  }

  private boolean hasHostOfFirstCluster(OwnerJvm owner) {
    return world.hostsUp().stream()
        .anyMatch(host -> host.member.side == owner.member.side && host.isInFirstCluster());
  }

  private void onChange(Instance instance, Status before) {
    if (before == Status.NOT_EXIST && instance.isActor) {
      InstanceCheck.requireAlone(world, instance);
    }
  }

  private Spec procs(String name) {
    return Spec.procs(name, 0).with("replicas", replicas);
  }

  private Future<Void> startOwner(Machine machine) {
    OwnerJvm owner = new OwnerJvm(world, machine, "owner" + (owners.size() + 1));
    owners.add(owner);
    if (!hasHostOfFirstCluster(owner)) {
      // A cluster that has formed separately knows nothing of the earlier meshes.
      owner.crash();
      return Future.succeededFuture();
    }
    Spec actors = owned(Spec.actors(SHOP));
    return ownsProcs
        ? owner.spawn(owned(procs(Spec.POOL)), actors)
        : owner.spawn(actors.with("on", timeline.pick(SHARED_POOLS)));
  }

  private Spec owned(Spec spec) {
    return spec.with("lease-ms", lease.toMillis()).with("restart", restart);
  }

  private void requireSpawned(Future<?> spawn) {
    if (world.await(spawn).failed()) {
      throw new Violation(Invariant.ORPHANS, "a mesh is not spawned", spawn.cause());
    }
  }

  private OwnerJvm owner() {
    return owners.get(owners.size() - 1);
  }

  /** Freezes the owner or cuts it off, for so short a time that no lease may expire. */
  void requireSurvivalOfShortAbsence() {
    List<Instance> before = live();
    suspendOwner(timeline.between(1_000, lease.toMillis() / 3), Block.DROP);
    world.run(lease.multipliedBy(2));
    Optional<MeshRecord> listed = world.host("a").member.side.meshes.get(SHOP);
    if (!live().equals(before) || listed.filter(MeshRecord::isRunning).isEmpty()) {
      throw new Violation(Invariant.ORPHANS, "a short absence of its owner harms a mesh", listed);
    }
  }

  private void suspendOwner(Duration time, Block block) {
    if (timeline.chance(0.5)) {
      world.faults.freeze(owner().jvm, time);
    } else {
      world.faults.partition(owner().machine, block, time);
    }
  }

  /**
   * Takes the owner away, often together with a host of its actors, and starts the next one.
   * Returns whether that one has finished its spawns.
   */
  BooleanSupplier replaceOwner() {
    world.expectFaults();
    OwnerJvm owner = owner();
    List<Instance> actors = world.instances.live(SHOP);
    if (!actors.isEmpty() && timeline.chance(0.4)) {
      world.faults.partition(timeline.pick(actors).machine(), Block.DROP, faultTime());
      world.run(timeline.between(0, timeline.pick(List.of(1, 30_000))));
    }
    switch (timeline.random.nextInt(6)) {
      case 0, 1 -> owner.crash();
      case 2 -> owner.powerOff();
      case 3 -> {
        owner.shutDown();
        timeline.runUntil(() -> !owner.jvm.isAlive(), Duration.ofMinutes(1));
      }
      default -> suspendOwner(faultTime(), timeline.pick(List.of(Block.DROP, Block.REJECT)));
    }
    world.run(timeline.between(0, timeline.pick(List.of(3_000, 30_000, 100_000))));
    Machine machine =
        owner.jvm.isAlive() ? world.machine("app" + (owners.size() + 1)) : owner.machine;
    return startOwner(machine)::isComplete;
  }

  private Duration faultTime() {
    return timeline.between(5_000, lease.multipliedBy(3).toMillis());
  }

  /** Crashes every owner. Their ranks must be listed until they have stopped, and then go. */
  void requireCleanUpAfterCrash() {
    world.expectFaults();
    owners.stream().filter(owner -> owner.jvm.isAlive()).forEach(OwnerJvm::crash);
    if (!timeline.runUntil(() -> live().isEmpty() && !isListed(), CLEAN_UP)) {
      throw new Violation(Invariant.ORPHANS, "an orphan remains", live());
    }
    if (ownsProcs) {
      requireSpawned(startOwner(owner().machine));
    }
  }

  private boolean isListed() {
    Table<MeshRecord> meshes = world.host("a").member.side.meshes;
    return meshes.get(SHOP).or(() -> meshes.get(Spec.POOL)).isPresent();
  }

  private List<Instance> live() {
    return Stream.of(SHOP, Spec.POOL).flatMap(name -> world.instances.live(name).stream()).toList();
  }
}
