package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Requests.pollsOf;
import static dev.vertxmesh.simulation.Requests.to;
import static dev.vertxmesh.simulation.Requests.withAction;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.GetStates.Renewal;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.MeshState.LeaseStatus;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the polls of a controller renew and find. */
class PollScenariosTest extends ScriptedScenario {
  private Inbox owner;
  private Inbox subscriber;
  private long epoch;

  @BeforeEach
  void deployActors() {
    setting("mesh.supervision.poll-frequency", "1s");
    setting("mesh.supervision.actor-state-max-idle", "3s");
    setting("mesh.supervision.proc-state-max-idle", "3s");
    world.start("a", "b");
    spawn(pool(2));
    owner = inbox();
    epoch = spawn(actors(SHOP).ownedBy(owner)).epoch();
    subscriber = subscribe(SHOP);
  }

  private Ranks leftOutOfTheLastPoll(Proc proc, String mesh) {
    List<GetStates> polls = polls(proc, mesh);
    return polls.get(polls.size() - 1).ended().orElseGet(Ranks::none);
  }

  @Test
  void eachPollRenewsTheLeaseOfTheEpoch() {
    awaitPolls(proc(0), SHOP, 3);

    assertThat(polls(proc(0), SHOP))
        .map(GetStates::renewal)
        .containsOnly(Optional.of(new Renewal(epoch, ofMinutes(1))));
    assertThat(requests.received(to(world.host("a")), GetStates.class))
        .as("hosts have no lease")
        .isNotEmpty()
        .allMatch(poll -> poll.renewal().isEmpty());
  }

  @Test
  void leaseIsRenewedThreeTimesPerPeriodWhateverThePollInterval() {
    spawn(actors("quick").with("lease-ms", 600).with("poll-ms", 60_000));
    int before = polls(proc(0), "quick").size();

    world.run(ofSeconds(3));

    assertThat(polls(proc(0), "quick"))
        .hasSizeGreaterThanOrEqualTo(before + 14)
        .allMatch(poll -> poll.renewal().orElseThrow().lease().equals(ofMillis(600)));
    assertThat(running("quick")).hasSize(2);
  }

  @Test
  void exitedProcIsReportedOnceAndNotPolled() {
    // Its address stays, so that further polls would be seen.
    report(
        SHOP,
        new StateReport(
            POOL, "a", true, List.of(ended(Ranks.of(0), Status.FAILED, "it has exited"))));
    requests.drop(to(proc(0)));

    awaitPolls(proc(1), SHOP, 5);

    assertThat(owner.events()).map(MeshEvent::ranks).containsExactly(Ranks.of(0));
    assertThat(subscriber.events(Kind.FAILED)).hasSize(1);
    int polled = polls(proc(0), SHOP).size();
    awaitPolls(proc(1), SHOP, 3);
    assertThat(polls(proc(0), SHOP)).hasSize(polled);
  }

  @Test
  void pollsOmitRanksKnownToHaveTerminated() {
    spawn(actors("wide").each("actors", 2));
    awaitPolls(proc(0), "wide", 2);
    assertThat(leftOutOfTheLastPoll(proc(0), "wide")).isEqualTo(Ranks.none());

    faults.fail(actor("wide", 1));
    awaitPolls(proc(0), "wide", 2);

    assertThat(leftOutOfTheLastPoll(proc(0), "wide")).isEqualTo(Ranks.of(1));
    assertThat(leftOutOfTheLastPoll(proc(1), "wide")).isEqualTo(Ranks.none());
  }

