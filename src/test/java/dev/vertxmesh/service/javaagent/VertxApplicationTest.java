package dev.vertxmesh.service.javaagent;

import static dev.vertxmesh.service.javaagent.FakeHost.PATIENCE;
import static dev.vertxmesh.service.javaagent.FakeHost.body;
import static dev.vertxmesh.service.javaagent.FakeHost.eventually;
import static dev.vertxmesh.service.javaagent.FakeHost.get;
import static dev.vertxmesh.service.javaagent.FakeHost.isRefused;
import static dev.vertxmesh.service.javaagent.FakeHost.readAll;
import static dev.vertxmesh.service.javaagent.FakeHost.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.protocol.ReplicaMessages.Blocked;
import dev.vertxmesh.protocol.ReplicaMessages.Interrupted;
import dev.vertxmesh.protocol.ReplicaMessages.StartFailed;
import dev.vertxmesh.protocol.ReplicaMessages.State;
import dev.vertxmesh.protocol.ReplicaMessages.Thrown;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.service.javaagent.FakeHost.Jvm;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.GoAway;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.WebSocket;
import io.vertx.core.http.WebSocketClient;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the agent does for an application on Vert.x. */
@Tag("slow")
class VertxApplicationTest {

  private static final String LOOPBACK = "127.0.0.1";
  private static final String SLOW = "GET /slow HTTP/1.1\r\nHost: test\r\n\r\n";

  @TempDir Path directory;
  private FakeHost host;
  private int port;
  private int tcpPort;

  @BeforeEach
  void open() throws IOException {
    host = new FakeHost(directory);
    port = FreePorts.one();
    tcpPort = FreePorts.one();
  }

  @AfterEach
  void close() throws Exception {
    host.close();
  }

  private Jvm start() throws Exception {
    return host.start(VertxApplication.class, port, tcpPort, directory);
  }

  private Path signal(String name) throws IOException {
    return Files.createFile(directory.resolve(name));
  }

  private Future<String> request(HttpClient client, String path, Promise<GoAway> goAway) {
    return client
        .request(HttpMethod.GET, port, LOOPBACK, path)
        .compose(
            request -> {
              request.connection().goAwayHandler(goAway::tryComplete);
              return request.send().compose(HttpClientResponse::body);
            })
        .map(Object::toString);
  }

  @Test
  @DisplayName("Traffic is counted by route and address; the application's handlers still work")
  void traffic() throws Exception {
    host.health = Optional.of("/health");
    Jvm jvm = start().ready();

    for (String path :
        "/shop/orders/tea /shop/orders/cake?x=1 /order /throw /throw-later /a /b".split(" ", -1)) {
      body(port, path);
    }

    State state = jvm.state();
    assertThat(state.evidence().orElseThrow().routes())
        .extracting(Route::name, Route::requests, Route::failed)
        .containsExactlyInAnyOrder(
            tuple("GET /shop/orders/:name", 2L, 0L),
            tuple("GET /order", 1L, 0L),
            tuple("GET /throw", 1L, 1L),
            tuple("GET /throw-later", 1L, 0L),
            tuple("(not found)", 2L, 0L),
            tuple("address orders", 1L, 1L));
    assertThat(state.requests()).isEqualTo(8);
    assertThat(state.failures()).isEqualTo(2);
    assertThat(state.addresses()).containsExactly("orders");
    assertThat(state.ports()).containsExactlyInAnyOrder(port, tcpPort);
    assertThat(state.warnings()).isEmpty();
    jvm.note(Thrown.class, thrown -> thrown.cause().message().contains("\"route\""));
    jvm.note(Thrown.class, thrown -> thrown.cause().message().contains("\"later\""));
    jvm.awaitOutput("handled For input string: \"later\"");
    assertThat(get(jvm.process.tail(100))).as("no probe").noneMatch(line -> line.startsWith("tcp"));
  }

  @Test
  @DisplayName("A drain finishes HTTP and TCP requests, ends keep-alive, and notifies sockets")
  void drain() throws Exception {
    Jvm jvm = start().ready();
    WebSocketClient client = host.vertx.createWebSocketClient();
    WebSocket webSocket = get(client.connect(port, LOOPBACK, "/socket"));
    try (Socket http = FakeHost.connect(port);
        Socket idle = FakeHost.connect(port);
        Socket tcp = FakeHost.connect(tcpPort);
        Socket subscriber = FakeHost.connect(tcpPort)) {
      write(http, SLOW);
      write(tcp, "question");
      write(subscriber, "subscribe");
      jvm.awaitOutput("slow");
      jvm.awaitOutput("tcp question");
      jvm.awaitOutput("tcp subscribe");

      jvm.stop(PATIENCE);

      assertThat(readAll(subscriber)).isEqualTo("okgoodbye");
      assertThat(isRefused(port)).isTrue();
      assertThat(isRefused(tcpPort)).isTrue();
      assertThat(readAll(idle)).isEmpty();
      eventually(webSocket::isClosed, closed -> closed);
      assertThat(webSocket.closeStatusCode()).isEqualTo((short) 1001);
      signal("go");
      assertThat(readAll(http)).contains("200 OK", "connection: close").endsWith("done");
      assertThat(readAll(tcp)).isEqualTo("answer");
    }
    assertThat(jvm.lastWords()).isEqualTo("it is replaced");
    assertThat(jvm.notes(Interrupted.class)).isEmpty();
    assertThat(jvm.notes(Thrown.class)).isEmpty();
    get(client.close());
  }

