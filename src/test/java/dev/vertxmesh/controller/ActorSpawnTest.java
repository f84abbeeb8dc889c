package dev.vertxmesh.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.MeshState;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(180)
@Tag("slow")
class ActorSpawnTest {

  @RegisterExtension final ControllerTestSupport mesh = new ControllerTestSupport();

  private FakeHost alpha;
  private FakeHost beta;
  private List<FakeProc> procs;

  @BeforeEach
  void twoHostsWithOneProcEach() {
    alpha = mesh.host("alpha");
    beta = mesh.host("beta");
    procs = mesh.procMesh("workers", "hosts=2", alpha, beta);
  }

  private void assertNothingIsLeft() {
    assertThat(mesh.registered("scores")).isEmpty();
    assertThat(mesh.isOpen(Addresses.controller("scores"))).isFalse();
    assertThat(mesh.vertx().deploymentIDs()).isEmpty();
  }

  private static void assertRefusal(Throwable failure, ErrorCode refusal, String... words) {
    assertThat(failure).isInstanceOf(RequestRejectedException.class).hasMessageContainingAll(words);
    assertThat(((RequestRejectedException) failure).refusal()).isEqualTo(refusal);
  }

  @Test
  @DisplayName("a misspelt parent mesh is refused, listing the existing meshes")
  void misspelt() {

    assertThat(mesh.spawnFails(Order.actors("scores", "pol")))
        .hasMessageContaining("there is no mesh 'pol' in the cluster; meshes of procs: workers");
  }

  @Test
  @DisplayName("a spawn completes once every rank runs, and each agent knows its ranks")
  void success() {
    MeshState state =
        mesh.spawn(
            Order.actors("scores", "workers")
                .each("slots=2")
                .put("config", new JsonObject().put("k", 1)));

    assertThat(state.status()).isEqualTo(Status.RUNNING);
    assertThat(state.extent()).isEqualTo(Extent.parse("hosts=2,slots=2"));
    assertThat(state.byRank().values()).containsOnly(Status.RUNNING).hasSize(4);
    assertThat(procs.get(1).spawns())
        .singleElement()
        .satisfies(
            spawn -> {
              assertThat(spawn.ranks()).isEqualTo(Ranks.range(2, 4));
              assertThat(spawn.epoch()).isEqualTo(state.epoch());
              assertThat(spawn.lease()).isEqualTo(Duration.ofMinutes(1));
              assertThat(spawn.config().getInteger("k")).isEqualTo(1);
            });
    assertThat(mesh.registered("scores")).isEqualTo("running");
  }

  @Test
  @DisplayName("one rank fails: the spawn fails at once, naming it; the others are stopped")
  void oneRankFails() {
    procs.get(1).startsNothing();
    Future<MeshState> spawning = mesh.spawning(Order.actors("scores", "workers"));
    ControllerTestSupport.await("the spawn").until(() -> procs.get(1).spawns().size() == 1);

    procs.get(1).fails("scores", 1, "no model");

    ControllerTestSupport.await("the failure").until(spawning::failed);
    assertRefusal(spawning.cause(), ErrorCode.FAILED, "scores", "rank 1", "no model");
    assertThat(procs.get(0).stops())
        .singleElement()
        .satisfies(stop -> assertThat(stop.ranks()).isEqualTo(Ranks.of(0)));
    assertThat(procs.get(1).stops()).isEmpty();
    assertNothingIsLeft();
  }

  @Test
  @DisplayName("a spawn without progress fails, naming the ranks that are not running")
  void idle() {
    mesh.setting("mesh.actor.spawn-max-idle", "200ms");
    procs.get(1).startsNothing();

    Throwable failure = mesh.spawnFails(Order.actors("scores", "workers"));

    assertRefusal(
        failure,
        ErrorCode.FAILED,
        "nothing changed for 200 ms; rank 1 does not run. Raise mesh.actor.spawn-max-idle");
    assertThat(procs).allSatisfy(proc -> assertThat(proc.stops()).hasSize(1));
    assertNothingIsLeft();
  }

  @Test
  @DisplayName("repeated reports that a rank is starting do not count as progress")
  void hangingStart() {
    mesh.setting("mesh.actor.spawn-max-idle", "1s");
    procs.get(1).startsNothing();
    Future<MeshState> spawning = mesh.spawning(Order.actors("scores", "workers"));
    ControllerTestSupport.await("the spawn").until(() -> procs.get(1).spawns().size() == 1);

    ControllerTestSupport.await("its end")
        .pollInterval(Duration.ofMillis(100))
        .until(
            () -> {
              procs.get(1).says("scores", Ranks.of(1), Status.INITIALIZING);
              return spawning.isComplete();
            });
    assertThat(spawning.cause()).hasMessageContaining("nothing changed for 1000 ms");
  }

