package dev.vertxmesh.model.reconciler;

import static dev.vertxmesh.model.reconciler.MeshFixture.STOP_DEADLINE;
import static dev.vertxmesh.model.reconciler.MeshFixture.nodeOf;
import static dev.vertxmesh.model.reconciler.MeshFixture.procShape;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** A start-first service on hosts a and b, of which b is lost while its replica keeps serving. */
class KeptReplicasTest {

  private static final Ranks RANK = Ranks.of(1);

  private final MeshFixture service = MeshFixture.procs(Restart.always(), "a", "b");
  private final Instance kept = service.slot(1).current();

  @BeforeEach
  void makeItAService() {
    service.policy = service.policy.forService(Set.of(), true, STOP_DEADLINE);
  }

  private void loseHost() {
    service.hosts.remove("b");
    service.lose("b");
  }

  private void replace() {
    loseHost();
    service.after(60_000);
    service.settle();
    assertThat(service.placement()).containsExactly("a", "a");
  }

  private void hostReturns() {
    service.lostNodes.remove(nodeOf("b"));
    service.put(MeshFixture.host("b", 0));
    service.reconcile();
  }

  private void report(Status status, Evidence evidence) {
    service.reconcile(
        List.of(
            new Report(
                RANK, kept.member(), kept.incarnation(), status, Optional.empty(), evidence)));
  }

  private List<Long> stopped() {
    return service.plannedSteps().stream()
        .map(Placed::instance)
        .filter(step -> step.stop().isPresent())
        .map(Instance::incarnation)
        .toList();
  }

  @Test
  void replicaOnALostHostIsReplacedAtOnceAndNotStopped() {
    replace();

    assertThat(service.assignments.leftovers().all()).containsExactly(new Placed(RANK, kept));
  }

  @Test
  @DisplayName(
      "a replica that was not replaced during a quorum loss is adopted when its host returns")
  void downRankWaitsForItsHostAndGetsItsReplicaBack() {
    service.noQuorum = Optional.of("no quorum");
    loseHost();
    hostReturns();
    service.noQuorum = Optional.empty();
    service.after(60_000);
    assertThat(service.starts()).isEqualTo(Ranks.none());

    report(Status.RUNNING, Evidence.CURRENT);

    assertThat(service.slot(1).current()).isEqualTo(kept);
    assertThat(service.plannedSteps()).isEmpty();
  }

  @Test
  @DisplayName(
      "a returning replica takes its rank back if the replacement's host has more replicas")
  void keptReplicaRegainsItsRankFromAHostWithMoreReplicas() {
    replace();
    hostReturns();

    report(Status.RUNNING, Evidence.CURRENT);
    service.settle();

    assertThat(service.slot(1).current()).isEqualTo(kept);
    assertThat(service.serving()).isEqualTo(Ranks.of(0, 1));
  }

  @Test
  void outdatedReplicaIsDrainedOnlyOnceItsReplacementIsKnownToServe() {
    replace();
    service.roll(2, 1);
    service.settle();
    hostReturns();

    report(Status.RUNNING, Evidence.CURRENT);
    assertThat(stopped()).doesNotContain(kept.incarnation());

    report(Status.RUNNING, Evidence.REPLACED);
    assertThat(stopped()).contains(kept.incarnation());
    assertThat(service.versions()).containsExactly(2, 2);
  }

  @Test
  @DisplayName(
      "a returning replica is stopped if its rank was restarted on request in the meantime")
  void replicaFromBeforeARequestedRestartDoesNotReturn() {
    replace();
    service.restart(RANK);
    service.settle();
    hostReturns();

    report(Status.RUNNING, Evidence.CURRENT);
    report(Status.RUNNING, Evidence.REPLACED);

    assertThat(stopped()).contains(kept.incarnation());
  }

  @Test
  void replicaOfARemovedRankIsStoppedWithoutAReplacement() {
    replace();
    service.scale(procShape("a"));
    service.settle();

    hostReturns();

    assertThat(stopped()).containsExactly(kept.incarnation());
  }

