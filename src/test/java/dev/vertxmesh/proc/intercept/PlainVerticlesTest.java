package dev.vertxmesh.proc.intercept;

import static dev.vertxmesh.proc.ProcBench.MESH;
import static dev.vertxmesh.proc.ProcBench.PATIENCE;
import static dev.vertxmesh.proc.ProcBench.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.MeshContext;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.ProcBench;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors.Threading;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.VerticleFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("Verticles that know nothing of the mesh")
class PlainVerticlesTest {

  private static final String LOOPBACK = "127.0.0.1";
  private static final String SCRIPT = "test:script";

  private final List<Object> seen = new CopyOnWriteArrayList<>();
  private final AtomicInteger status = new AtomicInteger(503);
  private ProcBench bench;

  public record Options(String color) {}

  @AfterEach
  void close() {
    bench.kill(Ranks.of(0, 1));
    bench.close();
  }

  /** Starts a proc in which a factory creates {@value #SCRIPT} with the given start(). */
  private void given(ProcBench proc, BiFunction<Vertx, Context, Future<?>> script) {
    bench = proc;
    bench.vertx.registerVerticleFactory(
        new VerticleFactory() {
          @Override
          public String prefix() {
            return "test";
          }

          @Override
          public void createVerticle2(
              String name, ClassLoader loader, Promise<Callable<? extends Deployable>> promise) {
            promise.complete(
                () ->
                    new VerticleBase() {
                      @Override
                      public Future<?> start() {
                        return script.apply(vertx, context);
                      }
                    });
          }
        });
  }

  private static SpawnActors spawn(String type, int incarnation) {
    return ProcBench.startFirst(MESH, type, incarnation, JsonObject.of("incarnation", incarnation));
  }

  private static ProcBench service(
      int instances, Optional<String> health, Map<String, String> settings) {
    return ProcBench.service(
        Json.read(
            ServiceDefinition.class,
            JsonObject.of(
                "verticle",
                SCRIPT,
                "config",
                JsonObject.of("color", "blue"),
                "instances",
                instances,
                "health",
                health.orElse(null))),
        settings);
  }

  private Future<?> note(Object value) {
    return Future.succeededFuture(seen.add(value));
  }

  private String failureOf(int rank) {
    return bench.awaitStatus(rank, Status.FAILED).event().orElseThrow().cause().message();
  }

  private Future<HttpServer> listen(Vertx vertx, int port) {
    return vertx
        .createHttpServer()
        .requestHandler(
            request ->
                vertx.runOnContext(
                    later -> {
                      request.response().setStatusCode(status.get()).end();
                      seen.add(request.path());
                    }))
        .listen(port, LOOPBACK);
  }

  @Test
  @DisplayName("verticles can restart and overlap even if they register a default codec")
  void defaultCodec() {
    given(
        ProcBench.foreign(),
        (vertx, context) ->
            note(vertx.eventBus().registerDefaultCodec(Options.class, new OptionsCodec())));
    bench.running(spawn(SCRIPT, 1));
    bench.stop(Ranks.of(0), PATIENCE);
    bench.awaitStatus(0, Status.STOPPED);
    bench.running(spawn(SCRIPT, 2));
    bench.replace(spawn(SCRIPT, 3));
    assertThat(seen).hasSize(3);
    bench.vertx.eventBus().consumer("echo", message -> message.reply(message.body()));
    assertThat(get(bench.vertx.eventBus().request("echo", new Options("red"))).body())
        .isEqualTo(new Options("red"));
  }

  @Test
  @DisplayName("each instance of a service can map its config to a class")
  void configMapTo() {
    given(
        service(3, Optional.empty(), Map.of()),
        (vertx, context) ->
            note(
                context.config().mapTo(Options.class).color()
                    + " "
                    + MeshContext.of(context).meshName()));
    bench.running(spawn(ServiceDefinition.ACTOR_TYPE, 1));
    assertThat(seen).hasSize(3).containsOnly("blue scores");
  }

  @Test
  @DisplayName("each verticle sees the instance count of its service")
  void instanceCount() {
    given(
        service(3, Optional.empty(), Map.of()),
        (vertx, context) -> note(context.getInstanceCount()));
    bench.running(spawn(ServiceDefinition.ACTOR_TYPE, 1));
    assertThat(seen).containsExactly(3, 3, 3);
  }

