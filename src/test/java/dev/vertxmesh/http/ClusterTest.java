package dev.vertxmesh.http;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Latencies;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.ControllerMessages.EventsQuery;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.ForgetHost;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.KeyMessages.RestartKey;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.TrafficReport;
import dev.vertxmesh.protocol.TrafficReport.RouteRow;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.service.artifact.Build;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ClusterTest {

  private static final String MESH = "scores";

  private final AtomicInteger asked = new AtomicInteger();

  /** The first controller that is asked refers to another, which answers. */
  private <T> T second(T answer) {
    if (asked.getAndIncrement() == 0) {
      throw ErrorCode.STALE_EPOCH.because("its controller fails over to another host");
    }
    return answer;
  }

  @Test
  void forgetsAClusterThatEitherQuorumKnows() {
    try (TestCluster nodes = TestCluster.of(1)) {
      Vertx vertx = nodes.node(0);
      serveForget(vertx, "host");
      serveForget(vertx, "application");
      Cluster cluster = new Cluster(vertx, Mesh.create(vertx));

      await(cluster.forget("known-to-host", "down"));
      await(cluster.forget("known-to-application", "down"));
      assertThatThrownBy(() -> await(cluster.forget("other", "down")))
          .hasMessageContaining("nothing to forget");
      assertThatThrownBy(() -> await(cluster.forget("arbiter:web shop", "down")))
          .as("the id that the log names for the JVMs of an arbiter reaches the hosts")
          .hasMessageContaining("nothing to forget");
    }
  }

  @Test
  void listsNoStoppedProcWhoseRecordStillExists() {
    try (TestCluster nodes = TestCluster.of(1)) {
      Vertx vertx = nodes.node(0);
      Registry registry = Registry.of(vertx);
      String node = registry.membership().localNode();
      HostRecord host =
          new HostRecord(
              "alpha",
              node,
              Addresses.host("alpha"),
              1,
              Instant.EPOCH,
              "",
              0,
              Build.version(),
              List.of());
      await(registry.hosts().claim(host));
      JsonArray hosted = new JsonArray();
      for (String id : List.of("running", "stopping", "stopped", "reused")) {
        int rank = hosted.size();
        await(
            registry.registerProc(
                new ProcRecord(
                    id, MESH, rank, 1, "alpha", node, Addresses.proc(id), 1, Instant.EPOCH)));
        JsonObject proc = JsonObject.of("id", id, "mesh", MESH, "rank", rank, "incarnation", 1);
        hosted.add(
            id.equals("reused")
                ? proc.put("status", "stopped").put("pid", 2)
                : proc.put("status", id).put("pid", 1));
      }
      JsonObject state = Json.toJson(host).put("stopping", false).put("procs", hosted);
      await(
          ActionConsumer.at(vertx, host.address())
              .on(Action.DESCRIBE_HOST, JsonObject.class, any -> Future.succeededFuture(state))
              .open());

      assertThat(await(new Cluster(vertx, Mesh.create(vertx)).describeProcs()))
          .extracting(proc -> proc.getString("proc"))
          .containsExactlyInAnyOrder("running", "stopping", "reused");
    }
  }

  private static void serveForget(Vertx vertx, String name) {
    Registry registry = Registry.of(vertx);
    JsonObject host =
        Json.toJson(
                new HostRecord(
                    name,
                    registry.membership().localNode(),
                    Addresses.host(name),
                    1,
                    Instant.EPOCH,
                    "",
                    0,
                    Build.version(),
                    List.of()))
            .put("application", name.equals("application"))
            .put("stopping", false);
    await(registry.hosts().claim(Json.readLenient(HostRecord.class, host)));
    await(
        ActionConsumer.at(vertx, Addresses.host(name))
            .on(Action.DESCRIBE_HOST, JsonObject.class, any -> Future.succeededFuture(host))
            .on(
                Action.FORGET_HOST,
                ForgetHost.class,
                request ->
                    request.host().equals("known-to-" + name)
                        ? Future.succeededFuture()
                        : Future.failedFuture(ErrorCode.CONFLICT.because("nothing to forget")))
            .open());
  }

  @Test
  @DisplayName("events and commands find a controller that another host has just taken over")
  void takenOver() {
    try (TestCluster nodes = TestCluster.of(1)) {
      Vertx vertx = nodes.node(0);
      Registry registry = Registry.of(vertx);
      await(registry.meshes().put(record(registry.membership().localNode())));
      EventPage page = new EventPage(List.of(), Optional.of(7L));
      MeshState state =
          Json.read(
              MeshState.class,
              new JsonObject()
                  .put("mesh", MESH)
                  .put("kind", "actors")
                  .put("epoch", 1)
                  .put("extent", "actors=1")
                  .put("status", "running")
                  .put("subscribers", 0)
                  .put("stalls", 0));
      await(
          ActionConsumer.at(vertx, Addresses.controller(MESH))
              .on(
                  Action.GET_EVENTS,
                  EventsQuery.class,
                  query -> Future.succeededFuture(second(page)))
              .on(Action.ROLL, RollMesh.class, roll -> Future.succeededFuture(second(state)))
              .on(
                  Action.RESTART_KEY,
                  RestartKey.class,
                  key -> Future.succeededFuture(second(Ack.YES)))
              .open());
      Cluster cluster = new Cluster(vertx, null);

      assertThat(await(cluster.events(MESH, Optional.empty(), 1))).isEqualTo(page);
      assertThat(asked.getAndSet(0)).isEqualTo(2);
      await(cluster.restartKey(MESH, "pump-7"));
      assertThat(asked.getAndSet(0)).isEqualTo(2);
      RollMesh order = Json.read(RollMesh.class, new JsonObject().put("mesh", MESH));
      assertThat(await(cluster.roll(order)).status()).isEqualTo(Status.RUNNING);
      assertThat(asked).hasValue(2);
      assertThatThrownBy(() -> await(cluster.events("other", Optional.empty(), 1)))
          .hasMessageContaining("mesh 'other' has terminated");
    }
  }

  @Test
  @DisplayName("the controller of a service reports its traffic")
  void asksForTraffic() {
    try (TestCluster nodes = TestCluster.of(1)) {
      Vertx vertx = nodes.node(0);
      TrafficReport report = new TrafficReport(5000, List.of(), Optional.empty());
      await(
          ActionConsumer.at(vertx, Addresses.controller("shop-procs"))
              .on(
                  Action.GET_TRAFFIC,
                  TrafficReport.Query.class,
                  any -> Future.succeededFuture(report))
              .open());
      Cluster cluster = new Cluster(vertx, null);
      TrafficReport.Query query = new TrafficReport.Query("shop", 5);

      assertThat(await(cluster.askTraffic("shop-procs", query))).isEqualTo(report);
    }
  }

  @Test
  @DisplayName("a new service does not inherit the traffic of a stopped service with the same name")
  void forgetsTraffic() {
    try (TestCluster nodes = TestCluster.of(1)) {
      Vertx vertx = nodes.node(0);
      Registry registry = Registry.of(vertx);
      AtomicReference<String> route = new AtomicReference<>("GET /old");
      await(
          ActionConsumer.at(vertx, Addresses.proc("replica"))
              .on(Action.DESCRIBE_PROC, DescribeProc.class, question -> serving(route.get()))
              .open());
      await(
          registry.registerProc(
              new ProcRecord("replica", "shop-procs", 0, 1, "alpha", "n", "p", 18, Instant.EPOCH)));
      Cluster cluster = new Cluster(vertx, null);
      TrafficRecorder recorder = new TrafficRecorder(cluster);
      Context context = vertx.getOrCreateContext();
      Supplier<List<String>> routes =
          () ->
              await(
                      Future.<TrafficReport>future(
                          report ->
                              context.runOnContext(
                                  now -> recorder.report("shop", 5).onComplete(report))))
                  .evidence()
                  .stream()
                  .flatMap(recent -> recent.routes().stream())
                  .map(RouteRow::name)
                  .toList();
      await(registry.meshes().list());
      assertThat(cluster.epochOf("shop")).isZero();
      MeshRecord first = enterShop(registry, cluster, 1);
      assertThat(routes.get()).containsExactly("GET /old");

      await(registry.meshes().remove(first));
      Awaitility.await().until(() -> cluster.epochOf("shop") == 0);
      assertThat(routes.get()).as("while the registry lacks it").containsExactly("GET /old");

      route.set("GET /new");
      enterShop(registry, cluster, 2);
      assertThat(routes.get()).containsExactly("GET /new");
    }
  }

  private static MeshRecord enterShop(Registry registry, Cluster cluster, long epoch) {
    JsonObject json = Json.toJson(FakeCluster.STANDALONE_SHOP).put("epoch", epoch);
    MeshRecord procs =
        Json.readLenient(MeshRecord.class, json.put("node", registry.membership().localNode()));
    await(registry.meshes().put(procs));
    Awaitility.await().until(() -> cluster.epochOf("shop") == epoch);
    return procs;
  }

  private static Future<ProcState> serving(String route) {
    Route requests = new Route(route, 9, 0, 0, 0, 0, Latencies.NONE, 0);
    Evidence evidence = new Evidence(1_000, List.of(requests), List.of(), List.of());
    Traffic traffic =
        new Traffic(
            "shop",
            List.of(80),
            List.of(),
            9,
            0,
            Optional.empty(),
            Optional.empty(),
            Optional.of(evidence),
            Optional.empty(),
            Optional.empty());
    return Future.succeededFuture(
        new ProcState("replica", List.of(), Optional.empty(), List.of(traffic)));
  }

  @Test
  @DisplayName("the summary names the other clusters that have meshes in the registry")
  void otherClusters() {
    JsonObject json =
        new JsonObject()
            .put("name", "alpha")
            .put("node", "n")
            .put("pid", 1)
            .put("machine", "box")
            .put("started-at", Instant.EPOCH.toString())
            .put("stopping", false)
            .put("max-procs", 1);
    HostState older = Json.readLenient(HostState.class, json);
    HostState host =
        Json.readLenient(HostState.class, json.put("cluster-ids", List.of("own", "absorbed")));
    List<MeshRecord> meshes =
        Stream.of("own", "absorbed", "other", "other")
            .map(
                id ->
                    Json.readLenient(
                        MeshRecord.class, Json.toJson(record("n")).put("cluster-id", id)))
            .toList();

    assertThat(Cluster.quorumStatus(List.of(host), meshes).getJsonArray("other-clusters"))
        .containsExactly("other");
    assertThat(Cluster.quorumStatus(List.of(older), meshes).fieldNames())
        .containsOnly("majority", "silent");
  }

  private static MeshRecord record(String node) {
    return new MeshRecord(
        MESH,
        MeshKind.ACTORS,
        1,
        node,
        "",
        Extent.of("actors", 1),
        "pool",
        List.of("pool.0.e1"),
        1,
        "com.acme.Score",
        "running",
        Instant.EPOCH,
        Optional.of(1L),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }
}
