package dev.vertxmesh.simulation;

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
      recover();
      Convergence.await(world);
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
  private void recover() {
    world.run(world.faults.remaining());
    world.await(
        "hosts to start or exit",
        () -> world.hosts().stream().allMatch(host -> host.isUp() || !host.jvm.isAlive()));
    world.hosts().forEach(faults::restart);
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

  private boolean isOneCluster() {
    return world.hosts().stream().allMatch(host -> host.foreignClusters().isEmpty());
  }

  private boolean hasQuorum() {
    return world.hosts().stream().allMatch(host -> host.isUp() && host.quorum().holds());
  }
}
