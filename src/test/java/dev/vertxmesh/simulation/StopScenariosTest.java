package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Requests.pollsOf;
import static dev.vertxmesh.simulation.Requests.to;
import static dev.vertxmesh.simulation.Requests.withAction;
import static java.time.Duration.ofMillis;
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
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.MeshState;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Stops and kills of a mesh with an owner: their requests, answers and events. */
class StopScenariosTest extends ScriptedScenario {
  private List<Proc> procs;
  private Inbox owner;
  private Inbox subscriber;

  /** The controller of the actors is on host b, which runs nothing else. */
  @BeforeEach
  void deployActors() {
    setting("mesh.supervision.poll-frequency", "1s");
    world.start("a", "b");
    spawn(pool(1).each("procs", 2));
    procs = List.of(proc(0), proc(1));
    owner = inbox();
    result(world.host("b").spawn(actors(SHOP).ownedBy(owner).build()));
    subscriber = subscribe(SHOP);
  }

  private static boolean isStop(MeshEvent event) {
    return event.isMeshWide() && event.kind() == Kind.STOPPED;
  }

  private Future<MeshState> stopByAnother(String reason, Duration deadline, int... ranks) {
    return ask(
        SHOP,
        Action.STOP,
        new StopMesh(SHOP, Ranks.of(ranks), reason, deadline, false),
        MeshState.class);
  }

  private Future<MeshState> kill(String mesh, int... ranks) {
    return ask(
        mesh,
        Action.KILL,
        new StopMesh(mesh, Ranks.of(ranks), "killed", null, false),
        MeshState.class);
  }

  private List<StopRanks> kills(Proc proc) {
    return requests.received(to(proc).and(withAction(Action.KILL_ACTORS)), StopRanks.class);
  }

  private void rankOneIgnoresStops() {
    requests.ignore(to(proc(1)).and(withAction(Action.STOP_ACTORS)));
  }

  /** Begins a stop by the owner that only rank 0 obeys. */
  private Future<MeshState> stopThatWaitsForRankOne() {
    rankOneIgnoresStops();
    Future<MeshState> stop = stop(SHOP, "enough");
    subscriber.await(StopScenariosTest::isStop);
    settle();
    return stop;
  }

  private void rankOneStops() {
    actor(1).stop(ActorStop.graceful("at last", FakeActor.STOP_TIMEOUT));
  }

  @Test
  void secondStopSendsNothingAndGetsTheSameAnswer() {
    Future<MeshState> first = stopThatWaitsForRankOne();
    Future<MeshState> second = stopByAnother("second", null);
    settle();
    rankOneStops();

    assertThat(result(second)).isEqualTo(result(first));
    assertThat(result(stop(SHOP, "third")).status()).isEqualTo(Status.STOPPED);
    subscriber.await(Kind.ENDED);
    assertThat(subscriber.events())
        .filteredOn(StopScenariosTest::isStop)
        .map(stop -> stop.cause().message())
        .containsExactly("enough");
    assertThat(procs).allSatisfy(proc -> assertThat(stops(proc)).hasSize(1));
    assertThat(owner.notices).as("the first stop counts, and the owner asked for it").isEmpty();
  }

  @Test
  @DisplayName("a second stop fails at its own deadline, naming the ranks that still run")
  void secondStopFailsAtItsOwnDeadlineWithTheRanksThatAreLeft() {
    rankOneIgnoresStops();
    Future<MeshState> first = stopByAnother("enough", ofMinutes(10));
    subscriber.await(StopScenariosTest::isStop);

    assertThat(failure(stopByAnother("enough", ofMillis(100))))
        .hasMessageContaining("has not completed: rank 1 had not confirmed the stop");

    assertThat(first.isComplete()).isFalse();
    rankOneStops();
    assertThat(result(first).left()).isEqualTo(Ranks.none());
  }

  @Test
  void killWorksWithoutAStopAndInterruptsOne() {
    assertThat(result(kill(SHOP, 0)).byRank().values())
        .containsExactly(Status.STOPPED, Status.RUNNING);
    assertThat(kills(proc(0))).hasSize(1);
    assertThat(stops(proc(0))).isEmpty();
    Future<MeshState> stop = stopThatWaitsForRankOne();
    assertThat(stop.isComplete()).isFalse();

    assertThat(result(kill(SHOP)).left()).isEqualTo(Ranks.none());

    result(stop);
    assertThat(result(kill(SHOP)).left()).as("after the end").isEqualTo(Ranks.none());
    assertThat(kills(proc(1))).hasSize(1);
  }