  /** The answer would have the stack trace of each failure that has yet to be reported. */
  @Test
  void pollsOfALargeMeshInAnOutageOmitMostRanksThatAreStopping() {
    spawn(actors("wide").each("actors", 600));
    IntStream.range(0, 300).forEach(rank -> faults.fail(actor("wide", 2 * rank)));
    awaitPolls(proc(1), "wide", 2);
    Runnable answerAgain = requests.drop(withAction(Action.STOP_ACTORS));

    Future<MeshState> stopping = stop("wide", "enough");
    awaitPolls(proc(1), "wide", 2);

    assertThat(leftOutOfTheLastPoll(proc(1), "wide").size()).isGreaterThan(500);
    answerAgain.run();
    assertThat(result(stopping).left()).isEqualTo(Ranks.none());
  }

  @Test
  void pollsAndHeartbeatsEndWithTheLastRank() {
    fail(0, "boom");
    fail(1, "boom");
    subscriber.await(Kind.ENDED);
    int polled = polls(proc(1), SHOP).size();
    int told = subscriber.notices.size();

    world.run(ofSeconds(4));

    assertThat(polls(proc(1), SHOP)).hasSize(polled);
    assertThat(subscriber.notices).hasSize(told);
    assertThat(state(SHOP).status()).isEqualTo(Status.FAILED);
  }

  @Test
  void pollFindsAnUnreportedChangeAndPublishesItOnce() {
    requests.ignore(withAction(Action.REPORT));

    fail(1, "unreported");

    assertThat(subscriber.await(Kind.FAILED).cause().message()).isEqualTo("unreported");
    awaitPolls(proc(0), SHOP, 3);
    assertThat(subscriber.events(Kind.FAILED)).hasSize(1);
    assertThat(owner.events()).hasSize(1);
  }

  @Test
  void unresponsiveProcIsReportedOnceAsUnreachableAndNotAsFailed() {
    Runnable answerAgain = requests.drop(to(proc(1)));

    MeshEvent lost = subscriber.await(Kind.OUT_OF_REACH);
    assertThat(lost.ranks()).isEqualTo(Ranks.of(1));
    assertThat(lost.cause().message())
        .contains("cannot reach proc " + proc(1).id, "did not answer in time");
    awaitPolls(proc(1), SHOP, 2);
    assertThat(statuses(SHOP)).containsOnly(Status.RUNNING);
    MeshState state = state(SHOP);
    assertThat(state.outOfReach()).isEqualTo(Ranks.of(1));
    List<LeaseStatus.Left> leases = state.lease().orElseThrow().left();
    assertThat(leases).map(LeaseStatus.Left::agent).containsExactly(proc(0).id, proc(1).id);
    assertThat(leases.get(1).left())
        .as("the lease that is not renewed")
        .isPositive()
        .isLessThan(leases.get(0).left());
    assertThat(owner.notices).isEmpty();

    answerAgain.run();
    assertThat(subscriber.await(Kind.BACK_IN_REACH).ranks()).isEqualTo(Ranks.of(1));
    assertThat(subscriber.events(Kind.OUT_OF_REACH)).hasSize(1);
    assertThat(state(SHOP).outOfReach()).isEqualTo(Ranks.none());
  }

  @Test
  void procsOfAnUnreachableHostAreReachableWhileTheyAnswer() {
    spawn(Spec.hosts("both", 2));
    Inbox ofHosts = subscribe("both");
    Runnable answerAgain = requests.drop(to(world.host("a")));

    assertThat(ofHosts.await(Kind.OUT_OF_REACH).ranks()).isEqualTo(Ranks.of(0));
    awaitPolls(proc(0), SHOP, 3);
    assertThat(subscriber.events(Kind.OUT_OF_REACH)).isEmpty();
    assertThat(state(SHOP).outOfReach()).isEqualTo(Ranks.none());

    requests.drop(to(proc(0)));
    assertThat(subscriber.await(Kind.OUT_OF_REACH).ranks()).isEqualTo(Ranks.of(0));
    answerAgain.run();
    assertThat(ofHosts.await(Kind.BACK_IN_REACH).ranks()).isEqualTo(Ranks.of(0));
    awaitPolls(proc(1), SHOP, 3);
    assertThat(subscriber.events(Kind.BACK_IN_REACH)).isEmpty();
  }

