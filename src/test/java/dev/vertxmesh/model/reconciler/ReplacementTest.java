package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Desired.StopRequest;
import dev.vertxmesh.model.reconciler.Observed.Check;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Fault;
import dev.vertxmesh.model.reconciler.Observed.Takeover;
import dev.vertxmesh.model.reconciler.Observed.Target;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the replacement of an instance must wait for, keep track of, and leave alone. */
class ReplacementTest {

  private static final Ranks RANK = Ranks.of(0);

  private static MeshFixture service(Set<Integer> stopFirstVersions) {
    MeshFixture service = MeshFixture.procs(Restart.always(), "a", "b");
    service.policy =
        service.policy.forService(
            stopFirstVersions, stopFirstVersions.isEmpty(), MeshFixture.STOP_DEADLINE);
    return service;
  }

  @Test
  void pollThatShowsTheAssignedInstanceStopsNothing() {
    MeshFixture mesh = MeshFixture.actors(1, Restart.always());
    mesh.observe(RANK, mesh.slot(0).current(), Status.RUNNING, Evidence.CURRENT);

    assertThat(mesh.plannedSteps()).isEmpty();
  }

  @Test
  void replacementWhoseStartIsNotConfirmedIsKilled() {
    MeshFixture service = service(Set.of());
    service.restart(RANK);
    Instance next = service.slot(0).replacement().orElseThrow();
    service.observe(RANK, next, Status.TIMEOUT, Evidence.UNCONFIRMED);

    assertThat(service.plannedSteps())
        .contains(new Placed(RANK, next.stopped(Stop.killed("it did not start in time"))));
  }

  @Test
  void reportOfTheOldInstanceDoesNotCompleteARestart() {
    MeshFixture service = service(Set.of());
    service.restart(RANK);
    service.run(RANK);

    assertThat(service.starts()).isEqualTo(RANK);
    assertThat(service.stops()).isEqualTo(Ranks.none());
  }

  @Test
  void restartIsFulfilledOnlyOnceTheNewInstanceRuns() {
    MeshFixture mesh = MeshFixture.actors(1, Restart.always());
    mesh.restart(RANK);
    assertThat(mesh.slot(0).current().stop().map(Stop::deadline))
        .contains(MeshFixture.STOP_DEADLINE);
    mesh.step();
    assertThat(mesh.desired.restarting()).isEqualTo(RANK);

    mesh.step();
    assertThat(mesh.desired.restarts()).isEmpty();
  }

  @Test
  void killReachesAnInstanceThatIsAlreadyStopping() {
    MeshFixture mesh = MeshFixture.actors(1, Restart.always());
    mesh.stop(RANK);
    mesh.request(mesh.desired.stop(new StopRequest(RANK, Stop.killed("now"), false)));

    assertThat(mesh.slot(0).current().stop().map(Stop::kill)).contains(true);
  }

  @Test
  void rankThatIsStoppedBeforeItExistsNeverStarts() {
    MeshFixture mesh = MeshFixture.actors(1, Restart.always());
    mesh.desired = mesh.desired.scale(MeshFixture.actorShape(1, 2));
    mesh.stop(Ranks.of(1));

    assertThat(mesh.plannedSteps()).isEmpty();
  }

  @Test
  void procGetsNoFurtherInstanceOfARankThatItIsStillUndeploying() {
    MeshFixture mesh = MeshFixture.actors(1, Restart.always()).startFirst();
    mesh.observe(RANK, mesh.slot(0).current(), Status.FAILED, Evidence.UNRELEASED);
    assertThat(mesh.plannedSteps()).isEmpty();

    mesh.targets.set(0, Target.of(MeshFixture.proc(0, 2)));
    mesh.reconcile();
    assertThat(mesh.starts()).isEqualTo(RANK);
  }

  @Test
  void unassignedReplicaOfAStopFirstServiceExitsBeforeItsRankRestarts() {
    MeshFixture service = service(Set.of(1));
    service.observe(RANK, service.slot(1).current(), Status.RUNNING, Evidence.CURRENT);
    service.fail(RANK);
    assertThat(service.starts()).isEqualTo(Ranks.none());

    service.step();
    assertThat(service.starts()).isEqualTo(RANK);
    assertThat(service.plan.durable()).as("a replica may outlive its host").isTrue();
  }

  @ParameterizedTest
  @CsvSource({"1, 1, false", "1, 2, false", "2, 2, false", "2, 1, true"})
  void lostReplicaIsReplacedOnlyIfBothVersionsAreStartFirst(
      int stopFirst, int next, boolean starts) {
    MeshFixture service = service(Set.of(stopFirst));
    if (next == 2) {
      service.roll(2, 1);
    }
    service.lose("a");

    assertThat(service.starts().contains(0)).isEqualTo(starts);
  }

