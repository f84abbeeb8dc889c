package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Deployments.PROCS;
import static dev.vertxmesh.simulation.Deployments.SERVICE;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.verdict.Verdict.Result;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.MeshState.VersionSummary;
import dev.vertxmesh.simulation.Deployments.Deployment;
import dev.vertxmesh.simulation.Version.Defect;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The trial of a service's new version, the watch after it, and liveness. */
@Tag("computing")
class ReleaseScenariosTest extends Scenario {

  private static final Version FAILING = new Version(2, Defect.FAILS_REQUESTS);
  private static final long FULL_TRIAL = 5_000;

  private final Deployments deployments = new Deployments(world);

  private void create(int replicas) {
    create(replicas, new JsonObject());
  }

  private void create(int replicas, JsonObject options) {
    world.start("a", "b", "c");
    Deployment first =
        deployments.deploy(world.host("a"), Optional.of(V1), Optional.of(replicas), options);
    world.await("the service", first::isOver);
    assertThat(first.result()).isEqualTo("created");
    world.run(ofSeconds(20));
  }

  private Deployment begin(Version version, JsonObject options) {
    return deployments.deploy(world.host("b"), Optional.of(version), Optional.empty(), options);
  }

  private String update(Version version, JsonObject options) {
    Deployment update = begin(version, options);
    world.await("the update", update::isOver);
    return update.result();
  }

  private String update(Version version) {
    return update(version, new JsonObject());
  }

  private VersionSummary version(int number) {
    return state(PROCS).desired().orElseThrow().versions().get(number - 1);
  }

  private long started(String mesh, Version version) {
    return world.instances.of(mesh).filter(one -> one.version.equals(version)).count();
  }

