package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Requests.withAction;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The restarts that a policy causes, and what subscribers and owners are told of them. */
class RestartPolicyScenariosTest extends ScriptedScenario {

  /** Spawns both meshes on one host, and subscribes to the actors. */
  private Inbox deployOnOneHost(Spec pool, Spec shop) {
    world.start("a");
    spawn(pool);
    spawn(shop);
    return subscribe(SHOP);
  }

  private Inbox deployActors(int count, String policy) {
    return deployOnOneHost(pool(1), actors(SHOP).each("actors", count).with("restart", policy));
  }

  /** The second restart of a rank has a delay. */
  private void beginBackOff(Inbox subscriber) {
    fail(0, "first");
    subscriber.await(Kind.RESTARTED);
    fail(0, "second");
  }

  @Test
  void failedActorIsRestartedAndEachStepIsReportedOnce() {
    world.start("a");
    Inbox owner = inbox();
    spawn(pool(1));
    spawn(Spec.actors(SHOP).each("actors", 4).ownedBy(owner));
    Inbox subscriber = subscribe(SHOP);

    fail(2, "broken");

    MeshEvent back = subscriber.await(Kind.RESTARTED);
    assertThat(back.ranks()).isEqualTo(Ranks.of(2));
    assertThat(back.toString())
        .startsWith("shop, rank 2: controller of shop has restarted them: down for ");
    settle();
    assertThat(subscriber.kinds()).containsExactly(Kind.FAILED, Kind.RESTARTING, Kind.RESTARTED);
    assertThat(owner.kinds()).containsExactlyInAnyOrderElementsOf(subscriber.kinds());
    SpawnActors again = spawns(proc(0)).get(1);
    assertThat(again.ranks()).isEqualTo(Ranks.of(2));
    assertThat(again.incarnation()).isEqualTo(2);
    assertThat(again.fencingToken()).isGreaterThan(spawns(proc(0)).get(0).fencingToken());
    assertThat(statuses(SHOP)).containsOnly(Status.RUNNING);
    assertThat(state(SHOP).status()).isEqualTo(Status.RUNNING);
    assertThat(subscribe(SHOP, inbox()).failures()).as("the replay").isEmpty();
  }

  @Test
  void meshWhoseStartsAllFailGivesUpWithTheFirstCause() {
    Inbox subscriber = deployActors(1, "on-failure 2/1m");
    requests.refuse(withAction(Action.SPAWN_ACTORS), ErrorCode.CONFLICT, "no such class");

    fail(0, "the first cause");

    assertThat(subscriber.await(Kind.GAVE_UP).cause().message())
        .contains("2 restarts within the limit of 2/1m", "the first cause", "no such class");
    subscriber.await(Kind.ENDED);
    assertThat(subscriber.kinds())
        .containsExactly(
            Kind.FAILED,
            Kind.RESTARTING,
            Kind.FAILED,
            Kind.RESTARTING,
            Kind.FAILED,
            Kind.GAVE_UP,
            Kind.ENDED);
  }

  @Test
  void waitingForAnUnavailableHostCostsNoRestart() {
    world.start("a");
    spawn(pool(1).with("restart", "on-failure 1/1h"));
    Inbox subscriber = subscribe(POOL);
    Runnable recover =
        requests.refuse(
            withAction(Action.SPAWN_PROCS), ErrorCode.UNAVAILABLE, "its Java is being replaced");

    faults.kill(proc(0));
    world.await("three attempts", () -> spawns(world.host("a")).size() >= 4);
    recover.run();

    subscriber.await(Kind.RESTARTED);
    assertThat(subscriber.kinds()).containsExactly(Kind.FAILED, Kind.RESTARTING, Kind.RESTARTED);
  }

  @Test
  void stopDuringTheBackOffStartsNothing() {
    Inbox subscriber = deployActors(2, "on-failure");
    beginBackOff(subscriber);

    result(stop(SHOP, "enough"));

    subscriber.await(Kind.ENDED);
    assertThat(spawns(proc(0))).hasSize(2);
    assertThat(state(SHOP).restarting()).isEqualTo(Ranks.none());
  }

  @Test
  void stoppingARankDuringBackOffAbandonsItsRestart() {
    Inbox subscriber = deployActors(2, "on-failure");
    beginBackOff(subscriber);

    result(stop(SHOP, "enough", 0));

    assertThat(subscriber.await(Kind.GAVE_UP).ranks()).isEqualTo(Ranks.of(0));
  }

  @Test
  void stopOfTheLastRankDuringItsBackOffEndsTheMesh() {
    Inbox subscriber = deployActors(2, "on-failure");
    result(stop(SHOP, "enough", 1));
    beginBackOff(subscriber);

    result(stop(SHOP, "enough", 0));

    subscriber.await(Kind.ENDED);
    assertThat(spawns(proc(0))).hasSize(2);
  }

  @Test
  @DisplayName(
      "stopping a rank that hangs in a restart of all ranks lets the other complete its restart")
  void rankThatHangsInAJointRestartIsStoppedAndTheOtherHasRestarted() {
    Inbox subscriber = deployActors(2, "on-failure 5/1m all");
    faults.hangsAtStart = actor -> actor.rank == 1;
    fail(0, "broken");
    world.await("the restart", () -> world.instances.runs(SHOP, 0));

    result(stop(SHOP, "it hangs", 1));

    assertThat(subscriber.await(Kind.GAVE_UP).ranks()).isEqualTo(Ranks.of(1));
    assertThat(subscriber.await(Kind.RESTARTED).ranks()).isEqualTo(Ranks.of(0));
  }

