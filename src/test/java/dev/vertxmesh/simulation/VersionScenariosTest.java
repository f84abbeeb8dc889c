package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.BILLING;
import static dev.vertxmesh.simulation.Application.FEEDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.simulation.Violation.Invariant;
import java.time.Duration;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Rolling updates of four JVMs with 400 keys, a spread verticle and a singleton. */
class VersionScenariosTest extends Scenario {

  private static final int KEYS = 400;
  private static final int JVMS = 4;

  /** A thirty-second of the even share of a fifth JVM. */
  private static final int FIRST_SHARE = 3;

  private final Application application = new Application(world);
  private final ApplicationCheck check = application.check;
  private final Devices devices = new Devices(application);
  private final Map<String, Integer> earlierStarts = new HashMap<>();

  private List<ApplicationJvm> start(String version) {
    return start(version, JVMS);
  }

  private List<ApplicationJvm> start(String version, int jvms) {
    IntStream.range(0, KEYS).forEach(index -> devices.table.put("d" + index, 0));
    application.workloads.add(devices);
    application.versionName = version;
    for (int count = 0; count < jvms; count++) {
      application.start(1);
    }
    awaitEvenShares();
    check.expectGraceful();
    resetStarts();
    application.versionName = "new";
    return application.up();
  }

  private void resetStarts() {
    devices.table.keySet().forEach(key -> earlierStarts.put(key, devices.instancesOf(key).size()));
  }

  private IntSummaryStatistics starts() {
    return devices.table.keySet().stream()
        .mapToInt(key -> devices.instancesOf(key).size() - earlierStarts.get(key))
        .summaryStatistics();
  }

  private long keysOn(ApplicationJvm jvm) {
    return check.servedBy(jvm, devices.mesh);
  }

  private void awaitEvenShares() {
    check.awaitConvergence();
    check.await(
        Invariant.AT_REST,
        "the keys are spread unevenly",
        () ->
            application.up().stream()
                .allMatch(jvm -> keysOn(jvm) == KEYS / application.up().size()));
    devices.awaitRest(Duration.ofSeconds(15));
  }

  /** Starts JVMs, and waits for their readiness probes. */
  private List<ApplicationJvm> add(int count) {
    List<ApplicationJvm> added = Stream.generate(application::launch).limit(count).toList();
    check.await(
        Invariant.CONVERGENCE,
        "a JVM does not get ready",
        () -> added.stream().allMatch(jvm -> jvm.isReady() && jvm.localProblem().isEmpty()));
    return added;
  }

  private void remove(ApplicationJvm jvm) {
    world.await(application.shutDown(jvm));
  }

  private void replace(List<ApplicationJvm> old) {
    for (ApplicationJvm jvm : old) {
      add(1);
      remove(jvm);
    }
  }

  private static List<ApplicationJvm> inOrder(String digits, List<ApplicationJvm> jvms) {
    return digits.chars().mapToObj(digit -> jvms.get(digit - '0')).toList();
  }

