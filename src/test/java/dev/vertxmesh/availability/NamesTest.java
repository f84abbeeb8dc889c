package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A name from its declaration until it is withdrawn, or its JVM exits. */
@Tag("slow")
class NamesTest {
  private static final String LOOPBACK = "127.0.0.1";
  private static final Supplier<Future<?>> NOTHING = Future::succeededFuture;

  private static Vertx shared;
  private static Mesh mesh;

  /** Answers at its inbox and at a plain address, with the result of {@code onMessage}. */
  private static final class Scripted extends VerticleBase {
    private final String address;
    private final Supplier<Future<?>> onStart;
    private final Supplier<Future<?>> onMessage;
    private final Supplier<Future<?>> onStop;

    Scripted(
        String address,
        Supplier<Future<?>> onStart,
        Supplier<Future<?>> onMessage,
        Supplier<Future<?>> onStop) {
      this.address = address;
      this.onStart = onStart;
      this.onMessage = onMessage;
      this.onStop = onStop;
    }

    @Override
    public Future<?> start() {
      vertx.eventBus().localConsumer(MeshContext.of(context).inbox(), this::answer);
      return onStart
          .get()
          .compose(ready -> vertx.eventBus().consumer(address, this::answer).completion());
    }

    private void answer(Message<Object> message) {
      onMessage.get().onComplete(message::reply, failure -> message.fail(1, failure.toString()));
    }

    @Override
    public Future<?> stop() {
      return onStop.get();
    }
  }

  @BeforeAll
  static void start() {
    shared = OwnVertx.clustered();
    mesh = Mesh.create(shared, new MeshOptions().set("mesh.ended.retention", "3s"));
  }

  @AfterAll
  static void close() {
    get(shared.close());
  }

  private static <T> T get(Future<T> future) {
    return Future.fromCompletionStage(
            future.toCompletionStage().toCompletableFuture().orTimeout(90, TimeUnit.SECONDS))
        .await();
  }

  private static Future<ActorMesh> declare(String call, String name, Supplier<Scripted> verticle) {
    return switch (call) {
      case "supervise" -> mesh.supervise(name, verticle);
      case "singleton" -> mesh.singleton(name, verticle);
      default -> mesh.spread(name, 3, verticle);
    };
  }

  @ParameterizedTest
  @ValueSource(strings = {"supervise", "singleton", "spread"})
  void runningWaitsThroughAFailedStartAndFailsAfterAStop(String call) {
    AtomicInteger attempts = new AtomicInteger();
    AtomicInteger started = new AtomicInteger();
    Supplier<Future<?>> connect =
        () ->
            attempts.incrementAndGet() == 1
                ? Future.failedFuture("the database is down")
                : shared.timer(200).map(due -> started.incrementAndGet());
    ActorMesh handle =
        get(declare(call, call, () -> new Scripted(call, connect, NOTHING, NOTHING)));

    get(handle.running());

    assertThat(started).hasValue(handle.ranks());
    get(shared.eventBus().request(call, "plain"));
    get(handle.stop("enough"));
    assertThatThrownBy(() -> get(handle.running())).isInstanceOf(MeshException.class);
  }

  @Test
  void withdrawnNameReleasesItsSupplierAndCanBeDeclaredAgain() {
    List<WeakReference<Object>> suppliers = new ArrayList<>();
    for (String call : List.of("supervise", "singleton", "spread")) {
      String name = "tenant-" + call;
      IntStream.range(0, 4).forEach(round -> suppliers.add(declareAndWithdraw(call, name, round)));

      await()
          .untilAsserted(
              () ->
                  assertThat(get(mesh.list())).noneMatch(record -> record.name().startsWith(name)));
      assertThatThrownBy(() -> get(mesh.withdraw(name)))
          .hasMessageContaining("withdrawn it already");
    }

    await()
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(
            () -> {
              System.gc();
              assertThat(suppliers).allMatch(supplier -> supplier.refersTo(null));
            });
  }

