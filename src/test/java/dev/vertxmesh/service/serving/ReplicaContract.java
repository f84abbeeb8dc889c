package dev.vertxmesh.service.serving;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.platform.Channels;
import dev.vertxmesh.protocol.ApplicationMetrics;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * How both runtimes probe, scrape and drain a replica. Each has its own implementation, because one
 * wraps Vert.x and the other instruments sockets.
 */
public abstract class ReplicaContract {

  protected static final String HEALTH = "/health";
  protected static final String METRICS = "/metrics";
  protected static final Duration TIMEOUT = Duration.ofSeconds(90);

  /** The event loop stalls when it has closed some connections that have requested this path. */
  private static final String IDLE = "/idle";

  private static final String STALL = "/stall";
  private static final int CLOSES_BEFORE_STALL = 10;

  /** The files by which the test steers the {@link Application}. */
  @TempDir protected Path files;

  protected final int port = FreePorts.one();

  /** Starts the {@link Application}, and does not wait for it. */
  protected abstract void launch(Duration stopTimeout) throws Exception;

  protected abstract void awaitReady() throws Exception;

  protected abstract Optional<String> unhealthy() throws Exception;

  protected abstract long requests() throws Exception;

  protected abstract ApplicationMetrics scrape() throws Exception;

  protected abstract void beginStop(Duration stopTimeout) throws Exception;

  /** Waits until the replica has stopped, and returns how many requests that has interrupted. */
  protected abstract int awaitStop() throws Exception;

  @Test
  @DisplayName(
      "a replica accepts connections once healthy, and its health checks continue afterwards")
  void servesOnceItIsHealthyAndIsProbedFromThenOn() throws Exception {
    answer(HEALTH, "503 starting");
    launch(TIMEOUT);
    awaitRequest(HEALTH);
    assertThat(isRefused()).isTrue();

    answer(HEALTH, "204 ");
    awaitReady();
    assertThat(isRefused()).isFalse();

    answer(HEALTH, "500 broken");
    assertThat(await().atMost(TIMEOUT).until(this::unhealthy, Optional::isPresent).orElseThrow())
        .contains("status 500");
    answer(HEALTH, "200 well");
    await().atMost(TIMEOUT).until(this::unhealthy, Optional::isEmpty);
    assertThat(requests()).as("probes are not traffic").isZero();
  }

  @Test
  void relaysMetricsOrSaysWhyNot() throws Exception {
    start(TIMEOUT);

    answer(METRICS, "404 secret");
    assertThat(scrape()).isEqualTo(ApplicationMetrics.failed("port " + port + ": status 404"));
    answer(METRICS, "200 " + "x".repeat(ApplicationMetrics.MAX_BYTES + 1));
    assertThat(scrape().failure().orElseThrow())
        .contains("more than " + ApplicationMetrics.MAX_BYTES + " bytes");
    String text = "orders{city=\"Łódź\"} 3\n".repeat(10_000);
    answer(METRICS, "200 " + text);
    assertThat(scrape()).isEqualTo(ApplicationMetrics.of("text/plain", text));
    assertThat(requests()).as("scrapes are not traffic").isZero();
  }

  @Test
  void refusesNewConnectionsAndFinishesOpenRequests() throws Exception {
    start(TIMEOUT);
    try (Socket client = openRequest("/slow")) {
      beginStop(TIMEOUT);
      await().atMost(TIMEOUT).until(this::isRefused);
      answer("/slow", "200 done");
      assertThat(new String(client.getInputStream().readAllBytes(), UTF_8))
          .startsWith("HTTP/1.1 200")
          .containsIgnoringCase("connection: close")
          .endsWith("done");
    }
    assertThat(awaitStop()).isZero();
  }