  @Test
  @DisplayName(
      "an agent's refusal fails the spawn at once, names the agent, and undoes the other starts")
  void agentRefuses() {
    mesh.setting("mesh.supervision.poll-frequency", "1s");
    procs.get(1).refusesSpawns(ErrorCode.FORBIDDEN, "class X may not be spawned");

    Throwable failure = mesh.spawnFails(Order.actors("scores", "workers"));

    assertRefusal(failure, ErrorCode.FORBIDDEN, "proc workers-1", "class X may not be spawned");
    assertThat(procs.get(0).stops()).hasSize(1);
    assertThat(procs.get(1).rounds("scores")).as("waited for no round").isZero();
    assertNothingIsLeft();
  }

  @Test
  @DisplayName("a spawn fails if an agent is missing, and the error names the agent")
  void agentIsNotThere() {
    procs.get(1).door().close().await();
    mesh.awaitNobody("mesh.proc.workers-1");

    Throwable failure = mesh.spawnFails(Order.actors("scores", "workers"));

    assertRefusal(
        failure, ErrorCode.UNAVAILABLE, "proc workers-1", "nothing is registered at its address");
    assertThat(procs.get(0).stops()).hasSize(1);
    assertNothingIsLeft();
  }

  @Test
  @DisplayName("an unresponsive agent fails the spawn, which lists the ranks that may still run")
  void agentIsMute() {
    mesh.setting("mesh.actor.spawn-max-idle", "200ms");
    mesh.setting("mesh.actor.stop-timeout", "300ms");
    procs.get(1).goesMute();

    Throwable failure = mesh.spawnFails(Order.actors("scores", "workers"));

    assertThat(failure).isInstanceOf(RequestRejectedException.class).hasMessageContaining("1");
    assertThat(procs.get(1).stops()).as("asked to stop all the same").hasSize(1);
    assertNothingIsLeft();
  }

  @Test
  @DisplayName(
      "a stop during the spawn fails the spawn at once, and stops the ranks already started")
  void stopDuringSpawn() {
    mesh.setting("mesh.actor.spawn-max-idle", "30s");
    procs.get(1).startsNothing();
    Future<MeshState> spawning = mesh.spawning(Order.actors("scores", "workers"));
    ControllerTestSupport.await("the spawn").until(() -> procs.get(1).spawns().size() == 1);

    mesh.stop("scores");

    ControllerTestSupport.await("the failure").until(spawning::failed);
    assertRefusal(spawning.cause(), ErrorCode.CONFLICT, "scores", "enough");
    assertNothingIsLeft();
  }

  @Test
  @DisplayName("a rank that terminates before its host watches it fails the spawn")
  void endsBeforeItIsWatched() {
    mesh.setting("mesh.actor.spawn-max-idle", "30s");
    alpha.holdsAnswers();
    Future<MeshState> spawning = mesh.spawning(Order.actors("scores", "workers"));
    ControllerTestSupport.await("the spawn").until(() -> procs.get(0).spawns().size() == 1);
    ControllerTestSupport.await("all ranks")
        .until(() -> Set.copyOf(mesh.statuses("scores")).equals(Set.of(Status.RUNNING)));

    procs.get(0).fails("scores", 0, "short of breath");
    alpha.givesHeldAnswers();

    ControllerTestSupport.await("the failure").until(spawning::isComplete);
    assertRefusal(spawning.cause(), ErrorCode.FAILED, "scores", "rank 0", "short of breath");
    assertNothingIsLeft();
  }

  @Test
  @DisplayName("an agent that does not know the mesh yet does not fail the spawn")
  void notKnownYet() {
    procs.get(1).startsNothing();
    Future<MeshState> spawning = mesh.spawning(Order.actors("scores", "workers"));
    ControllerTestSupport.await("the spawn").until(() -> procs.get(1).spawns().size() == 1);
    procs.get(1).forgets("scores");

    mesh.awaitRounds(procs.get(1), "scores", 2);
    assertThat(spawning.isComplete()).isFalse();
    procs.get(1).says("scores", Ranks.of(1), Status.RUNNING);

    ControllerTestSupport.await("the spawn").until(spawning::succeeded);
  }

