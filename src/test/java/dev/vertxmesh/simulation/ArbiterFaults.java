package dev.vertxmesh.simulation;

import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.simulation.SimulatedArbiter.Fault;
import dev.vertxmesh.simulation.Violation.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** The random runs of an application that has an arbiter, or is getting one. */
final class ArbiterFaults {
  private final World world;
  private final Dice dice;
  private final Application application;
  private final ApplicationCheck check;
  private final SimulatedArbiter arbiter;
  private final ApplicationFaults faults;

  ArbiterFaults(Application application, Dice dice) {
    this.world = application.world;
    this.dice = dice;
    this.application = application;
    this.check = application.check;
    this.arbiter = application.arbiter;
    this.faults = new ApplicationFaults(application, dice);
    arbiter.provesDeath = dice.chance(0.4);
    arbiter.latencyMillis = dice.pick(List.of(2, 10, 50));
    world.history.step(
        "the arbiter takes up to %s ms, and %s of death"
            .formatted(arbiter.latencyMillis, arbiter.provesDeath ? "has proof" : "has no proof"));
  }

  void run() {
    application.name = "shop";
    application.hasArbiter = true;
    application.isClustered = dice.chance(0.7);
    world.history.step(application.isClustered ? "with a cluster" : "without a cluster");

    int replicas = dice.pick(List.of(1, 2, 2, 3, 3, 5));
    if (application.isClustered && dice.chance(0.15)) {
      new GracefulChanges(application, dice).run();
    } else if (dice.chance(0.35)) {
      application.start(replicas);
      check.awaitConvergence();
      if (dice.chance(0.3)) {
        surviveShortOutage();
      }
      loseSome();
    } else {
      if (dice.chance(0.25)) {
        startApart(replicas);
      }
      faults.run(replicas, this::step);
    }
  }

  /** Rolls out a name, with or without an arbiter, and perhaps back; gracefully or among faults. */
  void rollOut(boolean withArbiter) {
    String formerName = dice.pick(List.of("", withArbiter ? "shop" : ""));
    application.name = formerName;
    application.start(dice.random.nextInt(1, 4));
    check.awaitConvergence();
    boolean hasFaults = dice.chance(0.6);
    if (!hasFaults) {
      check.expectGraceful();
    }
    roll("shop", withArbiter, hasFaults);
    if (dice.chance(0.5)) {
      roll(formerName, false, hasFaults);
    }
  }

  private void roll(String name, boolean hasArbiter, boolean hasFaults) {
    world.history.step("roll to '" + name + (hasArbiter ? "' with" : "' without") + " an arbiter");
    application.name = name;
    application.hasArbiter = hasArbiter;
    for (ApplicationJvm old : dice.shuffled(application.up())) {
      if (hasFaults && dice.chance(0.6)) {
        application.launch();
        faults.pause();
        for (int steps = dice.random.nextInt(1, 3); steps > 0; steps--) {
          step();
          faults.pause();
        }
        faults.recover();
      } else {
        application.start(1);
      }
      application.pause(dice);
      if (old.isUp()) {
        application.start(application.up().size() == 1 ? 1 : 0);
        world.await(application.shutDown(old));
      }
    }
    faults.recover();
  }

  private void startApart(int replicas) {
    List<Machine> machines =
        IntStream.range(0, replicas).mapToObj(index -> world.machine("pod" + index)).toList();
    for (int cuts = dice.random.nextInt(1, 3); cuts > 0; cuts--) {
      world.faults.partition(
          dice.shuffled(machines).subList(replicas / 2, replicas),
          Network.Block.DROP,
          dice.between(10_000, 70_000));
    }
  }

  private void step() {
    disturbSecondRecord(arbiter.secondDice);
    switch (dice.random.nextInt(12)) {
      case 0, 1 -> disturbArbiter();
      case 10, 11 -> useReplica();
      case 2 -> damageRecord();
      case 3 -> faults.faultOfThePlatform();
      case 4, 5 -> world.timeline.after(faults.duration(), lose(faults.anyJvms()));
      default -> faults.changeOrFault();
    }
  }

  /** Waits until the record relies on the second one, and perhaps loses or delays that. */
  private void disturbSecondRecord(Dice own) {
    if (application.workloads.stream().noneMatch(JobWorkload.class::isInstance)) {
      return;
    }
    for (int seconds = own.random.nextInt(30); seconds > 0 && !arbiter.isSplit(); seconds--) {
      world.run(Duration.ofSeconds(1));
    }
    List<Versioned> backups = arbiter.second.backups;
    switch (own.random.nextInt(6)) {
      case 0 -> arbiter.replaceSecond(Optional.empty());
      case 1 ->
          arbiter.replaceSecond(
              backups.isEmpty() ? Optional.empty() : Optional.of(own.pick(backups)));
      case 2 -> {
        Fault fault = own.pick(List.of(Fault.values()));
        Duration time = faults.lasting(own.between(2_000, 40_000));
        String spared = own.chance(0.5) ? "none" : own.pick(application.up()).pod;
        world.history.step(
            "the second record is %s for %s, except to %s".formatted(fault, time, spared));
        world.timeline.after(time, arbiter.failSecond(fault, pod -> !pod.equals(spared)));
      }
      default -> {}
    }
  }

