package dev.vertxmesh.cli;

import static dev.vertxmesh.proc.ProcBench.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.http.ApiServer;
import dev.vertxmesh.metrics.MeshMetrics;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.proc.ProcAgent;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.store.EntityState;
import dev.vertxmesh.store.EntityStore;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command, JSON clients and metrics, on two application nodes and without any other host. */
class OwnVerticlesCommandIT {

  private static final String TOKEN = UUID.randomUUID().toString();

  private final String cluster = "test-" + UUID.randomUUID();
  private final List<Vertx> nodes = new ArrayList<>();
  private final MeterRegistry metrics = new SimpleMeterRegistry();
  private final ApiServer admin = new ApiServer();

  /** One entry for each running verticle, as "mesh@host". */
  private final List<String> running = new CopyOnWriteArrayList<>();

  @TempDir Path folder;

  private final class Located extends VerticleBase {
    private final String entry;

    Located(String mesh, String host) {
      this.entry = mesh + "@" + host;
    }

    @Override
    public Future<?> start() {
      running.add(entry);
      return vertx
          .eventBus()
          .localConsumer(MeshContext.of(context).inbox(), message -> message.reply(entry))
          .completion();
    }

    @Override
    public Future<?> stop() {
      return Future.succeededFuture(running.remove(entry));
    }
  }

  @AfterEach
  void leave() {
    nodes.forEach(
        node ->
            get(
                node.isClustered()
                    ? ClusteredVertx.leave(node, Duration.ofSeconds(30))
                    : node.close()));
  }

  private void startAdmin() throws IOException {
    Files.writeString(folder.resolve("token"), TOKEN);
    JsonObject settings =
        JsonObject.of("mesh.admin.port", 0, "mesh.admin.writes", true, "mesh.admin.token", TOKEN);
    get(nodes.get(0).deployVerticle(admin, new DeploymentOptions().setConfig(settings)));
  }

  private Mesh start(String host) {
    Mesh mesh = join(host, new MeshOptions());
    get(mesh.spread("feeds", 4, () -> new Located("feeds", host)));
    return mesh;
  }

  private Mesh join(String host, MeshOptions options) {
    List<String> members =
        nodes.isEmpty() ? List.of() : ClusteredVertx.memberAddresses(nodes.get(0));
    Vertx vertx =
        get(
            ClusteredVertx.start(
                new ClusterOptions()
                    .clusterName(cluster)
                    .ephemeralPort()
                    .members(members)
                    .networkInterface("127.0.0.1")));
    nodes.add(vertx);
    MeshMetrics.install(vertx, metrics);
    return Mesh.create(vertx, options.set("mesh.host.name", host));
  }

  private String mesh(boolean succeeds, String command) {
    StringWriter output = new StringWriter();
    Console console = new Console(new PrintWriter(output), new PrintWriter(output), false, "mesh");
    List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
    arguments.addAll(
        List.of(
            "--api",
            admin.url().orElseThrow(),
            "--token-file",
            folder.resolve("token").toString()));
    int code = Main.run(console, new Await(console), arguments.toArray(String[]::new));

    assertThat(code == 0).as("%s: %s", command, output).isEqualTo(succeeds);
    // A command that takes long reports its progress.
    return output.toString().replaceAll("(?m)^sending to .* …\n", "");
  }

