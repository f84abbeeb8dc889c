package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An actor's deployment behaves alike, whether it is direct or made by Vert.x, as it is for a named
 * worker pool.
 */
@Tag("slow")
@Timeout(60)
class ActorDeploymentTest {

  private final Vertx vertx = Vertx.vertx();
  private final List<Context> contexts = new CopyOnWriteArrayList<>();
  private final List<String> events = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @Test
  void actorOnAnEventLoopHasNoSecondContext() {
    supervise(null, Future::succeededFuture).await();

    ContextInternal context = (ContextInternal) contexts.get(0);
    assertThat(context.deployment().deployment().contexts()).containsExactly(context);
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(strings = "own-pool")
  void actorIsListedWithItsOptions(String pool) {
    supervise(pool, Future::succeededFuture).await();

    Context context = contexts.get(0);
    assertThat(vertx.deploymentIDs()).contains(context.deploymentID());
    assertThat(context.config().getString("colour")).isEqualTo("green");
    assertThat(context.executeBlocking(() -> Thread.currentThread().getName()).await())
        .startsWith(pool == null ? "vert.x-worker" : pool);
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(strings = "own-pool")
  void successorWaitsForACloseHookThatUsesATimer(String pool) {
    supervise(pool, Future::succeededFuture).await();

    contexts.get(0).runOnContext(turn -> Integer.parseInt("many"));

    await().until(() -> events.size() == 5);
    assertThat(events).containsExactly("start", "stop", "closing", "closed", "start");
    assertThat(vertx.deploymentIDs()).doesNotContain(contexts.get(0).deploymentID());
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(strings = "own-pool")
  void closeHookThatNeverCompletesDelaysTheSuccessorOnlyUntilTheDeadline(String pool) {
    supervise(pool, Future::succeededFuture).await();
    Promise<Void> never = Promise.promise();
    ((ContextInternal) contexts.get(0)).closeFuture().add(never.future()::onComplete);

    contexts.get(0).runOnContext(turn -> Integer.parseInt("many"));

    try {
      await().atMost(Duration.ofSeconds(30)).until(() -> contexts.size() == 2);
    } finally {
      never.complete();
    }
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(strings = "own-pool")
  void errorInStartClosesTheResourcesWithoutAStop(String pool) {
    supervise(
            pool,
            () -> {
              if (contexts.size() == 1) {
                throw new NoClassDefFoundError("shop/Driver");
              }
              return Future.succeededFuture();
            })
        .await();

    assertThat(events).containsExactly("start", "closing", "closed", "start");
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(strings = "own-pool")
  void closeDuringTheStartClosesTheResources(String pool) {
    supervise(pool, () -> Promise.promise().future());
    await().until(() -> events.contains("start"));

    vertx.close().await();

    // The instance is abandoned at its stop deadline, so nothing waits for the end of its hook.
    assertThat(events).startsWith("start", "closing").doesNotContain("stop");
  }

  /** The thread that undeploys races with that of the verticle, and rarely loses. */
  @ParameterizedTest
  @CsvSource({
    "plain,",
    "deployed,",
    "deployed, own-pool",
    "supervised,",
    "supervised, own-pool",
    "child,"
  })
  void closeHookHasTheConfigurationAndTheThreadOfItsVerticle(String way, String pool) {
    DeploymentOptions options =
        new DeploymentOptions().setWorkerPoolName(pool).setConfig(JsonObject.of("colour", "green"));

    for (int round = 0; round < 100; round++) {
      deployFourAndClose(way, options);
    }

    assertThat(events).hasSize(400).containsOnly("green on its own thread");
  }

  private void deployFourAndClose(String way, DeploymentOptions options) {
    Vertx closing = Vertx.vertx();
    try {
      Mesh mesh = Mesh.create(closing);
      Supplier<Deployable> verticle = () -> new Watching();
      Supplier<Deployable> parent =
          () -> context -> context.owner().deployVerticle(verticle, options);
      for (int index = 0; index < 4; index++) {
        Future<?> started =
            switch (way) {
              case "plain" -> closing.deployVerticle(verticle, options);
              case "deployed" -> mesh.deployVerticle(verticle, options);
              case "child" ->
                  mesh.supervise(ActorSpec.of("web" + index, parent)).compose(ActorMesh::running);
              default ->
                  mesh.supervise(ActorSpec.of("web" + index, verticle).deployment(options))
                      .compose(ActorMesh::running);
            };
        started.await();
      }
    } finally {
      closing.close().await();
    }
  }

  private final class Watching extends VerticleBase {

    @Override
    public Future<?> start() {
      Thread own = Thread.currentThread();
      Closeable hook =
          closed -> {
            String thread = Thread.currentThread() == own ? "its own thread" : "another thread";
            events.add(vertx.getOrCreateContext().config().getString("colour") + " on " + thread);
            closed.succeed();
          };
      return Future.succeededFuture(((ContextInternal) context).closeFuture().add(hook));
    }
  }

  private Future<Void> supervise(String pool, Supplier<Future<?>> start) {
    DeploymentOptions options =
        new DeploymentOptions().setWorkerPoolName(pool).setConfig(JsonObject.of("colour", "green"));
    return Mesh.create(vertx, new MeshOptions().stopTimeout(Duration.ofSeconds(3)))
        .supervise(ActorSpec.of("web", () -> new Recording(start)).deployment(options))
        .compose(ActorMesh::running)
        .mapEmpty();
  }

  private final class Recording extends VerticleBase {

    private final Supplier<Future<?>> start;

    Recording(Supplier<Future<?>> start) {
      this.start = start;
    }

    @Override
    public Future<?> start() {
      Closeable slowResource =
          closed -> {
            events.add("closing");
            vertx.setTimer(
                20,
                due -> {
                  events.add("closed");
                  closed.succeed();
                });
          };
      ((ContextInternal) context).closeFuture().add(slowResource);
      contexts.add(context);
      events.add("start");
      return start.get();
    }

    @Override
    public Future<?> stop() {
      return Future.succeededFuture(events.add("stop"));
    }
  }
}
