package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.protocol.MeshState;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("procs, which are attached to their host, and plain members of the cluster")
class AttachedProcsIT {

  private static final String NOBODY = "NO_HANDLERS";
  private static final String ANSWERING = "plain.answering";
  private static final String HEARING = "plain.hearing";

  private static final Duration LEASE = Duration.ofMinutes(1);

  @TempDir private Path directory;

  private final String cluster = "attached-" + UUID.randomUUID();

  /** Consumes from clustered addresses, as verticles do that know nothing of a mesh. */
  public static class Speaker extends VerticleBase {

    @Override
    public Future<?> start() {
      int rank = MeshContext.of(context).rank();
      return Future.all(
          vertx.eventBus().consumer(address(rank), this::take).completion(),
          vertx
              .eventBus()
              .consumer("speakers", all -> vertx.eventBus().send(HEARING, rank))
              .completion());
    }

    static String address(int rank) {
      return "speaker." + rank;
    }

    private void take(Message<String> message) {
      answer(message.body())
          .onSuccess(message::reply)
          .onFailure(failure -> message.reply("failed: " + failure));
    }

    private Future<String> answer(String question) {
      return switch (question) {
        case "ask" -> vertx.eventBus().<String>request(ANSWERING, "hello").map(Message::body);
        case "neighbour" ->
            vertx.eventBus().<String>request(address(1), "hello").map(Message::body);
        case "count" ->
            vertx
                .sharedData()
                .<String, Integer>getClusterWideMap("counts")
                .compose(map -> map.put("one", 1).compose(put -> map.get("one")))
                .compose(
                    one ->
                        vertx
                            .sharedData()
                            .getCounter("counter")
                            .compose(counter -> counter.addAndGet(one)))
                .compose(
                    two ->
                        vertx
                            .sharedData()
                            .getLockWithTimeout("lock", 20_000)
                            .onSuccess(lock -> lock.release())
                            .map("counted"));
        case "spawn" -> spawn();
        default -> Future.succeededFuture("hello");
      };
    }

    /** Uses the library from within an actor. */
    private Future<String> spawn() {
      return Mesh.create(vertx)
          .findProcs("procs")
          .compose(procs -> procs.spawn(ActorSpec.of("children", RealActors.Obedient.class)))
          .compose(children -> children.ask("who"))
          .map(answers -> answers.values().size() + " children");
    }
  }

  @Test
  @DisplayName("plain members and procs send, publish and ask; a dead proc's address fails at once")
  void plainMembers() {
    try (PlainNode application = PlainNode.found(cluster);
        PlainNode plain =
            PlainNode.join(cluster, ClusteredVertx.memberAddresses(application.vertx()))) {
      JsonObject config =
          new JsonObject()
              .put("mesh.host.name", "alpha")
              .put("mesh.host.directory", directory.toString())
              .put("mesh.cluster.insecure", true)
              .put("mesh.admin.enabled", false);
      String host =
          await(
              application
                  .vertx()
                  .deployVerticle("mesh:host", new DeploymentOptions().setConfig(config)));
      Set<Object> heard = ConcurrentHashMap.newKeySet();
      plain.vertx().eventBus().consumer(ANSWERING, message -> message.reply("I am plain"));
      await(
          plain
              .vertx()
              .eventBus()
              .consumer(HEARING, message -> heard.add(message.body()))
              .completion());
      Mesh mesh = Mesh.create(application.vertx());
      ProcMesh procs =
          await(await(mesh.hosts(1)).spawn(ProcSpec.named("procs").perHost(Extent.of("procs", 2))));
      ActorMesh speakers = await(procs.spawn(ActorSpec.of("speakers", Speaker.class)));

      assertThat(plain.answer(Speaker.address(0), "hello")).isEqualTo("hello");
      assertThat(plain.answer(Speaker.address(0), "ask")).isEqualTo("I am plain");
      assertThat(plain.answer(Speaker.address(0), "neighbour")).isEqualTo("hello");
      plain.vertx().eventBus().publish("speakers", "all");
      eventually(() -> assertThat(heard).containsExactlyInAnyOrder(0, 1));
      assertThat(await(speakers.ask("hello", Duration.ofSeconds(1))).values()).hasSize(2);
      assertThat(await(mesh.procList())).allMatch(proc -> ProcessList.isAlive(proc.pid()));
      assertThat(plain.answer(Speaker.address(0), "spawn")).isEqualTo("2 children");
      assertThat(plain.answer(Speaker.address(0), "count")).isEqualTo("counted");

      ProcessList.kill(ProcessList.of(mesh, "procs").get(1).pid());
      eventually(() -> assertThat(plain.ask(Speaker.address(1), "hello")).isEqualTo(NOBODY));
      eventually(
          () -> assertThat(plain.ask(Speaker.address(0), "neighbour")).contains("No handlers"));
      eventually(() -> assertThat(await(mesh.procList())).hasSize(1));
      await(application.vertx().undeploy(host));
      assertThat(plain.answer(Speaker.address(0), "hello")).isEqualTo(NOBODY);
    }
  }

