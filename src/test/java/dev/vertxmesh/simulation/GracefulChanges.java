package dev.vertxmesh.simulation;

import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Scales, replaces and drains the JVMs of an application at random, which must lose nothing. */
final class GracefulChanges {
  private final World world;
  private final Dice dice;
  private final Application application;
  private final ApplicationCheck check;

  GracefulChanges(Application application, Dice dice) {
    this.world = application.world;
    this.dice = dice;
    this.application = application;
    this.check = application.check;
  }

  void run() {
    application.start(dice.random.nextInt(1, 4));
    check.awaitConvergence();
    check.expectGraceful();
    for (int steps = dice.random.nextInt(1, 4); steps > 0; steps--) {
      switch (dice.random.nextInt(5)) {
        case 0 -> application.start(dice.random.nextInt(1, 4));
        case 1, 2 -> scaleDown();
        case 3 -> replaceAll();
        default -> drain();
      }
      application.pause(dice);
    }
    check.awaitConvergence();
    check.awaitBalance();
    check.requireRest();
    if (dice.chance(0.2)) {
      stopAndRevive();
    }
  }

  /** Replaces all JVMs in any order, with one or several more at a time. */
  void updateVersion() {
    application.start(dice.random.nextInt(1, 6));
    check.awaitConvergence();
    check.awaitBalance();
    check.expectGraceful();
    int before = check.instances(application.feeds).size();
    List<ApplicationJvm> old = dice.shuffled(application.up());
    int surge = dice.random.nextInt(1, old.size() + 1);
    application.versionName = "next";
    application.start(surge);
    for (int index = 0; index < old.size(); index++) {
      world.run(dice.between(0, 30_000));
      application.pause(dice);
      world.await(application.shutDown(old.get(index)));
      application.start(index + surge < old.size() ? 1 : 0);
    }
    check.awaitConvergence();
    Map<Integer, Long> starts =
        check.instances(application.feeds).stream()
            .skip(before)
            .collect(Collectors.groupingBy(actor -> actor.rank, Collectors.counting()));
    if (starts.values().stream().anyMatch(count -> count > 2)) {
      throw new Violation(Invariant.GRACEFUL, "an update starts a rank more than twice", starts);
    }
    check.awaitBalance();
    check.requireRest();
  }

  private void scaleDown() {
    application.start(application.up().size() < 3 ? 2 : 0);
    List<ApplicationJvm> all = dice.shuffled(application.up());
    List<Future<?>> shutdowns = new ArrayList<>();
    for (ApplicationJvm jvm : all.subList(dice.random.nextInt(1, all.size()), all.size())) {
      shutdowns.add(dice.chance(0.2) ? jvm.leave() : application.shutDown(jvm));
      world.run(dice.between(0, dice.pick(List.of(0, 100))));
    }
    world.await(Future.join(shutdowns));
  }

  private void replaceAll() {
    application.changeVersion(dice);
    int rebalanced = check.singletonsRebalanced;
    int early = check.singletonsMovedEarly;
    int before = check.instances(application.billing).size();
    application.replace(
        dice.shuffled(application.up()), application.up().size() == 1 || dice.chance(0.5));
    int moves = check.instances(application.billing).size() - before;
    // A rebalancing may move it to a JVM that has yet to be replaced.
    if (moves
        > 2 + 2 * (check.singletonsRebalanced - rebalanced) + check.singletonsMovedEarly - early) {
      throw new Violation(Invariant.GRACEFUL, "a singleton moves more than twice", moves);
    }
  }

  private void drain() {
    ApplicationJvm jvm = dice.pick(application.up());
    if (world.await(application.drain(jvm)).succeeded()
        && check.servedBy(jvm, application.feeds) > 0) {
      throw new Violation(Invariant.TRUE_SUCCESS, "a drained JVM has ranks", jvm);
    }
    world.await(application.rebalance(jvm));
  }

  private void stopAndRevive() {
    String mesh = dice.pick(List.of(application.billing, application.feeds));
    check.expectFaults();
    if (world.await(application.stop(mesh)).failed() || !check.serving(mesh).isEmpty()) {
      throw new Violation(Invariant.TRUE_SUCCESS, "a stop does not stop", mesh);
    }
    check.stopped.add(mesh);
    if (application.up().size() > 1) {
      world.await(application.shutDown(application.controllerOf(mesh)));
    }
    application.start(dice.random.nextInt(2));
    world.run(dice.between(1_000, 40_000));
    if (dice.chance(0.5)) {
      application.restart(mesh);
    } else {
      ApplicationJvm jvm = dice.pick(application.up());
      check.stopped.remove(mesh);
      jvm.offer(mesh, jvm.offers.get(mesh));
    }
    check.awaitConvergence();
  }
}
