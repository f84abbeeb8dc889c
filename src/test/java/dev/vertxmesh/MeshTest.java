package dev.vertxmesh;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.application.client.MeshClient;
import dev.vertxmesh.application.client.MeshClientState;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.HostMessages.Drill;
import dev.vertxmesh.protocol.HostMessages.HostStopped;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.subscription.FakeController;
import dev.vertxmesh.subscription.ReceivedEvents;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class MeshTest extends MeshFixture {

  @Test
  @DisplayName("an unknown setting is refused, suggesting the closest name")
  void unknownSetting() {
    assertThatThrownBy(
            () -> Mesh.create(vertx, new MeshOptions(new JsonObject().put("mesh.ask.timeot", 1))))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("mesh.ask.timeout");
  }

  @Test
  @DisplayName("settings can be supplied only once per Vertx instance")
  void settingsOnce() {
    Mesh.create(vertx, new MeshOptions().set("mesh.ask.timeout", "7s"));
    assertThat(Mesh.create(vertx).client().settings().get(MeshSettings.ASK_TIMEOUT))
        .isEqualTo(Duration.ofSeconds(7));
    assertThat(Mesh.create(vertx)).isSameAs(Mesh.create(vertx));
    Mesh.create(vertx, new MeshOptions());
    assertThatThrownBy(() -> await(mesh.hosts(0))).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @DisplayName("a host mesh gets the given name, or a generated one")
  void hostMesh() {
    Duration lease = Duration.ofSeconds(2);
    HostMesh hosts = await(mesh.hosts(HostSpec.of("alpha").lease(lease).named("farm")));
    assertThat(hosts.name()).isEqualTo("farm");
    SpawnMesh request = spawner.requests().get(0);
    assertThat(request.lease()).as("what was said before the name").contains(lease);
    assertThat(request.kind()).isEqualTo(MeshKind.HOSTS);
    assertThat(request.members()).containsExactly("alpha");
    assertThat(hosts().name()).matches("hosts-[0-9a-f]{8}");
  }

  @Test
  void hostMeshOwnsItsHostsOnlyOnRequest() {
    await(mesh.hosts(HostSpec.of("alpha")));
    await(mesh.hosts(HostSpec.of("alpha").owned()));
    assertThat(spawner.requests())
        .extracting(SpawnMesh::owned)
        .containsExactly(Optional.empty(), Optional.of(true));
  }

  @Test
  @DisplayName("drains a host, and names the host if it is unreachable")
  void drain() {
    ActionConsumer host =
        ActionConsumer.at(vertx, Addresses.host("p0"))
            .on(
                Action.STOP_HOST,
                StopAll.class,
                stop -> Future.succeededFuture(new HostStopped(2, 1, 1)));
    await(host.open());
    assertThat(await(mesh.drain("p0", "repairs", Duration.ofSeconds(1))))
        .isEqualTo(new HostStopped(2, 1, 1));
    assertFails(
        mesh.drain("gamma", "repairs", Duration.ofSeconds(1)),
        "host 'gamma' was not drained: nothing is registered at its address");
    await(host.close());
  }

  @Test
  @DisplayName("a command does not wait for the registry to look up its receiver's node")
  void unknownNode() {
    ActionConsumer host =
        ActionConsumer.at(vertx, Addresses.host("alpha"))
            .on(
                Action.STOP_HOST,
                StopAll.class,
                stop -> Future.succeededFuture(new HostStopped(1, 1, 0)));
    await(host.open());
    Future<HostStopped> stopped =
        mesh.client()
            .ask(
                Addresses.host("alpha"),
                Promise.<String>promise().future(),
                new MeshClient.Request<>(
                    "drain",
                    Action.STOP_HOST,
                    new StopAll("repairs", Duration.ofSeconds(1)),
                    HostStopped.class,
                    Duration.ofSeconds(30)));
    assertThat(await(stopped).attempted()).isEqualTo(1);
    await(host.close());
  }

  @Test
  @DisplayName("procs and actors are placed on the slice that spawns them")
  void spawnOnSlices() {
    ProcMesh workers =
        await(
            hosts()
                .at("hosts", 1)
                .spawn(
                    ProcSpec.named("workers")
                        .perHost(Extent.of("procs", 2))
                        .classPath("scores")
                        .lease(Duration.ofSeconds(2))
                        .setting("mesh.hang-timeout", "2s")));
    SpawnMesh request = spawner.requests().get(1);
    assertThat(request.slice().orElseThrow().baseRanks()).isEqualTo(Ranks.range(2, 4));
    assertThat(request.extent()).isEqualTo(Extent.of("procs", 2));
    assertThat(request.lease()).contains(Duration.ofSeconds(2));
    assertThat(request.classPath()).containsExactly("scores");
    assertThat(request.settings()).containsEntry("mesh.hang-timeout", "2s");
    await(workers.spawn(ActorSpec.of("scores", "com.example.Scores")));
    SpawnMesh actors = spawner.requests().get(2);
    assertThat(actors.on()).contains("workers");
    assertThat(actors.slice()).isEmpty();
  }

  @Test
  @DisplayName("a duplicate dimension label or mesh name is refused before anything is spawned")
  void refused() {
    ProcMesh procs = procs("workers");
    int before = spawner.requests().size();
    assertThatThrownBy(
            () -> await(procs.spawn(ActorSpec.of("scores", "X").perProc(Extent.of("gpus", 2)))))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("both have gpus");
    assertThat(spawner.requests()).hasSize(before);
    assertFails(
        procs.spawn(ActorSpec.of("scores", "no.such.Class")),
        "mesh 'scores' was not spawned: rank 0: no class no.such.Class");
  }

  @Test
  @DisplayName("a lease below zero is refused, and the name stays free")
  void negativeLease() {
    Duration negative = Duration.ofSeconds(-1);
    assertThatThrownBy(() -> await(mesh.spawn(1, ProcSpec.named("workers").lease(negative))))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("must not be negative");
    assertThat(spawner.requests()).isEmpty();
  }

  @Test
  @DisplayName("a failed spawn reports every cause with its ranks")
  void allCauses() {
    ProcMesh procs = procs("workers");
    assertThatThrownBy(() -> await(procs.spawn(ActorSpec.of("scores", FakeSpawner.FAILING))))
        .isInstanceOfSatisfying(
            MeshException.class,
            failure -> {
              assertThat(failure).hasMessage("mesh 'scores' did not come up: for two reasons");
              assertThat(failure.events())
                  .extracting(MeshEvent::ranks)
                  .containsExactly(Ranks.range(0, 3), Ranks.of(3));
            });
  }

  @Test
  @DisplayName("a resident mesh is spawned through a host, and has no owner")
  void resident() {
    assertFails(
        mesh.spawn(1, ProcSpec.named("workers").resident()),
        "mesh 'workers' was not spawned: no host of the cluster accepts spawn requests; start one");
    ActionConsumer home =
        ActionConsumer.at(vertx, Addresses.spawn())
            .on(Action.SPAWN_MESH, SpawnMesh.class, spawner::atHome);
    await(home.open());
    ProcMesh workers =
        await(mesh.spawn(1, ProcSpec.named("workers").perHost(Extent.of("procs", 2)).resident()));
    SpawnMesh request = spawner.requests().get(0);
    assertThat(request.owner()).isEmpty();
    assertThat(request.on()).isEmpty();
    assertThat(request.hosts()).isEqualTo(1);
    assertThat(request.extent()).isEqualTo(Extent.of("procs", 2));
    assertThat(workers.name()).isEqualTo("workers");
    await(workers.spawn(ActorSpec.of("scores", "com.example.Scores").resident()));
    assertThat(spawner.requests().get(1).owner()).isEmpty();
    assertThat(spawner.requests().get(1).on()).contains("workers");
    assertThatThrownBy(
            () ->
                await(
                    workers.spawn(ActorSpec.of("others", "X").resident().onFailure(failure -> {}))))
        .hasMessageContaining("has no owner");
    await(home.close());
  }

  @Test
  @DisplayName("the owner's handler receives failures, but not restarts")
  void owner() {
    ReceivedEvents heard = new ReceivedEvents();
    await(procs("workers").spawn(ActorSpec.of("scores", "X").onFailure(heard)));
    Handler<MeshEvent> owner = spawner.owner("scores");
    MeshEvent restarted = FakeController.of(Kind.RESTARTED, "away for 1s");
    owner.handle(new MeshEvent("scores", Ranks.of(1), restarted));
    owner.handle(new MeshEvent("scores", Ranks.of(2), FakeController.failed("no model")));
    assertThat(heard.nextInShort()).isEqualTo("2: no model");
  }

  @Test
  @DisplayName("meshes are found by name and kind, and listed")
  void find() {
    ActorMesh actors = actors("scores");
    assertThat(await(mesh.find("scores")))
        .isInstanceOf(ActorMesh.class)
        .hasToString(actors.toString());
    assertThat(await(mesh.findProcs("scores-workers")).extent()).isEqualTo(FakeSpawner.EXTENT);
    assertFails(
        mesh.findHosts("scores-workers"), "mesh 'scores-workers' is a mesh of procs, not of hosts");
    assertThatThrownBy(() -> await(mesh.find("scorse")))
        .isInstanceOf(MeshException.class)
        .hasMessageContaining("no mesh is called 'scorse'; there are: ")
        .hasMessageContaining("scores");
    assertThat(await(mesh.list()))
        .filteredOn(one -> one.name().equals("scores"))
        .singleElement()
        .matches(one -> one.kind() == MeshKind.ACTORS && one.on().equals("scores-workers"));
    assertThat(await(mesh.hostList())).extracting(HostRecord::name).containsExactly("alpha");
    assertThat(await(mesh.procList())).isEmpty();
  }

  @Test
  @DisplayName("running procs are attached by id, and at least one id is required")
  void foreignProcs() {
    await(mesh.procs("mine", "billing-1", "billing-2"));
    assertThat(spawner.requests().get(0).members()).containsExactly("billing-1", "billing-2");
    assertThatThrownBy(() -> await(mesh.procs("mine")))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @DisplayName("a call fails with a clear error if the mesh's controller is gone")
  void controllerGone() {
    ActorMesh actors = actors("scores");
    spawner.controller("scores").close();
    // The event bus may remember the address for a moment, and then waits for an answer in vain.
    Awaitility.await()
        .untilAsserted(
            () ->
                assertThatThrownBy(() -> await(actors.state()))
                    .isInstanceOf(MeshException.class)
                    .hasMessageStartingWith("mesh 'scores' has no controller"));
    assertThat(Optional.of(actors.whole().isSlice())).contains(false);
  }

  @Test
  @DisplayName("A fault drill for an actor is sent to the host that runs its proc")
  void drill() {
    actors("scores");
    Drill.Started started = new Drill.Started("p1", 4711, Instant.now());
    Drill wanted = new Drill("p1", Drill.Fault.FREEZE, Duration.ofSeconds(3));
    ActionConsumer host =
        ActionConsumer.at(vertx, Addresses.host("alpha"))
            .on(
                Action.DRILL,
                Drill.class,
                drill -> {
                  assertThat(drill).isEqualTo(wanted);
                  return Future.succeededFuture(started);
                });
    await(host.open());
    assertFails(
        mesh.drill("scores", 2, wanted.fault(), wanted.duration()), "drill: no proc 'p1' runs");
    ProcRecord proc =
        new ProcRecord(
            "p1", "scores-workers", 1, 1, "alpha", "node", "mesh.proc.p1", 4711, Instant.now());
    await(Registry.of(vertx).procs().put(proc));
    assertThat(await(mesh.drill("scores", 2, wanted.fault(), wanted.duration())))
        .isEqualTo(started);
    await(Registry.of(vertx).procs().remove(proc));
    await(host.close());
  }

  private static void assertFails(Future<?> call, String message) {
    assertThatThrownBy(() -> await(call)).isInstanceOf(MeshException.class).hasMessage(message);
  }

  @Test
  @DisplayName("handles of one mesh share their state across restarts, but not across epochs")
  void shared() {
    MeshClient client = Mesh.separate(vertx, new MeshOptions()).client();
    MeshClientState scores = client.open(meshRecord("scores", 1));
    assertThat(client.open(meshRecord("scores", 1, "p.0.2"))).isSameAs(scores);
    assertThat(scores.agentsOf(Ranks.of(0))).containsOnlyKeys("p.0.2");
    MeshClientState next = client.open(meshRecord("scores", 2));
    assertThat(next).isNotSameAs(scores);
    client.forget(scores);
    assertThat(client.open(meshRecord("scores", 2))).isSameAs(next);
    client.forget(next);
    assertThat(client.openMeshes()).isZero();
  }

  @Test
  @DisplayName("a mesh that no handle uses is forgotten")
  void unused() {
    MeshClient client = Mesh.separate(vertx, new MeshOptions()).client();
    MeshClientState kept = client.open(meshRecord("kept", 1));
    for (int i = 0; i < 100; i++) {
      client.open(meshRecord("gone-" + i, 1));
    }
    Awaitility.await("only what is used is known")
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(
            () -> {
              System.gc();
              assertThat(client.openMeshes()).isEqualTo(1);
            });
    assertThat(client.open(meshRecord("kept", 1))).isSameAs(kept);
  }

  private static MeshRecord meshRecord(String name, long epoch) {
    return meshRecord(name, epoch, "p.0");
  }

  private static MeshRecord meshRecord(String name, long epoch, String proc) {
    return new MeshRecord(
        name,
        MeshKind.ACTORS,
        epoch,
        "node",
        "",
        Extent.of("actors", 2),
        "workers",
        List.of(proc),
        2,
        "Type",
        "running",
        Instant.EPOCH,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }
}
