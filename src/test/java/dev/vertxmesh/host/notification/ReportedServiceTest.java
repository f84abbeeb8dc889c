package dev.vertxmesh.host.notification;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.verdict.Verdict;
import dev.vertxmesh.model.verdict.Verdict.Finding;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.MeshState.BeforeUpdateRun;
import dev.vertxmesh.protocol.MeshState.DesiredState;
import dev.vertxmesh.protocol.MeshState.VersionSummary;
import dev.vertxmesh.protocol.MeshState.Waiting;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Both meshes of the service show the same failures, and each look passes through JSON. */
class ReportedServiceTest {

  private static final Instant START = Instant.parse("2026-01-01T12:00:00Z");

  private final List<MeshEvent> failures = new ArrayList<>();
  private Optional<ReportedService> reported = Optional.empty();
  private Instant watchedSince = START;
  private Instant now = START;
  private List<String> outcomes = List.of("current");
  private List<Waiting> unhealthy = List.of();
  private String cause = "";
  private Optional<Verdict> verdict = Optional.empty();
  private Optional<BeforeUpdateRun> beforeUpdate = Optional.empty();
  private int replicas = 2;
  private int ready = 2;
  private boolean hasActors = true;
  private long takeovers;

  @Test
  @DisplayName("the first version is reported as deployed once all its actors run")
  void aFirstVersionIsDeployedOnceItsActorsRun() {
    hasActors = false;
    replicas = 0;
    ready = 0;
    assertThat(during(5)).as("its migration runs").isEmpty();
    replicas = 2;
    ready = 2;
    assertThat(during(5)).isEmpty();
    hasActors = true;
    ready = 1;
    assertThat(during(5)).isEmpty();
    ready = 2;
    assertThat(during(5)).containsExactly("Deployed `shop`, version 1 (`shop-1.jar`).");
  }

  @Test
  @DisplayName("a completed update is reported as deployed even if the next has begun")
  void anUpdateIsDeployedWhenItCompletesEvenIfTheNextHasBegun() {
    during(1);
    assertThat(versions("current", "rolling")).isEmpty();
    assertThat(versions("replaced", "current", "rolling"))
        .containsExactly("Deployed `shop`, version 2 (`shop-2.jar`).");
  }

