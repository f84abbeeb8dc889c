package dev.vertxmesh.service.serving;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Evidence.Thrown;
import dev.vertxmesh.protocol.ProcMessages.Examination;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.WebSocket;
import io.vertx.core.http.WebSocketClient;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What both runtimes report about {@link shop.Shop}, whose health path is {@code /health}. */
public abstract class EvidenceContract {

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  @TempDir protected Path signals;
  protected int port;
  protected int plainPort;
  private final Vertx clients = Vertx.vertx();

  /** Returns when the shop is ready. */
  protected abstract void start() throws Exception;

  protected abstract Traffic describe(double shed) throws Exception;

  protected abstract Examination examine(boolean withdraw) throws Exception;

  /** Stops the shop as usual, and checks that it interrupted nothing. */
  protected abstract void stop() throws Exception;

  @BeforeEach
  void startShop() throws Exception {
    port = FreePorts.one();
    plainPort = FreePorts.one();
    start();
  }

  @AfterEach
  void closeClients() throws TimeoutException {
    get(clients.close());
  }

  @Test
  void recordsRoutesAddressesAndExceptions() throws Exception {
    for (String path :
        ("/items/tea?secret=1 /items/cake /users/ann/carts/a /users/bob/carts/b /users/ann/x /lost/1"
                + " /gone/tea /throw/tea /excused /timer /reset /ask?to=pay.later"
                + " /ask?to=pay.refuse /send?to=pay.crash /send?to=log")
            .split(" ", -1)) {
      once(port, "GET " + path);
    }
    try (ServerSocket taken = new ServerSocket(0, 1, LOOPBACK)) {
      once(port, "GET /bind?port=" + taken.getLocalPort());
    }
    once(port, "POST /users/ann/checkout");
    for (String path : List.of("/plain/1", "/plain/2", "/scan", "/plain/throw")) {
      once(plainPort, "GET " + path);
    }
    try (Socket impatient = connect(port)) {
      send(impatient, "GET /never");
      await().atMost(PATIENCE).until(() -> Files.exists(signals.resolve("asked")));
    }

    eventually(
        () -> {
          assertThat(evidence().routes())
              .extracting(
                  Route::name, Route::requests, Route::failed, Route::rejected, Route::dropped)
              .containsExactlyInAnyOrder(
                  tuple("GET /items/:name", 2L, 0L, 0L, 0L),
                  tuple("GET /users/:user/carts/:cart", 2L, 0L, 0L, 0L),
                  tuple("POST /users/:user/checkout", 1L, 1L, 0L, 0L),
                  tuple("(not found)", 3L, 0L, 3L, 0L),
                  tuple("GET /gone/:name", 1L, 0L, 1L, 0L),
                  tuple("GET /throw/:name", 1L, 1L, 0L, 0L),
                  tuple("GET /excused", 1L, 0L, 1L, 0L),
                  tuple("GET /timer", 1L, 0L, 0L, 0L),
                  tuple("GET /reset", 1L, 0L, 0L, 1L),
                  tuple("GET /never", 1L, 0L, 0L, 1L),
                  tuple("GET /bind", 1L, 0L, 0L, 0L),
                  tuple("GET /ask", 2L, 0L, 0L, 0L),
                  tuple("GET /send", 2L, 0L, 0L, 0L),
                  tuple("GET /plain/:id", 2L, 0L, 1L, 0L),
                  tuple("GET /plain/throw", 1L, 0L, 0L, 0L),
                  tuple("address pay.later", 1L, 0L, 0L, 0L),
                  tuple("address pay.refuse", 1L, 1L, 0L, 0L),
                  tuple("address pay.crash", 1L, 1L, 0L, 0L),
                  tuple("address log", 1L, 0L, 0L, 0L));
          assertThat(evidence().exceptions())
              .extracting(Thrown::type, Thrown::count)
              .containsExactlyInAnyOrder(
                  tuple("java.lang.IllegalStateException", 4L),
                  tuple("java.lang.NumberFormatException", 1L),
                  tuple("java.net.BindException", 1L));
        });
    assertThat(route("GET /items/:name").latency().above(49_000)).isEqualTo(2);
    assertThat(route("address pay.later").latency().above(49_000)).isEqualTo(1);
    assertThat(describe(0).ports()).containsExactlyInAnyOrder(port, plainPort);
    assertThat(describe(0).unhealthy()).isEmpty();
    assertBlamed(port, "/throw/tea", "GET /throw/:name");
    assertBlamed(port, "/send?to=pay.crash", "address pay.crash");
    assertBlamed(plainPort, "/plain/throw", "GET /plain/throw");

    try (Socket socket = connect(port)) {
      for (int number = 0; number < 200; number++) {
        exchange(socket, "GET /many/route" + number + "/tea");
        exchange(socket, "SCAN" + number + " /" + Integer.toHexString(number * 7919) + "x");
      }
    }
    eventually(() -> assertThat(route("(not found)").requests()).isEqualTo(203));
    assertThat(evidence().routes()).hasSize(219);
  }