  private void assertAboutOneStartEach() {
    awaitEvenShares();
    assertThat(starts().getAverage()).isBetween(1.0, 1.1);
    assertThat(starts().getMax()).isLessThanOrEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"old, 0123, false", "old, 3210, false", "old, 2031, true", "'', 0123, false"})
  void oneMoreJvmAtATimeMovesEachKeyOnce(String version, String order, boolean arbiter) {
    application.name = "shop";
    application.hasArbiter = arbiter;
    List<ApplicationJvm> old = start(version);
    int singletons = check.instances(BILLING).size();

    replace(inOrder(order, old));

    assertAboutOneStartEach();
    assertThat(check.instances(BILLING)).hasSize(singletons + 1);
  }

  /** Kubernetes starts the next JVM as soon as it has told an old one to leave. */
  @Test
  void nextJvmMayJoinWhileAnOldOneLeaves() {
    for (ApplicationJvm jvm : start("old")) {
      add(1);
      application.shutDown(jvm);
    }

    assertAboutOneStartEach();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void allNewJvmsAtOnceMoveEachKeyOnce(boolean leaveTogether) {
    List<ApplicationJvm> old = start("old");

    assertThat(add(JVMS)).allMatch(jvm -> keysOn(jvm) > 0);
    old.forEach(leaveTogether ? application::shutDown : this::remove);

    check.expectFaults();
    assertAboutOneStartEach();
  }

  @ParameterizedTest
  @CsvSource({"01, 01", "01, 10", "32, 01", "32, 10"})
  void rollbackHalfwayMovesOnlyTheUpdatedKeysBack(String forward, String back) {
    replace(inOrder(forward, start("old")));
    List<ApplicationJvm> updated = application.up().subList(2, JVMS);

    application.versionName = "old";
    replace(inOrder(back, updated));

    awaitEvenShares();
    assertThat(starts().getAverage()).isLessThanOrEqualTo(1.1);
    assertThat(starts().getMax()).isEqualTo(2);
  }

  @Test
  void versionsSaveStartsEvenIfEachJvmLeavesBeforeItsSuccessorStarts() {
    start("");
    double without = startsIfEachLeavesFirst("");

    assertThat(without).isGreaterThan(1.9);
    assertThat(startsIfEachLeavesFirst("new")).isLessThan(1.6);
  }

  private double startsIfEachLeavesFirst(String version) {
    application.versionName = version;
    resetStarts();
    for (ApplicationJvm jvm : application.up()) {
      remove(jvm);
      add(1);
    }
    awaitEvenShares();
    return starts().getAverage();
  }

  @Test
  void versionThatFailsInStartHaltsItsRollout() {
    List<ApplicationJvm> old = start("old");
    check.expectFaults();
    ApplicationJvm bad = application.launch();
    bad.failsStarts = true;
    world.run(Duration.ofMinutes(1));

    assertThat(bad.localProblem()).contains("fails in this JVM");
    assertThat(starts().getSum()).isEqualTo(2 * FIRST_SHARE);

    remove(old.get(0));
    world.run(Duration.ofSeconds(5));
    assertThat(devices.matchesTable()).isTrue();
    assertThat(check.serving(FEEDS)).hasSize(12);
    assertThat(check.serving(BILLING)).hasSize(1);
    assertThat(check.instances(devices.mesh))
        .filteredOn(one -> one.owner == bad)
        .hasSize(FIRST_SHARE);
  }

  @Test
  void versionThatCrashesCostsOnlyItsFirstShare() {
    start("old");
    check.expectFaults();
    ApplicationJvm bad = application.launch();
    for (int crashes = 0; crashes < 3; crashes++) {
      ApplicationJvm current = bad;
      check.await(Invariant.CONVERGENCE, "it gets no share", () -> keysOn(current) > 0);
      bad = application.restartAtOnce(bad);
    }
    application.delete(bad);

    awaitEvenShares();
    assertThat(starts().getSum()).isBetween(6L, 6L * FIRST_SHARE);
  }

  @Test
  void canaryKeepsItsFirstShareForTenMinutesAndThenAnEvenOne() {
    start("old");
    ApplicationJvm canary = add(1).get(0);

    assertThat(check.staysAtRest(Duration.ofMinutes(9))).isTrue();
    assertThat(keysOn(canary)).isEqualTo(FIRST_SHARE).isEqualTo(starts().getSum());
    assertThat(check.servedBy(canary, FEEDS)).isOne();

    world.run(Duration.ofMinutes(2));
    assertThat(application.up()).allMatch(jvm -> keysOn(jvm) == KEYS / 5);
    assertThat(starts().getSum()).isEqualTo(KEYS / 5);
    check.requireRest();
  }

  @Test
  void onlyJvmOfTheIncomingVersionGetsAtMostTwiceItsShare() {
    IntStream.range(0, 24).forEach(index -> application.version.put("name" + index, 1));
    List<ApplicationJvm> old = start("old", 8);
    ApplicationJvm canary = add(1).get(0);

    old.subList(0, 4).forEach(this::remove);

    assertThat(keysOn(canary)).isBetween(KEYS / 4L, 2L * KEYS / 5);
    assertThat(check.servedBy(canary, FEEDS)).isLessThanOrEqualTo(2 * 12 / 5);
    long singletons =
        IntStream.range(0, 24).mapToLong(index -> check.servedBy(canary, "name" + index)).sum();
    assertThat(singletons).isGreaterThanOrEqualTo(5);
    // Each of these 37 ranks may come until it has twice its share of the others, and two more.
    assertThat(singletons + check.servedBy(canary, BILLING) + check.servedBy(canary, FEEDS))
        .isLessThanOrEqualTo(2 * 36 / 5 + 2 + 1);
  }

  @Test
  void controllerLearnsTheVersionAlthoughItsQueriesAreLost() {
    start("");
    new Requests(world.network).drop(Requests.withAction(Action.GET_OFFER));
    ApplicationJvm canary = add(1).get(0);
    world.run(Duration.ofMinutes(1));

    assertThat(keysOn(canary)).isEqualTo(FIRST_SHARE);
  }
}
