package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.simulation.Coverage.Check;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** One seed: a random setup, random commands and faults, a recovery, and convergence. */
final class RandomRun {

  private static final int MOST_STEPS = 10;
  private static final Duration QUORUM_PATIENCE = Duration.ofSeconds(40);

  final World world;
  private final Timeline timeline;
  private final RandomCommands commands;
  private final RandomFaults faults;

  RandomRun(long seed, boolean traced) {
    this.world = new World(seed, traced);
    this.timeline = world.timeline;
    this.commands = new RandomCommands(world);
    this.faults = new RandomFaults(world);
  }

  /** Runs until the first violation, if there is any. */
  Optional<Violation> run() {
    try {
      new RandomSetup(world).apply();
      mixCommandsAndFaults();
      recover(0.1);
      Convergence.await(world);
      settle();
      return Optional.empty();
    } catch (Violation violation) {
      return Optional.of(violation);
    }
  }

  /** Runs differ in their mix, because the checks are strictest where faults are few. */
  private void mixCommandsAndFaults() {
    double faultShare = timeline.pick(List.of(0.0, 0.3, 0.5, 0.7));
    double severeShare = timeline.pick(List.of(0.0, 0.5, 0.8, 0.8));
    double overlap = timeline.pick(List.of(0.0, 0.4, 0.9));
    if (faultShare == 0 || severeShare == 0) {
      world.becomeReliable();
    }
    for (int steps = timeline.random.nextInt(2, MOST_STEPS + 1); steps > 0; steps--) {
      if (!timeline.chance(faultShare)) {
        Command command = commands.issue();
        if (!timeline.chance(overlap)) {
          timeline.runUntil(command::isAnswered, Duration.ofSeconds(30));
        }
      } else if (timeline.chance(severeShare)) {
        faults.injectSevere();
      } else {
        faults.injectMild();
      }
      world.run(timeline.between(0, timeline.pick(List.of(50, 1_000, 4_000, 20_000))));
    }
  }

  /** Lets the faults cease, restarts the hosts, and restores the quorum if that takes a command. */
  private void recover(double diskLoss) {
    world.run(world.faults.remaining());
    world.await(
        "hosts to start or exit",
        () -> world.hosts().stream().allMatch(host -> host.isUp() || !host.jvm.isAlive()));
    world.hosts().forEach(host -> faults.restart(host, diskLoss));
    world.await("a merge", world.cluster::isWhole);
    if (!timeline.runUntil(this::hasQuorum, QUORUM_PATIENCE)) {
      world.history.step("forget the lost hosts");
      world.hosts().forEach(host -> world.machines().forEach(lost -> host.forget(lost.name)));
      world.await("a quorum", this::hasQuorum);
    }
    if (!timeline.runUntil(this::isOneCluster, QUORUM_PATIENCE)) {
      world.history.step("forget the lost clusters");
      world.hosts().forEach(Host::forgetForeignClusters);
    }
    world.history.step("the faults have ceased");
    world.becomeReliable();
  }

  /** A failover shows what the hosts have stored. It is forced after every failed command. */
  private void settle() {
    List<Command> commands =
        world.intents().stream().flatMap(intent -> intent.commands.stream()).toList();
    commands.stream()
        .filter(Command::isConfirmed)
        .forEach(command -> world.coverage.count(Check.SURVIVAL, command.hasSucceeded()));
    if (commands.stream().anyMatch(Command::hasFailed) || timeline.chance(0.1)) {
      Settlement.check(world, this::failOver);
    }
    for (Intent intent : world.intents()) {
      intent.commands.stream()
          .filter(Command::hasFailed)
          .forEach(
              command -> world.coverage.count(Check.REFUSAL, !world.losses.mayInclude(intent)));
    }
  }

  private void failOver() {
    world.expectFaults();
    if (world.intent(Spec.POOL).isPersistent()) {
      world.hostsUp().forEach(world.faults::powerOff);
      recover(0);
      return;
    }
    world.intents().stream()
        .flatMap(intent -> world.network.listeners(Addresses.controller(intent.mesh)).stream())
        .map(member -> world.host(member.machine.name))
        .distinct()
        .toList()
        .forEach(this::crashAndRecover);
  }

  private void crashAndRecover(Host host) {
    world.expectFaults();
    world.faults.crash(host);
    recover(0);
    world.run(Duration.ofSeconds(5));
  }

  private boolean isOneCluster() {
    return world.hosts().stream().allMatch(host -> host.foreignClusters().isEmpty());
  }

  private boolean hasQuorum() {
    return world.hosts().stream().allMatch(host -> host.isUp() && host.quorum().holds());
  }
}