  @Test
  void restartHasFiveMinutesBeforeItIsBegunAgain() {
    deployActors(1, "on-failure");
    faults.hangsAtStart = actor -> true;
    fail(0, "broken");
    world.run(Duration.ofSeconds(5));
    faults.hangsAtStart = actor -> false;

    world.run(Duration.ofMinutes(4));
    assertThat(statuses(SHOP)).containsExactly(Status.INITIALIZING);
    world.run(Duration.ofSeconds(70));
    assertThat(statuses(SHOP)).containsExactly(Status.RUNNING);
  }

  @Test
  void actorsFailIfTheirProcMeshIsRespawned() {
    Inbox subscriber = deployActors(1, "on-failure");
    Optional<Long> later = Optional.of(state(POOL).epoch() + 1);

    report(
        SHOP,
        new StateReport(POOL, "a", later, true, List.of(reported(Ranks.of(0), Status.RUNNING))));

    assertThat(subscriber.await(Kind.FAILED).cause().message())
        .contains("mesh 'pool' of its procs was spawned again");
  }

  @Test
  void stopDuringARestartStopsWhatIsStarting() {
    deployActors(1, "on-failure");
    faults.hangsAtStart = actor -> true;
    fail(0, "broken");
    world.await("the restart", () -> !world.instances.live(SHOP).isEmpty());

    result(stop(SHOP, "enough"));

    assertThat(stops(proc(0))).hasSize(1);
    assertThat(statuses(SHOP)).containsExactly(Status.STOPPED);
    assertThat(world.instances.live(SHOP)).isEmpty();
  }

  @Test
  void pendingRestartIsCancelledIfTheOwnerIsLost() {
    world.start("a");
    spawn(pool(1));
    spawn(Spec.actors(SHOP).ownedBy(inbox(), 400));
    Inbox subscriber = subscribe(SHOP);
    beginBackOff(subscriber);

    subscriber.await(Kind.ENDED);

    assertThat(subscriber.events(Kind.FAILED)).hasSize(2);
    assertThat(spawns(proc(0))).hasSize(2);
  }

  @Test
  void killedProcAndItsActorsRestartOnce() {
    Inbox actors =
        deployOnOneHost(Spec.pool(1).each("procs", 2), Spec.actors(SHOP).each("actors", 1000));
    Inbox procs = subscribe(POOL);
    Proc first = proc(1);

    faults.kill(first);

    assertThat(actors.await(Kind.RESTARTED).ranks()).isEqualTo(Ranks.range(1000, 2000));
    assertThat(actors.kinds()).containsExactly(Kind.FAILED, Kind.RESTARTING, Kind.RESTARTED);
    assertThat(procs.kinds()).containsExactly(Kind.FAILED, Kind.RESTARTING, Kind.RESTARTED);
    assertThat(proc(1)).isNotSameAs(first);
    assertThat(spawns(proc(1))).hasSize(1);
    assertThat(state(SHOP).agents().get(1).agent()).isEqualTo(proc(1).id);
    assertThat(statuses(SHOP)).containsOnly(Status.RUNNING);
  }

  @Test
  void actorsRestartEachTimeTheirProcIsKilled() {
    Inbox subscriber = deployOnOneHost(Spec.pool(1), Spec.actors(SHOP));
    faults.kill(proc(0));
    subscriber.await(Kind.RESTARTED);

    faults.kill(proc(0));

    world.await("the second restart", () -> subscriber.events(Kind.RESTARTED).size() == 2);
    assertThat(spawns(proc(0))).map(SpawnActors::incarnation).containsExactly(3L);
  }

  @Test
  void actorsStayFailedIfTheirProcIsNotRestarted() {
    Inbox subscriber = deployOnOneHost(pool(1).each("procs", 2), Spec.actors(SHOP));

    faults.kill(proc(0));

    MeshEvent end = subscriber.await(Kind.GAVE_UP);
    assertThat(end.ranks()).isEqualTo(Ranks.of(0));
    assertThat(end.cause().message()).contains("has terminated, and is not restarted");
    assertThat(statuses(SHOP)).containsExactly(Status.FAILED, Status.RUNNING);
  }

  @Test
  void failureOfOneActorRestartsAllIfThePolicySaysSo() {
    Inbox subscriber = deployActors(3, "on-failure 5/1m all");

    fail(1, "out of step");

    world.await(
        "all restarts",
        () ->
            subscriber.events(Kind.RESTARTED).stream()
                .map(MeshEvent::ranks)
                .reduce(Ranks.none(), Ranks::union)
                .equals(Ranks.range(0, 3)));
    assertThat(stops(proc(0)).get(0).ranks()).isEqualTo(Ranks.of(0, 2));
    assertThat(statuses(SHOP)).containsOnly(Status.RUNNING);
  }

  @Test
  void lateReportOfAnEarlierIncarnationDoesNotCount() {
    Inbox subscriber = deployOnOneHost(Spec.pool(1), Spec.actors(SHOP));
    Proc first = proc(0);
    faults.kill(first);
    subscriber.await(Kind.RESTARTED);

    report(first, ended(Ranks.of(0), Status.FAILED, "from the past"));

    assertThat(statuses(SHOP)).containsExactly(Status.RUNNING);
    assertThat(subscriber.events(Kind.FAILED)).hasSize(1);
  }
}