  @Test
  void aRollbackIsReportedWithItsCauseWhenItCompletes() {
    during(1);
    versions("current", "rolling");
    IntStream.range(0, 3).forEach(turn -> crash(0));
    cause = "it is worse\nGET /  12 of 12 failed: @channel";
    assertThat(versions("rolling", "rolled back")).isEmpty();
    assertThat(versions("current", "rolled back"))
        .containsExactly(
            """
            Rolled back `shop` from version 2 (`shop-2.jar`) to version 1 (`shop-1.jar`):
            `it is worse`
            `GET / 12 of 12 failed: ＠channel`""");
    takeovers++;
    assertThat(during(600)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/users/a@example.com", "/o'hara:ann", "/users/ann:"})
  void clientSuppliedPathIsMaskedInNotifications(String path) {
    assertThat(rollBack(new Finding("GET " + path, "fine", "failed")))
        .contains("worse: GET /＊ (path not shown): failed")
        .doesNotContain("example", "hara", "ann");
  }

  @Test
  void eachFailureOfBeforeUpdateIsReportedOnce() {
    during(1);
    for (long run = 4; run < 6; run++) {
      beforeUpdate = Optional.of(new BeforeUpdateRun(run, Optional.of("before-update failed")));
      assertThat(during(5)).containsExactly("`shop` was not updated:\n`before-update failed`");
    }
    beforeUpdate = Optional.of(new BeforeUpdateRun(6, Optional.empty()));
    assertThat(during(5)).isEmpty();
  }

  @Test
  void aRollbackReportsThatBeforeUpdateIsNotUndone() {
    during(1);
    beforeUpdate = Optional.of(new BeforeUpdateRun(4, Optional.empty()));
    cause = "it failed";
    assertThat(versions("current", "rolled back"))
        .singleElement()
        .asString()
        .endsWith("`it failed`\nBefore-update has run, and the rollback does not undo it.");
  }

  @Test
  void aRouteTemplateIsPosted() {
    assertThat(
            rollBack(
                new Finding(
                    "GET /users/:name", "fine", "failed", Optional.of(true), Optional.empty())))
        .contains("worse: GET /users/:name: failed", "--accept 'GET /users/:name'");
  }

  @Test
  @DisplayName(
      "a request path stays out of the notification even if a failover has lost the verdict")
  void aPathIsNotPostedAfterAFailoverHasLostTheVerdict() {
    during(1);
    cause = worse(new Finding("GET /users/ann", "fine", "failed")).cause();
    assertThat(versions("current", "rolled back"))
        .singleElement()
        .asString()
        .contains("is worse")
        .doesNotContain("ann");
  }

  private static Verdict worse(Finding finding) {
    return new Verdict(Verdict.Result.WORSE, 20, List.of(finding));
  }

  private String rollBack(Finding finding) {
    during(1);
    verdict = Optional.of(worse(finding));
    cause = verdict.get().cause();
    return String.join("\n", versions("current", "rolled back"));
  }

  @Test
  void rollbackAfterACompletedDeploymentIsReported() {
    during(1);
    assertThat(versions("replaced", "current")).singleElement().asString().startsWith("Deployed");
    cause = "it got worse";
    assertThat(versions("rolling", "rolled back")).isEmpty();
    assertThat(versions("current", "rolled back"))
        .singleElement()
        .asString()
        .startsWith("Rolled back")
        .endsWith("`it got worse`");
  }

  @Test
  @DisplayName("a manual rollback is reported once, without repeating earlier rolled-back versions")
  void aRollbackOnRequestNamesOnlyTheVersionThatRan() {
    during(1);
    versions("replaced", "current");
    versions("current", "rolled back");
    versions("replaced", "replaced", "current");
    assertThat(versions("current", "rolled back", "rolled back"))
        .containsExactly(
            "Rolled back `shop` from version 3 (`shop-3.jar`) to version 1 (`shop-1.jar`), on request.");
  }

  @Test
  void aRollbackThatFailsIsNotReportedAsDone() {
    during(1);
    cause = "no database";
    assertThat(versions("failed", "rolled back")).singleElement().asString().contains("has halted");
  }

  @Test
  void versionsFromBeforeAClusterRestartAreNotReported() {
    watchedSince = START.plusSeconds(1);
    assertThat(versions("replaced", "current", "rolled back")).isEmpty();
  }

  @Test
  void aCrashLoopIsReportedOnceAndRecoversAfterAQuietMinute() {
    during(1);
    assertThat(crash(0)).isEmpty();
    assertThat(crash(0)).isEmpty();
    assertThat(crash(0)).containsExactly("`shop` is in a crash loop:\n`exit code 1`");
    for (int turn = 0; turn < 10; turn++) {
      assertThat(during(50)).isEmpty();
      assertThat(crash(0)).isEmpty();
    }
    assertThat(during(61)).containsExactly("`shop` has recovered.");
    assertThat(crash(0)).isEmpty();
  }

  @Test
  void scatteredCrashesAndRequestedRestartsAreNotACrashLoop() {
    during(1);
    for (int turn = 0; turn < 5; turn++) {
      assertThat(crash(0)).isEmpty();
      assertThat(crash(1)).isEmpty();
      assertThat(end(0, Status.STOPPED, DetectedBy.REQUEST)).isEmpty();
      assertThat(during(100)).isEmpty();
    }
  }

  @Test
  void aProgramThatKeepsExitingIsInACrashLoop() {
    during(1);
    end(0, Status.STOPPED, DetectedBy.PROCESS_EXIT);
    end(0, Status.STOPPED, DetectedBy.PROCESS_EXIT);
    assertThat(end(0, Status.STOPPED, DetectedBy.PROCESS_EXIT)).hasSize(1);
  }

  @Test
  void unhealthyReplicasAreReportedOnceAndRecoverWhenAllAreReady() {
    during(1);
    unhealthy = List.of(new Waiting(Ranks.of(1), "/health answers 503"));
    assertThat(during(60))
        .containsExactly("`shop` is unhealthy:\n`replica 1: /health answers 503`");
    unhealthy = List.of();
    ready = 1;
    assertThat(during(600)).isEmpty();
    ready = 2;
    assertThat(during(11)).containsExactly("`shop` has recovered.");
  }

  @Test
  @DisplayName(
      "an unhealthy service is not reported as recovered merely because its controller failed over")
  void aNewControllerWithoutAVerdictDoesNotCountAsRecovery() {
    during(1);
    List<Waiting> failing = List.of(new Waiting(Ranks.of(1), "/health answers 503"));
    unhealthy = failing;
    during(1);
    takeovers++;
    unhealthy = List.of();
    assertThat(during(45)).isEmpty();
    unhealthy = failing;
    assertThat(during(60)).isEmpty();
  }

  private List<String> versions(String... next) {
    outcomes = List.of(next);
    return during(3);
  }

  private List<String> crash(int rank) {
    return end(rank, Status.FAILED, DetectedBy.PROCESS_EXIT);
  }

  private List<String> end(int rank, Status status, DetectedBy by) {
    MeshEvent.Subject subject = new MeshEvent.Subject(MeshEvent.Subject.Kind.PROC, "shop");
    MeshEvent event =
        MeshEvent.ended(subject, status, Cause.of(by, "exit code 1"), now.plusMillis(500));
    failures.add(
        new MeshEvent("shop", Ranks.of(rank), event).followedBy(MeshEvent.Next.RESTARTING));
    return during(1);
  }

  private List<String> during(int seconds) {
    MeshState mesh = mesh();
    ServiceState state =
        new ServiceState("shop", true, mesh, Optional.of(mesh).filter(any -> hasActors), takeovers);
    List<String> texts = new ArrayList<>();
    for (int turn = 0; turn < seconds; turn++) {
      now = now.plusSeconds(1);
      Step<ReportedService> step = ReportedService.compare(reported, state, watchedSince, now);
      reported =
          Optional.of(Json.readLenient(ReportedService.class, Json.toBuffer(step.reported())));
      step.changes().forEach(change -> texts.add(change.text()));
    }
    return texts;
  }

  private MeshState mesh() {
    List<VersionSummary> versions = new ArrayList<>();
    for (String outcome : outcomes) {
      int number = versions.size() + 1;
      String why = outcome.equals("rolled back") ? cause : "";
      versions.add(
          new VersionSummary(
              number,
              "shop-" + number + ".jar@9f86",
              START,
              outcome,
              why,
              Ranks.none(),
              verdict,
              Optional.empty(),
              Optional.empty()));
    }
    int open = Math.max(outcomes.indexOf("rolling"), outcomes.indexOf("failed"));
    int target = 1 + (open < 0 ? outcomes.indexOf("current") : open);
    DesiredState desired =
        new DesiredState(
            1,
            replicas,
            ready,
            ready,
            target,
            List.of(),
            versions,
            Optional.of(unhealthy),
            Optional.empty(),
            beforeUpdate);
    JsonObject state =
        JsonObject.of(
                "mesh",
                "shop",
                "kind",
                "procs",
                "epoch",
                1,
                "extent",
                "replicas=2",
                "status",
                "running")
            .put("subscribers", 0)
            .put("stalls", 0)
            .put("agents", new JsonArray())
            .put("failures", new JsonArray(failures.stream().map(Json::toJson).toList()))
            .put("desired", Json.toJson(desired));
    if (open >= 0) {
      state.put(
          "roll",
          Json.toJson(
              new MeshState.Roll(
                  Ranks.of(0), Ranks.of(1), outcomes.contains("rolling"), "half rolled")));
    }
    return Json.readLenient(MeshState.class, state);
  }
}
