package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.FEEDS;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import java.util.List;
import java.util.LongSummaryStatistics;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A new count of {@code spread}. {@link KeyTokenCheck} follows keys under both mappings. */
@Tag("computing")
class CountScenariosTest extends Scenario {

  private final Application application = new Application(world);
  private final ApplicationCheck check = application.check;

  @ParameterizedTest
  @CsvSource({"48, 64", "64, 48", "3, 2"})
  void rollingUpdateGivesAllRanksOneHigherToken(int before, int after) {
    start(before);
    long highest = tokens().getMax();

    application.version.put(FEEDS, after);
    application.replace(application.up(), true);
    check.awaitConvergence();

    assertThat(check.keys.moves).isPositive();
    assertThat(tokens().getMin()).isGreaterThan(highest);
  }

  @ParameterizedTest
  @CsvSource({"8, 0", "8, 8", "8, 300", "16, 0", "16, 8", "16, 300"})
  void changeContinuesAfterItsControllerHasCrashed(int count, int crashAfterMillis) {
    start(12);
    check.serving(FEEDS).forEach(actor -> actor.occupy(ofMillis(20L * actor.rank)));
    ApplicationJvm controller = application.controllerOf(FEEDS);

    offer(count);
    world.await("the first stop", () -> check.serving(FEEDS).size() < 12);
    world.run(ofMillis(crashAfterMillis));
    application.powerOff(controller);
    check.awaitConvergence();

    assertThat(check.serving(FEEDS)).hasSize(count);
    assertThat(check.keys.moves).isPositive();
  }

  @ParameterizedTest
  @CsvSource({"8, false", "16, false", "8, true", "16, true"})
  void tokensRiseIfAllJvmsRestartWithAnotherCount(int count, boolean hasArbiter) {
    application.name = "shop";
    application.hasArbiter = hasArbiter;
    start(12);
    long highest = tokens().getMax();

    application.up().forEach(application::powerOff);
    world.run(ofSeconds(2));
    start(count);

    assertThat(tokens().getMin()).isGreaterThan(highest);
  }

  @ParameterizedTest
  @ValueSource(ints = {8, 16})
  void ranksStartTogetherAfterTheSlowestHasStopped(int count) {
    start(12);
    check.serving(FEEDS).get(0).occupy(ofSeconds(4));

    offer(count);
    world.await("the new count", () -> !resizes().isEmpty());

    assertThat(check.serving(FEEDS)).hasSize(Math.max(12, count));
    assertThat(tokens().getMin()).isEqualTo(tokens().getMax());
  }

  @Test
  void stopInTheMiddleOfAShrinkingStartsNoSurplusRank() {
    start(12);
    check.serving(FEEDS).get(0).occupy(ofSeconds(4));
    int instances = check.instances(FEEDS).size();
    offer(8);
    world.run(ofSeconds(1));

    assertThat(world.await(application.stop(FEEDS)).succeeded()).isTrue();
    world.run(ofSeconds(30));

    assertThat(check.instances(FEEDS)).hasSize(instances).noneMatch(OfferedActor::mayWork);
  }

  @Test
  void rankThatDoesNotStopHoldsTheOthersOnlyUntilItsDeadline() {
    start(12);
    check.serving(FEEDS).get(0).occupy(ofMinutes(1));

    offer(16);
    world.run(ofSeconds(13));

    assertThat(check.serving(FEEDS)).hasSize(15);
    assertThat(resizes()).hasSize(1);
    check.awaitConvergence();
  }

  @Test
  void jvmWhoseStartsFailDoesNotRestartTheOthersAgain() {
    start(12);
    application.up().get(0).failsStarts = true;
    List<OfferedActor> earlier = List.copyOf(check.instances(FEEDS));

    offer(16);
    world.run(ofMinutes(1));

    assertThat(check.serving(FEEDS)).hasSize(16);
    assertThat(check.instances(FEEDS))
        .filteredOn(actor -> actor.wasStoppedBecause("restarted"))
        .isSubsetOf(earlier);
  }

  /** Starts three JVMs, and lets some ranks restart, so that the tokens differ. */
  private void start(int count) {
    application.version.put(FEEDS, count);
    application.start(3);
    check.awaitConvergence();
    for (OfferedActor actor : check.serving(FEEDS)) {
      if (actor.rank % 3 == 2) {
        actor.owner.jvm.execute(() -> actor.fail(DetectedBy.ESCAPE));
        world.run(ofSeconds(1));
      }
    }
    world.run(ofMinutes(1));
    check.awaitConvergence();
  }

  private void offer(int count) {
    for (ApplicationJvm jvm : application.up()) {
      jvm.offers.put(FEEDS, count);
      jvm.offer(FEEDS, count);
    }
  }

  private LongSummaryStatistics tokens() {
    return check.serving(FEEDS).stream()
        .mapToLong(one -> one.spawn.fencingToken())
        .summaryStatistics();
  }

  private List<MeshEvent> resizes() {
    return world.network.events(FEEDS).stream()
        .filter(event -> event.kind() == MeshEvent.Kind.RESIZED)
        .toList();
  }
}