  private void serves(int replicas, Version version) {
    for (String mesh : List.of(PROCS, SERVICE)) {
      assertThat(world.instances.live(mesh))
          .as(mesh)
          .hasSize(replicas)
          .allMatch(one -> one.isRunning() && one.version.equals(version));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void goodVersionIsKeptWithItsVerdict(int replicas) {
    create(replicas);
    IntSummaryStatistics serving = watchRunningRanks(SERVICE);

    assertThat(update(V2)).isEqualTo("updated");

    serves(replicas, V2);
    assertThat(serving.getMin()).isEqualTo(replicas);
    assertThat(version(2).verdict().orElseThrow().result()).isEqualTo(Result.NOT_WORSE);
    assertThat(version(2).watch().orElseThrow()).isBetween(ofSeconds(110), ofMinutes(2));
    world.run(ofMinutes(3));
    assertThat(version(2).watch()).isEmpty();
    assertThat(started(PROCS, V1)).as("no control has started").isEqualTo(replicas);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void rollbackStartsNothingBecauseTheOldReplicaHasKeptServing(int replicas) {
    create(replicas);

    assertThat(update(FAILING)).contains("rolled back", "GET /", "--accept 'GET /'");

    serves(replicas, V1);
    assertThat(started(SERVICE, V1)).isEqualTo(replicas);
    assertThat(started(PROCS, FAILING)).isEqualTo(1);
    assertThat(version(2).verdict().orElseThrow().result()).isEqualTo(Result.WORSE);
  }

  @Test
  void warningAboutTheNewReplicaDoesNotStopTheOldOne() {
    create(1);
    Deployment update = begin(FAILING, new JsonObject());
    world.await("the trial", () -> running(SERVICE).size() == 2);
    Instance fresh =
        running(PROCS).stream().filter(one -> one.version.equals(FAILING)).findAny().orElseThrow();
    Subject subject = new Subject(Subject.Kind.PROC, "proc " + fresh.proc.id);
    MeshEvent threw =
        new MeshEvent(
            Kind.THREW,
            subject,
            Status.RUNNING,
            Cause.of(DetectedBy.ESCAPE, "boom"),
            Instant.EPOCH);
    ResourceState state =
        new ResourceState(Status.RUNNING, fresh.incarnation, 0, Optional.of(threw));
    StateReport warning =
        new StateReport(
            PROCS, fresh.machine().name, true, List.of(new RankReport(Ranks.of(0), state)));
    fresh
        .proc
        .host
        .transport(0)
        .tell(Addresses.controller(PROCS), Action.REPORT, warning, ofSeconds(1));
    world.await("the update", update::isOver);

    assertThat(update.result()).contains("the new version is worse");
    assertThat(started(PROCS, V1)).isEqualTo(1);
  }

  @Test
  void failuresOnAnExemptedRouteCauseNoRollback() {
    create(2);
    assertThat(update(FAILING, JsonObject.of("accept", JsonArray.of("/")))).isEqualTo("updated");
    world.run(ofMinutes(3));
    serves(2, FAILING);
  }

  @Test
  void replicaIsNotJudgedBeforeItIsReady() {
    create(1);
    faults.hangsAtStart = one -> one.version.equals(V2) && one.mesh.equals(SERVICE);
    faults.failsHealth = actor -> actor.version.equals(V2);
    Deployment update = begin(V2, JsonObject.of("start-timeout-ms", 70_000));
    world.run(ofSeconds(40));

    assertThat(started(SERVICE, V2)).isEqualTo(1);
    assertThat(update.isOver()).isFalse();
    assertThat(version(2).verdict()).isEmpty();
  }

  @Test
  void deploymentReportsTheWarningsOfItsVerdict() {
    create(2);
    Deployment update = begin(V2, JsonObject.of("accept", JsonArray.of("/typo")));
    world.await("the update", update::isOver);

    assertThat(update.warnings()).singleElement().asString().contains("'/typo' matched no route");
  }

  @Test
  void comparisonCanBeTurnedOff() {
    create(2);
    assertThat(update(FAILING, JsonObject.of("min-healthy-ms", 0))).isEqualTo("updated");
    world.run(ofMinutes(3));
    serves(2, FAILING);
  }

  @Test
  void outageDuringTheUpdateIsNoReasonForARollback() {
    create(2);
    Deployment update = begin(V2, new JsonObject());
    world.await("the trial", () -> running(SERVICE).size() == 3);
    world.run(ofSeconds(1));
    faults.failsRequests = actor -> true;
    world.await("the update", update::isOver);

    assertThat(update.result()).isEqualTo("updated");
  }

  @Test
  void trialContinuesAfterAFailover() {
    create(3);
    faults.failsRequests = actor -> actor.version.equals(V2);
    Deployment update = begin(V2, new JsonObject());
    world.await("the trial", () -> started(SERVICE, V2) == 1);
    faults.crash(world.controllerOf(PROCS));
    world.await("the update", update::isOver);
    world.run(ofMinutes(3));

    assertThat(update.result()).contains("rolled back");
    serves(3, V1);
  }

  @Test
  void ranksThatRestartDuringATrialGetTheGoodVersion() {
    create(3);
    begin(FAILING, new JsonObject());
    world.await("the trial", () -> started(SERVICE, FAILING) == 1);
    List.of("a", "b", "c").forEach(name -> faults.powerOff(world.host(name)));
    world.run(ofSeconds(5));
    world.start("a", "b", "c");
    world.run(ofMinutes(5));

    serves(3, V1);
    assertThat(reachedBy(PROCS, FAILING)).hasSize(1);
  }

  // Batches

  private static JsonObject defaultPace() {
    return new JsonObject().putNull("min-healthy-ms");
  }

  /** From now on, notes when each proc of {@code version} starts. */
  private List<Long> watchStarts(Version version) {
    List<Long> times = new ArrayList<>();
    world.instances.watch(
        (one, before) -> {
          if (before == Status.NOT_EXIST && one.mesh.equals(PROCS) && one.version.equals(version)) {
            times.add(world.timeline.now());
          }
        });
    return times;
  }

  private static List<Long> gaps(List<Long> times) {
    return IntStream.range(1, times.size())
        .mapToObj(at -> times.get(at) - times.get(at - 1))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"clustered", "standalone"})
  void onlyTheFirstOfManyReplicasGetsAFullTrial(String runtime) {
    create(8, defaultPace().put("runtime", runtime));
    IntSummaryStatistics serving = watchRunningRanks(runtime.equals("clustered") ? SERVICE : PROCS);
    List<Long> starts = watchStarts(V2);

    assertThat(update(V2, defaultPace())).isEqualTo("updated");

    assertThat(serving.getMin()).isEqualTo(8);
    assertThat(starts).hasSize(8);
    assertThat(starts.get(1) - starts.get(0)).isGreaterThan(FULL_TRIAL);
    assertThat(starts.get(2) - starts.get(1)).as("two start together").isLessThan(1_000);
    assertThat(starts.get(3) - starts.get(1)).as("the next waits").isBetween(1_000L, FULL_TRIAL);
  }

  @ParameterizedTest
  @ValueSource(strings = {"min-healthy-ms", "warm-up-ms"})
  void explicitMinHealthyOrWarmUpGivesEachReplicaAFullTrial(String option) {
    create(8, defaultPace().put(option, FULL_TRIAL));
    List<Long> starts = watchStarts(V2);

    assertThat(update(V2, defaultPace())).isEqualTo("updated");

    assertThat(gaps(starts)).hasSize(7).allMatch(gap -> gap > FULL_TRIAL);
  }

  @Test
  void stopFirstReplicasAreStillUpdatedOneAtATime() {
    create(8, defaultPace().put("update-order", "stop-first"));
    IntSummaryStatistics serving = watchRunningRanks(SERVICE);

    assertThat(update(V2, defaultPace().put("update-order", "stop-first"))).isEqualTo("updated");

    serves(8, V2);
    assertThat(serving.getMin()).isEqualTo(7);
  }

  @Test
  void batchThatFailsItsRequestsIsRolledBack() {
    create(8, defaultPace());
    IntSummaryStatistics serving = watchRunningRanks(SERVICE);
    faults.failsRequests = actor -> actor.version.equals(V2) && actor.rank > 0;

    assertThat(update(V2, defaultPace())).contains("the new version is worse");

    serves(8, V1);
    assertThat(serving.getMin()).isEqualTo(8);
    assertThat(reachedBy(PROCS, V2)).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void batchIsJudgedAfterAFailover(boolean good) {
    create(8, defaultPace());
    Deployment update = begin(V2, defaultPace());
    world.await("the first batch", () -> started(SERVICE, V2) == 3);
    faults.crash(world.controllerOf(PROCS));
    faults.failsRequests = actor -> !good && actor.version.equals(V2);
    world.await("the update", update::isOver);
    world.run(ofMinutes(3));

    assertThat(update.result()).contains(good ? "updated" : "rolled back");
    serves(8, good ? V2 : V1);
  }

  // The watch

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  @DisplayName(
      "a regression after the update is rolled back, reusing the old-version control replica")
  void lateRegressionIsRolledBackAndItsControlReplicaStays(int replicas) {
    create(replicas);
    assertThat(update(V2)).isEqualTo("updated");
    world.run(ofSeconds(30));
    faults.failsRequests = actor -> actor.version.equals(V2);
    world.run(ofSeconds(60));

    serves(replicas, V1);
    assertThat(started(PROCS, V1)).isEqualTo(2L * replicas);
    assertThat(version(2).outcome()).isEqualTo("rolled back");
    assertThat(version(2).verdict().orElseThrow().result()).isEqualTo(Result.WORSE);
  }

  @Test
  void outageAfterTheUpdateCausesNoRollback() {
    create(2);
    assertThat(update(V2)).isEqualTo("updated");
    List<Instance> before = running(SERVICE);
    faults.failsRequests = actor -> true;
    world.run(ofMinutes(4));

    assertThat(running(SERVICE)).isEqualTo(before);
    serves(2, V2);
    assertThat(started(PROCS, V1) - 2).as("controls").isBetween(1L, 3L);
  }

  @Test
  void watchSurvivesAFailover() {
    create(3);
    assertThat(update(V2, JsonObject.of("watch-ms", 600_000))).isEqualTo("updated");
    faults.crash(world.controllerOf(PROCS));
    world.run(ofMinutes(3));
    serves(3, V2);
    faults.failsRequests = actor -> actor.version.equals(V2);
    world.run(ofMinutes(1));

    serves(3, V1);
  }

  @Test
  void controlReplicaSurvivesAFailover() {
    create(3);
    assertThat(update(V2)).isEqualTo("updated");
    faults.failsRequests = actor -> actor.version.equals(V2);
    world.await("the control", () -> started(PROCS, V1) == 4);
    faults.crash(world.controllerOf(PROCS));
    world.run(ofMinutes(5));

    serves(3, V1);
  }

  @Test
  void deploymentSupersedesAControlReplica() {
    create(2);
    assertThat(update(V2)).isEqualTo("updated");
    faults.failsRequests = actor -> !actor.version.equals(V3);
    world.await("the control", () -> started(SERVICE, V1) == 3);

    assertThat(update(V3)).isEqualTo("updated");
    serves(2, V3);
  }

  @Test
  void regressionAfterTheWatchChangesNothing() {
    create(2);
    assertThat(update(V2, JsonObject.of("watch-ms", 10_000))).isEqualTo("updated");
    world.run(ofSeconds(10));
    faults.failsRequests = actor -> true;
    world.run(ofMinutes(1));

    assertThat(started(PROCS, V1)).isEqualTo(2);
  }

  // Liveness

  @Test
  void unhealthyReplicaIsReplacedAndItsVersionStays() {
    create(2);
    assertThat(update(V2)).isEqualTo("updated");
    Instance sick = instance(SERVICE, 1);
    Instance well = instance(SERVICE, 0);
    faults.failsHealth = sick::equals;
    faults.failsRequests = sick::equals;
    world.run(ofSeconds(30));

    serves(2, V2);
    assertThat(running(SERVICE)).contains(well).doesNotContain(sick);
    assertThat(state(PROCS).desired().orElseThrow().unhealthy()).isEmpty();
  }

  @Test
  void replicasThatAreAllUnhealthyAreReportedAndLeftRunning() {
    create(3);
    List<Instance> before = running(SERVICE);
    faults.failsHealth = actor -> true;
    world.run(ofSeconds(50));

    assertThat(state(PROCS).desired().orElseThrow().unhealthy().orElseThrow())
        .hasSize(3)
        .extracting(MeshState.Waiting::reason)
        .allMatch(reason -> reason.contains("503") && reason.contains("external"));
    faults.failsHealth = actor -> false;
    world.run(ofMinutes(2));
    assertThat(running(SERVICE)).isEqualTo(before);
    assertThat(state(PROCS).desired().orElseThrow().unhealthy()).isEmpty();
  }
}
