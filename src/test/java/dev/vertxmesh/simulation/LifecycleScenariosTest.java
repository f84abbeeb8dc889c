package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Slow stops, blocked handlers and full inboxes. {@link WorkCheck} watches what the actors do. */
class LifecycleScenariosTest extends Scenario {

  @Test
  void failureIsReportedAtOnceAndSuccessorWaitsForTheStop() {
    deploy(Spec.pool(1));
    actor(0).slowDownStop(ofSeconds(3));

    faults.fail(actor(0));
    world.run(ofSeconds(2));

    assertThat(events(Kind.FAILED)).hasSize(1);
    assertThat(world.instances.of(SHOP)).hasSize(1);
    world.run(ofSeconds(2));
    assertThat(running(SHOP)).hasSize(1);
  }

  @Test
  void successorOnAnotherProcWaitsForTheStop() {
    deploy(Spec.pool(1));
    actor(0).slowDownStop(ofSeconds(8));

    faults.fail(actor(0));
    succeeds(operator.roll(POOL, V2));

    world.run(ofSeconds(10));
    poolConvergesOn(1, V2);
  }

  @Test
  void ordinaryRankIsAbandonedAtItsDeadlineWithAnEvent() {
    deploy(Spec.pool(1));

    actor(0).block(ofMinutes(1));
    world.run(ofSeconds(22));

    assertThat(world.instances.of(SHOP)).hasSize(2);
    assertThat(events(Kind.OTHER))
        .singleElement()
        .matches(MeshEvent::isForced)
        .asString()
        .contains("may still run");
  }

  @Test
  void procOfABlockedSingletonIsTerminatedBeforeItsSuccessorStarts() {
    deploy(Spec.pool(1).fastFailover().forever(), Spec.actors(SHOP).forever());
    Proc first = instance(SHOP, 0).proc;

    actor(0).block(ofMinutes(1));
    world.run(ofMinutes(2));

    assertThat(first.jvm.isAlive()).isFalse();
    poolConvergesOn(1, V1);
  }

  @Test
  @DisplayName("a singleton whose stop() is slow does not get its proc replaced")
  void singletonWithAnEndlessStopKeepsItsProc() {
    deploy(Spec.pool(1).fastFailover().forever(), Spec.actors(SHOP).forever());
    Proc first = instance(SHOP, 0).proc;
    actor(0).slowDownStop(ofMinutes(1));

    faults.fail(actor(0));
    world.run(ofSeconds(15));

    assertThat(instance(SHOP, 0).proc).isSameAs(first);
  }

  @Test
  void successorProcessesTheInboxOfAFailedActor() {
    deploy(Spec.pool(1));
    actor(0).flood(50);

    faults.fail(actor(0));
    world.await("the inbox", world.casts::isSettled);

    assertThat(world.casts.processed()).isEqualTo(50);
  }

  @Test
  void inPlaceUpdatePassesUnprocessedMessagesToTheSuccessor() {
    deploy(Spec.pool(1));
    actor(0).flood(300);

    succeeds(operator.roll(SHOP, V2));
    world.await("the inbox", world.casts::isSettled);

    assertThat(world.casts.processed()).isEqualTo(300);
  }

  @Test
  void castsFollowAnActorToItsNextProc() {
    deploy(Spec.pool(1));
    actor(0).flood(1_000);

    Command roll = operator.roll(POOL, V2);
    succeeds(roll);
    world.await("the inbox", world.casts::isSettled);

    assertThat(world.casts.processed()).isEqualTo(1_000);
    assertThat(roll.state().droppedCasts()).isEmpty();
  }

  @Test
  void startFirstUpdateCountsDroppedCastsInAnEvent() {
    deploy(Spec.pool(1), Spec.actors(SHOP).startFirst());
    actor(0).flood(1_000);

    succeeds(operator.roll(POOL, V2));
    world.await("the inbox", world.casts::isSettled);

    int lost = 1_000 - world.casts.processed();
    assertThat(events(Kind.OTHER))
        .map(event -> event.cause().dropped().orElse(0))
        .containsExactly(lost);
  }

  @Test
  void rankWithoutRestartReportsDroppedCastsBeforeTheMeshTerminates() {
    deploy(Spec.pool(1), Spec.actors(SHOP).without("restart"));
    actor(0).flood(50);

    faults.fail(actor(0));
    world.run(ofSeconds(2));

    assertThat(world.network.events(SHOP))
        .map(MeshEvent::kind)
        .containsExactly(Kind.FAILED, Kind.OTHER, Kind.ENDED);
    assertThat(world.casts.dropped()).isEqualTo(49);
  }

  @Test
  void stopDuringARestartDropsTheWaitingInbox() {
    deploy(Spec.pool(2));
    actor(0).slowDownStop(ofSeconds(5));
    actor(0).flood(50);
    faults.fail(actor(0));
    world.run(ofSeconds(1));

    succeeds(operator.stop(SHOP, 0));

    assertThat(world.casts.dropped()).isEqualTo(49);
  }

  private List<MeshEvent> events(Kind kind) {
    return world.network.events(SHOP).stream().filter(event -> event.kind() == kind).toList();
  }
}
