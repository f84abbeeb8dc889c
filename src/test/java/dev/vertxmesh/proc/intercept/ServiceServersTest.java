package dev.vertxmesh.proc.intercept;

import static dev.vertxmesh.proc.ProcBench.MESH;
import static dev.vertxmesh.proc.ProcBench.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.proc.ProcBench;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.security.KeyFile;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.PfxOptions;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@DisplayName("The servers of a clustered service")
class ServiceServersTest {

  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final Queue<Object> SEEN = new ConcurrentLinkedQueue<>();
  private static volatile int status;
  private static TestCluster cluster;

  private ProcBench bench;
  private int port;

  @BeforeAll
  static void startCluster() {
    cluster = TestCluster.of(1);
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  @BeforeEach
  void reset() throws IOException {
    SEEN.clear();
    status = 200;
    port = FreePorts.one();
  }

  @AfterEach
  void close() {
    bench.kill(Ranks.of(0));
    bench.close();
  }

  private void spawn(Class<?> type, JsonObject config, Optional<String> health) {
    spawn(type, config, health, Optional.empty());
  }

  private void spawn(
      Class<?> type, JsonObject config, Optional<String> health, Optional<Duration> stopTimeout) {
    ServiceDefinition service =
        Json.read(
            ServiceDefinition.class,
            JsonObject.of(
                "verticle",
                type.getName(),
                "config",
                config.put("port", port),
                "health",
                health.orElse(null),
                "metrics",
                "/metrics",
                "stop-timeout-ms",
                stopTimeout.map(Duration::toMillis).orElse(null)));
    bench = ProcBench.service(cluster, "p" + port, service);
    bench.spawned(ProcBench.startFirst(MESH, ServiceDefinition.ACTOR_TYPE, 1, new JsonObject()));
  }

  private Socket connect() throws IOException {
    Socket socket = new Socket(LOOPBACK, port);
    socket.setSoTimeout((int) PATIENCE.toMillis());
    return socket;
  }

  @Test
  void serversGetNoConnectionBeforeTheHealthPathPasses() throws IOException {
    status = 503;
    spawn(Web.class, new JsonObject(), Optional.of("/health"));
    await().atMost(PATIENCE).until(() -> SEEN.contains("/health"));
    assertThat(SEEN).as("the application sees its own port").contains(port);
    assertThatThrownBy(this::connect).isInstanceOf(ConnectException.class);

    status = 200;
    bench.awaitStatus(0, Status.RUNNING);
    try (Socket socket = connect()) {
      socket.getOutputStream().write("GET /items HTTP/1.0\r\n\r\n".getBytes(UTF_8));
      assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8)).contains(" 200 ");
    }
  }

  @Test
  void serversCanBeScrapedAfterAFailureAndDoNotCountScrapesAsRequests() {
    spawn(Web.class, new JsonObject(), Optional.empty());
    bench.awaitStatus(0, Status.RUNNING);
    status = 404;
    assertThat(scrape().failure()).contains("port " + port + ": status 404");

    status = 200;
    assertThat(scrape().failure()).isEmpty();
    assertThat(SEEN).contains("/metrics");
    assertThat(bench.traffic().requests()).isZero();
  }

  private ApplicationMetrics scrape() {
    return bench
        .ask(Action.SCRAPE_REPLICA, new ApplicationMetrics.Query(MESH), ApplicationMetrics.class)
        .await();
  }

  @Test
  void portConflictIsDetectedWhileWaitingForTheHealthPath() throws IOException {
    try (ServerSocket other = new ServerSocket(port, 1, LOOPBACK)) {
      spawn(Web.class, new JsonObject(), Optional.of("/health"));
      assertThat(bench.awaitStatus(0, Status.FAILED).event().orElseThrow().cause().message())
          .contains("BindException", ":" + other.getLocalPort());
    }
  }

  @Test
  void serversThatRedirectPlainRequestsPassTheHealthCheck(@TempDir Path folder) throws IOException {
    Path keys = folder.resolve("keys.p12");
    KeyFile.generate(keys);
    spawn(Web.class, JsonObject.of("keys", keys.toString()), Optional.of("/health"));
    bench.awaitStatus(0, Status.RUNNING);
    assertThat(bench.traffic().unhealthy()).isEmpty();
  }

  @ParameterizedTest(name = "with a shutdown handler: {0}")
  @ValueSource(booleans = {false, true})
  void serversAnswerAnOpenTcpRequestBeforeTheyStop(boolean handler) throws IOException {
    spawn(Echo.class, JsonObject.of("handler", handler), Optional.empty());
    bench.awaitStatus(0, Status.RUNNING);
    try (Socket socket = connect()) {
      NetSocket accepted = awaitRequest(socket);
      bench.stop(Ranks.of(0), PATIENCE);
      await().during(Duration.ofSeconds(2)).until(() -> !SEEN.contains("closed"));
      assertThat(SEEN.contains("time to finish")).isEqualTo(handler);
      accepted.end(Buffer.buffer("pong"));
      assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8)).isEqualTo("pong");
    }
    assertThat(bench.awaitStatus(0, Status.STOPPED).event().orElseThrow().cause().message())
        .doesNotContain("interrupted");
  }

  @Test
  void requestsInterruptedByTheStopTimeoutAreReported() throws IOException {
    spawn(Echo.class, new JsonObject(), Optional.empty(), Optional.of(Duration.ofSeconds(1)));
    bench.awaitStatus(0, Status.RUNNING);
    try (Socket socket = connect()) {
      awaitRequest(socket);
      bench.stop(Ranks.of(0), Deadlines.stopDeadlineFor(Duration.ofSeconds(1)));
      assertThat(bench.awaitStatus(0, Status.STOPPED).event().orElseThrow().cause().message())
          .endsWith("1 request was interrupted");
    }
  }

  private static NetSocket awaitRequest(Socket socket) throws IOException {
    socket.getOutputStream().write("ping".getBytes(UTF_8));
    await().atMost(PATIENCE).until(() -> SEEN.peek() instanceof NetSocket);
    return (NetSocket) SEEN.remove();
  }

  @Test
  void errorOfALocalOnlyCodecSuggestsTheStandaloneRuntime() {
    spawn(Projects.class, new JsonObject(), Optional.empty());
    bench.awaitStatus(0, Status.RUNNING);
    ProcBench other = bench;
    try (other) {
      port++;
      spawn(Projects.class, JsonObject.of("sends", true), Optional.empty());
      await().atMost(PATIENCE).until(() -> !SEEN.isEmpty());
      assertThat(SEEN.peek()).asString().contains("ProjectCodec", "--standalone");
      other.kill(Ranks.of(0));
    }
  }

  public static class Web extends VerticleBase {
    @Override
    public Future<?> start() {
      HttpServerOptions options = new HttpServerOptions();
      if (config().containsKey("keys")) {
        options
            .setSsl(true)
            .setKeyCertOptions(
                new PfxOptions().setPath(config().getString("keys")).setPassword("changeit"));
      }
      return vertx
          .createHttpServer(options)
          .requestHandler(
              request -> {
                SEEN.add(request.path());
                boolean redirects = options.isSsl() && !request.isSSL();
                request.response().setStatusCode(redirects ? 301 : status).end();
              })
          .listen(config().getInteger("port"), LOOPBACK.getHostAddress())
          .onSuccess(server -> SEEN.add(server.actualPort()));
    }
  }

  public static class Echo extends VerticleBase {
    @Override
    public Future<?> start() {
      return vertx
          .createNetServer()
          .connectHandler(
              socket -> {
                socket
                    .handler(request -> SEEN.add(socket))
                    .closeHandler(gone -> SEEN.add("closed"));
                if (config().getBoolean("handler", false)) {
                  socket.shutdownHandler(
                      time -> {
                        if (time.toSeconds() > 10) {
                          SEEN.add("time to finish");
                        } else {
                          socket.close();
                        }
                      });
                }
              })
          .listen(config().getInteger("port"), LOOPBACK.getHostAddress());
    }
  }

  private record Project(String name) {}

  public static class Projects extends VerticleBase {
    @Override
    public Future<?> start() {
      vertx.eventBus().registerDefaultCodec(Project.class, new ProjectCodec());
      if (config().getBoolean("sends", false)) {
        vertx.eventBus().request("projects", new Project("shop")).onFailure(SEEN::add);
        return Future.succeededFuture();
      }
      return vertx
          .eventBus()
          .<Project>consumer("projects", message -> message.reply(message.body().name()))
          .completion();
    }
  }

  private static final class ProjectCodec implements MessageCodec<Project, Project> {
    @Override
    public void encodeToWire(Buffer buffer, Project project) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Project decodeFromWire(int position, Buffer buffer) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Project transform(Project project) {
      return project;
    }

    @Override
    public String name() {
      return "project";
    }

    @Override
    public byte systemCodecID() {
      return -1;
    }
  }
}
