package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Requests.to;
import static dev.vertxmesh.simulation.Requests.withAction;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.MeshState;
import io.vertx.core.Future;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What controllers do and tell when host b dies or leaves. Host c only votes, or controls. */
class HostLossScenariosTest extends ScriptedScenario {
  private Host beta;

  /** No time limit ends a wait within these scenarios. */
  @BeforeEach
  void startHosts() {
    setting("mesh.proc.spawn-max-idle", "10m");
    setting("mesh.proc.stop-max-idle", "10m");
    setting("mesh.actor.stop-timeout", "10m");
    world.machine("c").capacity = 0;
    world.start("a", "b", "c");
    beta = world.host("b");
  }

  private Future<?> leaveBeta(String mesh) {
    LeaveHost request = new LeaveHost(POOL, "b", "new kernel", ofMinutes(1));
    return ask(mesh, Action.LEAVE_HOST, request, Object.class);
  }

  private Spec poolOnTwoHosts() {
    spawn(Spec.hosts("rack", 2));
    return pool(0).with("on", "rack");
  }

  @Test
  void spawnFailsAtOnceIfATargetHostIsLost() {
    requests.ignore(to(beta).and(withAction(Action.SPAWN_PROCS)));
    Future<MeshState> spawn = spawning(poolOnTwoHosts());
    world.await("the request", () -> !spawns(beta).isEmpty());
    settle();

    faults.crash(beta);

    assertThat(failure(spawn))
        .hasMessageContaining("rank 1: host b: it left the cluster unexpectedly");
    assertThat(registered(POOL)).isEmpty();
  }

  @Test
  void stopFailsWithoutWaitingForAHostThatIsLost() {
    spawn(poolOnTwoHosts());
    spawn(actors(SHOP));
    requests.ignore(to(beta).and(withAction(Action.STOP_PROCS)));
    Future<MeshState> ofRank = stop(POOL, "scaled down", 1);
    world.await("the request", () -> !requests.received(to(beta), StopRanks.class).isEmpty());
    Future<MeshState> ofAll = stop(POOL, "enough");

    faults.crash(beta);

    assertThat(failure(ofAll)).hasMessageContaining("rank 1 may still run on b");
    assertThat(failure(ofRank)).hasMessageContaining("rank 1 may still run on b");
    assertThat(statuses(POOL)).containsExactly(Status.STOPPED, Status.FAILED);
    assertThat(state(POOL).lastFailure().orElseThrow().event())
        .hasToString("host b failed: it left the cluster unexpectedly");
    assertThat(failure(stop(POOL, "again"))).hasMessageContaining("rank 1 may still run on b");
  }

  @Test
  void procWhoseHostDiesDuringItsRestartStartsOnAnother() {
    spawn(Spec.pool(2));
    Inbox subscriber = subscribe(POOL);
    requests.ignore(to(beta).and(withAction(Action.SPAWN_PROCS)));
    faults.kill(proc(1));
    world.await("the request", () -> spawns(beta).size() == 2);

    faults.crash(beta);

    assertThat(subscriber.await(Kind.RESTARTED).ranks()).isEqualTo(Ranks.of(1));
    List<SpawnProcs> spawns = spawns(world.host("a"));
    assertThat(spawns).map(SpawnProcs::ranks).containsExactly(Ranks.of(0), Ranks.of(1));
    assertThat(spawns.get(1).settings()).containsEntry("mesh.lease-grace", "false");
    assertThat(statuses(POOL)).containsOnly(Status.RUNNING);
  }

