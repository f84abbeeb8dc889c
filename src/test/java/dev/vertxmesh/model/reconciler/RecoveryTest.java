package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Many ranks lose their broker. Each start takes one step, and each step has one plan. */
class RecoveryTest {

  private static final long STEP = 100;
  private static final int STEPS_PER_SECOND = 10;
  private static final int MAX_RATE = 300;
  private static final Restart FOREVER = Restart.always().forever();

  private MeshFixture mesh;
  private Random random = new Random(1);
  private IntPredicate accepts = any -> true;
  private final List<Integer> attempts = new ArrayList<>();
  private int startsPerStep = Integer.MAX_VALUE;
  private int writes;

  private void keys(int count) {
    mesh = MeshFixture.spread(count, "a", "b", "c");
    List<String> ids = IntStream.range(0, count).mapToObj(key -> KeyTable.idOf("k" + key)).toList();
    mesh.request(mesh.desired.withKeys(KeyTable.UNREAD.with(ids, Ranks.none())));
  }

  @ParameterizedTest
  @CsvSource({"100, 30", "1000, 5", "1000, 30", "1000, 200", "10000, 5", "10000, 30"})
  @Tag("computing")
  void keysFollowTheFirstSuccess(int count, int seconds) {
    keys(count);

    assertFollowTheFirstSuccess(seconds);
  }

  @Test
  @Tag("computing")
  void actorsFollowTheFirstSuccess() {
    mesh = MeshFixture.unspawnedActors(4, 2_500, FOREVER).spawn();

    assertFollowTheFirstSuccess(30);
  }