  @Test
  void unhealthyRankFailsAnUpdateThatItHasAlreadyPassed() {
    MeshFixture mesh = MeshFixture.actors(2, Restart.always());
    mesh.roll(2, 1);
    mesh.stepUntil(() -> mesh.versions().get(0) == 2);
    Fault fault = new Fault(RANK, mesh.slot(0).current().incarnation(), "unhealthy");
    mesh.check = new Check(mesh.now, Ranks.none(), List.of(fault));
    mesh.reconcile();

    assertThat(mesh.rollout().failure()).isEqualTo("unhealthy");
  }

  @Test
  void rankThatWasStoppedDuringAnUpdateNeverStartsTheVersionThatWasRolledBack() {
    MeshFixture mesh = MeshFixture.actors(2, Restart.always());
    mesh.roll(2, 1);
    mesh.stepUntil(() -> mesh.versions().get(0) == 2);
    mesh.stop(RANK);
    mesh.rollBack();

    assertThat(mesh.slot(0).version()).isOne();
  }

  @Test
  void failedActorWithoutAProcGetsTheVersionOfACompletedUpdate() {
    MeshFixture mesh = MeshFixture.actors(1, Restart.never());
    mesh.fail(RANK);
    mesh.targets.replaceAll(target -> target.with(Target.State.ENDED, "gone"));
    mesh.roll(2, 1);

    assertThat(mesh.rollout().lastGood()).isEqualTo(2);
    assertThat(mesh.slot(0).version()).isEqualTo(2);
  }

  @Test
  void scalingOntoAProcThatHasTerminatedFails() {
    MeshFixture mesh = MeshFixture.actors(1, Restart.always());
    mesh.targets.add(Target.of(MeshFixture.proc(1, 1)).with(Target.State.ENDED, "gone"));
    mesh.scale(MeshFixture.actorShape(2, 1));

    assertThat(mesh.failures).extracting(Plan.Failure::cause).containsExactly("gone");
    assertThat(mesh.assignments.announced().size()).isOne();
  }

  @Test
  void actorThatFailsOnAProcOnTrialRejectsThatProc() {
    MeshFixture mesh = MeshFixture.actors(1, Restart.always());
    mesh.targets.set(0, Target.of(MeshFixture.proc(0, 2)).with(Target.State.TRIAL, ""));
    mesh.settle();
    mesh.fail(RANK);

    assertThat(mesh.slot(0).rejection().map(Slot.Rejection::proc)).contains(2L);
    assertThat(mesh.plannedSteps()).isEmpty();
  }

  @Test
  void deploymentWhoseBeforeUpdateFailsStartsNothing() {
    MeshFixture service = service(Set.of());
    service.request(
        service.desired.deployAfterBeforeUpdate(
            "id", "request", MeshFixture.procShape("a", "b", "a")));
    service.request(service.desired.runBeforeUpdate("a", 1, 100).runBeforeUpdate("b", 2, 200));
    assertThat(service.desired.awaitingBeforeUpdate().flatMap(Deployment::beforeUpdate))
        .contains(new BeforeUpdate(service.desired.generation(), "request", "a", 1, 100));

    service.request(service.desired.abandonDeployment(Deployment.Stage.FAILED, "exit code 1"));
    assertThat(service.desired.openDeployment()).isEmpty();
    assertThat(service.plannedSteps()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"true, 1", "false, 2"})
  void controlReplicaServesOnlyIfTheUpdateIsRolledBack(boolean isRolledBack, int version) {
    MeshFixture service = service(Set.of());
    service.roll(
        2,
        new Rollout.Terms(
            2, "update", 1, 0, 0, true, Optional.of(new Rollout.Comparison(List.of(), 100))));
    service.settle();
    assertThat(service.rollout().isWatched(service.now + 99)).isTrue();
    assertThat(service.rollout().isWatched(service.now + 100)).isFalse();
    service.request(service.desired.roll(service.rollout().withControl(true)));
    service.settle();
    assertThat(service.ranks(Slot::isOnTrial)).isEqualTo(RANK);

    Rollout watched = service.rollout();
    service.request(
        service.desired.roll(
            isRolledBack
                ? watched.yieldToControl("worse", service.assignments.incarnation())
                : watched.withControl(false)));
    assertThat(service.rollout().isReverted()).isFalse();
    service.settle();
    assertThat(service.assignments.instances())
        .extracting(one -> one.instance().version())
        .containsExactly(version, version);
    assertThat(service.rollout().isReverted()).isEqualTo(isRolledBack);
  }