  private void awaitFeedsOnBeta(int count) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () ->
                Collections.frequency(running, "feeds@beta") == count
                    && Collections.frequency(running, "feeds@alpha") == 4 - count);
  }

  @Test
  void cliListsAndControlsTheVerticlesOfAnApplication() throws IOException {
    start("alpha");
    ActorMesh orders = get(start("beta").supervise("orders", () -> new Located("orders", "beta")));
    startAdmin();
    awaitFeedsOnBeta(2);

    assertThat(mesh(true, "hosts")).contains("alpha", "beta");
    assertThat(mesh(true, "meshes")).contains("feeds", orders.name());
    assertThat(mesh(true, "procs")).contains("alpha.", "beta.");
    assertThat(mesh(true, "ask feeds where")).contains("feeds@alpha", "feeds@beta");
    assertThat(mesh(true, "ask orders where")).contains("orders@beta");
    assertThat(mesh(true, "describe feeds")).contains("mesh:spread");
    mesh(true, "restart orders");
    assertThat(mesh(true, "events orders")).contains("restart");
    assertThat(mesh(false, "scale feeds 8")).contains("pass the count to Mesh.spread");
    assertThat(mesh(false, "logs feeds")).contains("the output of its JVM");
    assertThat(mesh(false, "reload beta")).contains("restart the application");
    assertThat(metrics.get("vertx.mesh.ranks.desired").tag("mesh", "feeds").gauge().value())
        .isEqualTo(4);

    mesh(true, "drain beta");
    assertThat(running).doesNotContain("feeds@beta").contains("orders@beta");
    awaitFeedsOnBeta(0);
    assertThat(askInJson()).contains("feeds@alpha");

    mesh(true, "rebalance");
    awaitFeedsOnBeta(2);

    mesh(true, "stop feeds");
    mesh(true, "stop orders");
    assertThat(running).isEmpty();
  }

  private static void eventually(ThrowingRunnable check) {
    await().atMost(Duration.ofMinutes(1)).ignoreExceptions().untilAsserted(check);
  }

  private JsonObject read(String path) throws IOException {
    try (InputStream body =
        URI.create(admin.url().orElseThrow()).resolve("/api/v1/" + path).toURL().openStream()) {
      return new JsonObject(Buffer.buffer(body.readAllBytes()));
    }
  }

  @Test
  void describeShowsKeysAndRunsByName() throws IOException {
    String odd = "a&b/\u001b[31m\n";
    Map<String, JsonObject> table = new ConcurrentHashMap<>(Map.of(odd, new JsonObject()));
    IntStream.range(0, 60)
        .forEach(id -> table.put("Device-" + id, JsonObject.of("password", "hunter2")));
    Mesh alpha = join("alpha", new MeshOptions());
    KeyedMesh devices =
        get(
            alpha.perKey(
                "devices",
                () -> Future.succeededFuture(Map.copyOf(table)),
                key ->
                    key.equals(odd)
                        ? context -> Future.failedFuture("no route to " + key)
                        : new Located(key, "alpha")));
    ScheduledJob purge =
        get(alpha.schedule("purge", "0 3 29 2 *", run -> Future.failedFuture("disk full")));
    startAdmin();
    eventually(() -> assertThat(running).hasSize(60));
    eventually(() -> get(Future.future(alpha.localReadiness())));
    table.remove("Device-0");
    get(devices.refresh());
    get(purge.trigger().otherwiseEmpty());

    eventually(
        () ->
            assertThat(mesh(true, "describe devices"))
                .contains("59 of 60 keys running, 1 restarting\n", "50 of 60 keys; find others")
                .containsPattern("CAUSE\n" + Pattern.quote("a&b/\\u001b[31m\\n") + " .* no route")
                .doesNotContain("hunter2", "\u001b"));
    assertThat(mesh(true, "describe devices --key device-59"))
        .contains("Device-59", "1 of 60 keys match");
    assertThat(mesh(true, "describe devices --key a&b/")).contains("1 of 60 keys match");
    assertThat(mesh(true, "describe devices --json")).doesNotContain("hunter2");
    assertThat(mesh(true, "describe purge"))
        .contains("0 3 29 2 *", "-02-29T03:00:00Z", "Last run:", "disk full");
    JsonArray keys = read("meshes/devices/keys").getJsonArray("keys");
    assertThat(keys).hasSize(60);
    assertThat(
            read("meshes/devices/ranks/" + keys.getJsonObject(0).getInteger("rank"))
                .getString("key"))
        .isEqualTo(odd);
  }

  interface Cart {
    Future<Integer> add(int quantity);
  }

  private static final class CartVerticle extends VerticleBase implements Cart {
    private int items;

    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Cart.class, this);
    }

    @Override
    public Future<Integer> add(int quantity) {
      items += quantity;
      return Future.succeededFuture(items);
    }
  }

  @Test
  void askAndCastReachAKey() throws IOException {
    Map<String, JsonObject> table = Map.of("ada", new JsonObject(), "bob", new JsonObject());
    get(
        join("alpha", new MeshOptions())
            .perKey("carts", () -> Future.succeededFuture(table), key -> new CartVerticle())
            .compose(KeyedMesh::running));
    startAdmin();

    assertCallsReachCarts();
    assertThat(mesh(false, "ask carts --key eve --method add [1]"))
        .contains("key 'eve' did not answer", "code 404; not processed");
    assertThat(mesh(false, "cast carts --key eve --method add [1]"))
        .contains("key 'eve' did not receive it", "code 404");
  }

  @Test
  void entitiesWorkThroughTheCommandAndJson() throws IOException {
    Mesh alpha = join("alpha", new MeshOptions());
    get(alpha.onDemand("carts", id -> new CartVerticle()).compose(EntityMesh::running));
    // This node only calls.
    join("beta", new MeshOptions());
    Collections.reverse(nodes);
    startAdmin();

    assertCallsReachCarts();
    assertThat(mesh(true, "describe carts --key ada"))
        .contains("256 shards running; active entities: 2")
        .containsPattern("starts +2\n")
        .containsPattern("ada +running +alpha");
    assertThat(mesh(true, "describe carts --key eve")).containsPattern("eve +not-exist");
    assertThat(mesh(true, "restart carts --key ada")).contains("key 'ada'");
    JsonObject add = JsonObject.of("key", "ada", "method", "add", "body", JsonArray.of(7));
    assertThat(requestOfCarts("ask-key", add).getInteger("body")).isEqualTo(7);
    assertThat(requestOfCarts("ask-key", add.put("method", "sub")).getString("kind"))
        .isEqualTo("refused");
    assertThat(requestOfCarts("get-keys", JsonObject.of("key", "bob")).getInteger("running"))
        .isOne();
    assertThatThrownBy(() -> requestOfCarts("get-keys", new JsonObject()))
        .hasMessageContaining("name one as 'key'");
    assertThat(mesh(false, "describe carts --key " + "x".repeat(257))).contains("256");
    assertThat(metrics.get("vertx.mesh.entities.active").gauge().value()).isEqualTo(2);
    assertThat(List.of("starts", "stops", "failures"))
        .map(name -> metrics.get("vertx.mesh.entity." + name).functionCounter().count())
        .containsExactly(3.0, 1.0, 0.0);
    String odd = "https://a/../b?c=d+e%20;f&\u00fc#g";
    assertThat(mesh(true, "ask carts --method add [4] --key " + odd)).isEqualTo("4\n");
    assertThat(mesh(true, "describe carts --key " + odd))
        .containsPattern(Pattern.quote(odd) + " +running");

    get(alpha.withdraw("carts"));
    assertThat(metrics.find("vertx.mesh.entities.active").gauge()).isNull();
    get(alpha.onDemand("carts", id -> new CartVerticle()).compose(EntityMesh::running));
    assertThat(mesh(true, "ask carts --key ada --method add [1]")).isEqualTo("1\n");
  }

  record Items(int count) {}

  interface Stock {
    Future<Void> reserve(int quantity);
  }

  /** Sends a negative quantity to a method that it lacks. */
  private static final class DurableCart extends VerticleBase implements Cart {
    private final EntityState<Items> state;

    DurableCart(EntityState<Items> state) {
      this.state = state;
    }

    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Cart.class, this);
    }

    @Override
    public Future<Integer> add(int quantity) {
      int count = state.get().map(Items::count).orElse(0) + quantity;
      state.set(new Items(count));
      return quantity < 0
          ? state.send("carts", Stock.class, "bob").reserve(quantity).map(count)
          : Future.succeededFuture(count);
    }
  }

  @Test
  void durableEntitiesWorkFromANodeWithoutAStore() throws IOException {
    Mesh alpha = join("alpha", new MeshOptions().store(EntityStore.inMemory()));
    join("beta", new MeshOptions());
    Collections.reverse(nodes);
    assertDurableCartsWork(alpha);
  }

  @Test
  void singleJvmServesDurableEntitiesThroughTheCommandAndJson() throws IOException {
    nodes.add(Vertx.vertx());
    MeshOptions options = new MeshOptions().arbiter(Arbiter.alone()).store(EntityStore.inMemory());
    assertDurableCartsWork(Mesh.create(nodes.get(0), options));
  }

  private void assertDurableCartsWork(Mesh mesh) throws IOException {
    get(mesh.onDemand("carts", Items.class, DurableCart::new).compose(EntityMesh::running));
    startAdmin();

    assertCallsReachCarts();
    assertThat(mesh(true, "restart carts --key ada")).contains("key 'ada'");
    assertThat(mesh(true, "restart carts --key adda")).contains("was not running");
    JsonObject add = JsonObject.of("key", "ada", "method", "add", "body", JsonArray.of(-1));
    assertThat(requestOfCarts("ask-key", add).getInteger("body")).isEqualTo(4);

    eventually(() -> assertThat(carts().encode()).contains("has no method 'reserve'"));
    assertThat(carts().getJsonObject("writes").getInteger("stored")).isEqualTo(4);
    JsonArray calls = carts().getJsonObject("stored-calls").getJsonArray("calls");
    String discard = "stored-calls/" + calls.getJsonObject(0).getString("call") + "/discard";
    assertThat(post(discard, "wrong")).isEqualTo(401);
    assertThat(post(discard, TOKEN)).isEqualTo(200);
    assertThat(post(discard, TOKEN)).isEqualTo(404);
    eventually(() -> assertThat(carts().encode()).contains("\"failing\":0"));
  }

  private JsonObject carts() throws IOException {
    return read("application").getJsonArray("calls").getJsonObject(0);
  }

  private int post(String path, String token) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(admin.url().orElseThrow()).resolve("/api/v1/" + path))
            .version(HttpClient.Version.HTTP_1_1)
            .header("Authorization", "Bearer " + token)
            .POST(HttpRequest.BodyPublishers.noBody())
            .build();
    return HttpClient.newHttpClient()
        .sendAsync(request, HttpResponse.BodyHandlers.discarding())
        .join()
        .statusCode();
  }

  private JsonObject requestOfCarts(String action, JsonObject body) {
    DeliveryOptions options = new DeliveryOptions().addHeader("action", action);
    EventBus bus = nodes.get(0).eventBus();
    return get(bus.<JsonObject>request("mesh.controller.carts", body.put("mesh", "carts"), options))
        .body();
  }

  private void assertCallsReachCarts() {
    assertThat(mesh(true, "ask carts --key ada --method add [2]")).isEqualTo("2\n");
    assertThat(mesh(true, "cast carts --key ada --method add [3]")).contains("to key 'ada'");
    assertThat(mesh(true, "ask carts --key bob --method add [1]")).isEqualTo("1\n");
    assertThat(new JsonArray(mesh(true, "ask carts --key ada --method add [0] --json")))
        .containsExactly(JsonObject.of("key", "ada", "body", 5));
    assertThat(mesh(false, "ask carts --method add [1]")).contains("choose one with");
    assertThat(mesh(false, "ask carts --key ada --method sub [1]")).contains("sub", "add");
    assertThat(mesh(false, "ask carts --key ada [1] --timeout 0s")).contains("timeout");
  }

  @Test
  void applicationGetsANameAndThenANeighbourWithItsOwnVoters() throws IOException {
    Mesh unnamed = join("alpha", new MeshOptions());
    get(get(unnamed.singleton("billing", () -> new Located("billing", "alpha"))).running());
    Mesh shop = join("beta", new MeshOptions().application("the shop's"));
    get(shop.singleton("billing", () -> new Located("billing", "beta")));
    eventually(() -> get(Future.future(shop.localReadiness())));
    assertThat(running).containsExactly("billing@alpha");

    get(unnamed.leave());
    assertThat(running).containsExactly("billing@beta");
    eventually(() -> assertThat(get(shop.list()).get(0).application()).contains("the shop's"));

    Mesh blog = join("gamma", new MeshOptions().application("blog"));
    assertThatThrownBy(() -> get(blog.singleton("billing", () -> new Located("billing", "gamma"))))
        .hasMessageContaining("is taken by the application 'the shop's'");
    get(get(blog.singleton("mail", () -> new Located("mail", "gamma"))).running());
    assertThat(get(blog.list())).map(MeshRecord::clusterId).hasSize(2).doesNotHaveDuplicates();
    startAdmin();
    assertThat(read("cluster").fieldNames()).doesNotContain("other-clusters");
  }

  @Test
  void ownedMeshKeepsRunningOnAMemberWithoutAVote() {
    Mesh alpha = start("alpha");
    Mesh beta = start("beta");
    awaitFeedsOnBeta(2);
    ProcAgent external = new ProcAgent();
    get(nodes.get(1).deployVerticle(external));
    ProcMesh procs = get(alpha.procs("pool", external.proc()));
    ActorMesh owned =
        get(procs.spawn(ActorSpec.of("owned", Idle.class).poll(Duration.ofMillis(100))));

    get(beta.leave());

    String left = beta.nodeId();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> NodeQuorum.of(nodes.get(0)).fencedFor(left).isPresent());
    await().during(Duration.ofSeconds(1)).until(() -> get(owned.states()).get(0) == Status.RUNNING);
    get(owned.restart("its proc is still usable"));
  }

  /** An actor that a proc loads by its name. */
  public static final class Idle extends VerticleBase {}

  private String askInJson() {
    EventBus bus = nodes.get(1).eventBus();
    JsonObject query = JsonObject.of("mesh", "feeds", "ranks", "3", "patience-ms", 10_000);
    JsonObject found =
        get(bus.<JsonObject>request(
                "mesh.controller.feeds",
                query,
                new DeliveryOptions().addHeader("action", "find-ranks")))
            .body();
    String agent = found.getJsonArray("running").getJsonObject(0).getString("agent");
    DeliveryOptions ask =
        new DeliveryOptions()
            .addHeader("action", "ask")
            .addHeader("mesh", "feeds")
            .addHeader("ranks", "3");
    return get(bus.request("mesh.proc." + agent, "where", ask)).body().toString();
  }
}
