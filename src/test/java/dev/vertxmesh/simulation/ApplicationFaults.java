package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.HostMessages.ForgetHost;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.simulation.Violation.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Mixes random changes of an application's JVMs with faults, and awaits the recovery. */
final class ApplicationFaults {
  private final World world;
  private final Dice dice;
  private final Application application;
  private final ApplicationCheck check;
  private final List<ApplicationJvm> leaving = new ArrayList<>();
  private final Set<ApplicationJvm> drained = new LinkedHashSet<>();
  private long faultsUntil;

  ApplicationFaults(Application application, Dice dice) {
    this.world = application.world;
    this.dice = dice;
    this.application = application;
    this.check = application.check;
  }

  /** Starts JVMs, disturbs them a few times with {@code step}, and awaits their recovery. */
  void run(int jvms, Runnable step) {
    for (int count = jvms; count > 0; count--) {
      application.launch();
    }
    if (dice.chance(0.8)) {
      check.awaitConvergence();
    }
    disturb(step);
  }

  /** As {@link #run}, for the JVMs that are up. */
  void disturb(Runnable step) {
    for (int steps = dice.random.nextInt(1, 7); steps > 0; steps--) {
      step.run();
      pause();
    }
    recover();
  }

  void changeOrFault() {
    ApplicationJvm jvm = dice.pick(application.up());
    if (dice.chance(0.4)) {
      change(jvm);
    } else {
      injectFault(jvm);
    }
  }

  /** Restarts containers under their names, or steps a wall clock. */
  void faultOfThePlatform() {
    ApplicationJvm jvm = dice.pick(application.up());
    switch (dice.random.nextInt(4)) {
      case 0 -> application.setWallClock(jvm.jvm);
      case 1 -> anyJvms().forEach(application::restartAtOnce);
      default -> {
        for (int crashes = dice.random.nextInt(1, 5); crashes > 0; crashes--) {
          jvm = application.restartAtOnce(jvm);
          world.run(dice.between(0, dice.pick(List.of(100, 3_000, 12_000))));
        }
      }
    }
  }

  /** At least one of the JVMs, and perhaps all. */
  List<ApplicationJvm> anyJvms() {
    List<ApplicationJvm> all = dice.shuffled(application.up());
    return all.subList(dice.random.nextInt(all.size()), all.size());
  }

  /** Replaces JVMs if too few are left to found a cluster, and lets time pass. */
  void pause() {
    while (application.up().size() < application.initialNodes) {
      application.launch();
    }
    application.pause(dice);
    world.run(dice.between(0, dice.chance(0.2) ? 25_000 : 0));
  }

  private void change(ApplicationJvm jvm) {
    switch (dice.random.nextInt(6)) {
      case 0 -> application.launch();
      case 1 -> {
        application.changeVersion(dice);
        application.launch();
      }
      case 2, 3 -> shutDown(jvm);
      case 4 -> {
        drained.add(jvm);
        application.drain(jvm);
      }
      default -> application.restart(dice.pick(List.copyOf(jvm.offers.keySet())));
    }
  }

  /** Begins a graceful shutdown, for whose end the recovery waits. */
  void shutDown(ApplicationJvm jvm) {
    leaving.add(jvm);
    application.shutDown(jvm);
  }

  /** Takes a JVM away, in most cases gracefully. */
  void remove(ApplicationJvm jvm) {
    if (dice.chance(0.7)) {
      shutDown(jvm);
    } else {
      application.delete(jvm);
    }
  }

  private void injectFault(ApplicationJvm jvm) {
    Faults faults = world.faults;
    Machine machine = jvm.member.machine;
    switch (dice.random.nextInt(17)) {
      case 0 -> application.delete(jvm);
      case 1 -> application.powerOff(jvm);
      case 2 -> application.restartAtOnce(jvm);
      case 3 ->
          dice.shuffled(application.up()).stream()
              .skip(dice.random.nextInt(2))
              .forEach(application::delete);
      case 4 -> freeze(jvm);
      case 5 -> {
        Duration time = duration();
        world.history.step("block the event loop of " + jvm + " for " + time);
        jvm.jvm.block(time);
      }
      case 6, 7 ->
          faults.partition(machine, dice.pick(List.of(Network.Block.values())), duration());
      case 8 -> faults.partitionOneWay(machine, dice.chance(0.5), duration());
      case 9 -> {
        if (!faults.others(machine).isEmpty()) {
          faults.cutLink(machine, dice.pick(faults.others(machine)), duration());
        }
      }
      case 10 -> faults.addNoise(new Network.Noise(0.05, 0.05, 0.05), duration());
      case 11 -> {
        if (dice.chance(0.5)) {
          faults.failRegistryCalls(0.3, duration());
        } else {
          faults.delayAgreement(duration());
        }
      }
      case 12 -> {
        world.history.step("starts fail on " + jvm);
        jvm.failsStarts = true;
        world.timeline.after(duration(), () -> jvm.failsStarts = false);
        disturbVerticle();
      }
      case 13 -> {
        faults.partition(world.machine(application.nextName()), Network.Block.DROP, duration());
        application.launch();
      }
      case 14 -> {
        freeze(jvm);
        application.restart(application.feeds);
      }
      case 15 -> {
        change(dice.pick(application.up()));
        world.run(dice.between(0, 100));
        if (!application.up().isEmpty()) {
          injectFault(jvm);
        }
      }
      default -> disturbVerticle();
    }
  }

