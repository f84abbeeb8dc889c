package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.LogStream;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshHandle;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.RollOptions;
import dev.vertxmesh.ServiceSpec;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.node.ClientNode;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.service.ServiceRuntime;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.Future;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The verbs of a service on three real hosts, through the command (a client of the HTTP API), the
 * library and the event bus. The test that loses hosts comes last.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ServiceVerbsIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Duration BRIEFLY = Duration.ofMillis(100);
  private static final List<String> HOSTS = List.of("alpha", "beta", "gamma");

  /** A verticle and a program. With LOCK it locks that file; with GATE it waits for that one. */
  private static final String SOURCE =
      """
      package com.acme;

      import com.sun.net.httpserver.HttpServer;
      import io.vertx.core.Future;
      import io.vertx.core.VerticleBase;
      import java.net.InetSocketAddress;
      import java.nio.channels.FileChannel;
      import java.nio.file.Files;
      import java.nio.file.Path;
      import java.nio.file.StandardOpenOption;

      public class Shop extends VerticleBase {
        @Override
        public Future<?> start() {
          vertx.eventBus().consumer("orders", order -> order.reply("taken"));
          return vertx.executeBlocking(Program::prepare).compose(port -> vertx
              .createHttpServer()
              .requestHandler(request -> request.response().end("VERSION clustered"))
              .listen(port, "127.0.0.1"));
        }
      }

      class Program {
        static FileChannel locked;

        static int prepare() throws Exception {
          System.out.println("opening VERSION");
          if ("VERSION".equals("bad")) {
            throw new IllegalStateException("no database");
          }
          if (System.getenv("LOCK") != null) {
            locked = FileChannel.open(
                Path.of(System.getenv("LOCK")), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            if (locked.tryLock() == null) {
              throw new IllegalStateException("the database is locked");
            }
          }
          while (System.getenv("GATE") != null && !Files.exists(Path.of(System.getenv("GATE")))) {
            java.util.concurrent.locks.LockSupport.parkNanos(50_000_000);
          }
          return Integer.parseInt(System.getenv("PORT"));
        }

        public static void main(String[] arguments) throws Exception {
          HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", prepare()), 0);
          server.createContext("/", exchange -> {
            byte[] body = "VERSION standalone".getBytes();
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
          });
          server.start();
        }
      }
      """;

  @AutoClose private final LocalCluster cluster = new LocalCluster(HOSTS.toArray(String[]::new));
  private final Path folder = cluster.folder();
  private final Map<String, MeshProcess> hosts = new LinkedHashMap<>();
  private final Map<String, Path> jars = new LinkedHashMap<>();

  private Optional<ClientNode> client = Optional.empty();
  private Mesh library;

  @BeforeAll
  void startCluster() throws Exception {
    for (String version : List.of("v1", "v2", "bad")) {
      jars.put(version, pack(version));
    }
    startHosts();
  }

  @AfterAll
  void killHosts() throws Exception {
    try {
      if (client.isPresent()) {
        get(client.get().close());
      }
    } finally {
      client = Optional.empty();
      cluster.killAll();
    }
  }

  @Order(1)
  @Test
  void everyVerbWorksForAStandaloneService() throws Exception {
    everyVerbWorksThroughEveryInterface(ServiceRuntime.STANDALONE);
  }

  @Order(0)
  @Test
  @Tag("full")
  void everyVerbWorksForAClusteredService() throws Exception {
    everyVerbWorksThroughEveryInterface(ServiceRuntime.CLUSTERED);
  }

  private void everyVerbWorksThroughEveryInterface(ServiceRuntime runtime) throws Exception {
    String how = UserText.of(runtime);
    int port = FreePorts.one();
    cluster.mesh(0, "deploy", jar("v1"), "--" + how, "--env=PORT=" + port, "--min-healthy=100ms");
    assertThat(get(library.list()).stream().filter(MeshRecord::isRunning).map(MeshRecord::name))
        .containsExactlyElementsOf(
            runtime == ServiceRuntime.CLUSTERED
                ? List.of("shop", "shop-procs")
                : List.of("shop-procs"));
    assertThatThrownBy(() -> get(library.spawn(1, ProcSpec.named("shop").resident())))
        .hasMessageContaining("is taken");

    assertThat(cluster.mesh(1, "deploy", jar("bad"), "--replicas=2"))
        .contains("rolled back", "IllegalStateException: no database", "opening bad");
    assertReplicas("shop", 1);
    assertThat(get(library.deploy(ServiceSpec.of(jars.get("v2")))).outcome()).isEqualTo("updated");
    assertServes(port, "v2 " + how);

    assertThat(cluster.mesh(0, "describe", "shop")).contains("1 replica running", how, "" + port);
    assertThat(cluster.mesh(0, "logs", "shop")).contains("opening v2");
    assertThat(cluster.mesh(0, "top")).containsPattern("(?m)^shop +" + port);
    assertThat(get(handle("shop").logs(0).tail(LogStream.OUT, 100))).contains("opening v2");
    assertThat(get(command("shop", "get-state", JsonObject.of())).getString("status"))
        .isEqualTo("running");

    cluster.mesh(0, "roll", "shop", "--back");
    assertServes(port, "v1 " + how);
    get(handle("shop").roll(new RollOptions().back()));
    assertServes(port, "v2 " + how);
    get(command("shop", "roll", JsonObject.of("back", true)));
    assertServes(port, "v1 " + how);

    assertRestarts(() -> cluster.mesh(0, "restart", "shop"));
    assertRestarts(() -> get(handle("shop").restart("a test")));

    assertThat(cluster.mesh(0, "scale", "shop", "0")).contains("0 replicas");
    assertReplicas("shop", 0);
    get(handle("shop").resize(1, "a test"));
    assertReplicas("shop", 1);
    get(command("shop", "scale", JsonObject.of("size", 2)));
    assertReplicas("shop", 2);

    cluster.mesh(0, "stop", "shop/1");
    assertReplicas("shop", 1);
    get(command("shop", "restart", JsonObject.of("ranks", "1")));
    assertReplicas("shop", 2);
    get(handle("shop").stop(Ranks.of(1), "a test", Duration.ofSeconds(30)));
    assertReplicas("shop", 1);

    get(command("shop", "stop", JsonObject.of()));
    assertRemoved("shop");
  }

  @Order(2)
  @Test
  @Tag("full")
  void concurrentDeploymentsThroughTwoHostsRunInTurnAndReportTheirOwnOutcomes() throws Exception {
    int port = FreePorts.one();
    String bad = upload("bad");
    String good = upload("v2");
    get(library.deploy(spec("v1", "till", port).clustered()));

    Future<JsonObject> failing = deploy("alpha", JsonObject.of("service", "till", "jar", bad));
    Future<JsonObject> updating =
        deploy("beta", JsonObject.of("service", "till", "jar", good, "replicas", 2));
    assertThat(get(updating).getString("outcome")).isEqualTo("updated");
    assertThatThrownBy(() -> get(failing)).hasMessageContainingAll("rolled back", "no database");
    assertReplicas("till", 2);
    assertServes(port, "v2 clustered");

    ServiceSpec second = spec("v1", "staging", FreePorts.one()).verticle("com.acme.Shop");
    assertThatThrownBy(() -> get(library.deploy(second)))
        .hasMessageContainingAll("share the event bus with service till", "--clustered");
    get(library.deploy(second.clustered()));
    get(handle("till").stop("a test"));
    assertRemoved("till");
    get(library.undeploy("staging", "a test"));
    assertRemoved("staging");
  }

  @Order(3)
  @ParameterizedTest
  @EnumSource(ServiceRuntime.class)
  @Tag("full")
  void aServiceWithAFileLockIsUpdatedStopFirst(ServiceRuntime runtime) throws Exception {
    String how = UserText.of(runtime);
    int port = FreePorts.one();
    cluster.mesh(
        0,
        "deploy",
        jar("v1"),
        "--" + how,
        "--env=PORT=" + port,
        "--env=LOCK=" + folder.resolve("lock"),
        "--min-healthy=100ms");
    assertThat(cluster.mesh(1, "deploy", jar("v2"))).contains("--update-order stop-first");
    assertThat(cluster.mesh(1, "deploy", jar("bad"), "--update-order=stop-first"))
        .contains("rolled back");
    assertServes(port, "v1 " + how);
    cluster.mesh(0, "deploy", jar("v2"), "--update-order=stop-first");
    assertServes(port, "v2 " + how);
    assertRestarts(() -> cluster.mesh(0, "restart", "shop"));
    cluster.mesh(0, "stop", "shop");
    assertRemoved("shop");
  }

  @Order(4)
  @Test
  void aChangeOfRuntimeIsARollingUpdate() throws Exception {
    int port = FreePorts.one();
    get(library.deploy(spec("v1", "desk", port).clustered().replicas(2)));
    try (HttpLoad load = new HttpLoad(port)) {
      get(library.deploy(ServiceSpec.named("desk").standalone()));
      assertThat(get(library.list())).noneMatch(mesh -> mesh.name().equals("desk"));
      assertThat(HttpLoad.once(port, "/")).isEqualTo("200 v1 standalone");
      assertThat(load.answers()).allMatch(answer -> answer.startsWith("200 v1"));
    }
    assertThatThrownBy(() -> get(library.deploy(spec("bad", "desk", port).clustered())))
        .hasMessageContainingAll("rolled back", "no database");
    assertReplicas("desk", 2);
    assertThat(HttpLoad.once(port, "/")).isEqualTo("200 v1 standalone");

    get(library.deploy(spec("v2", "desk", port).clustered()));
    assertThat(get(get(library.findActors("desk")).state()).running().size()).isEqualTo(2);
    assertThat(HttpLoad.once(port, "/")).isEqualTo("200 v2 clustered");
    get(library.undeploy("desk", "a test"));
    assertRemoved("desk");
  }

  @Order(5)
  @Test
  @Tag("full")
  void aSuccessorCompletesADeploymentAndServicesSurviveAReboot() throws Exception {
    int port = FreePorts.one();
    int otherPort = FreePorts.one();
    get(library.deploy(spec("v1", "bank", port).clustered()));
    get(library.deploy(spec("v2", "safe", otherPort).standalone()));
    String node = get(record("bank-procs")).node();
    Map<Boolean, List<HostRecord>> controls =
        get(library.hostList()).stream()
            .collect(Collectors.partitioningBy(host -> host.node().equals(node)));
    Path gate = folder.resolve("gate");

    Future<JsonObject> deployed =
        deploy(
            controls.get(false).get(0).name(),
            JsonObject.of(
                "service",
                "bank",
                "replicas",
                2,
                "start-timeout-ms",
                TIMEOUT.toMillis(),
                "env",
                JsonObject.of("GATE", gate.toString())));
    Awaitility.await("the update has begun")
        .atMost(TIMEOUT)
        .until(() -> get(get(library.findProcs("bank-procs")).state()).roll().isPresent());
    cluster.kill(hosts.get(controls.get(true).get(0).name()));
    Files.createFile(gate);
    assertThat(get(deployed).getString("outcome")).isEqualTo("updated");
    assertReplicas("bank", 2);

    killHosts();
    startHosts();
    Awaitility.await("the services are back")
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(
            () -> {
              assertReplicas("bank", 2);
              assertReplicas("safe", 1);
              get(command("safe", "get-state", JsonObject.of()));
            });
    assertServes(otherPort, "v2 standalone");
    assertServes(port, "v1 clustered");
    cluster.mesh(0, "scale", "bank", "1");
    assertReplicas("bank", 1);
  }

  // Observations

  private static void assertServes(int port, String answer) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(HttpLoad.once(port, "/")).isEqualTo("200 " + answer));
  }

  private void assertReplicas(String service, int count) throws Exception {
    MeshState state = get(handle(service).state());
    assertThat(state.running().size()).as("%s", state).isEqualTo(count);
    assertThat(get(get(library.findProcs(service + "-procs")).state()).left().size())
        .isEqualTo(count);
  }

  private void assertRemoved(String service) throws Exception {
    assertThat(get(library.list()))
        .filteredOn(mesh -> mesh.name().startsWith(service))
        .allMatch(MeshRecord::hasEnded);
    Awaitility.await().atMost(TIMEOUT).until(() -> pids(service).isEmpty());
  }

  private interface Verb {
    void run() throws Exception;
  }

  private void assertRestarts(Verb restart) throws Exception {
    String before = get(handle("shop").state()).agents().get(0).agent();
    restart.run();
    assertReplicas("shop", 1);
    assertThat(get(handle("shop").state()).agents().get(0).agent()).isNotEqualTo(before);
  }

  private List<Long> pids(String service) throws Exception {
    return get(library.procList()).stream()
        .filter(proc -> proc.mesh().equals(service + "-procs"))
        .map(ProcRecord::pid)
        .toList();
  }

  private Future<MeshRecord> record(String name) {
    return library
        .list()
        .map(all -> all.stream().filter(one -> one.name().equals(name)).findFirst().orElseThrow());
  }

  // Interfaces

  private MeshHandle<?> handle(String service) throws Exception {
    return get(library.find(service));
  }

  private ServiceSpec spec(String version, String name, int port) {
    return ServiceSpec.of(jars.get(version)).name(name).env("PORT", "" + port).minHealthy(BRIEFLY);
  }

  private Future<JsonObject> command(String service, String action, JsonObject body) {
    return request("mesh.controller." + service, action, body.put("mesh", service));
  }

  /** Uploads a jar over the event bus, in one part. */
  private String upload(String version) throws Exception {
    byte[] bytes = Files.readAllBytes(jars.get(version));
    JsonObject part =
        JsonObject.of("bytes", bytes, "size", bytes.length, "modified", "2026-01-02T12:00:00Z");
    String source = "jar." + version;
    get(
        client
            .orElseThrow()
            .vertx()
            .eventBus()
            .consumer(source, read -> read.reply(part))
            .completion());
    return get(request(
            "mesh.host.alpha",
            "upload-jar",
            JsonObject.of("file", version + ".jar", "source", source)))
        .getString("jar");
  }

  private Future<JsonObject> deploy(String host, JsonObject body) {
    return request("mesh.host." + host, "deploy", body);
  }

  private Future<JsonObject> request(String address, String action, JsonObject body) {
    DeliveryOptions options =
        new DeliveryOptions().addHeader("action", action).setSendTimeout(TIMEOUT.toMillis());
    return client
        .orElseThrow()
        .vertx()
        .eventBus()
        .<JsonObject>request(address, body, options)
        .map(Message::body);
  }

  private static <T> T get(Future<T> future) throws Exception {
    return future.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  // Hosts and jars

  private void startHosts() throws Exception {
    HOSTS.forEach(
        name ->
            hosts.put(
                name,
                cluster.start(
                    name, "mesh.host.state-directory=" + folder.resolve(name + "-state"))));
    hosts.values().forEach(MeshProcess::awaitUp);
    client = Optional.of(cluster.join());
    library = Mesh.create(client.get().vertx());
    Awaitility.await().atMost(TIMEOUT).until(() -> get(library.hostList()).size() == HOSTS.size());
  }

  private String jar(String version) {
    return jars.get(version).toString();
  }

  private Path pack(String version) throws IOException {
    Path classes = folder.resolve(version);
    UserJar.compile(folder.resolve("Shop.java"), SOURCE.replace("VERSION", version), classes);
    Files.writeString(
        Files.createDirectory(classes.resolve("META-INF")).resolve("MANIFEST.MF"),
        "Manifest-Version: 1.0\nMain-Verticle: com.acme.Shop\nMain-Class: com.acme.Program\n");
    return UserJar.pack(classes, folder.resolve("shop-1-" + version + ".jar"));
  }
}