  private static WeakReference<Object> declareAndWithdraw(String call, String name, int round) {
    AtomicInteger stops = new AtomicInteger();
    Supplier<Scripted> supplier =
        () ->
            new Scripted(
                name,
                NOTHING,
                () -> Future.succeededFuture(round),
                () -> Future.succeededFuture(stops.incrementAndGet()));
    ActorMesh handle = get(declare(call, name, supplier));
    get(handle.running());
    assertThat(get(handle.ask(0, "which round?"))).isEqualTo(round);
    if (round % 2 == 1) {
      get(handle.stop("enough"));
    }
    get(mesh.withdraw(name));
    assertThat(stops).hasValue(handle.ranks());
    return new WeakReference<>(supplier);
  }

  @Test
  void stopCanAskTheNameThatWasDeclaredBeforeIt() {
    Vertx vertx = OwnVertx.clustered();
    Mesh last = Mesh.create(vertx);
    List<Object> answers = new CopyOnWriteArrayList<>();
    List<Future<ActorMesh>> handles = new CopyOnWriteArrayList<>();
    IntStream.range(0, 8)
        .forEach(
            index -> {
              String name = "layer-" + index;
              Supplier<Future<?>> flush =
                  () ->
                      handles
                          .get(index - 1)
                          .result()
                          .ask(0, "flush")
                          .otherwise(Throwable::getMessage)
                          .map(answers::add);
              Supplier<Scripted> layer =
                  () ->
                      new Scripted(
                          name,
                          NOTHING,
                          () -> Future.succeededFuture(index),
                          index == 0 ? NOTHING : flush);
              handles.add(index < 3 ? last.supervise(name, layer) : last.singleton(name, layer));
            });
    handles.forEach(handle -> get(handle.compose(ActorMesh::running)));

    get(vertx.close());

    assertThat(answers).containsExactly(6, 5, 4, 3, 2, 1, 0);
  }

  private static Future<String> fetch(HttpClient client, int port) {
    return Future.succeededFuture()
        .compose(begun -> client.request(HttpMethod.GET, port, LOOPBACK, "/"))
        .compose(request -> request.send().compose(HttpClientResponse::body))
        .map(Object::toString);
  }

  @Test
  void clientsOfMainStayOpenUntilTheSingletonHasStopped() {
    Promise<Void> closing = Promise.promise();
    AtomicInteger begun = new AtomicInteger();
    int port =
        get(shared
                .createHttpServer()
                .requestHandler(
                    request -> closing.future().onComplete(due -> request.response().end("ok")))
                .listen(0, LOOPBACK))
            .actualPort();
    Vertx vertx = OwnVertx.clustered();
    HttpClient client = vertx.createHttpClient();
    List<String> lastCalls = new CopyOnWriteArrayList<>();
    Supplier<Future<?>> call =
        () -> {
          begun.incrementAndGet();
          return fetch(client, port);
        };
    Supplier<Future<?>> lastCall =
        () -> fetch(client, port).otherwise("failed").map(lastCalls::add);
    get(
        vertx.deployVerticle(
            new VerticleBase() {
              @Override
              public Future<?> stop() {
                return lastCall.get();
              }
            }));
    ActorMesh billing =
        get(
            Mesh.create(vertx)
                .singleton("billing", () -> new Scripted("billing", NOTHING, call, lastCall)));
    List<Future<Object>> asks =
        IntStream.range(0, 20).mapToObj(ask -> billing.ask(0, ask)).toList();
    await().until(() -> begun.get() == asks.size());

    Future<Void> closed = vertx.close();
    closing.complete();
    get(closed);

    assertThat(asks).map(Future::result).containsOnly("ok");
    assertThat(lastCalls)
        .as("the singleton, then the plain verticle")
        .containsExactly("ok", "failed");
  }
}