  @ParameterizedTest(name = "the controller hears of it first: {0}")
  @ValueSource(booleans = {true, false})
  void migrationFromAStoppingHostDoesNotCountAsARestart(boolean announced) {
    spawn(pool(2).with("restart", "on-failure 1/1h"));
    spawn(actors(SHOP).with("restart", "on-failure 1/1h"));
    Inbox subscriber = subscribe(SHOP);
    requests.ignore(withAction(Action.LEAVE_HOST).and(any -> !announced));

    faults.shutDown(beta);

    assertThat(subscriber.await(Kind.MOVED).ranks()).isEqualTo(Ranks.of(1));
    assertThat(spawns(world.host("a"))).hasSize(2);
    assertThat(subscriber.kinds()).containsExactly(Kind.MOVING, Kind.MOVED);
    assertThat(statuses(SHOP)).containsOnly(Status.RUNNING);
    world.await("the exit of b", () -> !beta.jvm.isAlive());
    faults.kill(proc(1));
    assertThat(subscriber.await(Kind.RESTARTED).ranks()).isEqualTo(Ranks.of(1));
  }

  @Test
  void moveIsStoredBeforeItBeginsSoThatASuccessorContinuesIt() {
    Host alpha = world.host("a");
    result(world.host("c").spawn(Spec.pool(2).build()));
    Runnable store = requests.drop(withAction(Action.STORE_MESH));
    leaveBeta(POOL);
    world.run(ofSeconds(1));
    assertThat(spawns(alpha)).as("while nothing is stored").hasSize(1);

    store.run();
    world.await("the move", () -> spawns(alpha).size() == 2);
    faults.crash(world.host("c"));

    world.await("the end of the move", () -> beta.procs().isEmpty());
    assertThat(hostsOf(POOL)).containsExactly("a", "a");
    assertThat(world.instances.of(POOL, 1)).hasSize(2);
  }

  @Test
  @DisplayName(
      "actors on a draining host finish their requests even after the replacement proc is running")
  void actorsFinishOnADrainedHostAlthoughTheirNextProcRuns() {
    spawn(Spec.pool(2));
    spawn(Spec.actors(SHOP));
    Inbox subscriber = subscribe(SHOP);
    Proc before = proc(1);
    Future<Void> request = actor(1).serve(ofSeconds(20));

    leaveBeta(SHOP);
    leaveBeta(POOL);
    world.await("the next proc", () -> proc(1) != before && proc(1).instance.isRunning());

    result(request);
    assertThat(stops(before)).hasSize(1);
    assertThat(subscriber.kinds()).containsExactly(Kind.MOVING);
    assertThat(subscriber.await(Kind.MOVED).ranks()).isEqualTo(Ranks.of(1));
    assertThat(subscriber.events(Kind.FAILED)).isEmpty();
    assertThat(spawns(proc(1))).hasSize(1);
  }

  @ParameterizedTest(name = "its host crashes: {0}")
  @ValueSource(booleans = {true, false})
  void successorKeepsTheRanksAndTheSubscribers(boolean crashes) {
    spawn(pool(1));
    long epoch = result(beta.spawn(Spec.actors(SHOP).each("actors", 3).build())).epoch();
    Inbox subscriber = subscribe(SHOP);

    if (crashes) {
      faults.crash(beta);
    } else {
      faults.shutDown(beta);
    }

    world.await("the exit of b", () -> !beta.jvm.isAlive());
    world.await(
        "a successor", () -> !world.network.listeners(Addresses.controller(SHOP)).isEmpty());
    world.run(ofSeconds(1));
    assertThat(record(SHOP).orElseThrow().node())
        .isEqualTo(world.controllerOf(SHOP).member.localNode());
    assertThat(record(SHOP).orElseThrow().epoch()).isEqualTo(epoch);
    assertThat(statuses(SHOP)).hasSize(3).containsOnly(Status.RUNNING);
    assertThat(spawns(proc(0))).as("nothing is started again").hasSize(1);
    fail(1, "a new fault");
    assertThat(subscriber.await(Kind.FAILED).ranks()).isEqualTo(Ranks.of(1));
    subscriber.await(Kind.RESTARTED);
    assertThat(subscriber.events())
        .filteredOn(event -> !event.isMeshWide())
        .map(MeshEvent::kind)
        .containsExactly(Kind.FAILED, Kind.RESTARTING, Kind.RESTARTED);
  }
}
