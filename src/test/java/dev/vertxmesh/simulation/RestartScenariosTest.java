package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restarts and stops of ranks, and meshes whose ranks were given up. */
@Tag("computing")
class RestartScenariosTest extends Scenario {

  @Test
  void restartOfAStoppedProcRevivesItsActorEvenAtTheSecondAttempt() {
    deploy(Spec.pool(3));
    succeeds(operator.stop(POOL, 1));

    Command restart = operator.restart(POOL, 1);
    world.await("a new proc", () -> !world.instances.live(POOL, 1).isEmpty());
    faults.kill(instance(POOL, 1).proc);

    succeeds(restart);
    poolConvergesOn(3, V1);
  }

  @Test
  void restartOfProcsBringsTheirActorsBack() {
    deploy(Spec.pool(3));
    List<Instance> before = running(POOL);

    succeeds(operator.restart(POOL));

    poolConvergesOn(3, V1);
    assertThat(running(POOL)).doesNotContainAnyElementsOf(before);
  }

  @ParameterizedTest
  @ValueSource(strings = {POOL, SHOP})
  void lostStopIsSentAgain(String mesh) {
    deploy(Spec.pool(3));
    faults.loseNext(mesh.equals(POOL) ? Action.STOP_PROCS : Action.STOP_ACTORS);

    succeeds(operator.stop(mesh, 2));

    assertThat(world.instances.live(mesh, 2)).isEmpty();
    convergesOn(mesh, 2, V1);
  }

  @Test
  void slowRequestIsAnsweredDuringARestartOfActors() {
    answersSlowRequestDuring(() -> operator.restart(SHOP));
  }

  @Test
  void slowRequestIsAnsweredDuringARestartOfProcs() {
    answersSlowRequestDuring(() -> operator.restart(POOL));
  }

  @ParameterizedTest
  @ValueSource(strings = {POOL, SHOP})
  void slowRequestIsAnsweredDuringARoll(String mesh) {
    answersSlowRequestDuring(() -> operator.rollPatiently(mesh, V2));
  }

  @Test
  void slowRequestIsAnsweredDuringADrain() {
    answersSlowRequestDuring(() -> operator.drain(instance(POOL, 0).proc.host));
  }

  private void answersSlowRequestDuring(Supplier<Command> command) {
    deploy(Spec.pool(3));
    FakeActor actor = actor(0);
    Future<Void> answer = actor.serve(ofSeconds(25));

    succeeds(command.get());

    assertThat(world.await(answer).cause()).as("the failure of the request").isNull();
    Convergence.await(world);
    assertThat(running(SHOP)).hasSize(3).doesNotContain(actor.instance);
  }

  @Test
  void givenUpMeshStaysVisibleAndCanBeRestarted() {
    long epoch = giveUpAllActors();
    assertThat(state(SHOP).running()).isEqualTo(Ranks.none());

    succeeds(operator.restart(SHOP));

    convergesOn(SHOP, 2, V1);
    assertThat(state(SHOP).epoch()).isEqualTo(epoch);
  }

  @Test
  void givenUpMeshCanBeRolled() {
    giveUpAllActors();

    succeeds(operator.roll(SHOP, V2));

    convergesOn(SHOP, 2, V2);
  }

  @Test
  void meshThatExhaustedItsRestartsCanBeRespawned() {
    giveUpAllActors();

    world.spawn("b", Spec.actors(SHOP).type(V2));

    convergesOn(SHOP, 2, V2);
  }

  /** Returns the epoch of the mesh, after the retention of terminated meshes has passed. */
  private long giveUpAllActors() {
    deploy(Spec.pool(2), Spec.actors(SHOP).with("restart", "on-failure 1/10m"));
    long epoch = state(SHOP).epoch();
    for (int round = 0; round < 2; round++) {
      world.actors().forEach(faults::fail);
      world.run(ofSeconds(10));
    }
    world.run(ofMinutes(3));
    assertThat(running(SHOP)).isEmpty();
    assertThat(world.network.events(SHOP)).anyMatch(one -> one.kind() == MeshEvent.Kind.ENDED);
    return epoch;
  }
}
