package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.simulation.Network.Block;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The simulation itself: its checks fail when they should, and its hosts fence their procs. */
class WorldTest extends Scenario {

  private static final Duration TIMEOUT = ofSeconds(5);

  @BeforeEach
  void deployMeshes() {
    deploy(Spec.pool(3));
  }

  @Test
  void detectsASecondInstance() {
    startActor(0, instance(POOL, 1).proc, Integer.MAX_VALUE);

    violates(Invariant.SINGLE_INSTANCE, () -> world.run(TIMEOUT));
  }

  @Test
  void detectsAReusedFencingToken() {
    Instance stopped = instance(SHOP, 1);
    succeeds(operator.stop(SHOP, 1));

    startActor(1, instance(POOL, 0).proc, stopped.incarnation);

    violates(Invariant.RISING_TOKENS, () -> world.run(TIMEOUT));
  }

  @Test
  void detectsTheStartOfAStoppedRank() {
    succeeds(operator.stop(SHOP, 1));

    startActor(1, instance(POOL, 1).proc, Integer.MAX_VALUE);

    violates(Invariant.STAYS_STOPPED, () -> world.run(TIMEOUT));
  }

  @Test
  void detectsAFalselyReportedSuccess() {
    MeshState unchanged = state(SHOP);
    Command roll =
        new Command(
            new Command.Roll(Optional.of(V2), 1), world.timeline.now(), TIMEOUT, running(SHOP));
    roll.complete(Future.succeededFuture(unchanged), world.timeline.now());

    world.outcomes.check(roll, world.intent(SHOP));

    violates(Invariant.TRUE_SUCCESS, () -> world.run(TIMEOUT));
  }

  @Test
  void detectsTooManyStopsAtOnce() {
    world.actors().forEach(actor -> actor.stop(ActorStop.graceful("a test", TIMEOUT)));

    violates(Invariant.BUDGET, () -> world.run(TIMEOUT));
  }

  @Test
  void detectsARankThatIsOnlyReportedAsRunning() {
    instance(SHOP, 1).enter(Status.FAILED);

    violates(Invariant.CONVERGENCE, () -> Convergence.await(world));
  }

  @Test
  void detectsAnExceptionInAHandler() {
    transport()
        .endpoint("broken", Long.MAX_VALUE)
        .on(Action.RENEW, MeshQuery.class, query -> Future.succeededFuture(List.of().get(0)))
        .open();

    transport().tell("broken", Action.RENEW, new MeshQuery(SHOP), TIMEOUT);

    violates(Invariant.NO_EXCEPTION, () -> world.run(TIMEOUT));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void procWithFastFailoverExitsWhenTheQuorumOfItsHostExpires(boolean hostIsFrozen) {
    SpawnMesh spec = Spec.procs("fenced", 1).fastFailover().build();
    SpawnProcs request =
        SpawnProcs.of(
            spec, 1, "nobody", Duration.ZERO, Extent.of("hosts", 1), Ranks.of(0), 1, Map.of());
    transport().tell(Addresses.host("c"), Action.SPAWN_PROCS, request, TIMEOUT);
    world.run(ofMinutes(1));

    if (hostIsFrozen) {
      faults.freeze(world.host("c").jvm, ofMinutes(1));
    } else {
      faults.partition(world.machine("c"), Block.DROP, ofMinutes(1));
    }

    world.run(ofSeconds(10));
    assertThat(running("fenced")).hasSize(1);
    world.run(ofSeconds(6));
    assertThat(running("fenced")).isEmpty();
  }

  private Transport transport() {
    return world.host("a").transport(0);
  }

  /** Starts an actor behind the back of its controller. */
  private void startActor(int rank, Proc proc, long incarnation) {
    Intent shop = world.intent(SHOP);
    SpawnActors request =
        shop.spec.spawnActors(
            state(SHOP).epoch(),
            Addresses.controller(SHOP),
            ofMinutes(1),
            shop.initialExtent(),
            Ranks.of(rank),
            incarnation,
            Optional.empty());
    transport().tell(Addresses.proc(proc.id), Action.SPAWN_ACTORS, request, TIMEOUT);
  }

  private static void violates(Invariant invariant, ThrowingCallable run) {
    assertThatThrownBy(run)
        .isInstanceOfSatisfying(
            Violation.class, violation -> assertThat(violation.invariant).isEqualTo(invariant));
  }
}