  @Test
  void isolatedControllerReportsItsIsolationUntilItRecovers() {
    Runnable answerAgain = requests.drop(withAction(Action.GET_STATES));

    subscriber.await(event -> event.kind() == Kind.OUT_OF_REACH && event.ranks().contains(0));
    subscriber.await(event -> event.kind() == Kind.OUT_OF_REACH && event.ranks().contains(1));
    MeshEvent degraded = subscriber.await(Kind.OBSERVER_DEGRADED);
    assertThat(degraded.isMeshWide()).isTrue();
    assertThat(degraded.cause().message()).contains("it cannot reach", "of the 4");

    answerAgain.run();
    subscriber.await(Kind.OBSERVER_RECOVERED);
    assertThat(statuses(SHOP)).containsOnly(Status.RUNNING);
    assertThat(owner.notices).isEmpty();
  }

  @Test
  void procThatRefusesAPollIsUnreachableAndPollingContinues() {
    requests.refuse(to(proc(1)).and(pollsOf(SHOP)), ErrorCode.FAILED, "disk full");

    assertThat(subscriber.await(Kind.OUT_OF_REACH).cause().message()).contains("disk full");

    awaitPolls(proc(0), SHOP, 2);
    assertThat(statuses(SHOP)).containsOnly(Status.RUNNING);
  }

  @Test
  void subscriptionsReportsAndStopsAreServedWhileAPollIsUnanswered() {
    Runnable answerAgain = requests.drop(to(proc(1)));
    awaitPolls(proc(1), SHOP, 1);
    Inbox late = subscribe(SHOP);

    fail(0, "boom");

    assertThat(late.kinds()).containsExactly(Kind.FAILED);
    answerAgain.run();
    assertThat(result(stop(SHOP, "enough")).left()).isEqualTo(Ranks.none());
  }

  @Test
  void terminationWithoutAnEventIsAttributedToTheActorAtThatRank() {
    report(proc(1), reported(Ranks.of(1), Status.FAILED));

    MeshEvent failure = subscriber.await(Kind.FAILED);
    assertThat(failure.ranks()).isEqualTo(Ranks.of(1));
    assertThat(failure.subject().name()).startsWith("shop[1]").contains("hosts");
    assertThat(owner.await(1).get(0).ranks()).isEqualTo(Ranks.of(1));
  }

  @Test
  void actorsFailIfTheirProcReportsThemAsUnknown() {
    requests.answer(
        to(proc(1)).and(pollsOf(SHOP)),
        poll -> Future.succeededFuture(StateReport.unknown(SHOP, proc(1).id)));

    MeshEvent failure = subscriber.await(Kind.FAILED);

    assertThat(failure.ranks()).isEqualTo(Ranks.of(1));
    assertThat(failure.cause().message()).contains("it was restarted");
  }

  @Test
  void actorsFailIfTheHostHasNoRecordOfTheirProc() {
    requests.drop(to(proc(1)));
    requests.answer(
        to(world.host("b")).and(pollsOf(POOL)),
        poll -> Future.succeededFuture(StateReport.unknown(POOL, "b")));

    MeshEvent failure = subscriber.await(Kind.FAILED);

    assertThat(failure.ranks()).isEqualTo(Ranks.of(1));
    assertThat(failure.toString())
        .contains("proc " + proc(1).id + " failed", "its host no longer has a record of it");
  }

  @Test
  void supersededControllerExitsWithoutStoppingRanks() {
    requests.refuse(to(proc(1)).and(pollsOf(SHOP)), ErrorCode.STALE_EPOCH, "epoch 9 holds it");

    assertThat(subscriber.await(Kind.ENDED).cause().message()).contains("newer controller");

    settle();
    assertThat(requests.received(any -> true, StopRanks.class)).isEmpty();
  }
}