  @Test
  @DisplayName(
      "service verticles are subject to mesh.spawn.allow, and a prefixed name needs a factory")
  void refusals() {
    bench = service(1, Optional.empty(), Map.of("mesh.spawn.allow", "guice:com.example."));
    assertThatThrownBy(() -> bench.spawned(spawn(ServiceDefinition.ACTOR_TYPE, 1)))
        .hasMessageContaining(SCRIPT + " may not be spawned");
    assertThatThrownBy(() -> bench.spawned(spawn("guice:com.example.Shop", 1)))
        .hasMessageContaining("no VerticleFactory");
  }

  @Test
  @DisplayName("verticles run on virtual threads, or report that their JVM has none")
  void virtualThreads() {
    given(
        ProcBench.foreign(),
        (vertx, context) -> {
          listen(vertx, 0).await();
          return note(context.threadingModel());
        });
    bench.spawned(ProcBench.spawn(SCRIPT, 1, Threading.VIRTUAL_THREAD, Duration.ZERO));
    if (Runtime.version().feature() < 21) {
      assertThat(failureOf(1)).contains("does not support virtual threads");
    } else {
      bench.awaitStatus(1, Status.RUNNING);
      assertThat(seen).containsExactly(ThreadingModel.VIRTUAL_THREAD);
      bench.stop(Ranks.of(1), PATIENCE);
      bench.awaitStatus(1, Status.STOPPED);
    }
  }

