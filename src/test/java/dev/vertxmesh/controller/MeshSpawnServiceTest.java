package dev.vertxmesh.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A client on another node that knows nothing but the event bus and JSON. */
@Timeout(180)
@Tag("slow")
class MeshSpawnServiceTest {

  @RegisterExtension final ControllerTestSupport mesh = new ControllerTestSupport();

  private List<FakeProc> procs;
  private FakeOwner owner;

  @BeforeEach
  void aHome() {
    procs = mesh.procMesh("workers", "hosts=2", mesh.host("alpha"), mesh.host("beta"));
    owner = mesh.owner();
    TestCluster.await(
        Contexts.deploy(
            mesh.vertx(), () -> new MeshSpawnService(mesh.settings()), new DeploymentOptions()));
  }

  private JsonObject send(String address, String action, JsonObject body) {
    DeliveryOptions options =
        new DeliveryOptions().addHeader("action", action).setSendTimeout(8_000);
    return TestCluster.await(
            mesh.otherNode().eventBus().<JsonObject>request(address, body, options))
        .body();
  }

  private JsonObject order() {
    return new JsonObject()
        .put("mesh", "scores")
        .put("kind", "actors")
        .put("on", "workers")
        .put("type", "com.example.Scorer");
  }

  private JsonObject owner(int leaseMillis) {
    return new JsonObject().put("address", owner.address()).put("lease-ms", leaseMillis);
  }

  private JsonObject ask(String action) {
    return send(Addresses.controller("scores"), action, new JsonObject().put("mesh", "scores"));
  }

  @Test
  @DisplayName("Plain JSON requests can spawn, inspect and stop a mesh, and get JSON replies")
  void byPlainJson() {
    JsonObject up = send("mesh.spawn", "spawn-mesh", order());

    assertThat(up.getString("status")).isEqualTo("running");
    assertThat(up.getString("extent")).isEqualTo("hosts=2");
    assertThat(up.getJsonArray("statuses").getJsonObject(0))
        .isEqualTo(new JsonObject().put("ranks", "0-1").put("status", "running"));
    assertThat(ask("get-state").getLong("epoch")).isEqualTo(up.getLong("epoch"));
    assertThat(ask("get-subscriber-count").getInteger("count")).isZero();
    assertThat(ask("stop").getString("status")).isEqualTo("stopped");
    assertThat(procs.get(0).stops().get(0).reason()).isEqualTo("no reason given");
  }

  @Test
  @DisplayName("a malformed or impossible request is refused with an explanation")
  void badRequests() {
    assertRefused(order().put("kind", "planets"), ErrorCode.BAD_REQUEST, "field 'kind'", "actors");
    assertRefused(withoutType(), ErrorCode.BAD_REQUEST, "'type' is missing");
    assertRefused(order().put("mesh", "host.x"), ErrorCode.BAD_REQUEST, "reserved");
    assertRefused(
        JsonObject.of("mesh", "billing", "kind", "actors", "type", "mesh:singleton"),
        ErrorCode.BAD_REQUEST,
        "in the application");
    assertRefused(order().put("on", "nowhere"), ErrorCode.NOT_FOUND, "'nowhere'");
    assertThat(mesh.vertx().deploymentIDs()).as("the home alone").hasSize(1);
  }

  @Test
  @DisplayName(
      "spawning actors on a mesh with a lost proc is refused, naming the mesh and the proc")
  void lostProc() {
    ProcRecord lost = TestCluster.await(mesh.registry().procs().list()).get(0);
    TestCluster.await(mesh.registry().procs().remove(lost));
    assertRefused(order(), ErrorCode.NOT_FOUND, lost.id(), "mesh 'workers' has lost that proc");
  }

  @Test
  @DisplayName("a proc mesh whose members are hosts is refused, with the way to start procs there")
  void hostsAsProcs() {
    JsonObject order = JsonObject.of("mesh", "pool", "kind", "procs");
    assertRefused(
        order.put("members", JsonArray.of("alpha")), ErrorCode.NOT_FOUND, "names hosts", "'on'");
    assertRefused(
        order.put("members", JsonArray.of("gamma")), ErrorCode.NOT_FOUND, "no proc gamma");
  }

  private JsonObject withoutType() {
    JsonObject order = order();
    order.remove("type");
    return order;
  }

  private void assertRefused(JsonObject order, ErrorCode refusal, String... words) {
    assertThatThrownBy(() -> send("mesh.spawn", "spawn-mesh", order))
        .hasMessageContainingAll(words)
        .matches(failure -> ErrorCode.of(failure).equals(Optional.of(refusal)));
  }

  @Test
  @DisplayName("A JSON owner that renews keeps its mesh; once it does not, \"owner gone\" stops it")
  void ownerLease() {
    // A busy machine may need a second for a round.
    Duration lease = Duration.ofSeconds(3);
    send("mesh.spawn", "spawn-mesh", order().put("owner", owner((int) lease.toMillis())));
    FakeSubscriber hub = mesh.hub();
    hub.subscribesTo("scores");
    long begun = System.nanoTime();
    while (System.nanoTime() - begun < lease.multipliedBy(2).toNanos()) {
      ask("renew");
      hub.awaitsHeartbeats(1);
    }
    assertThat(mesh.state("scores").status()).isEqualTo(Status.RUNNING);

    assertThat(hub.awaits(Kind.STOPPED).cause().message()).isEqualTo("owner gone");
    hub.awaits(Kind.ENDED);
    assertThat(procs).allSatisfy(proc -> assertThat(proc.stops()).hasSize(1));
    assertThat(owner.ids()).isEmpty();
  }

  @Test
  @DisplayName("The owner's lease begins when the mesh is up, however long that took")
  void leaseBeginsWhenUp() {
    procs.get(1).startsNothing();
    var up = mesh.spawning(Order.actors("scores", "workers").ownedBy(owner, 500));
    mesh.awaitRounds(procs.get(1), "scores", 7);
    FakeSubscriber hub = mesh.hub();
    hub.subscribesTo("scores");
    long before = System.nanoTime();
    procs.get(1).says("scores", Ranks.of(1), Status.RUNNING);
    ControllerTestSupport.await("the spawn").until(up::succeeded);

    hub.awaits(Kind.STOPPED);
    assertThat(Duration.ofNanos(System.nanoTime() - before)).isGreaterThan(Duration.ofMillis(500));
  }

  @Test
  @DisplayName("A JSON owner is notified in JSON; a mesh without an owner is resident")
  void ownerIsNotified() {
    send("mesh.spawn", "spawn-mesh", order().put("owner", owner(60_000)));
    procs.get(1).fails("scores", 1, "boom");

    assertThat(owner.awaits(1).get(0).cause().message()).isEqualTo("boom");
    assertThat(owner.ids().get(0)).startsWith("scores/").endsWith("/1");
    assertThat(record("scores").owner()).isNotEmpty();
    send("mesh.spawn", "spawn-mesh", order().put("mesh", "resident"));
    assertThat(record("resident").owner()).isEmpty();
  }

  private MeshRecord record(String name) {
    return TestCluster.await(mesh.registry().meshes().get(name)).orElseThrow();
  }

  @Test
  @DisplayName("A controller deployed by its class name and JSON alone spawns its mesh")
  void byClassName() {
    JsonObject config = order().put("mesh.supervision.poll-frequency", "1s");
    DeploymentOptions options = new DeploymentOptions().setConfig(config);

    TestCluster.await(
        mesh.vertx().deployVerticle("java:" + MeshController.class.getName(), options));

    assertThat(mesh.state("scores").status()).isEqualTo(Status.RUNNING);
  }
}
