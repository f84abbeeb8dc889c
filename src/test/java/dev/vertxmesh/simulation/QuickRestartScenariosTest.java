package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.BILLING;
import static dev.vertxmesh.simulation.Application.FEEDS;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** JVMs that are restarted before the others have given up their earlier runs. */
@Tag("computing")
class QuickRestartScenariosTest extends Scenario {

  private static final long FAILOVER_MILLIS = 20_000;

  private final Application application = new Application(world);
  private final ApplicationCheck check = application.check;

  /** Starts JVMs without a list of nodes. The first has the singleton and both controllers. */
  private List<ApplicationJvm> start(int count) {
    application.hasNodeList = false;
    application.namesEachRun = true;
    return startAsConfigured(count);
  }

  private List<ApplicationJvm> startAsConfigured(int count) {
    application.version.put(FEEDS, 4);
    application.start(1);
    check.awaitConvergence();
    application.start(count - 1);
    run(15);
    check.awaitConvergence();
    return application.up();
  }

  private void run(int seconds) {
    world.run(ofSeconds(seconds));
  }

  private ApplicationJvm restart(ApplicationJvm jvm, int delay) {
    jvm.kill();
    run(delay);
    return application.launch(jvm.member.machine.name);
  }

  private void awaitSingleton() {
    world.await("the singleton", () -> !check.serving(BILLING).isEmpty());
  }

  @ParameterizedTest
  @CsvSource({
    "1, 1, 2, 0",
    "1, 1, 2, 5",
    "1, 1, 6, 10",
    "1, 1, 10, 17",
    "1, 1, 10, 20",
    "1, 3, 5, 3",
    "2, 3, 5, 3",
    "3, 1, 8, 1"
  })
  void crashLoopsCostTheOthersNothing(int healthy, int crashing, int lifetime, int delay) {
    List<ApplicationJvm> old = start(healthy);
    int starts = check.instances(FEEDS).size();
    for (int round = 0; round < 4; round++) {
      List<ApplicationJvm> doomed =
          Stream.of("x", "y", "z").limit(crashing).map(application::launch).toList();
      run(lifetime);
      doomed.forEach(ApplicationJvm::kill);
      run(delay);
    }
    run(20);

    assertThat(old).map(ApplicationJvm::tenure).containsOnly(1L);
    assertThat(check.instances(FEEDS)).hasSize(starts);
    assertThat(check.instances(BILLING)).hasSize(1);
  }

  @Test
  void clusterSurvivesTheLossOfItsOldestJvmDuringACrashLoop() {
    List<ApplicationJvm> old = start(3);
    ApplicationJvm looping = application.launch();
    run(3);
    looping = restart(looping, 20);
    run(3);
    looping.kill();
    old.get(0).kill();
    run(20);

    assertThat(old.subList(1, 3)).map(ApplicationJvm::tenure).containsOnly(1L);
    assertThat(check.serving(BILLING)).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3, 8, 14, 17, 20})
  void quorumStaysWhileThreeJvmsAreKilledInTurn(int delay) {
    for (ApplicationJvm jvm : start(3)) {
      world.await("the restarted JVM", restart(jvm, delay)::isReady);
      run(1);
    }
    check.awaitConvergence();

    assertThat(application.up()).map(ApplicationJvm::tenure).containsOnly(1L);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3, 8, 14, 17, 19})
  void restartOfTheHolderDoesNotDelayTheFailover(int delay) {
    ApplicationJvm holder = start(3).get(0);
    long killedAt = world.timeline.now();
    restart(holder, delay);
    awaitSingleton();

    assertThat(world.timeline.now() - killedAt).isLessThan(FAILOVER_MILLIS);
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 10, 16})
  void jvmThatLeavesDoesNotDelayTheFailover(int delay) {
    List<ApplicationJvm> old = start(4);
    long killedAt = world.timeline.now();
    old.get(0).kill();
    run(delay);
    ApplicationJvm leaving = old.get(1);
    leaving.jvm.main.call(() -> leaving.quorum().leave()).onComplete(left -> leaving.kill());
    awaitSingleton();

    assertThat(world.timeline.now() - killedAt).isLessThan(FAILOVER_MILLIS);
  }

  @Test
  void secondCrashDoesNotRestartTheWaitForTheFirst() {
    List<ApplicationJvm> old = start(5);
    old.get(3).kill();
    run(10);
    old.get(4).kill();
    run(10);
    assertThat(old.get(0).quorum().fencedFor(old.get(3).member.localNode())).isPresent();
    run(10);
    assertThat(old.get(0).quorum().fencedFor(old.get(4).member.localNode())).isPresent();
  }

  @Test
  void failoverAvoidsAJvmThatHasJustStarted() {
    Stream.of("a", "b", "c", "d", "e", "f").forEach(name -> application.version.put(name, 1));
    ApplicationJvm holder = start(3).get(0);
    ApplicationJvm young = application.launch();
    run(1);
    holder.kill();
    run(1);
    ApplicationJvm survivor = application.up().get(0);
    survivor.jvm.main.call(
        () -> survivor.quorum().forget(survivor.quorum().unreachableHosts().get(0)));
    run(3);

    assertThat(young.isReady()).isTrue();
    assertThat(application.version.keySet()).map(application::controllerOf).doesNotContain(young);
    assertThat(check.serving(FEEDS)).hasSize(4).noneMatch(actor -> actor.owner == young);
    assertThat(check.serving(BILLING)).hasSize(1).noneMatch(actor -> actor.owner == young);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5, 20})
  void pairRecoversFromARestartOfEitherJvm(int delay) {
    List<ApplicationJvm> pair = startAsConfigured(2);
    restart(pair.get(1), delay);
    check.awaitConvergence();
    assertThat(pair.get(0).tenure()).isOne();

    restart(pair.get(0), delay);
    long restartedAt = world.timeline.now();
    awaitSingleton();
    assertThat(world.timeline.now() - restartedAt).isLessThan(22_000);
    check.awaitConvergence();
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 20})
  void jvmThatWaitsForItsVoteGetsItForAHandover(int delay) {
    ApplicationJvm old = start(1).get(0);
    ApplicationJvm first = application.launch();
    run(2);
    ApplicationJvm second = restart(first, delay);
    run(2);
    assertThat(second.quorum().reason()).contains("gets its vote").doesNotContain("forget");

    application.shutDown(old);
    run(3);
    assertThat(check.servedBy(second, BILLING)).isOne();
    assertThat(check.instances(BILLING).get(0).wasMoved()).isTrue();
    check.awaitConvergence();
    assertThat(second.tenure()).isOne();
  }
}