  private TestJvm host(String name, Path config, List<String> members) {
    Map<String, String> settings = new HashMap<>();
    settings.put("mesh.cluster.name", cluster);
    settings.put("mesh.cluster.config", config.toString());
    settings.put("mesh.host.name", name);
    settings.put("mesh.host.directory", directory.resolve(name).toString());
    return TestJvm.host(directory, settings, Map.of(), members).awaitUp();
  }

  @Test
  @DisplayName(
      "after a frozen host rejoins, only its surviving proc is reachable, and ranks"
          + " on other hosts still run")
  @Tag("full")
  void frozenHost() {
    // Longer than mesh.observer.hold: a shorter freeze is no reason to doubt departures.
    Path config = RealCluster.quickConfiguration("loopback.xml", 8, directory);
    try (TestJvm alpha = host("alpha", config, List.of());
        PlainNode plain = PlainNode.join(cluster, List.of(alpha.memberAddress()));
        TestJvm beta = host("beta", config, List.of(alpha.memberAddress()))) {
      Mesh mesh = Mesh.create(plain.vertx());
      beta.spawnProcsEverywhere("procs", 2, LEASE);
      beta.spawnActors("speakers", "procs", 1, Speaker.class, Optional.of(LEASE));
      long dying = ProcessList.of(mesh, "procs").get(3).pid();
      assertThat(plain.answer(Speaker.address(2), "hello")).isEqualTo("hello");
      assertThat(plain.answer(Speaker.address(3), "hello")).isEqualTo("hello");

      ProcessList.signal("STOP", beta.pid());
      eventually(() -> assertThat(plain.ask(Speaker.address(2), "hello")).isEqualTo(NOBODY));
      ProcessList.kill(dying);
      ProcessList.signal("CONT", beta.pid());

      eventually(() -> assertThat(plain.ask(Speaker.address(2), "hello")).isEqualTo("hello"));
      eventually(() -> assertThat(plain.ask(Speaker.address(3), "hello")).isEqualTo(NOBODY));
      eventually(
          () ->
              assertThat(ProcessList.of(mesh, "procs"))
                  .hasSize(3)
                  .allMatch(proc -> ProcessList.isAlive(proc.pid())));
      eventually(
          () -> {
            MeshState state = await(await(mesh.findProcs("procs")).state());
            assertThat(state.byRank().values())
                .containsExactly(Status.RUNNING, Status.RUNNING, Status.RUNNING, Status.FAILED);
            assertThat(state.lease().orElseThrow().left())
                .as("renewed since the freeze")
                .allMatch(lease -> lease.left().compareTo(LEASE.minusSeconds(8)) > 0);
          });
      assertThat(plain.answer(Speaker.address(2), "hello")).isEqualTo("hello");
      assertThat(plain.answer(Speaker.address(3), "hello")).isEqualTo(NOBODY);
    }
  }
}