  @Test
  @DisplayName("a duplicate name is refused, and the existing mesh keeps running")
  void nameTaken() {
    mesh.spawn(Order.actors("scores", "workers"));

    Throwable failure = mesh.spawnFails(Order.actors("scores", "workers"));

    assertRefusal(failure, ErrorCode.CONFLICT, "'scores' is taken", "running");
    assertThat(mesh.statuses("scores")).containsOnly(Status.RUNNING);
    assertThat(mesh.registered("scores")).isEqualTo("running");
  }

  @Test
  @DisplayName("the name of a terminated mesh can be reused during its retention")
  void nameOfAnEndedMesh() {
    long first = mesh.spawn(Order.actors("scores", "workers")).epoch();
    mesh.stop("scores");
    assertThat(mesh.registered("scores")).isEqualTo("ended");

    long second = mesh.spawn(Order.actors("scores", "workers")).epoch();

    assertThat(second).isGreaterThan(first);
    assertThat(mesh.registered("scores")).isEqualTo("running");
    assertThat(mesh.vertx().deploymentIDs()).hasSize(1);
  }

  @Test
  @DisplayName("a parent that is unknown, of another kind, or stopping is refused")
  void parents() {
    mesh.meshRecord("cluster", "hosts", "hosts=2", List.of("alpha", "beta"));
    mesh.spawn(Order.procs("crew").put("hosts", 2));
    mesh.stop("crew");

    assertRefusal(
        mesh.spawnFails(Order.actors("scores", "nowhere")), ErrorCode.NOT_FOUND, "'nowhere'");
    assertRefusal(
        mesh.spawnFails(Order.actors("scores", "cluster")),
        ErrorCode.BAD_REQUEST,
        "'cluster' is a mesh of hosts, not of procs");
    assertRefusal(
        mesh.spawnFails(Order.actors("scores", "crew")), ErrorCode.CONFLICT, "'crew' is ended");
    assertNothingLeftBut("crew");
  }

  private void assertNothingLeftBut(String other) {
    assertThat(mesh.registered("scores")).isEmpty();
    assertThat(mesh.registered(other)).isNotEmpty();
    assertThat(mesh.isOpen(Addresses.controller("scores"))).isFalse();
  }

  @Test
  @DisplayName("identical refusals from several agents are reported once, with all their ranks")
  void allAgentsRefuse() {
    procs.forEach(proc -> proc.refusesSpawns(ErrorCode.BAD_REQUEST, "class X is missing"));

    Throwable failure = mesh.spawnFails(Order.actors("scores", "workers").each("slots=2"));

    assertThat(failure).hasMessage("mesh 'scores' did not come up: ranks 0-3: class X is missing");
    assertThat(((RequestRejectedException) failure).failures())
        .singleElement()
        .satisfies(cause -> assertThat(cause.ranks()).isEqualTo(Ranks.range(0, 4)));
    assertNothingIsLeft();
  }

  @Test
  @DisplayName("ranks that fail while the others are stopped are reported as well")
  void severalCauses() {
    procs.forEach(FakeAgent::startsNothing);
    procs.forEach(FakeAgent::stopsNothing);
    Future<MeshState> spawning = mesh.spawning(Order.actors("scores", "workers"));
    ControllerTestSupport.await("the spawns")
        .until(() -> procs.stream().allMatch(proc -> proc.spawns().size() == 1));

    procs.get(0).fails("scores", 0, "no model");
    procs.get(1).fails("scores", 1, "no memory");

    ControllerTestSupport.await("the failure").until(spawning::failed);
    assertThat(spawning.cause())
        .hasMessageContainingAll("rank 0: ", "no model; rank 1: ", "no memory");
    assertNothingIsLeft();
  }

  @Test
  @DisplayName("an agent's state from an earlier mesh of the same name is ignored")
  void earlierMeshOfThatName() {
    MeshState state = mesh.spawn(Order.actors("scores", "workers"));
    procs.get(1).tellsEpoch("scores", state.epoch() - 1);
    procs.get(1).says("scores", Ranks.of(5), FakeAgent.failure("scores[5]", "long ago"));
    procs.get(1).says("scores", Ranks.of(0), FakeAgent.failure("scores[0]", "long ago"));
    mesh.awaitRounds(procs.get(1), "scores", 2);
    assertThat(mesh.statuses("scores")).containsExactly(Status.RUNNING, Status.RUNNING);

    procs.get(1).tellsEpoch("scores", state.epoch());
    procs.get(1).says("scores", Ranks.of(1), FakeAgent.failure("scores[1]", "now"));
    assertThat(mesh.statuses("scores")).containsExactly(Status.RUNNING, Status.FAILED);
  }
}