  private void disturbArbiter() {
    Fault fault = dice.pick(List.of(Fault.values()));
    Duration time = faults.duration();
    if (dice.chance(0.4)) {
      arbiter.fail(fault, time);
      return;
    }
    List<String> pods = faults.anyJvms().stream().map(jvm -> jvm.pod).toList();
    double rate = dice.pick(List.of(0.5, 1.0));
    world.history.step(
        "the arbiter is %s to %s at a rate of %s for %s".formatted(fault, pods, rate, time));
    world.timeline.after(time, arbiter.fail(fault, pods::contains, rate));
  }

  /** Lets a replica lag, and some JVMs read it. Usually it then replaces the primary. */
  private void useReplica() {
    if (arbiter.hasReplica()) {
      return;
    }
    List<String> readers =
        application.up().stream().filter(any -> dice.chance(0.4)).map(jvm -> jvm.pod).toList();
    Duration lag = dice.between(0, dice.pick(List.of(3_000, 15_000, 600_000)));
    arbiter.isPooled = dice.chance(0.4);
    world.history.step(
        "%s read a replica of the arbiter that lags by %s, %s a pool"
            .formatted(readers, lag, arbiter.isPooled ? "through" : "without"));
    arbiter.addReplica(lag, readers::contains);
    List<ApplicationJvm> lost = faults.anyJvms();
    if (dice.chance(0.3)) {
      // Their next renewal ends a silence, and may be the last write of the primary.
      List<Runnable> ends = lost.stream().map(this::cutFromArbiter).toList();
      world.run(dice.between(5_000, 12_000));
      ends.forEach(Runnable::run);
      world.run(dice.between(0, 1_000));
    } else {
      if (dice.chance(0.4)) {
        faults.changeOrFault();
      }
      world.run(dice.between(0, dice.pick(List.of(3_000, 30_000))));
    }
    if (dice.chance(0.2)) {
      arbiter.removeReplica();
      return;
    }
    if (dice.chance(0.6)) {
      lost.forEach(jvm -> world.timeline.after(faults.duration(), cutFromArbiter(jvm)));
    }
    // Behind a pool, a failover of less than five seconds can go unnoticed.
    Duration downtime = dice.between(0, 8_000).plusSeconds(arbiter.isPooled ? 5 : 0);
    arbiter.failOver(downtime);
    if (dice.chance(0.2)) {
      application.launch();
    }
    world.run(downtime.plusMillis(1));
  }

  private void damageRecord() {
    double age = dice.random.nextDouble();
    if (dice.chance(0.4) || arbiter.backups.isEmpty()) {
      arbiter.delete();
    } else {
      arbiter.restore(arbiter.backups.get((int) (age * arbiter.backups.size())));
    }
  }

  private void surviveShortOutage() {
    check.awaitBalance();
    check.requireRest();
    world.run(dice.between(0, 5_000));
    arbiter.fail(dice.pick(List.of(Fault.values())), Duration.ofSeconds(5));
    if (!check.staysAtRest(Duration.ofSeconds(22))) {
      throw new Violation(
          Invariant.AT_REST, "a short outage of the arbiter stops verticles", application.up());
    }
  }

  /** The survivors, or a replacement, must run everything while the fault lasts. */
  private void loseSome() {
    List<ApplicationJvm> all = dice.shuffled(application.up());
    List<ApplicationJvm> lost = all.subList(dice.random.nextInt(all.size()), all.size());
    world.machine(application.nextName());
    Runnable end = lose(lost);
    application.pause(dice);
    if (lost.size() == all.size() || dice.chance(0.2)) {
      application.launch();
    }
    // By then, no tenure from before the fault is left.
    world.run(world.settings.get(MeshSettings.QUORUM_TIMEOUT));
    check.await(
        Invariant.ANY_SURVIVOR,
        "the survivors do not take over",
        () ->
            application.version.entrySet().stream()
                .allMatch(offer -> check.serving(offer.getKey()).size() == offer.getValue()));
    end.run();
    faults.recover();
  }

  /** Kills, freezes or cuts off the JVMs. The result ends the fault. */
  private Runnable lose(List<ApplicationJvm> jvms) {
    List<Runnable> ends = new ArrayList<>();
    List<Machine> cutOff = new ArrayList<>();
    int common = dice.random.nextInt(6);
    for (ApplicationJvm jvm : jvms) {
      switch (dice.chance(0.7) ? common : dice.random.nextInt(6)) {
        case 0 -> application.delete(jvm);
        case 1 -> application.powerOff(jvm);
        case 2 -> {
          world.history.step("freeze " + jvm);
          jvm.jvm.freeze(Duration.ofHours(1));
          ends.add(jvm.jvm::thaw);
        }
        case 3 -> cutOff.add(jvm.member.machine);
        case 4 -> ends.add(cutFromArbiter(jvm));
        default -> {
          cutOff.add(jvm.member.machine);
          ends.add(cutFromArbiter(jvm));
        }
      }
    }
    if (!cutOff.isEmpty()) {
      ends.add(cutFromOthers(cutOff));
    }
    return () -> {
      world.history.step("the faults of " + jvms + " end");
      ends.forEach(Runnable::run);
    };
  }

  private Runnable cutFromArbiter(ApplicationJvm jvm) {
    world.history.step("cut " + jvm.pod + " off from the arbiter");
    return arbiter.fail(Fault.SILENT, jvm.pod::equals, 1);
  }

  private Runnable cutFromOthers(List<Machine> side) {
    Network.Block block = world.timeline.pick(List.of(Network.Block.values()));
    world.history.step("cut " + side + " off from the others (" + block + ")");
    world.faults.separate(side, block);
    return world.network::heal;
  }
}