  @Test
  void countsGrpcCallsByTheirStatus() throws Exception {
    HttpClient http2 =
        clients.createHttpClient(
            new HttpClientOptions()
                .setProtocolVersion(HttpVersion.HTTP_2)
                .setHttp2ClearTextUpgrade(false));
    for (String path : List.of("/shop.Shop/Unary", "/shop.Shop/Stream")) {
      for (String status : List.of("0", "3", "13", "14")) {
        get(
            http2
                .request(HttpMethod.POST, port, LOOPBACK.getHostAddress(), path)
                .compose(call -> call.putHeader("status", status).send()));
      }
    }

    eventually(
        () ->
            assertThat(evidence().routes())
                .extracting(Route::name, Route::requests, Route::failed, Route::rejected)
                .containsExactlyInAnyOrder(
                    tuple("POST /shop.Shop/Unary", 4L, 2L, 1L),
                    tuple("POST /shop.Shop/Stream", 4L, 2L, 1L)));
    assertThat(evidence().unread()).isEmpty();
    get(http2.close());
  }

  private void assertBlamed(int server, String path, String route) throws Exception {
    Evidence before = evidence();
    once(server, "GET " + path);
    eventually(() -> assertThat(evidence().since(before).exceptions()).hasSize(1));
    Thrown thrown = evidence().since(before).exceptions().get(0);
    assertThat(thrown.summary()).startsWith("IllegalStateException at Shop.crash(Shop.java:");
    assertThat(thrown.message()).isEqualTo("out?of stock");
    assertThat(thrown.route()).isEqualTo(route);
  }

  @Test
  void shedsAShareOfItsHttpConnections() throws Exception {
    WebSocketClient sockets = clients.createWebSocketClient();
    WebSocket webSocket = get(sockets.connect(port, LOOPBACK.getHostAddress(), "/socket"));
    List<Socket> open = new ArrayList<>();
    for (int number = 0; number < 5; number++) {
      open.add(connect(port));
      assertThat(exchange(open.get(number), "GET /gone/a")).doesNotContain("connection: close");
    }
    describe(1);
    describe(0.3);
    int shed = 0;
    for (Socket socket : open) {
      shed += exchange(socket, "GET /gone/a").contains("connection: close") ? 1 : 0;
      socket.close();
    }
    assertThat(shed).isEqualTo(2);

    HttpClient http2 =
        clients.createHttpClient(
            new HttpClientOptions()
                .setProtocolVersion(HttpVersion.HTTP_2)
                .setHttp2ClearTextUpgrade(false));
    Promise<Void> goAway = Promise.promise();
    HttpClientRequest reset = get(request(http2, "/never"));
    reset.connection().goAwayHandler(frame -> goAway.tryComplete());
    reset.end();
    await().atMost(PATIENCE).until(() -> Files.exists(signals.resolve("asked")));
    reset.reset();
    eventually(
        () ->
            assertThat(evidence().routes())
                .anyMatch(one -> one.name().equals("GET /never") && one.dropped() == 1));
    describe(0.01);
    Future<Integer> status =
        request(http2, "/items/tea")
            .compose(HttpClientRequest::send)
            .map(HttpClientResponse::statusCode);
    assertThat(get(status)).isEqualTo(200);
    get(goAway.future());
    eventually(() -> assertThat(route("GET /items/:name").requests()).isEqualTo(1));
    assertThat(webSocket.isClosed()).isFalse();
    assertThat(evidence().routes()).filteredOn(one -> one.errors() > 0).hasSize(1);
    get(http2.close());
    get(sockets.close());
  }

