package dev.vertxmesh.simulation;

import dev.vertxmesh.simulation.Violation.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Crashes JVMs again and again, in ways that must not cost the healthy ones their quorum. */
final class CrashLoops {
  private final World world;
  private final Dice dice;
  private final Application application;
  private final ApplicationCheck check;
  private final Map<ApplicationJvm, Long> healthyTenures = new LinkedHashMap<>();

  CrashLoops(Application application, Dice dice) {
    this.world = application.world;
    this.dice = dice;
    this.application = application;
    this.check = application.check;
  }

  /** A new version dies soon after each start. The old JVMs must not even lose a rank. */
  void crashNewcomer() {
    start(dice.pick(List.of(1, 1, 2, 3)));
    List<OfferedActor> ranks = new ArrayList<>(check.serving(application.feeds));
    ranks.addAll(check.serving(application.billing));
    String pod = application.nextName();
    for (int crashes = dice.random.nextInt(2, 7); crashes > 0; crashes--) {
      ApplicationJvm jvm = application.launch(pod);
      world.run(dice.between(0, 2_500));
      if (dice.chance(0.2)) {
        world.await(jvm.leave());
      }
      jvm.kill();
      world.run(dice.between(0, dice.pick(List.of(0, 3_000, 20_000))));
    }
    application.unlist(pod);
    check.awaitConvergence();
    check.requireRest();
    ranks.removeIf(OfferedActor::isServing);
    if (!ranks.isEmpty()) {
      throw new Violation(
          Invariant.BYSTANDERS, "a JVM that crashes at each start takes ranks", ranks);
    }
  }

  /** Restarts one container at a time, the next once it has been ready again for some seconds. */
  void crashInTurn() {
    start(dice.pick(List.of(3, 3, 4, 5)));
    for (int turns = dice.random.nextInt(2, 5); turns > 0; turns--) {
      ApplicationJvm jvm = dice.pick(application.up());
      healthyTenures.remove(jvm);
      for (int crashes = dice.pick(List.of(1, 1, 3)); crashes > 0; crashes--) {
        jvm.kill();
        world.run(dice.between(0, dice.pick(List.of(0, 3_000, 12_000))));
        jvm = application.launch(jvm.pod);
        world.run(dice.between(0, 4_000));
      }
      check.await(Invariant.ONE_CLUSTER, "a restarted JVM does not get ready", jvm::isReady);
      world.run(dice.between(5_000, 10_000));
      healthyTenures.put(jvm, jvm.tenure());
    }
    check.awaitConvergence();
  }

  private void start(int jvms) {
    application.start(jvms);
    check.awaitConvergence();
    check.awaitBalance();
    application.up().forEach(jvm -> healthyTenures.put(jvm, jvm.tenure()));
    watch();
  }

  private void watch() {
    healthyTenures.forEach(
        (jvm, tenure) -> {
          if (jvm.tenure() != tenure || !jvm.quorum().holds()) {
            world.fail(
                Invariant.BYSTANDERS,
                "a healthy JVM loses quorum",
                jvm + ": " + jvm.quorum().reason());
          }
        });
    world.timeline.after(Duration.ofMillis(500), this::watch);
  }
}
