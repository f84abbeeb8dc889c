package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.simulation.Network.Block;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stop-first mesh does not start while a stopped mesh of its name may still run. */
@Tag("computing")
class StoppedNameScenariosTest extends ScriptedScenario {

  private static final JsonObject STOP_FIRST = JsonObject.of("update-order", "stop-first");

  /** Runs one proc on a, which also has the controller. */
  private void spawnOnA(Spec spec) {
    world.start("a");
    spawn(spec);
    world.start("b", "c");
    world.run(ofMinutes(2));
  }

  private void cutOffA(Duration time) {
    faults.partition(world.machine("a"), Block.DROP, time);
    world.run(ofSeconds(25));
  }

  private MeshState throughB(String mesh, Action action, JsonObject body) {
    return result(askThroughB(mesh, action, body));
  }

  private Future<MeshState> askThroughB(String mesh, Action action, JsonObject body) {
    return world
        .host("b")
        .transport(0)
        .ask(
            Addresses.controller(mesh),
            action,
            body.put("mesh", mesh),
            MeshState.class,
            ofMinutes(1));
  }

  private void stopWhileRankRunsOnA(String mesh) {
    assertThat(failure(askThroughB(mesh, Action.STOP, new JsonObject())))
        .hasMessageContainingAll("rank 0 may still run on", "unreachable");
  }

  private MeshState stopThroughB(String mesh) {
    return throughB(mesh, Action.STOP, new JsonObject());
  }

  private void forbidOverlap(String mesh) {
    world.instances.watch(
        (started, before) -> {
          if (before == Status.NOT_EXIST && started.mesh.equals(mesh)) {
            world.instances.live(mesh).stream()
                .filter(other -> other.epoch != started.epoch)
                .forEach(
                    other ->
                        world.fail(
                            Violation.Invariant.SINGLE_INSTANCE,
                            "two meshes of a name run",
                            other));
          }
        });
  }

  private Duration timeToSpawn(String host, Spec spec) {
    long begun = world.timeline.now();
    result(world.host(host).spawn(spec.build()));
    return Duration.ofMillis(world.timeline.now() - begun);
  }

  @Test
  @DisplayName(
      "after a merge, a stopped service's controller does not disturb a new service"
          + " of the same name")
  void controllerOfAStoppedServiceDoesNotConfuseTheNextOneAfterAMerge() {
    world.start("a", "b", "c");
    Deployments service = new Deployments(world);
    world.await(
        "a deployment", service.deploy(world.host("a"), Optional.of(V1), Optional.of(2))::isOver);
    service.serving.onStop();
    stopThroughB(Deployments.PROCS);
    world.run(ofSeconds(1));
    cutOffA(ofSeconds(35));
    world.await(
        "a deployment",
        service.deploy(
                world.host("b"),
                Optional.of(V2),
                Optional.of(2),
                JsonObject.of("env", JsonObject.of(Deployments.SECRET, "kept")))
            ::isOver);
    world.await("the merge", () -> !world.cluster.isSplit());

    for (int kills = 0; kills < 3; kills++) {
      faults.kill(instance(Deployments.PROCS, 0).proc);
      world.run(ofSeconds(15));
      assertThat(running(Deployments.SERVICE)).hasSize(2);
    }
    assertThat(world.network.events(Deployments.SERVICE))
        .noneMatch(
            event ->
                event.kind() == MeshEvent.Kind.GAVE_UP
                    && event.cause().message().contains("spawned again"));
  }

  @Test
  void deploymentWaitsForTheReplicaOnAPartitionedHostAndSaysWhy() {
    world.start("a");
    Deployments service = new Deployments(world);
    world.await(
        "a deployment",
        service.deploy(world.host("a"), Optional.of(V1), Optional.of(1), STOP_FIRST)::isOver);
    world.start("b", "c");
    world.run(ofMinutes(2));
    forbidOverlap(Deployments.PROCS);
    cutOffA(ofMinutes(10));

    assertThat(stopThroughB(Deployments.PROCS).unconfirmed())
        .containsExactly(new MeshState.Unconfirmed("a", Ranks.of(0)));
    JsonObject options = STOP_FIRST.copy().put("env", JsonObject.of(Deployments.SECRET, "new"));
    Deployments.Deployment again =
        service.deploy(world.host("b"), Optional.of(V2), Optional.of(1), options);
    world.run(ofSeconds(20));

    MeshState waiting = throughB(Deployments.PROCS, Action.GET_STATE, new JsonObject());
    assertThat(waiting.desired().orElseThrow().waiting().get(0).reason())
        .contains("is not confirmed by host a", "mesh hosts forget a");
    world.await("the deployment", again::isOver);
    assertThat(again.result()).isEqualTo("created");
  }