  private Future<HttpClientRequest> request(HttpClient client, String path) {
    return client.request(HttpMethod.GET, port, LOOPBACK.getHostAddress(), path);
  }

  @Test
  @DisplayName(
      "a replica with a blocked event loop can still dump its threads and stop"
          + " accepting connections")
  void isExaminedAndWithdrawnWhileItsEventLoopIsBlocked() throws Exception {
    try (Socket blocked = connect(port)) {
      send(blocked, "GET /block");
      eventually(() -> assertThat(describe(0).blocked()).isPresent());
      assertThat(evidence().holds())
          .filteredOn(hold -> hold.frame().startsWith("Shop.block(Shop.java:"))
          .singleElement()
          .matches(hold -> hold.count() == 1 && hold.longestMillis() >= 100);

      Examination examination = examine(true);

      assertThat(examination.threads()).startsWith("\"vert.x-eventloop").contains("Shop.block");
      assertThat(examination.histogram()).containsAnyOf("[B", "no class histogram within");
      assertThat(examination.threads() + examination.histogram()).hasSizeLessThan(25_000);
      eventually(
          () ->
              assertThatThrownBy(() -> connect(port).close()).isInstanceOf(ConnectException.class));
      Files.createFile(signals.resolve("go"));
      assertThat(new String(blocked.getInputStream().readAllBytes(), ISO_8859_1)).endsWith("free");
    }
    eventually(() -> assertThat(describe(0).blocked()).isEmpty());
    eventually(() -> assertThat(describe(0).heap().orElse(0.0)).isStrictlyBetween(0.0, 0.9));
    stop();
  }

  @Test
  void isUnhealthyWhileItsHealthPathHangs() throws Exception {
    Path hang = Files.createFile(signals.resolve("hang"));
    eventually(() -> assertThat(describe(0).unhealthy().orElse("")).contains("no response within"));
    Files.delete(hang);
    eventually(() -> assertThat(describe(0).unhealthy()).isEmpty());
    assertThat(evidence().routes()).isEmpty();
  }

  private Evidence evidence() throws Exception {
    return describe(0).evidence().orElseThrow();
  }

  private Route route(String name) throws Exception {
    return evidence().routes().stream()
        .filter(route -> route.name().equals(name))
        .findAny()
        .orElse(Route.idle(name));
  }

  private static void eventually(ThrowingRunnable check) {
    await().atMost(PATIENCE).untilAsserted(check);
  }

  private static <T> T get(Future<T> future) throws TimeoutException {
    return future.await(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  private static Socket connect(int server) throws IOException {
    Socket socket = new Socket(LOOPBACK, server);
    socket.setSoTimeout((int) PATIENCE.toMillis());
    return socket;
  }

  private static void once(int server, String request) throws IOException {
    try (Socket socket = connect(server)) {
      exchange(socket, request);
    }
  }

  private static void send(Socket socket, String request) throws IOException {
    socket.getOutputStream().write((request + " HTTP/1.1\r\nHost: a\r\n\r\n").getBytes(ISO_8859_1));
  }

  /** Returns the head of the response, and skips its body. */
  private static String exchange(Socket socket, String request) throws IOException {
    send(socket, request);
    StringBuilder head = new StringBuilder();
    for (int next = socket.getInputStream().read(); next >= 0; ) {
      head.append((char) next);
      next = head.indexOf("\r\n\r\n") < 0 ? socket.getInputStream().read() : -1;
    }
    Matcher length = Pattern.compile("content-length: (\\d+)").matcher(head);
    socket.getInputStream().readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
    return head.toString();
  }
}
