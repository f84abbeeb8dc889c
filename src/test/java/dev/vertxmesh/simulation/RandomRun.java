package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.simulation.Coverage.Check;
import dev.vertxmesh.simulation.Version.Defect;
import dev.vertxmesh.simulation.Violation.Invariant;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One seed: a random setup, random commands and faults, a recovery, convergence, and a last
 * failover. Every fifth seed deploys a service instead of commanding meshes.
 */
final class RandomRun {

  private static final int MOST_STEPS = 10;
  private static final double DISK_LOSS = 0.1;

  final World world;
  private final Timeline timeline;
  private final boolean deploys;
  private int latestVersion = 1;

  RandomRun(long seed, boolean traced) {
    this.world = new World(seed, traced);
    this.timeline = world.timeline;
    this.deploys = seed % 5 == 0;
  }

  /** Runs until the first violation, if there is any. */
  Optional<Violation> run() {
    try {
      if (deploys) {
        deployService();
      } else {
        commandMeshes();
      }
      return Optional.empty();
    } catch (Violation violation) {
      return Optional.of(violation);
    }
  }

  private void commandMeshes() {
    new RandomSetup(world).apply();
    boolean persistent = world.intent(Spec.POOL).isPersistent();
    RandomFaults faults = new RandomFaults(world, persistent, this::spawnAgain);
    RandomCommands commands = new RandomCommands(world);
    mix(faults, () -> commands.issue()::isAnswered);
    faults.recover(DISK_LOSS);
    Convergence.await(world);

    boolean anyFailed = false;
    for (Intent intent : world.intents()) {
      for (Command command : intent.commands) {
        if (command.isConfirmed()) {
          world.coverage.count(Check.SURVIVAL, command.hasSucceeded());
        } else if (command.hasFailed()) {
          anyFailed = true;
          world.coverage.count(Check.REFUSAL, !world.losses.mayInclude(intent));
        }
      }
    }
    if (anyFailed || timeline.chance(0.1)) {
      Settlement.check(world, persistent ? faults::cutPower : () -> crashControllers(faults));
    }
  }

  private void spawnAgain(Host host) {
    Intent pool = world.intent(Spec.POOL);
    if (host.isInFirstCluster() && !world.losses.mayInclude(pool) && !pool.mayBeTerminated()) {
      world.operator.spawnAgain(host, Spec.POOL);
    }
  }

  private void crashControllers(RandomFaults faults) {
    world.intents().stream()
        .flatMap(intent -> world.network.listeners(Addresses.controller(intent.mesh)).stream())
        .map(member -> world.host(member.machine.name))
        .distinct()
        .toList()
        .forEach(faults::crashAndRecover);
  }

  private void deployService() {
    world.start("a", "b", "c");
    Deployments service = new Deployments(world);
    Deployments.Deployment first =
        service.deploy(world.host("a"), Optional.of(Version.good(1)), Optional.of(2));
    world.await("the first deployment", first::isOver);
    Consumer<Host> repeat =
        host -> service.deploy(host, Optional.of(Version.good(1)), Optional.empty());
    RandomFaults faults = new RandomFaults(world, true, repeat);
    mix(faults, () -> deploy(service));
    faults.recover(DISK_LOSS);
    Optional<Long> shown = service.awaitConvergence().map(RandomRun::generation);
    service.count();

    faults.cutPower();
    Optional<Long> restored = service.awaitConvergence().map(RandomRun::generation);
    if (!restored.equals(shown)) {
      throw new Violation(
          Invariant.SETTLED, "a restart changes a service", shown + ", " + restored);
    }
  }

  private static long generation(MeshState state) {
    return state.desired().orElseThrow().generation();
  }

  private BooleanSupplier deploy(Deployments service) {
    List<Host> hosts = world.hostsUp();
    if (hosts.isEmpty()) {
      return () -> true;
    }
    Defect defect =
        timeline.chance(0.2)
            ? timeline.pick(List.of(Defect.FAILS_AT_START, Defect.PROC_FAILS_AT_START))
            : Defect.NONE;
    Version version = new Version(++latestVersion, defect);
    int replicas = timeline.random.nextInt(1, 4);
    int fields = timeline.random.nextInt(3);
    return service.deploy(
            timeline.pick(hosts),
            Optional.of(version).filter(any -> fields != 0),
            Optional.of(replicas).filter(any -> fields != 1))
        ::isOver;
  }

  /**
   * Runs differ in their mix, because the checks are strictest where faults are few.
   *
   * @param command issues a command, and returns whether it has been answered
   */
  private void mix(RandomFaults faults, Supplier<BooleanSupplier> command) {
    double faultShare = timeline.pick(List.of(0.0, 0.3, 0.5, 0.7));
    double severeShare = timeline.pick(List.of(0.0, 0.5, 0.8, 0.8));
    double overlap = timeline.pick(List.of(0.0, 0.4, 0.9));
    if (faultShare == 0 || severeShare == 0) {
      world.becomeReliable();
    }
    for (int steps = timeline.random.nextInt(2, MOST_STEPS + 1); steps > 0; steps--) {
      if (!timeline.chance(faultShare)) {
        BooleanSupplier answered = command.get();
        if (!timeline.chance(overlap)) {
          timeline.runUntil(answered, Duration.ofSeconds(30));
        }
      } else if (timeline.chance(severeShare)) {
        faults.injectSevere();
      } else {
        faults.injectMild();
      }
      world.run(timeline.between(0, timeline.pick(List.of(50, 1_000, 4_000, 20_000))));
    }
  }
}