  @Test
  void ignoresRequestsPipelinedAfterTheLastResponse() throws Exception {
    start(TIMEOUT);
    answer("/order", "200 ordered");
    try (Socket client = openRequest("/slow")) {
      beginStop(TIMEOUT);
      await().atMost(TIMEOUT).until(this::isRefused);
      answer("/slow", "200 done");
      BufferedReader response =
          new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8));
      assertThat(response.lines().takeWhile(line -> !line.isEmpty())).contains("connection: close");
      client.getOutputStream().write("PUT /order HTTP/1.1\r\nHost: test\r\n\r\n".getBytes(UTF_8));
      assertThat(awaitStop()).isZero();
    }
    assertThat(files.resolve("order.requested")).doesNotExist();
  }

  @Test
  void answersRequestsThatArriveWhileOtherIdleConnectionsAreClosed() throws Exception {
    start(TIMEOUT);
    answer(IDLE, "204 ");
    List<Socket> clients = new ArrayList<>();
    try {
      while (clients.size() < 2 * CLOSES_BEFORE_STALL) {
        Socket client = openRequest(IDLE);
        clients.add(client);
        assertThat(isAnswered(client)).isTrue();
      }
      beginStop(TIMEOUT);
      awaitRequest(STALL);
      for (Socket client : clients) {
        send(client, IDLE);
      }
      answer(STALL, "");

      assertThat(clients).filteredOn(ReplicaContract::isAnswered).hasSize(CLOSES_BEFORE_STALL);
      assertThat(awaitStop()).isZero();
    } finally {
      for (Socket client : clients) {
        client.close();
      }
    }
  }

  @Test
  void interruptsAndCountsARequestAtTheStopTimeout() throws Exception {
    Duration stopTimeout = Duration.ofSeconds(1);
    start(stopTimeout);
    try (Socket client = openRequest("/never")) {
      beginStop(stopTimeout);
      assertThat(awaitStop()).isOne();
      assertThat(client.getInputStream().readAllBytes()).isEmpty();
    }
  }

  private void start(Duration stopTimeout) throws Exception {
    answer(HEALTH, "200 well");
    launch(stopTimeout);
    awaitReady();
  }

  private void answer(String path, String statusAndBody) throws IOException {
    Files.move(
        Files.writeString(files.resolve("next"), statusAndBody),
        Path.of(files + path),
        StandardCopyOption.ATOMIC_MOVE);
  }

  private Socket openRequest(String path) throws IOException {
    Socket client = new Socket(InetAddress.getLoopbackAddress(), port);
    client.setSoTimeout((int) TIMEOUT.toMillis());
    send(client, path);
    awaitRequest(path);
    return client;
  }

  private static void send(Socket client, String path) throws IOException {
    client
        .getOutputStream()
        .write(("GET " + path + " HTTP/1.1\r\nHost: test\r\n\r\n").getBytes(UTF_8));
  }

  /** Reads a response without a body. */
  private static boolean isAnswered(Socket client) {
    try {
      return new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8))
          .lines()
          .takeWhile(line -> !line.isEmpty())
          .toList()
          .contains("HTTP/1.1 204 No Content");
    } catch (IOException | UncheckedIOException reset) {
      return false;
    }
  }

  private void awaitRequest(String path) {
    await().atMost(TIMEOUT).until(() -> Files.exists(Path.of(files + path + ".requested")));
  }

  private boolean isRefused() throws IOException {
    try {
      new Socket(InetAddress.getLoopbackAddress(), port).close();
      return false;
    } catch (SocketException refusedOrReset) {
      return true;
    }
  }

  /** Answers each path with the status and the body in the file of that name, once it exists. */
  public static final class Application extends VerticleBase {

    private int idleCloses;

    public static void main(String[] arguments) {
      JsonObject config =
          JsonObject.of("port", Integer.valueOf(arguments[0]), "files", arguments[1]);
      Vertx.vertx().deployVerticle(new Application(), new DeploymentOptions().setConfig(config));
    }

    @Override
    public Future<?> start() {
      return vertx
          .createHttpServer()
          .requestHandler(this::handle)
          .listen(config().getInteger("port"), "127.0.0.1");
    }

    private void handle(HttpServerRequest request) {
      String file = config().getString("files") + request.path();
      if (request.path().equals(IDLE)) {
        Channels.of(request).closeFuture().addListener(closed -> onIdleClose());
      }
      vertx
          .fileSystem()
          .writeFile(file + ".requested", Buffer.buffer())
          .compose(written -> readWhenPresent(file))
          .onSuccess(
              answer ->
                  request
                      .response()
                      .setStatusCode(Integer.parseInt(answer.getString(0, 3)))
                      .end(answer.slice(4, answer.length())));
    }

    private void onIdleClose() throws IOException {
      if (++idleCloses == CLOSES_BEFORE_STALL) {
        String file = config().getString("files") + STALL;
        Files.createFile(Path.of(file + ".requested"));
        await()
            .dontCatchUncaughtExceptions()
            .atMost(TIMEOUT)
            .until(() -> Files.exists(Path.of(file)));
      }
    }

    private Future<Buffer> readWhenPresent(String file) {
      return vertx
          .fileSystem()
          .readFile(file)
          .recover(absent -> vertx.timer(20).compose(later -> readWhenPresent(file)));
    }
  }
}