  @Test
  void startFirstActorIsStoppedOnItsOldProcOnceItHasMoved() {
    MeshFixture mesh = MeshFixture.actors(1, Restart.always()).startFirst();
    mesh.targets.set(0, Target.of(MeshFixture.proc(0, 2)));
    mesh.reconcile();
    mesh.step();

    assertThat(mesh.stops()).isEqualTo(RANK);
    assertThat(mesh.plannedSteps().get(0).instance().member()).isEqualTo(MeshFixture.proc(0, 1));
  }

  @Test
  void actorOnAProcThatLosesItsComparisonIsStopped() {
    MeshFixture mesh = MeshFixture.actors(1, Restart.always()).startFirst();
    Target old = mesh.targets.set(0, Target.of(MeshFixture.proc(0, 2)).inComparison());
    mesh.settle();
    mesh.targets.set(0, old);
    mesh.reconcile();

    assertThat(mesh.stops()).isEqualTo(RANK);
    assertThat(mesh.plannedSteps())
        .extracting(step -> step.instance().member())
        .containsExactly(MeshFixture.proc(0, 2));
  }

  @Test
  void replacementThatARestartedHostHasAdoptedIsTrackedOnItsNewNode() {
    MeshFixture service = service(Set.of());
    service.restart(RANK);
    Instance adopted =
        service.slot(0).replacement().orElseThrow().on(Member.host("a", "restarted"));
    service.observe(RANK, adopted, Status.RUNNING, Evidence.ADOPTED);
    assertThat(service.slot(0).replacement()).contains(adopted);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unassignedReplicaIsStoppedAtOnceOnlyIfItIsStopFirst(boolean stopFirst) {
    MeshFixture service = service(stopFirst ? Set.of(1) : Set.of());
    service.observe(RANK, service.slot(1).current(), Status.RUNNING, Evidence.CURRENT);
    assertThat(service.stops().contains(0)).isEqualTo(stopFirst);
  }

  @Test
  void lostReplicaOfAnUnknownVersionCountsAsStopFirst() {
    MeshFixture service = service(Set.of(2));
    service.observe(RANK, service.slot(1).current(), Status.RUNNING, Evidence.CURRENT);
    service.lose("b");
    service.fail(RANK);
    assertThat(service.starts()).isEqualTo(Ranks.of(1));
  }

  @ParameterizedTest
  @CsvSource({"1, false", "2, true"})
  void onlyARenewedProcRevivesFailedActorsAndNeverStoppedOnes(long renewedAt, boolean revives) {
    MeshFixture mesh = MeshFixture.actors(2, Restart.never());
    mesh.fail(RANK);
    mesh.stop(Ranks.of(1));
    mesh.targets.set(0, new Target(MeshFixture.proc(0, 2), Target.State.READY, renewedAt, "", 0));
    mesh.settle();
    assertThat(mesh.serving()).isEqualTo(revives ? RANK : Ranks.none());
  }

  @Test
  void procIsRenewedByAnUpdateButNotByAFailure() {
    MeshFixture mesh = MeshFixture.procs(Restart.always(), "a");
    mesh.roll(2, 1);
    mesh.settle();
    mesh.fail(RANK);
    mesh.settle();
    assertThat(mesh.incarnations()).containsExactly(3L);
    assertThat(mesh.slot(0).renewedAt()).isEqualTo(2);
  }

  @Test
  void restartThatAnotherChangeFulfilsStillRenewsTheProc() {
    MeshFixture service = service(Set.of(1));
    service.drain("a");
    service.restart(RANK);
    service.settle();
    assertThat(service.desired.restarts()).isEmpty();
    assertThat(service.slot(0).renewedAt()).isEqualTo(2);
  }

  @Test
  void failedRankWhoseRestartWasNotStoredNoLongerCountsAsFailed() {
    MeshFixture mesh = MeshFixture.procs(Restart.never(), "a");
    mesh.fail(RANK);
    mesh.takeover = new Takeover(RANK, 100);
    Instance restarted =
        new Instance(mesh.slot(0).current().member(), 1, 2, Status.RUNNING, Optional.empty());
    mesh.observe(RANK, restarted, Status.RUNNING, Evidence.CURRENT);
    assertThat(mesh.slot(0).hasFailed()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"'', true, true", "'', false, false", "a, true, false"})
  void actorThatStopsWithItsProcReturnsOnlyInAnApplicationAndWithoutALimit(
      String host, boolean forever, boolean returns) {
    MeshFixture mesh =
        MeshFixture.unspawnedActors(1, 1, forever ? Restart.always().forever() : Restart.always());
    mesh.targets.set(0, Target.of(new Member("proc", host, "node", 0, 1)));
    mesh.spawn().end(RANK, Status.STOPPED, DetectedBy.REQUEST, "shut down");
    assertThat(mesh.starts().contains(0)).isEqualTo(returns);
  }

  @Test
  void updateDoesNotStopAllRanksThatMayStillRunBehindAPartition() {
    MeshFixture mesh = MeshFixture.procs(Restart.never(), "a", "a");
    mesh.lose("a");
    mesh.roll(2, 1);
    assertThat(mesh.plannedSteps()).isEmpty();
  }

  @Test
  void procThatADrainHasStoppedStartsOnAnotherHost() {
    MeshFixture mesh = MeshFixture.procs(Restart.onFailure(), "a");
    mesh.drain("a");
    mesh.end(RANK, Status.STOPPED, DetectedBy.REQUEST, "drained");
    mesh.put(MeshFixture.host("b", 0));
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("b");
  }

  @Test
  void cancelledUpdateStopsNeitherInstanceWhileTheNewOneStarts() {
    MeshFixture mesh = MeshFixture.actors(1, Restart.always()).startFirst();
    mesh.roll(2, 1);
    mesh.rollBack();
    assertThat(mesh.stops()).isEqualTo(Ranks.none());
    mesh.step();
    assertThat(mesh.versions()).as("its proc has switched to it").containsExactly(2);
    assertThat(mesh.rollout().isRunning()).isTrue();
    mesh.settle();
    assertThat(mesh.versions()).containsExactly(1);
  }

  @Test
  void pollFromBeforeAFailureDoesNotReviveItsRankAfterAFailover() {
    MeshFixture mesh = MeshFixture.actors(1, Restart.never());
    Instance failed = mesh.slot(0).current();
    mesh.takeover = new Takeover(Ranks.none(), 100);
    assertThat(mesh.assignments.slots().anyMatch(SlotState::hasFailed)).isFalse();

    mesh.fail(RANK);
    mesh.observe(RANK, failed, Status.RUNNING, Evidence.REPORTED);

    assertThat(mesh.assignments.slots().anyMatch(SlotState::hasFailed)).isTrue();
  }

  @Test
  void updateDoesNotCompleteAScalingWhoseRankHasNotStarted() {
    MeshFixture mesh = MeshFixture.actors(1, Restart.always());
    mesh.targets.add(Target.of(MeshFixture.proc(1, 1)).with(Target.State.PENDING, ""));
    mesh.scale(MeshFixture.actorShape(2, 1));
    mesh.roll(2, 2);

    assertThat(mesh.slot(1).status()).isEqualTo(Status.INITIALIZING);
    assertThat(mesh.assignments.announced().size()).isOne();
  }

  @Test
  void restartOnRequestDoesNotWaitForABackOff() {
    MeshFixture mesh = MeshFixture.actors(1, Restart.always());
    mesh.fail(RANK);
    mesh.fail(RANK);
    assertThat(mesh.plannedSteps()).isEmpty();

    mesh.restart(RANK);

    assertThat(mesh.starts()).isEqualTo(RANK);
  }

  @Test
  void actorsLeaveOneProcAtATimeUntilHalfOfADrainHasPassed() {
    MeshFixture mesh = MeshFixture.procs(Restart.always(), "a", "a", "b", "b");
    mesh.drain("a");
    mesh.step();
    mesh.after(29_999);
    assertThat(mesh.ranks(Slot::isOnTrial)).isEqualTo(RANK);

    mesh.after(1);
    assertThat(mesh.ranks(Slot::isOnTrial)).isEqualTo(Ranks.range(0, 2));
  }

  @Test
  void replacementOnAHostThatIsDrainedDoesNotTakeOver() {
    MeshFixture mesh = MeshFixture.procs(Restart.always(), "a");
    mesh.restart(RANK);
    mesh.drain("a");
    mesh.settle();

    assertThat(mesh.incarnations()).containsExactly(1L);
  }

  @ParameterizedTest
  @CsvSource({"FAILED, broken, 1", "FAILED, other, 2", "TIMEOUT, broken, 2"})
  void onlyEqualTerminationsShareAnEvent(Status status, String message, int events) {
    MeshFixture mesh = MeshFixture.actors(2, Restart.never());
    Instance running = mesh.slot(0).current();
    mesh.reconcile(
        List.of(
            MeshFixture.report(new Placed(RANK, running), Status.FAILED),
            MeshFixture.report(
                new Placed(Ranks.of(1), running),
                status,
                DetectedBy.ESCAPE,
                message,
                Evidence.REPORTED)));

    assertThat(mesh.ends).hasSize(events);
  }
}
