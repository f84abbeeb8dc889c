package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Requests.withAction;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the reports of hosts and procs mean for actors, and what their owner is told. */
class ReportScenariosTest extends ScriptedScenario {
  private static final Ranks BLOCKING = Ranks.of(0);
  private static final Ranks STALLED = Ranks.of(1);

  private Inbox owner;
  private Inbox subscriber;

  /** Three procs with two actors each. */
  @BeforeEach
  void deployActors() {
    setting("mesh.owner.retries", "5");
    world.start("a");
    spawn(pool(1).each("procs", 3));
    owner = inbox();
    spawn(actors(SHOP).each("slots", 2).ownedBy(owner));
    subscriber = subscribe(SHOP);
  }

  private void hostReports(RankReport procs) {
    report(SHOP, new StateReport(POOL, "a", true, List.of(procs)));
  }

  // The end of a process

  @Test
  void exitOfAProcFailsItsActorsInOneNoticeWithoutAPoll() {
    proc(1).exit(1);

    MeshEvent failure = subscriber.await(Kind.FAILED);

    assertThat(failure.ranks()).isEqualTo(Ranks.range(2, 4));
    assertThat(failure.event())
        .hasToString(
            "proc " + proc(1).id + " failed: the process (pid 0 on a) exited with non-zero code 1");
    assertThat(failure.cause().exit().orElseThrow().code()).isEqualTo(1);
    assertThat(owner.await(1)).containsExactly(failure);
    assertThat(polls(proc(0), SHOP)).isEmpty();
  }

  @Test
  void unrequestedCleanProcExitMarksItsActorsAsStopped() {
    proc(0).exit(0);

    assertThat(subscriber.await(Kind.STOPPED).cause().message()).contains("cleanly");
    assertThat(statuses(SHOP).subList(0, 2)).containsOnly(Status.STOPPED);
  }

  @Test
  void requestedProcExitMarksItsActorsAsStoppedWithAnyExitCode() {
    requests.ignore(withAction(Action.STOP_ALL));
    stop(POOL, "asked to end", 2);

    MeshEvent stop = subscriber.await(Kind.STOPPED);

    assertThat(stop.ranks()).isEqualTo(Ranks.range(4, 6));
    assertThat(stop.cause().message()).contains("asked to end", "signal 15");
    assertThat(subscriber.events(Kind.FAILED)).isEmpty();
  }

  @Test
  void actorsMirrorTheStatusOfTheirStoppingProc() {
    hostReports(reported(Ranks.range(0, 2), Status.STOPPING));
    assertThat(statuses(SHOP).subList(0, 4)).containsOnly(Status.STOPPING);
    assertThat(subscriber.events()).isEmpty();

    hostReports(ended(Ranks.of(0), Status.STOPPED, "it was asked to end"));
    hostReports(ended(Ranks.of(1), Status.FAILED, "it has aborted"));

    assertThat(statuses(SHOP))
        .containsExactly(
            Status.STOPPED,
            Status.STOPPED,
            Status.FAILED,
            Status.FAILED,
            Status.RUNNING,
            Status.RUNNING);
  }

  @Test
  void failureOfAnActorBeforeTheExitOfItsProcKeepsItsCause() {
    fail(2, "out of memory");

    proc(1).exit(3);

    assertThat(subscriber.await(2))
        .allMatch(event -> event.kind() == Kind.FAILED)
        .map(failure -> failure.ranks() + " " + failure.cause().message())
        .containsExactly(
            "2 out of memory", "3 the process (pid 0 on a) exited with non-zero code 3");
  }

  @Test
  void ranksOnASliceAreNumberedRelativeToTheSlice() {
    spawn(actors("tail").with("slice", "1+hosts=1/3,procs=2/1").ownedBy(owner));
    Inbox tail = subscribe("tail");
    assertThat(spawns(proc(0))).hasSize(1);
    assertThat(spawns(proc(2)).get(1).ranks()).isEqualTo(Ranks.of(1));

    proc(0).exit(1);
    proc(2).exit(1);

    assertThat(tail.await(Kind.FAILED).ranks()).isEqualTo(Ranks.of(1));
    assertThat(statuses("tail")).containsExactly(Status.RUNNING, Status.FAILED);
    faults.fail(actor("tail", 0));
    tail.await(failure -> failure.ranks().equals(Ranks.of(0)));
  }

  @Test
  void sliceThatIsNotWithinTheMeshIsRefused() {
    assertThat(failure(spawning(actors("tail").with("slice", "1+hosts=1/3,procs=3/1"))))
        .hasMessageContainingAll("slice", "not within mesh 'pool'");
  }

  // A blocked event loop

  private static RankReport timeout() {
    Subject actor = new Subject(Subject.Kind.ACTOR, "shop[0]");
    MeshEvent event =
        MeshEvent.ended(
            actor,
            Status.TIMEOUT,
            Cause.of(DetectedBy.SELF, "it has blocked loop-1"),
            Instant.EPOCH);
    return new RankReport(
        BLOCKING,
        new ResourceState(Status.TIMEOUT, 1, ResourceState.LAST_GENERATION, Optional.of(event)));
  }

  private static RankReport stalled(Ranks ranks) {
    return warning(Kind.STALLED, ranks, "stalled by rank 0 of shop");
  }