  @Test
  @DisplayName("verticles fail if an unawaited listen() fails, unless they bind another port")
  void unawaitedListen() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      given(
          ProcBench.foreign(),
          (vertx, context) -> {
            Future<?> bound = listen(vertx, taken.getLocalPort());
            return note(seen.isEmpty() ? bound : bound.onFailure(inUse -> listen(vertx, 0)));
          });
      bench.spawned(spawn(SCRIPT, 1));
      assertThat(failureOf(0)).contains("BindException");
      bench.spawned(spawn(SCRIPT, 2));
      bench.awaitStatus(0, Status.RUNNING);
      assertThat(bench.traffic().ports()).hasSize(1);
    }
  }

  @Test
  @DisplayName(
      "verticles count as running once their health path passes, and report when it fails again")
  void health() {
    given(service(1, Optional.of("/health"), Map.of()), (vertx, context) -> listen(vertx, 0));
    bench.spawned(spawn(ServiceDefinition.ACTOR_TYPE, 1));
    await().until(() -> seen.size() > 1);
    assertThat(bench.state(0).status()).isEqualTo(Status.INITIALIZING);
    status.set(204);
    bench.awaitStatus(0, Status.RUNNING);
    assertThat(bench.traffic().unhealthy()).isEmpty();
    status.set(500);
    await()
        .untilAsserted(
            () -> assertThat(bench.traffic().unhealthy()).contains("GET /health: status 500"));
    assertThat(bench.traffic().requests()).isZero();
  }

  @Test
  @DisplayName("verticles fail with the reason if their health path never passes")
  void neverHealthy() {
    given(
        service(1, Optional.of("/health"), Map.of("mesh.actor.spawn-max-idle", "200ms")),
        (vertx, context) -> note("started"));
    bench.spawned(spawn(ServiceDefinition.ACTOR_TYPE, 1));
    assertThat(failureOf(0)).contains("GET /health: the verticle has no HTTP server");
  }

  @Test
  @DisplayName("each 5xx response, failed message and exception is counted once")
  void traffic() {
    given(
        ProcBench.foreign(),
        (vertx, context) -> {
          vertx.eventBus().consumer("good", message -> message.reply("ok"));
          vertx.eventBus().consumer("fails", message -> message.fail(1, "no"));
          vertx
              .eventBus()
              .<String>consumer("throws")
              .bodyStream()
              .handler(body -> note(Integer.valueOf(body)));
          return listen(vertx, 0);
        });
    bench.running(spawn(SCRIPT, 1));
    bench
        .traffic()
        .addresses()
        .forEach(address -> get(bench.vertx.eventBus().request(address, "tea").otherwiseEmpty()));
    HttpClient client = bench.vertx.createHttpClient();
    for (int code : List.of(200, 404, 500)) {
      status.set(code);
      get(
          client
              .request(HttpMethod.GET, bench.traffic().ports().get(0), LOOPBACK, "/")
              .compose(HttpClientRequest::send));
    }
    get(client.close());
    await()
        .untilAsserted(
            () ->
                assertThat(bench.traffic())
                    .extracting(Traffic::requests, Traffic::failures)
                    .containsExactly(6L, 3L));
  }

  @Test
  @DisplayName(
      "replacing a verticle is idempotent, keeps the old one on failure, and reports no stop")
  void replace() {
    given(
        ProcBench.foreign(),
        (vertx, context) -> {
          int incarnation = context.config().getInteger("incarnation");
          seen.add(incarnation);
          return incarnation == 2 ? Future.failedFuture("broken") : Future.succeededFuture();
        });
    bench.running(spawn(SCRIPT, 1));
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> bench.replace(spawn(SCRIPT, 2))).hasMessageContaining("broken");
    }
    assertThat(bench.state(0).incarnation()).isEqualTo(1);
    List.of(3, 3, 2).forEach(incarnation -> bench.replace(spawn(SCRIPT, incarnation)));
    await().until(() -> bench.vertx.deploymentIDs().size() == 2);
    assertThat(seen).containsExactly(1, 2, 3);
    assertThat(bench.state(0).incarnation()).isEqualTo(3);
    assertThat(bench.told(0)).containsExactly(Status.RUNNING);
  }

  @ParameterizedTest(name = "replaced: {0}")
  @ValueSource(booleans = {false, true})
  @DisplayName(
      "verticles answer an ask within the deadline of the request, whatever the proc's own"
          + " timeouts")
  void longDeadline(boolean replaced) {
    given(
        ProcBench.worker(
            Duration.ZERO,
            Map.of("mesh.actor.stop-timeout", "50ms", "mesh.cleanup-timeout", "50ms")),
        (vertx, context) ->
            vertx
                .eventBus()
                .localConsumer(
                    MeshContext.of(context).inbox(),
                    ask ->
                        note("asked")
                            .compose(noted -> vertx.timer(1500))
                            .onSuccess(later -> ask.reply("done")))
                .completion());
    bench.running(spawn(SCRIPT, 1));
    Future<Message<Object>> answer = bench.request(Action.ASK, Ranks.of(0), "work", PATIENCE);
    await().until(() -> !seen.isEmpty());
    if (replaced) {
      bench.replace(spawn(SCRIPT, 2));
    } else {
      bench.stop(Ranks.of(0), Duration.ofMinutes(2));
    }
    assertThat(Json.read(AskReply.class, get(answer).body()).replies())
        .containsExactly(AskReply.Reply.of(0, "done"));
  }

  @Test
  @DisplayName("verticles stop within the deadline although a request is never answered")
  void neverAnswered() {
    given(
        ProcBench.foreign(),
        (vertx, context) -> vertx.eventBus().consumer("orders", this::note).completion());
    bench.running(spawn(SCRIPT, 1));
    bench.vertx.eventBus().request("orders", "tea");
    await().until(() -> !seen.isEmpty());
    bench.stop(Ranks.of(0), Duration.ofHours(1));
    assertThat(bench.state(0).status()).isEqualTo(Status.STOPPING);
    bench.stop(Ranks.of(0), Duration.ofMillis(400));
    await().until(() -> bench.vertx.deploymentIDs().size() == 1);
  }

  private static final class OptionsCodec implements MessageCodec<Options, Options> {
    @Override
    public void encodeToWire(Buffer buffer, Options options) {
      buffer.appendString(options.color());
    }

    @Override
    public Options decodeFromWire(int position, Buffer buffer) {
      return new Options(buffer.getString(position, buffer.length()));
    }

    @Override
    public Options transform(Options options) {
      return options;
    }

    @Override
    public String name() {
      return "options";
    }

    @Override
    public byte systemCodecID() {
      return -1;
    }
  }
}