  @Test
  void killOfHostsOrOfUnknownRanksIsRefused() {
    spawn(Spec.hosts("farm", 2));

    assertThat(failure(kill("farm"))).hasMessageContaining("hosts, which cannot be killed");
    assertThat(failure(kill(SHOP, 7))).hasMessageContaining("not all in mesh 'shop'");

    assertThat(state("farm").left()).isEqualTo(Ranks.range(0, 2));
    assertThat(state(SHOP).left()).isEqualTo(Ranks.range(0, 2));
  }

  @Test
  void stopByTheOwnerNotifiesOnlySubscribers() {
    MeshState state = result(stop(SHOP, "enough"));

    assertThat(state.status()).isEqualTo(Status.STOPPED);
    assertThat(state.byRank().values()).containsOnly(Status.STOPPED);
    assertThat(state.left()).isEqualTo(Ranks.none());
    subscriber.await(Kind.ENDED);
    assertThat(subscriber.events()).hasSize(2).first().matches(StopScenariosTest::isStop);
    assertThat(owner.notices).isEmpty();
  }

  @Test
  void stopByAnotherClientNotifiesTheOwner() {
    result(stopByAnother("for repairs", null));

    assertThat(owner.await(1))
        .singleElement()
        .matches(StopScenariosTest::isStop)
        .returns("for repairs", stop -> stop.cause().message());
  }

  @Test
  void stopCompletesWithTheLastRank() {
    actor(1).serve(ofSeconds(2));

    Future<MeshState> stop = stop(SHOP, "enough");

    world.run(ofSeconds(1));
    assertThat(statuses(SHOP)).containsExactly(Status.STOPPED, Status.STOPPING);
    assertThat(stop.isComplete()).isFalse();
    assertThat(registered(SHOP)).isEqualTo("stopping");
    result(stop);
    assertThat(registered(SHOP)).isEqualTo("ended");
  }

  @Test
  void stopFailsWithTheRemainingRanksAtItsDeadline() {
    assertThat(failure(stopThatWaitsForRankOne()))
        .hasMessageContaining("rank 1 had not confirmed the stop on " + proc(1).id);

    assertThat(subscriber.await(Kind.ENDED).cause().message())
        .isEqualTo("rank 1 did not stop in time");
    int told = subscriber.notices.size();
    fail(1, "too late");
    assertThat(statuses(SHOP)).containsExactly(Status.STOPPED, Status.FAILED);
    assertThat(subscriber.notices).as("nothing follows the last notice").hasSize(told);
  }

  @Test
  void failureDuringAStopNotifiesOnlySubscribers() {
    Future<MeshState> stop = stopThatWaitsForRankOne();

    fail(1, "cannot save");

    assertThat(result(stop).byRank().values()).containsExactly(Status.STOPPED, Status.FAILED);
    assertThat(subscriber.await(Kind.FAILED).cause().message()).isEqualTo("cannot save");
    assertThat(owner.notices).isEmpty();
  }

  @Test
  void crashWhileStoppingIsAFailureThatNoLateReportChanges() {
    report(proc(1), reported(Ranks.of(1), Status.STOPPING));
    assertThat(statuses(SHOP)).containsExactly(Status.RUNNING, Status.STOPPING);

    report(proc(1), ended(Ranks.of(1), Status.FAILED, "crashed on the way"));
    report(proc(1), reported(Ranks.of(1), Status.RUNNING));

    assertThat(statuses(SHOP)).containsExactly(Status.RUNNING, Status.FAILED);
    assertThat(owner.await(1).get(0).cause().message()).isEqualTo("crashed on the way");
  }