  @ParameterizedTest(name = "persistent: {0}")
  @ValueSource(booleans = {false, true})
  @DisplayName("a respawn still waits for old instances after the spawning host is lost")
  void waitSurvivesTheLossOfTheSpawningHost(boolean persistent) {
    Spec pool = pool(1).with("restart", "always").with("persistent", persistent);
    spawnOnA(pool.with("lease-ms", 150_000));
    forbidOverlap(POOL);
    cutOffA(ofMinutes(10));
    stopWhileRankRunsOnA(POOL);
    world.host("b").spawn(pool.build());
    world.run(ofSeconds(5));

    for (String name : persistent ? List.of("b", "c") : List.of("b")) {
      faults.powerOff(world.host(name));
    }
    world.start(persistent ? new String[] {"b", "c"} : new String[] {"b"});
    world.run(ofSeconds(30));

    assertThat(running(POOL)).as("the proc on a").hasSize(1);
    assertThat(timeToSpawn("b", pool)).isGreaterThan(ofMinutes(1));
  }

  @Test
  @DisplayName(
      "a start-first mesh does not wait for old instances, but a later stop-first mesh does")
  void startFirstMeshStartsAtOnceAndTheNextMeshInheritsTheWait() {
    spawnOnA(Spec.pool(1));
    cutOffA(ofMinutes(10));
    stopWhileRankRunsOnA(POOL);

    assertThat(timeToSpawn("b", Spec.pool(1).startFirst())).isLessThan(ofSeconds(10));
    stopThroughB(POOL);

    forbidOverlap(POOL);
    assertThat(timeToSpawn("c", Spec.pool(1))).isGreaterThan(ofSeconds(30));
  }

  @Test
  void respawnDoesNotWaitIfAllStopsWereConfirmed() {
    spawnOnA(Spec.pool(1));
    assertThat(stopThroughB(POOL).unconfirmed()).isEmpty();
    cutOffA(ofMinutes(10));

    assertThat(timeToSpawn("b", Spec.pool(1))).isLessThan(ofSeconds(10));
  }

  @Test
  void timeSinceTheStopShortensTheWait() {
    spawnOnA(Spec.pool(1));
    cutOffA(ofMinutes(10));
    stopWhileRankRunsOnA(POOL);
    world.run(ofMinutes(2));

    assertThat(timeToSpawn("b", Spec.pool(1))).isLessThan(ofSeconds(10));
  }

  @Test
  void waitEndsWhenTheHostIsBackAndHasStoppedItsProc() {
    spawnOnA(Spec.pool(1).startFirst());
    forbidOverlap(POOL);
    cutOffA(ofMinutes(3));
    stopWhileRankRunsOnA(POOL);

    assertThat(timeToSpawn("b", Spec.pool(1))).isBetween(ofMinutes(2), ofMinutes(4));
  }

  @Test
  void waitEndsWhenTheHostIsForgotten() {
    spawnOnA(Spec.pool(1).startFirst());
    faults.powerOff(world.host("a"));
    world.run(ofSeconds(40));
    stopWhileRankRunsOnA(POOL);
    Future<MeshState> again = world.host("b").spawn(Spec.pool(1).build());
    world.run(ofMinutes(3));
    assertThat(again.isComplete()).isFalse();

    world.host("c").forget("a");
    world.run(ofSeconds(15));

    assertThat(again.succeeded()).isTrue();
  }

  @Test
  @DisplayName(
      "a spawn that waits for old instances can be stopped, and the next spawn still waits")
  void spawnThatWaitsCanBeStoppedAndTheNextOneWaitsToo() {
    spawnOnA(Spec.pool(1));
    forbidOverlap(POOL);
    cutOffA(ofMinutes(10));
    stopWhileRankRunsOnA(POOL);
    Future<MeshState> again = world.host("b").spawn(Spec.pool(1).build());
    world.run(ofSeconds(5));

    stopThroughB(POOL);

    assertThat(failure(again)).hasMessageContaining("was stopped");
    assertThat(timeToSpawn("b", Spec.pool(1))).isGreaterThan(ofSeconds(30));
  }

  @Test
  void singletonWaitsUntilThePartitionedHostHasFencedItself() {
    Spec proc = Spec.pool(1).with("restart", "always").fastFailover();
    world.start("a", "b", "c");
    timeToSpawn("b", proc);
    timeToSpawn("b", Spec.actors(SHOP));
    assertThat(hostsOf(SHOP)).containsExactly("a");
    forbidOverlap(SHOP);
    faults.partition(world.machine("a"), Block.DROP, ofMinutes(10));

    JsonObject atOnce = JsonObject.of("deadline-ms", 500);
    for (String mesh : List.of(SHOP, POOL)) {
      assertThat(failure(askThroughB(mesh, Action.STOP, atOnce)))
          .hasMessageContaining("rank 0 had not confirmed the stop");
    }
    assertThat(hostsOf(SHOP)).containsExactly("a");
    timeToSpawn("b", proc);
    timeToSpawn("b", Spec.actors(SHOP));

    assertThat(hostsOf(SHOP)).hasSize(1).doesNotContain("a");
  }

  @Test
  void actorsWaitForPredecessorsOfTheSameNameEvenOnOtherProcs() {
    spawnOnA(Spec.pool(1));
    spawn(Spec.actors(SHOP));
    forbidOverlap(SHOP);
    cutOffA(ofMinutes(10));
    stopWhileRankRunsOnA(SHOP);
    timeToSpawn("b", Spec.procs("other", 1));

    assertThat(timeToSpawn("b", Spec.actors(SHOP).with("on", "other")))
        .isGreaterThan(ofSeconds(30));
  }
}
