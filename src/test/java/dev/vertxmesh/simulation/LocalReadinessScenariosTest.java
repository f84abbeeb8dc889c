package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.BILLING;
import static dev.vertxmesh.simulation.Application.FEEDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The local readiness of a JVM fails only for what is wrong with that JVM. */
@Tag("computing")
class LocalReadinessScenariosTest extends Scenario {

  private final Application application = new Application(world);
  private final ApplicationCheck check = application.check;

  private List<ApplicationJvm> start(int jvms) {
    application.start(jvms);
    check.awaitConvergence();
    application.up().forEach(jvm -> awaitReady(jvm, 5));
    return application.up();
  }

  private void awaitReady(ApplicationJvm jvm, int seconds) {
    for (int left = seconds; left > 0 && !jvm.localProblem().isEmpty(); left--) {
      world.run(Duration.ofSeconds(1));
    }
    assertThat(jvm.localProblem()).isEmpty();
  }

  private void eachSecond(int seconds, Runnable step) {
    for (int second = 0; second < seconds; second++) {
      world.run(Duration.ofSeconds(1));
      step.run();
    }
  }

  private static void assertReady(List<ApplicationJvm> jvms) {
    assertThat(jvms).map(ApplicationJvm::localProblem).containsOnly("");
  }

  private static void fail(OfferedActor actor) {
    actor.owner.jvm.execute(() -> actor.fail(Cause.of(DetectedBy.ESCAPE, "it has thrown")));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void newJvmIsReadyOnceItRunsItsShare(int jvms) {
    start(jvms);
    ApplicationJvm added = application.launch();
    world.run(Duration.ofSeconds(1));
    awaitReady(added, 25);
    assertThat(check.servedBy(added, FEEDS)).isEqualTo(12 / (jvms + 1));
  }

  @Test
  void lostQuorumTakesNoTrafficAway() {
    application.hasNodeList = false;
    List<ApplicationJvm> all = start(3);
    all.subList(0, 2).forEach(ApplicationJvm::kill);
    eachSecond(60, () -> assertReady(application.up()));
    assertThat(all.get(2).tenure()).isZero();

    ApplicationJvm added = application.launch();
    world.run(Duration.ofSeconds(30));
    assertThat(added.localProblem()).startsWith("this JVM has not voted yet");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void badVersionIsNeverReady(boolean failsInStart) {
    List<ApplicationJvm> old = start(3);
    ApplicationJvm bad = application.launch();
    bad.failsStarts = failsInStart;
    bad.failsAfter = Optional.of(Duration.ofMillis(300));
    eachSecond(
        160,
        () -> {
          assertThat(bad.localProblem()).isNotEmpty();
          assertReady(old);
        });
    assertThat(bad.localProblem()).contains(" fails in this JVM, and runs in another: ");
  }

  @Test
  void jvmThatFailsASingletonIsUnreadyWhileItIsAvoided() {
    start(2);
    OfferedActor singleton = check.serving(BILLING).get(0);
    singleton.owner.failsStarts = true;
    fail(singleton);
    world.run(Duration.ofSeconds(7));
    assertThat(singleton.owner.localProblem()).startsWith("billing fails in this JVM");
    awaitReady(singleton.owner, 120);
  }

  @Test
  void outageOfADatabaseMakesNoJvmUnready() {
    List<ApplicationJvm> all = start(3);
    all.forEach(jvm -> jvm.failsStarts = true);
    List.of(BILLING, FEEDS).forEach(mesh -> check.serving(mesh).forEach(actor -> fail(actor)));
    eachSecond(200, () -> assertReady(all));
    all.forEach(jvm -> jvm.failsStarts = false);
    eachSecond(90, () -> assertReady(all));
    assertThat(check.serving(FEEDS)).hasSize(12);
  }

  @Test
  void rankThatFailsEverywhereMakesNoJvmUnready() {
    application.version.put(FEEDS, 3);
    List<ApplicationJvm> all = start(3);
    eachSecond(
        200,
        () -> {
          check.serving(FEEDS).stream()
              .filter(actor -> actor.rank == 1)
              .forEach(actor -> fail(actor));
          assertReady(all);
        });
  }

  @Test
  void rollbackDoesNotWaitForTheBackOffOfABadVersion() {
    start(3).forEach(jvm -> jvm.failsStarts = true);
    List.of(BILLING, FEEDS).forEach(mesh -> check.serving(mesh).forEach(actor -> fail(actor)));
    world.run(Duration.ofSeconds(100));

    ApplicationJvm good = application.launch();
    world.run(Duration.ofSeconds(5));
    assertThat(check.servedBy(good, BILLING)).isEqualTo(1);
    assertThat(check.servedBy(good, FEEDS)).isEqualTo(12);
    awaitReady(good, 6);
  }

  @Test
  void stoppedNameDelaysNoNewJvm() {
    start(1);
    world.await(application.stop(FEEDS));
    ApplicationJvm added = application.launch();
    world.run(Duration.ofSeconds(1));
    awaitReady(added, 5);
  }
}