  private static RankReport warning(Kind kind, Ranks ranks, String message) {
    Subject actor = new Subject(Subject.Kind.ACTOR, "shop[0]");
    MeshEvent event =
        new MeshEvent(
            kind, actor, Status.RUNNING, Cause.of(DetectedBy.PING, message), Instant.EPOCH);
    return new RankReport(ranks, new ResourceState(Status.RUNNING, 1, 0, Optional.of(event)));
  }

  private void assertOnlyRankZeroHasTimedOut() {
    assertThat(statuses(SHOP))
        .startsWith(Status.TIMEOUT)
        .filteredOn(Status.RUNNING::equals)
        .hasSize(5);
    assertThat(owner.events()).map(MeshEvent::status).containsExactly(Status.TIMEOUT);
  }

  @Test
  void timeoutIsFinalWhateverTheAgentReportsLater() {
    report(proc(0), timeout());
    assertThat(subscriber.await(Kind.FAILED).ranks()).isEqualTo(BLOCKING);

    report(proc(0), reported(BLOCKING, Status.RUNNING));
    report(proc(0), ended(BLOCKING, Status.FAILED, "the same end, as the agent numbers it"));
    awaitPolls(proc(0), SHOP, 3);

    assertOnlyRankZeroHasTimedOut();
    assertThat(subscriber.events(Kind.FAILED)).hasSize(1);
  }

  @Test
  void stalledRankKeepsRunningAndOnlySubscribersAreWarned() {
    report(proc(0), timeout(), stalled(STALLED));

    MeshEvent warning = subscriber.await(Kind.STALLED);
    assertThat(warning.ranks()).isEqualTo(STALLED);
    assertThat(warning)
        .hasToString("shop, rank 1: shop[0] delays others: stalled by rank 0 of shop");
    assertOnlyRankZeroHasTimedOut();
    assertThat(state(SHOP).outOfReach()).isEqualTo(Ranks.none());
    assertThat(state(SHOP).stalled()).isEqualTo(STALLED);
  }

  @Test
  void recoveryFromAStallIsReportedForLiveRanks() {
    report(proc(0), timeout(), stalled(STALLED));

    report(proc(0), warning(Kind.ANSWERS_AGAIN, BLOCKING.union(STALLED), "loop-1 answers again"));

    assertThat(subscriber.await(Kind.ANSWERS_AGAIN).ranks()).isEqualTo(STALLED);
    assertThat(state(SHOP).stalled()).isEqualTo(Ranks.none());
    assertOnlyRankZeroHasTimedOut();
  }

  @Test
  void terminatedRankIsNotReportedAsStalled() {
    report(proc(0), timeout());

    report(proc(0), stalled(BLOCKING));
    report(proc(0), stalled(BLOCKING.union(STALLED)));

    assertThat(subscriber.events(Kind.STALLED)).map(MeshEvent::ranks).containsExactly(STALLED);
  }

  // The owner

  @Test
  void ownerIsNotifiedOfATerminationOnceWhoeverReportsIt() {
    fail(1, "boom");
    report(proc(0), ended(Ranks.of(1), Status.FAILED, "boom again"));
    proc(0).exit(1);

    awaitPolls(proc(1), SHOP, 2);

    assertThat(owner.events()).map(MeshEvent::ranks).containsExactly(Ranks.of(1), Ranks.of(0));
    assertThat(owner.ids()).doesNotHaveDuplicates().hasSize(2);
  }

  @Test
  void ranksWithTheSameCauseAreReportedInOneNotice() {
    report(proc(0), ended(Ranks.range(0, 2), Status.FAILED, "lost"));

    assertThat(owner.events()).map(MeshEvent::ranks).containsExactly(Ranks.range(0, 2));
    assertThat(owner.notices).hasSize(1);
  }

  @Test
  void noticeIsRepeatedWithItsIdUntilTheOwnerAcknowledgesIt() {
    owner.acknowledges = false;
    fail(0, "boom");
    world.await("two repetitions", () -> owner.notices.size() == 3);

    owner.acknowledges = true;
    world.run(ofSeconds(20));

    assertThat(owner.ids()).hasSize(4).containsOnly(owner.ids().get(0));
    fail(1, "boom");
    assertThat(owner.ids()).hasSize(5).last().isNotEqualTo(owner.ids().get(0));
  }

  @Test
  void noticesAreRepeatedAfterTheMeshHasEnded() {
    owner.acknowledges = false;
    world.host("a").procs().forEach(Proc::kill);
    world.await("the end", () -> registered(SHOP).equals("ended"));

    world.await("two repetitions of each", () -> owner.notices.size() == 9);

    assertThat(owner.events())
        .map(MeshEvent::ranks)
        .containsExactlyInAnyOrder(Ranks.range(0, 2), Ranks.range(2, 4), Ranks.range(4, 6));
  }

  @Test
  void noticeIsRepeatedNoMoreOftenThanTheSettingAllows() {
    owner.acknowledges = false;

    fail(0, "boom");
    world.run(ofMinutes(1));

    assertThat(owner.notices).hasSize(6);
  }

  @Test
  void ownerIsNotifiedOfARankThatStopsByItselfAndGetsNoHeartbeats() {
    actor(0).stop(ActorStop.atOnce(Cause.of(DetectedBy.SELF, "done")));

    world.await(
        "heartbeats", () -> subscriber.notices.stream().filter(Notice::isHeartbeat).count() == 2);

    assertThat(owner.kinds()).containsExactly(Kind.STOPPED);
    assertThat(owner.notices).hasSize(1);
    assertThat(subscriber.events()).hasSize(1);
  }
}
