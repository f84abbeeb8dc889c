package dev.vertxmesh.availability;

import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * Deploys verticles whose start() a test gives as a function, and counts their starts and stops.
 */
final class Scripted implements AutoCloseable {

  /** Who deploys; plain Vert.x is the control. */
  enum Way {
    PLAIN,
    MESH,
    MESH_WITH_INJECTED_VERTX
  }

  final Vertx vertx = Vertx.vertx();
  final AtomicInteger starts = new AtomicInteger();
  final AtomicInteger stops = new AtomicInteger();
  final List<WeakReference<Instance>> instances = new CopyOnWriteArrayList<>();
  DeploymentOptions options = new DeploymentOptions();

  final class Instance extends VerticleBase {

    final int number = starts.incrementAndGet();
    private final Way way;
    private final Function<Instance, Future<?>> start;

    Instance(Way way, Function<Instance, Future<?>> start) {
      this.way = way;
      this.start = start;
      instances.add(new WeakReference<>(this));
    }

    @Override
    public Future<?> start() {
      return start.apply(this);
    }

    @Override
    public Future<?> stop() {
      return Future.succeededFuture(stops.incrementAndGet());
    }

    Vertx own() {
      return way == Way.MESH ? this.vertx : Scripted.this.vertx;
    }

    Context context() {
      return context;
    }

    void breakDown() {
      MeshContext.of(context).fail(new IOException("the connection is lost"));
    }
  }

  /** Returns once a controller would act on a failure. */
  String deploy(Way way, Function<Instance, Future<?>> start) {
    if (way == Way.PLAIN) {
      return vertx.deployVerticle(() -> new Instance(way, start), options).await();
    }
    Mesh mesh = Mesh.create(vertx);
    String id = mesh.deployVerticle(() -> new Instance(way, start), options).await();
    mesh.list().await();
    return id;
  }

  /** Supervises a verticle, whose first instance has the number 1. */
  ActorMesh supervise(Way way, Function<Instance, Future<?>> start) {
    ActorMesh actor = Mesh.create(vertx).supervise("web", () -> new Instance(way, start)).await();
    actor.running().await();
    return actor;
  }

  Instance latest() {
    return instances.get(instances.size() - 1).get();
  }

  /** Breaks the latest instance, and waits until it is replaced. */
  void restart() {
    int before = stops.get();
    latest().breakDown();
    await().until(() -> stops.get() > before);
  }

  void assertNoRestart() {
    await()
        .dontCatchUncaughtExceptions()
        .during(Duration.ofMillis(400))
        .until(() -> starts.get() == options.getInstances());
  }

  @Override
  public void close() {
    vertx.close().await();
  }
}
