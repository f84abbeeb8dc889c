package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.protocol.LogLines;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A start() that takes long completes, as it does on plain Vert.x. */
@Tag("slow")
@Timeout(120)
class SlowStartTest {

  private final Vertx vertx = Vertx.vertx();
  private final LogLines log = LogLines.ofLogger("dev.vertxmesh");
  private final AtomicInteger starts = new AtomicInteger();
  private final CountDownLatch unblocked = new CountDownLatch(1);

  @AfterEach
  void close() {
    unblocked.countDown();
    log.close();
    vertx.close().await();
  }

  private Supplier<Deployable> starting(Callable<Future<?>> start) {
    return () ->
        new VerticleBase() {
          @Override
          public Future<?> start() throws Exception {
            starts.incrementAndGet();
            return start.call();
          }
        };
  }

  private void awaitWarning(String limit) {
    String expected =
        "WARN .*orders.*still starting.* after " + limit + "; set mesh.actor.spawn-max-idle.*";
    await().untilAsserted(() -> assertThat(log.lines()).anyMatch(line -> line.matches(expected)));
  }

  @Test
  void startThatBlocksCompletesWithAWarningAndIsNotReadyMeanwhile() {
    Mesh mesh = Mesh.create(vertx, new MeshOptions().set("mesh.hang-timeout", "500ms"));
    Future<ActorMesh> orders =
        mesh.supervise(
            "orders",
            starting(
                () -> {
                  unblocked.await();
                  return Future.succeededFuture();
                }));

    awaitWarning("5m");
    assertThatThrownBy(() -> Future.future(mesh.readiness()).await())
        .hasMessageContaining("orders")
        .hasMessageContaining("is starting");
    unblocked.countDown();

    orders.compose(ActorMesh::running).await();
    Future.future(mesh.readiness()).await();
    assertThat(starts).hasValue(1);
  }

  @Test
  void startThatHangsIsRetriedAtTheLimitThatTheWarningNames() {
    Mesh mesh = Mesh.create(vertx, new MeshOptions().set("mesh.actor.spawn-max-idle", "2s"));
    mesh.supervise(
            "orders",
            starting(
                () -> starts.get() == 1 ? Promise.promise().future() : Future.succeededFuture()))
        .compose(ActorMesh::running)
        .await();

    awaitWarning("2s");
    assertThat(starts).hasValueGreaterThan(1);
  }

  @Test
  @Tag("full")
  void startThatBlocksForThirteenSecondsAndTakesThirtyFiveCompletesWithTheDefaults() {
    Supplier<Deployable> slow =
        starting(
            () -> {
              Thread.sleep(13_000);
              return vertx.timer(22_000);
            });
    Vertx plain = Vertx.vertx();
    Future<String> control = plain.deployVerticle(slow.get());

    Mesh.create(vertx).supervise("orders", slow).compose(ActorMesh::running).await();

    control.await();
    plain.close().await();
    awaitWarning("5m");
    assertThat(starts).as("one start on each Vertx").hasValue(2);
  }
}