  /** Some freezes end just as the tenure expires, and Hazelcast removes the member. */
  private void freeze(ApplicationJvm jvm) {
    Duration time = duration();
    if (application.variantDice.chance(0.4)) {
      long timeout = jvm.settings.get(MeshSettings.QUORUM_TIMEOUT).toMillis();
      time = lasting(application.variantDice.between(timeout - 2_000, timeout + 1_000));
    }
    world.faults.freeze(jvm.jvm, time);
  }

  private void disturbVerticle() {
    List<OfferedActor> serving =
        check.serving(dice.pick(List.of(application.billing, application.feeds)));
    if (!serving.isEmpty()) {
      OfferedActor actor = dice.pick(serving);
      world.history.step("disturb " + actor);
      actor.occupy(dice.chance(0.5) ? duration() : Duration.ZERO);
      actor.owner.jvm.after(dice.between(0, 2_000), () -> actor.fail(DetectedBy.ESCAPE));
    }
  }

  /** The duration of a fault, for whose end the recovery waits. */
  Duration duration() {
    return lasting(dice.between(2_000, dice.pick(List.of(10_000, 25_000, 60_000))));
  }

  /** Lets the recovery wait for a fault that begins now. */
  Duration lasting(Duration time) {
    faultsUntil = Math.max(faultsUntil, world.timeline.now() + time.toMillis());
    return time;
  }

  void awaitEnd() {
    world.run(world.faults.remaining());
    world.run(Duration.ofMillis(Math.max(0, faultsUntil - world.timeline.now()) + 2_000));
    world.await("the shutdowns", () -> leaving.stream().noneMatch(one -> one.jvm.isAlive()));
    world.coverage.reachIf(Danger.LATE_MERGE, world.cluster.isSplit());
    world.await("the merge", () -> !application.isClustered || !world.cluster.isSplit());
  }

  void recover() {
    awaitEnd();
    if ((application.mayStartApart() && application.hasHadVoters())
        || application.electorate.size() > 1) {
      check.await(
          Invariant.CONVERGENCE, "forgetting does not restore quorum", this::forgetDeadHosts);
    }
    rebalance();
    check.awaitConvergence();
    // Late messages and commands may still move ranks.
    for (int rounds = 0; rounds < 3; rounds++) {
      if (check.staysAtRest()) {
        return;
      }
      rebalance();
      check.awaitConvergence();
    }
    check.awaitBalance();
    check.requireRest();
  }

  private void rebalance() {
    drained.stream()
        .filter(ApplicationJvm::isUp)
        .forEach(jvm -> world.await(application.rebalance(jvm)));
  }

  private boolean isDown(String cluster) {
    return application.electorate.stream()
        .flatMap(one -> one.up().stream())
        .noneMatch(jvm -> jvm.quorum().holds() && jvm.quorum().clusterIds().contains(cluster));
  }

  /** The manual forbids forgetting a cluster that still runs, with or without quorum. */
  private boolean isOfALivingNeighbour(String cluster) {
    return application.neighbours.stream()
        .flatMap(one -> one.up().stream())
        .anyMatch(jvm -> jvm.quorum().clusterIds().contains(cluster));
  }

  /**
   * Applies the remedies that the log names, as an operator would, and returns whether none is
   * needed any more.
   */
  private boolean forgetDeadHosts() {
    if (!world.cluster.isWhole()) {
      return false;
    }
    world.run(Duration.ofSeconds(5));
    boolean done = check.isOneCluster();
    for (ApplicationJvm jvm : application.up()) {
      NodeQuorum quorum = jvm.quorum();
      List<String> dead =
          quorum.holds()
              ? jvm.member.side.meshes.list().stream()
                  .filter(mesh -> mesh.isForeignTo(quorum.clusterIds()))
                  .flatMap(mesh -> mesh.clusterId().stream())
                  .filter(cluster -> isDown(cluster) && !isOfALivingNeighbour(cluster))
                  .toList()
              : quorum.unreachableHosts();
      dead.forEach(
          name ->
              jvm.request(
                  Addresses.host(jvm.name),
                  Action.FORGET_HOST,
                  new ForgetHost(name, "it is down"),
                  Object.class));
      done &= dead.isEmpty();
    }
    return done;
  }
}