  @Test
  void stopOfSomeRanksLeavesTheOthersRunning() {
    MeshState state = result(stop(SHOP, "scaled down", 1));

    assertThat(state.byRank().values()).containsExactly(Status.RUNNING, Status.STOPPED);
    assertThat(state.status()).isEqualTo(Status.RUNNING);
    assertThat(state.forced()).isEqualTo(Ranks.none());
    assertThat(stops(proc(0))).isEmpty();
    assertThat(stops(proc(1))).map(StopRanks::ranks).containsExactly(Ranks.of(1));
    assertThat(subscriber.await(Kind.STOPPED).ranks()).isEqualTo(Ranks.of(1));
    assertThat(owner.notices).isEmpty();
    assertThat(registered(SHOP)).isEqualTo("running");

    assertThat(result(stopByAnother("the last", null, 0)).left()).isEqualTo(Ranks.none());
    subscriber.await(Kind.ENDED);
    assertThat(owner.await(1).get(0).ranks()).isEqualTo(Ranks.of(0));
  }

  @Test
  void stopOfAllRanksStopsTheMeshAndUnknownRanksAreRefused() {
    assertThat(failure(stop(SHOP, "no such", 7)))
        .hasMessageContaining("ranks 7 are not all in mesh 'shop'");

    result(stop(SHOP, "all", 0, 1));

    assertThat(subscriber.await(StopScenariosTest::isStop).cause().message()).isEqualTo("all");
  }

  @Test
  void stopOfAnUnresponsiveRankFailsAtTheDeadline() {
    rankOneIgnoresStops();

    assertThat(failure(stop(SHOP, "enough", 1))).hasMessageContaining("completed: rank 1 had not");

    assertThat(statuses(SHOP)).containsExactly(Status.RUNNING, Status.RUNNING);
  }

  @Test
  void stopThatAbandonsAnActorFails() {
    Future<MeshState> stop = stopThatWaitsForRankOne();
    Subject actor = new Subject(Subject.Kind.ACTOR, "shop[1]");
    MeshEvent end =
        MeshEvent.ended(
            actor, Status.TIMEOUT, Cause.of(DetectedBy.REQUEST, "did not stop"), Instant.EPOCH);
    ResourceState state =
        new ResourceState(Status.TIMEOUT, 1, ResourceState.LAST_GENERATION, Optional.of(end));

    requests.answer(
        to(proc(1)).and(pollsOf(SHOP)),
        poll -> Future.succeededFuture(statesOf(proc(1), new RankReport(Ranks.of(1), state))));

    assertThat(failure(stop)).hasMessageContainingAll("rank 1", "may still run", "abandoned");
    assertThat(state(SHOP).forced()).isEqualTo(Ranks.of(1));
    assertThat(state(SHOP).left()).isEqualTo(Ranks.none());
  }

  @Test
  void pollThatWasUnderWayWhenTheStopCameIsDiscarded() {
    Promise<StateReport> late = Promise.promise();
    Runnable answerAgain = requests.answer(to(proc(1)).and(pollsOf(SHOP)), poll -> late.future());
    awaitPolls(proc(1), SHOP, 1);
    answerAgain.run();
    Future<MeshState> stop = stopThatWaitsForRankOne();

    late.complete(statesOf(proc(1), ended(Ranks.of(1), Status.FAILED, "seen by the old poll")));
    requests.ignore(withAction(Action.REPORT));
    rankOneStops();

    assertThat(result(stop).byRank().values()).containsOnly(Status.STOPPED);
    assertThat(subscriber.events(Kind.FAILED)).isEmpty();
  }

  @Test
  void controllerThatIsUndeployedStopsItsMesh() {
    shutDown(world.host("b"));

    assertThat(procs)
        .allSatisfy(
            proc ->
                assertThat(stops(proc))
                    .map(StopRanks::reason)
                    .containsExactly("controller cleanup"));
    assertThat(subscriber.await(StopScenariosTest::isStop).cause().message())
        .isEqualTo("controller cleanup");
    assertThat(subscriber.events(Kind.ENDED)).hasSize(1);
    assertThat(registered(SHOP)).isEmpty();
    assertThat(world.network.find(Addresses.controller(SHOP), world.host("b").member)).isEmpty();
  }

  @Test
  void controllerThatIsUndeployedAfterAStopSendsNothing() {
    result(stop(SHOP, "enough"));
    subscriber.await(Kind.ENDED);
    int told = subscriber.notices.size();

    shutDown(world.host("b"));
    settle();

    assertThat(subscriber.notices).hasSize(told);
    assertThat(procs).allSatisfy(proc -> assertThat(stops(proc)).hasSize(1));
  }
}