  private void assertFollowTheFirstSuccess(int seconds) {
    loseBroker(seconds);

    assertThat(attempts.subList(1, seconds)).allMatch(rate -> rate <= MAX_RATE);
    assertThat(writes).as("plans that are stored first").isLessThanOrEqualTo(1);
    assertThat(secondsUntilRunning(any -> true)).isLessThanOrEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource({"1, 1000, 30", "2, 1000, 200", "3, 10000, 5", "4, 10000, 30", "5, 10000, 45"})
  @Tag("computing")
  void brokerReturnsForAnyHalf(long seed, int count, int seconds) {
    random = new Random(seed);
    keys(count);
    BitSet lucky = new BitSet();
    random.ints(0, count).distinct().limit(count / 2).forEach(lucky::set);

    assertHalfReturns(seconds, lucky::get);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("computing")
  void brokerReturnsForNeighbours(boolean lower) {
    keys(10_000);

    assertHalfReturns(10, rank -> rank < 5_000 == lower);
  }

  /** A busy JVM reports its failures when those of the others have been sorted out. */
  @Test
  @Tag("computing")
  void lateFailuresDoNotQueueBehindRanksThatStayDown() {
    mesh = MeshFixture.unspawnedActors(3, 3_000, FOREVER).spawn();
    accepts = any -> false;
    plan(ends(Ranks.range(0, 6_000), DetectedBy.ESCAPE));
    run(5);
    accepts = rank -> rank / 8 % 2 == 0;
    run(10);

    plan(ends(Ranks.range(6_000, 9_000), DetectedBy.ESCAPE));

    assertThat(secondsUntilRunning(accepts)).isLessThanOrEqualTo(4);
  }

  /** The first ranks that are refused after the return have rested before the last have tried. */
  @Test
  @Tag("computing")
  void ranksThatTriedBeforeTheReturnGoFirstOnSlowJvms() {
    keys(10_000);
    accepts = any -> false;
    plan(ends(Ranks.range(0, 2_000), DetectedBy.ESCAPE));
    run(1);
    plan(ends(mesh.serving(), DetectedBy.ESCAPE));
    run(2);

    startsPerStep = 100;

    // One attempt of each rank takes 10 s.
    assertThat(secondsUntilRunning(rank -> rank % 2 == 0)).isLessThanOrEqualTo(12);
  }

  @Test
  void fewStartsAreOpenWhileHalfOfThemFail() {
    keys(10_000);
    loseBroker(5);
    accepts = rank -> rank % 2 == 0;

    List<Integer> open = IntStream.range(0, 3 * STEPS_PER_SECOND).mapToObj(any -> step()).toList();

    assertThat(open).allMatch(starts -> starts <= 1_000 + MAX_RATE);
    assertThat(mesh.serving().size()).isEqualTo(5_000);
  }

  /** The others rest when those successes come, so nothing can be released then. */
  @Test
  @Tag("computing")
  void unusedSuccessesDoNotReleaseAllOthersLater() {
    mesh = MeshFixture.unspawnedActors(4, 2_500, FOREVER).spawn();
    loseBroker(5);
    accepts = any -> true;
    while (mesh.assignments.ranksWithInstance(InstanceState::isStarting).size() < 3_000) {
      step();
    }
    Ranks lucky = mesh.assignments.ranksWithInstance(InstanceState::isStarting);
    accepts = lucky::contains;
    run(1);
    attempts.clear();

    run(5);

    assertThat(attempts).allMatch(rate -> rate <= MAX_RATE);
  }

  private void assertHalfReturns(int seconds, IntPredicate half) {
    loseBroker(seconds);

    assertThat(secondsUntilRunning(half)).isLessThanOrEqualTo(8);
    run(2);
    attempts.clear();
    run(5);
    assertThat(attempts).allMatch(rate -> rate <= MAX_RATE);
  }

  @ParameterizedTest
  @CsvSource({"1, 1000", "2, 1000", "3, 10000", "4, 10000"})
  @Tag("computing")
  void brokerFlaps(long seed, int count) {
    random = new Random(seed);
    keys(count);
    for (int flap = 0; flap < 4; flap++) {
      accepts = any -> true;
      run(1 + random.nextInt(3));
      loseBroker(3 + random.nextInt(3));
      assertThat(attempts.subList(1, attempts.size())).allMatch(rate -> rate <= MAX_RATE);
    }

    assertThat(secondsUntilRunning(any -> true)).isLessThanOrEqualTo(3);
  }

  @Test
  @Tag("computing")
  void weakBrokerSetsThePace() {
    keys(10_000);
    loseBroker(5);
    attempts.clear();
    int[] inSecond = new int[100];
    accepts = rank -> inSecond[attempts.size()]++ < 500;

    run(23);

    assertThat(mesh.serving().size()).isEqualTo(10_000);
    assertThat(attempts).allMatch(rate -> rate <= 3 * 500 + MAX_RATE);
  }

  @Test
  void successorOfTheControllerKeepsThePace() {
    keys(10_000);
    loseBroker(5);
    mesh.assignments = mesh.assignments.listed().indexed();
    attempts.clear();

    run(3);

    assertThat(attempts).allMatch(rate -> rate <= MAX_RATE);
    assertThat(secondsUntilRunning(any -> true)).isLessThanOrEqualTo(3);
  }

  @Test
  void explicitBackoffIsALowerBound() {
    Duration delay = Duration.ofSeconds(20);
    mesh = MeshFixture.actors(1_000, FOREVER.backoff(delay, delay));
    loseBroker(5);

    assertThat(secondsUntilRunning(any -> true)).isBetween(15, 17);
  }

  @Test
  @Tag("computing")
  void waitForATurnDoesNotKeepRanksFromTheirLimit() {
    mesh = MeshFixture.actors(4_000, Restart.onFailure());

    loseBroker(110);

    assertThat(mesh.ranks(Outcome.GIVEN_UP).size()).isEqualTo(4_000);
    assertThat(attempts.stream().mapToInt(rate -> rate).sum()).isEqualTo(5 * 4_000);
  }

  @Test
  @Tag("computing")
  void keyThatFailsAloneRestartsAtOnceBesideAnOutage() {
    keys(10_000);
    loseBroker(0);
    secondsUntilRunning(rank -> rank < 5_000);
    run(70);

    plan(ends(Ranks.of(7), DetectedBy.ESCAPE));

    assertThat(mesh.slot(7).current().isStarting()).isTrue();
  }

  @Test
  @Tag("computing")
  void keysThatStayDownTryAboutOnceAMinute() {
    keys(1_000);
    loseBroker(180);
    attempts.clear();

    run(120);

    assertThat(attempts.stream().mapToInt(rate -> rate).sum()).isBetween(1_600, 3_000);
  }

  /** Their starts succeed, and so say nothing about a broker. */
  @Test
  void keysThatCrashAfterEachStartKeepTheirBackoff() {
    keys(1_000);
    for (int second = 0; second < 60; second++) {
      plan(ends(mesh.serving(), DetectedBy.ESCAPE));
      run(1);
    }

    assertThat(attempts.stream().mapToInt(rate -> rate).sum()).isLessThanOrEqualTo(7 * 1_000);
  }

  private void loseBroker(int seconds) {
    attempts.clear();
    accepts = any -> false;
    plan(ends(mesh.serving(), DetectedBy.ESCAPE));
    run(seconds);
  }

  private int secondsUntilRunning(IntPredicate accepted) {
    accepts = accepted;
    Ranks expected = Ranks.of(mesh.assignments.ranks().stream().filter(accepted).toArray());
    int seconds = 0;
    for (; seconds < 100 && !mesh.serving().equals(expected); seconds++) {
      run(1);
    }
    return seconds;
  }

  private void run(int seconds) {
    for (int second = 0; second < seconds; second++) {
      attempts.add(IntStream.range(0, STEPS_PER_SECOND).map(any -> step()).sum());
    }
  }

  /** Answers the starts, and returns their number. There is a plan only if one was asked for. */
  private int step() {
    mesh.now += STEP;
    List<Report> reports = new ArrayList<>();
    int left = startsPerStep;
    for (Placed start : mesh.assignments.startingOn(any -> true)) {
      Ranks answered = Ranks.of(start.ranks().stream().limit(left).toArray());
      Ranks accepted = Ranks.of(answered.stream().filter(accepts).toArray());
      left -= answered.size();
      reports.add(MeshFixture.report(new Placed(accepted, start.instance()), Status.RUNNING));
      reports.addAll(ends(answered.minus(accepted), DetectedBy.START));
    }
    if (!reports.isEmpty() || mesh.plan.wakeUp() <= mesh.now) {
      plan(reports);
    }
    return reports.stream().mapToInt(report -> report.ranks().size()).sum();
  }

  private List<Report> ends(Ranks ranks, DetectedBy detected) {
    return mesh.assignments.instancesOf(ranks).stream()
        .map(one -> MeshFixture.report(one, Status.FAILED, detected, "away", Evidence.REPORTED))
        .toList();
  }

  private void plan(List<Report> reports) {
    mesh.planFor(reports, 2 * random.nextDouble() - 1);
    writes += mesh.plan.durable() ? 1 : 0;
    assertThat(mesh.plan.wakeUp()).isGreaterThan(mesh.now);
  }
}
