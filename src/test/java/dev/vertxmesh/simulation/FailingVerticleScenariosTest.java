package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.BILLING;
import static dev.vertxmesh.simulation.Application.FEEDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import io.vertx.core.eventbus.DeliveryOptions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Where and when the verticles of an application run again after they have failed. */
class FailingVerticleScenariosTest extends Scenario {

  private static final Cause OWN_FAULT = Cause.of(DetectedBy.ESCAPE, "it has thrown");
  private static final Optional<Duration> SOON = Optional.of(Duration.ofMillis(300));

  private final Application application = new Application(world);
  private final ApplicationCheck check = application.check;

  private void start(int jvms) {
    application.start(jvms);
    check.awaitConvergence();
  }

  private OfferedActor singleton() {
    return check.serving(BILLING).get(0);
  }

  private static void fail(OfferedActor actor, Cause cause) {
    actor.owner.jvm.execute(() -> actor.fail(cause));
  }

  @ParameterizedTest
  @ValueSource(ints = {300, 3_000, 20_000})
  void ranksLeaveAJvmThatFailsThemWithoutBackOff(int millis) {
    start(2);
    ApplicationJvm broken = singleton().owner;
    broken.failsAfter = Optional.of(Duration.ofMillis(millis));
    fail(singleton(), OWN_FAULT);
    check.serving(FEEDS).stream()
        .filter(actor -> actor.owner == broken)
        .forEach(actor -> fail(actor, OWN_FAULT));

    world.run(Duration.ofMillis(millis + 700L));
    List<OfferedActor> moved = check.serving(FEEDS);
    assertThat(moved).hasSize(12).noneMatch(actor -> actor.owner == broken);
    assertThat(singleton().owner).isNotSameAs(broken);

    world.run(Duration.ofSeconds(100));
    assertThat(check.serving(FEEDS)).isEqualTo(moved);

    broken.failsAfter = Optional.empty();
    check.awaitConvergence();
  }

  @Test
  void newJvmThatFailsItsFirstBatchGetsNoSecond() {
    start(1);
    ApplicationJvm healthy = singleton().owner;
    application.launch().failsAfter = SOON;
    world.run(Duration.ofSeconds(100));
    assertThat(check.servedBy(healthy, FEEDS)).isEqualTo(12);
    assertThat(check.instances(FEEDS)).filteredOn(OfferedActor::wasMoved).hasSize(2);
  }

  @Test
  void verticleThatFailsEverywhereBacksOffUntilAHealthyJvmJoins() {
    start(3);
    application.up().forEach(jvm -> jvm.failsAfter = SOON);
    fail(singleton(), OWN_FAULT);
    world.run(Duration.ofMinutes(5));
    assertThat(check.instances(BILLING)).hasSizeBetween(5, 20);

    ApplicationJvm healthy = application.launch();
    world.run(Duration.ofSeconds(10));
    assertThat(singleton().owner).isSameAs(healthy);
  }

  @Test
  void rankThatFailsBesideHealthyOnesDoesNotCondemnItsJvm() {
    start(2);
    world.run(Duration.ofSeconds(5));
    OfferedActor first = check.serving(FEEDS).get(0);
    int before = check.instances(FEEDS).size();
    for (int second = 0; second < 30; second++) {
      check.serving(FEEDS).stream()
          .filter(actor -> actor.rank == first.rank)
          .forEach(actor -> fail(actor, OWN_FAULT));
      world.run(Duration.ofSeconds(1));
    }
    assertThat(check.instances(FEEDS).stream().skip(before))
        .hasSizeBetween(3, 7)
        .allMatch(actor -> actor.owner == first.owner);
  }

  @Test
  void badInputMovesNothingAndDelaysNothing() {
    start(3);
    ApplicationJvm home = singleton().owner;
    for (int round = 0; round < 150; round++) {
      OfferedActor old = singleton();
      fail(old, OWN_FAULT.byInput(true));
      world.run(Duration.ofMillis(500));
      assertThat(check.serving(BILLING))
          .singleElement()
          .matches(next -> next != old && next.owner == home);
    }
  }

  /** The simulated time does not depend on the machine, and passes with every pause. */
  @Test
  void restartsOfABurstOfBadInputFitIntoTheDefaultTimeoutOfAGoodCall() {
    start(1);
    long end = world.timeline.now() + DeliveryOptions.DEFAULT_TIMEOUT;
    int restarts = 0;

    while (restarts < 500 && world.timeline.now() < end) {
      OfferedActor old = singleton();
      fail(old, OWN_FAULT.byInput(true));
      world.await("a restart", () -> !old.isServing() && !check.serving(BILLING).isEmpty());
      restarts++;
    }

    assertThat(restarts).isEqualTo(500);
  }

  @ParameterizedTest
  @ValueSource(ints = {35, 280})
  void slowStartCompletesAtItsFirstAttempt(int seconds) {
    ApplicationJvm jvm = application.launch();
    jvm.startTime = Duration.ofSeconds(seconds);
    world.run(Duration.ofSeconds(10));
    assertThat(world.await(jvm.supervise("orders")).cause()).isNull();
    world.run(Duration.ofMinutes(6));

    assertThat(check.instances("orders")).singleElement().matches(OfferedActor::isServing);
    assertThat(check.instances(BILLING)).singleElement().matches(OfferedActor::isServing);
    assertThat(check.instances(FEEDS)).hasSize(12).allMatch(OfferedActor::isServing);
  }

  @Test
  void jvmInWhichAStartHangsGetsNoMoreRanksUntilOneRuns() {
    start(1);
    ApplicationJvm healthy = singleton().owner;
    ApplicationJvm hanging = application.launch();
    hanging.startTime = Duration.ofDays(1);
    world.run(Duration.ofMinutes(6));
    List<OfferedActor> returned = check.serving(FEEDS);
    assertThat(returned).hasSize(12);

    world.run(Duration.ofMinutes(10));
    assertThat(check.serving(FEEDS)).isEqualTo(returned);
    assertThat(hanging.localProblem()).contains("has not started its share of feeds");

    hanging.startTime = Duration.ZERO;
    world.await(application.shutDown(healthy));
    world.run(Duration.ofSeconds(40));
    application.start(1);
    check.awaitConvergence();
    assertThat(hanging.localProblem()).isEmpty();
  }

  @Test
  void hangingStartIsRetriedAfterFiveMinutes() {
    ApplicationJvm jvm = application.launch();
    jvm.startTime = Duration.ofDays(1);
    world.run(Duration.ofMinutes(4));
    jvm.startTime = Duration.ZERO;
    world.run(Duration.ofMinutes(2));

    assertThat(check.instances(BILLING)).map(OfferedActor::isServing).containsExactly(false, true);
    assertThat(world.network.events(BILLING))
        .map(event -> event.cause().message())
        .contains("it did not start within 5m");
  }
}
