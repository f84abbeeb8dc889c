package dev.vertxmesh.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.simulation.Network.Block;
import dev.vertxmesh.simulation.Version.Defect;
import java.util.IntSummaryStatistics;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Rolling updates and rollbacks, alone and with other commands and faults. */
@Tag("computing")
class RollScenariosTest extends Scenario {

  private static final Version THROWING = new Version(2, Defect.THROWS);

  @ParameterizedTest
  @ValueSource(strings = {"crash", "power loss", "handover"})
  void clientFollowsARollThroughAFailoverAndMakesOneVersion(String fault) {
    world.start("a", "b", "c");
    world.spawn("a", Spec.pool(2));
    world.spawn("c", Spec.actors(SHOP).with("min-healthy-ms", 10_000));
    Command roll = operator.rollAndFollow(world.host("b"), SHOP, V2);
    world.await("the first new actor", () -> !reachedBy(SHOP, V2).isEmpty());

    switch (fault) {
      case "crash" -> faults.crash(world.controllerOf(SHOP));
      case "power loss" -> faults.powerOff(world.controllerOf(SHOP));
      default -> faults.shutDown(world.controllerOf(SHOP));
    }

    succeeds(roll);
    assertThat(roll.state().desired().orElseThrow().version()).isEqualTo(2);
    convergesOn(SHOP, 2, V2);
  }

  @Test
  void clientWaitsWithARollForTheSuccessorOfASilentController() {
    deploy(Spec.pool(3));
    faults.powerOff(world.controllerOf(SHOP));

    succeeds(operator.rollAndFollow(world.host("b"), SHOP, V2));

    convergesOn(SHOP, 3, V2);
  }

  @Test
  void rollAfterControllerHandoverRunsTheNewVersion() {
    deploy(Spec.pool(3));
    succeeds(operator.roll(POOL, V2));
    shutDown(world.controllerOf(POOL));

    succeeds(operator.roll(POOL, V3));

    assertThat(running(SHOP)).hasSize(3).allMatch(actor -> actor.proc.instance.version.equals(V3));
    poolConvergesOn(3, V3);
  }

  @Test
  void rollHaltsOnceAnUpdatedRankFailsAndRollbackRestoresAll() {
    deploy(Spec.pool(3).each("procs", 3));

    fails(operator.roll(POOL, THROWING));
    world.run(ofMinutes(3));
    assertThat(reachedBy(POOL, THROWING)).hasSizeLessThan(9);

    succeeds(operator.rollBack(POOL));
    poolConvergesOn(9, V1);
  }

  @ParameterizedTest
  @ValueSource(strings = {POOL, SHOP})
  void goodVersionRestoresActorsThatWereGivenUp(String mesh) {
    deploy(Spec.pool(3), Spec.actors(SHOP).with("restart", "on-failure 2/10m"));
    world.await(operator.roll(mesh, THROWING));
    world.run(ofSeconds(30));
    assertThat(world.network.events(SHOP)).anyMatch(one -> one.kind() == MeshEvent.Kind.GAVE_UP);

    succeeds(operator.roll(mesh, V3));

    convergesOn(mesh, 3, V3);
    assertThat(running(SHOP)).hasSize(3);
  }

  @Test
  void rollbackDuringARollReversesIt() {
    deploy(Spec.pool(3).each("procs", 2));
    Command roll = operator.roll(POOL, V2);
    world.await("two updated ranks", () -> reachedBy(POOL, V2).size() == 2);

    succeeds(operator.rollBack(POOL));

    fails(roll);
    assertThat(reachedBy(POOL, V2)).hasSizeLessThan(6);
    poolConvergesOn(6, V1);
  }

  @ParameterizedTest
  @EnumSource(names = {"FAILS_AT_START", "PROC_FAILS_AT_START"})
  void rollbackAfterAFailedRollReturnsToTheLastGoodVersion(Defect defect) {
    deploy(Spec.pool(3));
    succeeds(operator.roll(POOL, V2));
    fails(operator.roll(POOL, new Version(3, defect)));

    succeeds(operator.rollBack(POOL));

    poolConvergesOn(3, V2);
  }

  @Test
  void rankStoppedDuringARollStaysStopped() {
    deploy(Spec.pool(2).each("procs", 2));
    Command roll = operator.roll(POOL, V2);
    world.await("the first new proc", () -> !reachedBy(POOL, V2).isEmpty());

    succeeds(operator.stop(POOL, 3));

    succeeds(roll);
    convergesOn(POOL, 3, V2);
  }

  @Test
  void rollContinuesAfterATakeover() {
    world.start("a", "b", "c");
    world.spawn("c", Spec.pool(2).each("procs", 2));
    world.spawn("a", Spec.actors(SHOP));
    operator.roll(POOL, V2);
    world.await("two updated ranks", () -> reachedBy(POOL, V2).size() == 2);

    faults.powerOff(world.controllerOf(POOL));

    poolConvergesOn(4, V2);
    assertThat(world.instances.of(POOL).filter(proc -> proc.proc.host.isUp()))
        .as("no lease expires on the surviving hosts")
        .noneMatch(proc -> proc.status().isFailure());
  }

