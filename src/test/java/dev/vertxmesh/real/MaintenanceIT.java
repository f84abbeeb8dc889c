package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static dev.vertxmesh.real.SharedCluster.CLUSTER;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static dev.vertxmesh.real.SharedCluster.VERTX;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Answer;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.real.RealActors.Obedient;
import dev.vertxmesh.registry.ProcRecord;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("host drains and shutdowns under continuous requests")
class MaintenanceIT {

  private static final Duration LONG = RealCluster.GENEROUS;

  @TempDir private Path directory;
  @AutoClose private TestJvm leaver;
  private ProcMesh procs;
  private ActorMesh actors;
  private final ReceivedEvents subscriber = new ReceivedEvents();
  private final List<String> problems = new CopyOnWriteArrayList<>();
  private volatile boolean asking = true;
  private volatile boolean isKilled;

  @BeforeEach
  void spawn() {
    Map<String, String> settings = new HashMap<>(CLUSTER.settings());
    settings.remove("mesh.cluster.members");
    settings.put("mesh.host.name", "leaver");
    settings.put("mesh.host.directory", directory.resolve("leaver").toString());
    leaver = TestJvm.host(directory, settings, Map.of(), CLUSTER.hosts().members()).awaitUp();
    JsonArray hosts = JsonArray.of("host-1", "leaver");
    spawnThere(new JsonObject().put("mesh", "camp").put("kind", "hosts").put("members", hosts));
    spawnThere(
        new JsonObject()
            .put("mesh", "nomads")
            .put("kind", "procs")
            .put("on", "camp")
            .put("restart", "on-failure"));
    procs = await(MESH.findProcs("nomads"));
    spawnThere(
        new JsonObject()
            .put("mesh", "tents")
            .put("kind", "actors")
            .put("on", "nomads")
            .put("type", Obedient.class.getName())
            .put("extent", "actors=3")
            .put("restart", "on-failure"));
    actors = await(MESH.findActors("tents"));
    await(actors.subscribe(subscriber));
    ask();
  }

  private static void spawnThere(JsonObject order) {
    RealCluster.spawnAt(VERTX, "leaver", order);
  }

  /** Twenty asks a second, each of all ranks: more would only take the CPU from the hosts. */
  private void ask() {
    actors
        .ask("who", LONG)
        .onComplete(
            done -> {
              if (done.failed()) {
                problems.add(done.cause().toString());
              } else {
                done.result().values().stream()
                    .filter(answer -> !answer.succeeded())
                    .map(Answer::problem)
                    .forEach(problems::add);
              }
              if (asking) {
                VERTX.setTimer(50, next -> ask());
              }
            });
  }

  @AfterEach
  void stop() {
    asking = false;
    // A controller that is killed just after a drain may not have stored that the old proc is gone.
    await(
        procs
            .stop("the test is over")
            .otherwise(
                failure -> {
                  assertThat(isKilled).as("%s", failure).isTrue();
                  assertThat(failure)
                      .hasMessageContaining(
                          "completed: rank 1 may still run on leaver, which is unreachable. ");
                  return null;
                }));
    await(MESH.findHosts("camp").compose(camp -> camp.stop("the test is over")));
  }

  private void assertMoved() {
    subscriber.await(Kind.MOVED);
    eventually(
        () ->
            assertThat(ProcessList.of(MESH, "nomads"))
                .extracting(ProcRecord::host)
                .containsExactly("host-1", "host-1"));
    assertThat(await(actors.states()).values()).containsOnly(Status.RUNNING);
    assertThat(await(actors.ask("who", LONG)).values()).allMatch(Answer::succeeded);
    assertThat(subscriber.ofRanks())
        .as("%s", subscriber.ofRanks())
        .extracting(MeshEvent::kind)
        .containsExactly(Kind.MOVING, Kind.MOVED);
    assertThat(problems).isEmpty();
  }

  @Test
  @DisplayName("draining a host migrates its ranks, and no ask fails")
  @Tag("full")
  void drain() {
    await(MESH.drain("leaver", "new kernel", LONG));
    assertMoved();
  }

  @Test
  @DisplayName("a graceful host shutdown migrates its ranks and controllers, and no ask fails")
  void end() {
    leaver.end();
    assertMoved();
  }

  @Test
  @DisplayName("controllers fail over when their host is killed, and no ask fails")
  void crash() {
    await(MESH.drain("leaver", "new kernel", LONG));
    subscriber.await(Kind.MOVED);
    leaver.kill();
    isKilled = true;
    assertMoved();
    long actor = ProcessList.of(MESH, "nomads").get(0).pid();
    asking = false;
    ProcessList.kill(actor);
    subscriber.await(Kind.RESTARTED);
  }
}