  @Test
  @DisplayName(
      "With TLS, connections are refused until the health check passes, and a drain sends GOAWAY")
  void http2() throws Exception {
    KeyFile.generate(directory.resolve("keys.p12"));
    Path sick = signal("sick");
    host.health = Optional.of("/health");
    Jvm jvm = start();
    jvm.awaitOutput("port " + port);
    eventually(jvm::state, state -> state.unhealthy().orElseThrow().endsWith("status 503"));
    assertThat(isRefused(port)).isTrue();
    assertThat(isRefused(tcpPort)).isTrue();
    assertThat(jvm.scrape("/health").failure()).contains("port " + port + ": status 503");
    Files.delete(sick);
    jvm.ready();
    assertThat(jvm.scrape("/health").failure()).isEmpty();
    assertThat(jvm.state().requests()).as("a scrape is no traffic").isZero();

    HttpClient client =
        host.vertx.createHttpClient(
            new HttpClientOptions()
                .setProtocolVersion(HttpVersion.HTTP_2)
                .setSsl(true)
                .setUseAlpn(true)
                .setTrustAll(true)
                .setVerifyHost(false));
    Promise<GoAway> goAway = Promise.promise();
    assertThat(get(request(client, "/shop/orders/tea", goAway))).isEqualTo("tea");
    assertThat(jvm.state().evidence().orElseThrow().routes())
        .extracting(Route::name, Route::requests, Route::failed)
        .containsExactly(tuple("GET /shop/orders/:name", 1L, 0L));
    Future<String> slow = request(client, "/slow", goAway);
    jvm.awaitOutput("slow");

    jvm.stop(PATIENCE);

    eventually(() -> isRefused(port), refused -> refused);
    long beat = jvm.process.lastBeat();
    eventually(jvm.process::lastBeat, later -> later - beat > Duration.ofSeconds(1).toNanos());
    assertThat(goAway.future().isComplete()).as("GOAWAY while a stream is open").isFalse();
    signal("go");
    assertThat(get(slow)).isEqualTo("done");
    assertThat(get(goAway.future()).getLastStreamId()).isEqualTo(Integer.MAX_VALUE);
    jvm.lastWords();
    assertThat(jvm.notes(Interrupted.class)).isEmpty();
    get(client.close());
  }

  @Test
  @DisplayName("Requests that outlast the stop timeout are reported")
  void interrupted() throws Exception {
    Jvm jvm = start().ready();
    try (Socket http = FakeHost.connect(port);
        Socket tcp = FakeHost.connect(tcpPort)) {
      write(http, SLOW);
      write(tcp, "question");
      jvm.awaitOutput("slow");
      jvm.awaitOutput("tcp question");

      jvm.stop(Duration.ofMillis(500));

      assertThat(jvm.note(Interrupted.class, any -> true).requests()).isEqualTo(2);
      assertThat(readAll(http)).isEmpty();
    }
  }

  @Test
  @DisplayName("A blocked event loop is reported with its stack, and the agent still answers")
  void blocked() throws Exception {
    host.hangTimeout = Duration.ofMillis(500);
    Jvm jvm = start().ready();
    assertThat(body(port, "/")).isEqualTo(jvm.pid());
    try (Socket http = FakeHost.connect(port)) {
      write(http, "GET /block HTTP/1.1\r\nHost: test\r\n\r\n");

      Blocked blocked =
          jvm.note(
              Blocked.class,
              one -> one.cause().thrown().orElseThrow().stack().toString().contains("awaitFile"));

      assertThat(blocked.cause().message()).contains("vert.x-eventloop-thread-", "500 ms");
      assertThat(jvm.state().ports()).contains(port);
    }
  }

  @Test
  @DisplayName("A verticle that is still starting is waited for, and its failure fails the start")
  void failedVerticle() throws Exception {
    host.expectedPorts = List.of();
    signal("wait");
    signal("fail");
    Jvm jvm = start();
    Optional<String> starting = Optional.of("a verticle has not completed its start");
    eventually(jvm::state, state -> state.unhealthy().equals(starting));

    signal("go");

    StartFailed failed = jvm.note(StartFailed.class, any -> true);
    assertThat(failed.cause().message()).contains("no database");
    assertThat(jvm.process.ready().isComplete()).isFalse();
  }

  @Test
  @DisplayName("A starting verticle receives its own warm-up requests, but no client traffic")
  void warmUp() throws Exception {
    Jvm old = start().ready();
    assertThat(body(port, "/")).isEqualTo(old.pid());
    signal("warm-up");
    Jvm fresh = start();

    fresh.awaitOutput("warmed up " + fresh.pid());
    List<String> answers = new ArrayList<>();
    for (int request = 0; request < 20; request++) {
      answers.add(body(port, "/"));
    }
    assertThat(answers).containsOnly(old.pid());

    signal("go");
    fresh.ready();
    eventually(() -> body(port, "/"), fresh.pid()::equals);
  }

  @Test
  @DisplayName("A verticle whose second server cannot bind fails the start")
  void secondServer() throws Exception {
    try (ServerSocket taken = new ServerSocket(port)) {
      Jvm jvm = start();

      StartFailed failed = jvm.note(StartFailed.class, any -> true);

      assertThat(failed.cause().message()).contains("cannot bind TCP port " + taken.getLocalPort());
    }
  }
}
