package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.model.MeshEvent;
import examples.Stock;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.ext.web.client.WebClient;
import io.vertx.pgclient.PgConnection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
@Timeout(120)
class HealthCheckTest {

  private static final Duration QUICK = Duration.ofMillis(10);

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx);
  private final WebClient client = WebClient.create(vertx);
  private final AtomicInteger starts = new AtomicInteger();

  private class Checked extends VerticleBase {
    private final Supplier<Future<?>> check;

    Checked(Supplier<Future<?>> check) {
      this.check = check;
    }

    @Override
    public Future<?> start() {
      starts.incrementAndGet();
      MeshContext.of(context).healthCheck(QUICK, Duration.ofMillis(200), check);
      return Future.succeededFuture();
    }
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @Tag("clients")
  @Test
  void aKilledConnectionHealsWithoutLosingARequestWhilePlainVertxStaysBroken() {
    try (Postgres postgres = Postgres.start()) {
      int plain = FreePorts.one();
      int supervised = FreePorts.one();
      vertx
          .deployVerticle(
              (Context context) ->
                  PgConnection.connect(vertx, postgres.options())
                      .compose(opened -> serve(vertx, opened, plain)))
          .await();
      mesh.deployVerticle(
              () ->
                  new Stock(postgres.options()) {
                    @Override
                    public Future<?> start() {
                      starts.incrementAndGet();
                      return super.start()
                          .compose(connected -> serve(this.vertx, connection, supervised));
                    }
                  })
          .await();
      assertThat(status(plain, "/stock").await()).isEqualTo(200);
      AtomicBoolean done = new AtomicBoolean();
      List<Future<Void>> bystanders =
          IntStream.range(0, 4)
              .mapToObj(any -> Future.<Void>future(over -> browse(supervised, done, over)))
              .toList();

      for (int instance = 2; instance <= 3; instance++) {
        int expected = instance;
        postgres.killConnections();
        await()
            .until(() -> starts.get() == expected && status(supervised, "/stock").await() == 200);
      }

      done.set(true);
      Future.all(bystanders).await();
      assertThat(status(plain, "/stock").await()).isEqualTo(503);
    }
  }

  private static Future<?> serve(Vertx vertx, PgConnection connection, int port) {
    return vertx
        .createHttpServer()
        .requestHandler(
            request -> {
              Future<?> work =
                  request.path().equals("/stock")
                      ? connection.query("SELECT 1").execute()
                      : vertx.timer(20);
              work.onComplete(
                  done -> request.response().setStatusCode(done.succeeded() ? 200 : 503).end());
            })
        .listen(port, "127.0.0.1");
  }

  /** Sends requests that need no database, and fails at the first that is lost. */
  private void browse(int port, AtomicBoolean done, Promise<Void> over) {
    if (done.get()) {
      over.complete();
    } else {
      status(port, "/")
          .expecting(code -> code == 200)
          .onComplete(code -> browse(port, done, over), over::fail);
    }
  }

  private Future<Integer> status(int port, String path) {
    return client.get(port, "127.0.0.1", path).send().map(response -> response.statusCode());
  }

  @ParameterizedTest
  @CsvSource({
    "fails, no route",
    "throws, no pool",
    "hangs, longer than 200 ms",
    "null, returned null"
  })
  void threeFailuresInARowRestartTheVerticleWithTheReason(String fault, String reason) {
    AtomicInteger faultsLeft = new AtomicInteger();
    Supplier<Future<?>> check =
        () ->
            switch (faultsLeft.getAndDecrement() > 0 ? fault : "none") {
              case "fails" -> Future.failedFuture("no route");
              case "throws" -> throw new IllegalStateException("no pool");
              case "hangs" -> Promise.promise().future();
              case "null" -> null;
              default -> Future.succeededFuture();
            };
    ActorMesh stock = mesh.supervise("stock", () -> new Checked(check)).await();
    List<MeshEvent> failures = new CopyOnWriteArrayList<>();
    stock.onFailure(failures::add).await();

    faultsLeft.set(3);

    await().until(() -> starts.get() == 2 && !failures.isEmpty());
    assertThat(failures.get(0).cause().message()).contains("failed 3 times in a row", reason);
    assertThat(failures.get(0).cause().isByInput()).isFalse();
  }

  @Test
  void aSuccessResetsTheCount() {
    AtomicInteger polls = new AtomicInteger();
    mesh.deployVerticle(
            () ->
                new Checked(
                    () ->
                        polls.incrementAndGet() % 3 == 0
                            ? Future.succeededFuture()
                            : Future.failedFuture("busy")))
        .await();

    await().until(() -> polls.get() > 30);

    assertThat(starts).hasValue(1);
  }

  @Test
  void isNotPolledDuringTheStartOrTheStop() {
    AtomicBoolean connected = new AtomicBoolean();
    List<Boolean> polls = new CopyOnWriteArrayList<>();
    String id =
        mesh.deployVerticle(
                () ->
                    new Checked(() -> Future.succeededFuture(polls.add(connected.get()))) {
                      @Override
                      public Future<?> start() {
                        return super.start()
                            .compose(registered -> this.vertx.timer(200))
                            .andThen(later -> connected.set(true));
                      }

                      @Override
                      public Future<?> stop() {
                        connected.set(false);
                        return this.vertx.timer(200);
                      }
                    })
            .await();
    await().until(() -> !polls.isEmpty());

    vertx.undeploy(id).await();

    assertThat(polls).containsOnly(true);
  }

  @Test
  void refusesAnIntervalOfZero() {
    Future<String> deployed =
        mesh.deployVerticle(
            () ->
                context ->
                    Future.succeededFuture(
                        MeshContext.of(context)
                            .healthCheck(Duration.ZERO, QUICK, Future::succeededFuture)));

    assertThatThrownBy(deployed::await).hasMessageContaining("at least 1 ms");
  }
}