  @Test
  @DisplayName("a stop-first update waits while an old replica may still run on a lost host")
  void stopFirstVersionWaitsForAKeptReplicaAndLeavesItsReplacementRunning() {
    replace();
    service.policy = service.policy.forService(Set.of(2), false, STOP_DEADLINE);

    service.roll(2, 1);
    service.settle();

    assertThat(service.versions().get(1)).isEqualTo(1);
    assertThat(service.waiting()).anyMatch(reason -> reason.contains("mesh hosts forget b"));
  }

  @Test
  void replicaThatGetsItsRankBackStopsTheOneThatWasStartingInItsPlace() {
    loseHost();
    long starting = service.slot(1).current().incarnation();
    hostReturns();
    report(Status.RUNNING, Evidence.CURRENT);
    assertThat(service.slot(1).current()).isEqualTo(kept);
    assertThat(stopped()).containsExactly(starting);
  }

  @Test
  void replicaWhoseStartIsNotConfirmedIsKilled() {
    replace();
    hostReturns();
    report(Status.TIMEOUT, Evidence.UNCONFIRMED);
    assertThat(service.assignments.leftovers().all())
        .containsExactly(new Placed(RANK, kept.stopped(Stop.killed("it did not start in time"))));
  }

  @Test
  void startThatALostHostHasNotAcknowledgedIsNotSentAgain() {
    service.fail(RANK);
    replace();
    assertThat(service.starts()).isEqualTo(Ranks.none());
  }

  @Test
  void downRankWaitsForARestartedHostToReportItsReplica() {
    service.put(
        new Observed.Host(
            Member.host("b", "restarted"), 0, 64, true, false, true, Optional.of(0L)));
    service.lose("b");
    assertThat(service.starts()).isEqualTo(Ranks.none());
  }

  /** An actor that has failed over, while it keeps serving on its first proc. */
  private static MeshFixture replacedActor() {
    MeshFixture actors = MeshFixture.actors(1, Restart.always());
    actors.policy = actors.policy.forService(Set.of(), true, STOP_DEADLINE);
    actors.lose("h0");
    moveTo(actors, MeshFixture.proc(1, 2));
    actors.settle();
    actors.lostNodes.clear();
    return actors;
  }

  private static void moveTo(MeshFixture actors, Member proc) {
    actors.targets.set(0, Observed.Target.of(proc));
    actors.reconcile();
  }

  @Test
  void actorOfAKeptProcGetsItsRankBackAndAllItsSubstitutesStop() {
    MeshFixture actors = replacedActor();
    moveTo(actors, MeshFixture.proc(1, 3));
    moveTo(actors, MeshFixture.proc(0, 1));
    assertThat(actors.incarnations()).containsExactly(1L);
    assertThat(actors.plannedSteps())
        .hasSize(2)
        .allMatch(step -> step.instance().stop().isPresent());
  }

  @Test
  void keptActorOfAnEarlierVersionDoesNotGetItsRankBack() {
    MeshFixture actors = replacedActor();
    actors.roll(2, 1);
    actors.settle();
    moveTo(actors, MeshFixture.proc(0, 1));
    assertThat(actors.versions()).containsExactly(2);
  }

  @Test
  void replicaThatHasItsRankBackIsNoLongerALeftover() {
    replace();
    hostReturns();
    report(Status.RUNNING, Evidence.CURRENT);
    assertThat(service.assignments.leftovers().all()).isEmpty();
  }

  @Test
  void replicaThatIsBeingDrainedNeverGetsItsRankBack() {
    replace();
    service.drain("b");
    hostReturns();
    report(Status.RUNNING, Evidence.REPLACED);
    service.fail(RANK);
    report(Status.RUNNING, Evidence.CURRENT);
    assertThat(stopped()).containsExactly(kept.incarnation());
    assertThat(service.slot(1).current().incarnation()).isGreaterThan(kept.incarnation());
  }
}