  @ParameterizedTest
  @ValueSource(strings = {"stop-first", "start-first"})
  @DisplayName("a rolling update keeps its availability limit while some ranks are partitioned")
  void rollKeepsItsBudgetForRanksThatAPartitionHasHidden(String order) {
    deploy(Spec.pool(3), Spec.actors(SHOP).each("actors", 3).with("update-order", order));
    faults.partition(world.machine("c"), Block.REJECT, ofSeconds(10));
    world.run(ofSeconds(5));
    IntSummaryStatistics running = watchRunningRanks(SHOP);

    succeeds(operator.through(world.host("a")).roll(SHOP, V2));

    assertThat(running.getMin()).isEqualTo(order.equals("stop-first") ? 8 : 9);
    convergesOn(SHOP, 9, V2);
  }

  @Test
  void rollThatCompletesOnTheMinoritySideIsNotReportedAsSuccess() {
    deploy(Spec.pool(1));
    Command roll = operator.through(world.host("a")).roll(SHOP, V2);
    world.await(
        "the new actor", () -> running(SHOP).stream().anyMatch(one -> one.version.equals(V2)));

    faults.partition(world.machine("a"), Block.DROP, ofMinutes(3));

    fails(roll);
    world.run(faults.remaining());
    convergesOn(SHOP, 1, V2);
  }

  @Test
  @DisplayName("removing a rank whose agent is unresponsive does not block a later update")
  void rankThatIsRemovedBeforeItsAgentHasAnsweredBlocksNoUpdate() {
    deploy(Spec.pool(2));
    succeeds(operator.drain(world.host("a")));
    for (int failures = 0; failures < 4; failures++) {
      world.await("the restart", () -> running(SHOP).size() == 2);
      faults.fail(actor(1));
      world.run(ofMillis(20));
    }
    faults.freeze(instance(POOL, 1).proc.jvm, ofSeconds(8));
    shutDown(world.host("a"));

    succeeds(operator.scale(SHOP, 1));
    succeeds(operator.roll(POOL, V2));

    convergesOn(POOL, 2, V2);
  }

  @Test
  void failureOfAnUpdatedActorDoesNotFailARollOfItsProcs() {
    deploy(Spec.pool(3).each("procs", 2));
    Instance first = instance(POOL, 0);
    Command procs = operator.roll(POOL, V2);
    world.await("the end of the first proc", () -> !first.isLive());

    Version broken = new Version(2, Defect.FAILS_AT_START);
    fails(operator.roll(SHOP, broken));

    assertThat(world.instances.of(SHOP).filter(actor -> actor.version.equals(broken)))
        .anyMatch(actor -> actor.proc.instance.version.equals(V2));
    assertThat(procs.isAnswered()).isFalse();
    succeeds(procs);
  }

  /** A successor adopts what it does not know, if its predecessor may have started that. */
  @Test
  void lateStopAcknowledgmentDoesNotAffectTheNewInstance() {
    world.start("a", "b", "c", "d");
    world.spawn("c", Spec.pool(2));
    world.spawn("d", Spec.actors(SHOP).startFirst().without("restart"));
    // The update halts, and the rank on a returns to the old version.
    world.machine("b").hasVariable = false;
    faults.startDelay = ofSeconds(4);
    operator.roll(SHOP, new Version(2, Defect.NEEDS_VARIABLE), 2);
    world.run(ofSeconds(1));
    shutDown(world.host("d"));
    world.run(ofSeconds(1));
    Instance lost = world.instances.latest(SHOP, 0).orElseThrow();

    faults.delayReplies(Action.STOP_ACTORS, ofSeconds(1));
    faults.partition(lost.machine(), Block.REJECT, ofSeconds(8));
    world.await("its stop after the merge", () -> !lost.isLive());
    world.run(ofSeconds(6));

    assertThat(lost.status()).isEqualTo(Status.STOPPED);
    assertThat(state(SHOP).byRank().get(lost.rank)).isEqualTo(Status.RUNNING);
    assertThat(world.instances.of(SHOP, 0)).hasSize(3);
    convergesOn(SHOP, 2, V1);
  }

  /**
   * The proc is updated while its rank is down, and its actor can start on no host that is left.
   */
  @Test
  void rollbackThatCannotReplaceAnUpdatedProcHalts() {
    List.of("b", "c").forEach(name -> world.machine(name).hasVariable = false);
    world.start("a", "b", "c");
    world.spawn("b", Spec.pool(1));
    world.spawn("b", Spec.actors(SHOP).type(new Version(1, Defect.NEEDS_VARIABLE)));
    faults.powerOff(world.host("a"));
    world.run(ofSeconds(30));

    world.await(operator.roll(POOL, V2));
    world.run(ofMinutes(1));

    assertThat(state(POOL).roll())
        .hasValueSatisfying(
            roll -> {
              assertThat(roll.underWay()).as(roll.message()).isFalse();
              assertThat(roll.message()).contains("the rollback failed too");
            });
  }
}
