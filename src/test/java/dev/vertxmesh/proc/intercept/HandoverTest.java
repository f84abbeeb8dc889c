package dev.vertxmesh.proc.intercept;

import static dev.vertxmesh.proc.ProcBench.MESH;
import static dev.vertxmesh.proc.ProcBench.PATIENCE;
import static dev.vertxmesh.proc.ProcBench.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.platform.Channels;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.ProcBench;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.security.KeyFile;
import io.netty.channel.Channel;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.WebSocket;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A verticle under load hands over to its successor")
@Tag("slow")
class HandoverTest {

  private static final String LOOPBACK = "127.0.0.1";
  private static final Set<String> STOPPED = ConcurrentHashMap.newKeySet();

  /** The listening socket that the latest request came through. */
  private static volatile Channel listener;

  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final Map<String, String> lastAnswers = new ConcurrentHashMap<>();
  private final List<Future<Void>> senders = new ArrayList<>();
  private volatile boolean sending = true;
  private int port;

  @ParameterizedTest(name = "with keys: {0}")
  @ValueSource(booleans = {false, true})
  @DisplayName("a handover fails no request, between procs or within one")
  void noRequestFails(boolean keys, @TempDir Path directory) throws IOException {
    STOPPED.clear();
    try (TestCluster cluster =
        keys
            ? TestCluster.with(KeyFile.generate(directory.resolve("keys.p12")))
            : TestCluster.of(0)) {
      Vertx client = cluster.addData();
      try (ProcBench first = ProcBench.in(cluster, "p1");
          ProcBench second = ProcBench.in(cluster, "p2")) {
        handOver(client, first, second);
      } finally {
        sending = false;
      }
    }
  }

  @Test
  @DisplayName("a closed listener takes no further connection, which the kernel would reset")
  void closedListenerRefusesAtOnce() {
    port = FreePorts.one();
    try (TestCluster cluster = TestCluster.of(1);
        ProcBench proc = ProcBench.in(cluster, "p1")) {
      proc.running(shop(MESH, 1));
      HttpClient client = cluster.node(0).createHttpClient();
      get(fetch(client).eventually(client::close));
      Promise<Throwable> refusal = Promise.promise();
      listener
          .closeFuture()
          .addListener(
              closed ->
                  refusal.complete(
                      catchThrowable(
                          () -> new Socket(InetAddress.getLoopbackAddress(), port).close())));

      proc.stop(Ranks.of(0), PATIENCE);

      assertThat(get(refusal.future())).isInstanceOf(ConnectException.class);
      proc.awaitStatus(0, Status.STOPPED);
    }
  }

  private void handOver(Vertx client, ProcBench first, ProcBench second) throws IOException {
    port = FreePorts.one();
    first.running(shop(MESH, 1));
    assertThatThrownBy(() -> second.replace(shop("unrelated", 9)))
        .hasMessageContainingAll("BindException", LOOPBACK + ":" + port);
    WebSocketClient sockets = client.createWebSocketClient();
    WebSocket socket = get(sockets.connect(port, LOOPBACK, "/"));
    startLoad(client);
    awaitAnswers("v1");

    second.running(shop(MESH, 2));
    first.stop(Ranks.of(0), PATIENCE.multipliedBy(5));
    first.awaitStatus(0, Status.STOPPED);
    awaitAnswers("v2");
    await().untilAsserted(() -> assertThat(socket.closeStatusCode()).isEqualTo((short) 1001));
    get(sockets.close());

    second.replace(shop(MESH, 3));
    await().atMost(PATIENCE).until(() -> STOPPED.contains("v2"));
    awaitAnswers("v3");
    sending = false;
    get(Future.join(senders));
    assertThat(failures).isEmpty();
    assertThat(second.traffic().ports()).containsExactly(port);
    assertThat(second.traffic().addresses()).containsExactly("orders");
    second.kill(Ranks.of(0));
  }

  private SpawnActors shop(String mesh, int version) {
    return ProcBench.startFirst(
        mesh, Shop.class.getName(), version, JsonObject.of("port", port, "version", "v" + version));
  }

  private void startLoad(Vertx client) {
    HttpClient http1 = client.createHttpClient();
    HttpClient http2 =
        client.createHttpClient(
            new HttpClientOptions()
                .setProtocolVersion(HttpVersion.HTTP_2)
                .setHttp2ClearTextUpgrade(false));
    Map<String, Supplier<Future<?>>> protocols =
        Map.of(
            "event bus", () -> client.eventBus().request("orders", "tea").map(Message::body),
            "HTTP/1.1", () -> fetch(http1),
            "HTTP/2", () -> fetch(http2));
    Context context = Contexts.detached(client);
    for (int i = 0; i < 3; i++) {
      protocols.forEach(
          (protocol, request) -> {
            Promise<Void> done = Promise.promise();
            senders.add(done.future());
            context.runOnContext(turn -> send(protocol, request, done));
          });
    }
  }

  private Future<?> fetch(HttpClient client) {
    return client
        .request(HttpMethod.GET, port, LOOPBACK, "/")
        .compose(request -> request.send().compose(HttpClientResponse::body));
  }

  private void send(String protocol, Supplier<Future<?>> request, Promise<Void> done) {
    request
        .get()
        .onComplete(
            answer -> {
              if (answer.failed()) {
                failures.add(protocol + ": " + answer.cause());
              }
              lastAnswers.put(protocol, String.valueOf(answer.result()));
              if (sending && answer.succeeded()) {
                send(protocol, request, done);
              } else {
                done.complete();
              }
            });
  }

  private void awaitAnswers(String version) {
    await()
        .until(
            () -> !failures.isEmpty() || Collections.frequency(lastAnswers.values(), version) == 3);
    assertThat(failures).isEmpty();
  }

  /** Serves HTTP, while its children consume messages; none has shutdown logic. */
  public static class Shop extends VerticleBase {
    @Override
    public Future<?> start() {
      return vertx
          .createHttpServer()
          .webSocketHandler(socket -> socket.textMessageHandler(socket::writeTextMessage))
          .requestHandler(
              request -> {
                listener = Channels.of(request).parent();
                vertx
                    .timer(20)
                    .onSuccess(later -> request.response().end(config().getString("version")));
              })
          .listen(config().getInteger("port"), LOOPBACK)
          .compose(
              listening ->
                  vertx.deployVerticle(
                      Orders::new, new DeploymentOptions().setConfig(config()).setInstances(2)));
    }

    @Override
    public Future<?> stop() {
      return Future.succeededFuture(STOPPED.add(config().getString("version")));
    }
  }

  private static final class Orders extends VerticleBase {
    @Override
    public Future<?> start() {
      return vertx
          .eventBus()
          .consumer(
              "orders",
              order ->
                  vertx.timer(20).onSuccess(later -> order.reply(config().getString("version"))))
          .completion();
    }
  }
}
