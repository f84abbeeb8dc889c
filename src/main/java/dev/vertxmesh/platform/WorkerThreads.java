package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import io.vertx.core.internal.ContextBuilder;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.WorkerPool;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.lang.reflect.Proxy;
import java.util.concurrent.ExecutorService;

/** Builds contexts whose worker threads or virtual threads are prepared before each use. */
public final class WorkerThreads {

  /** Runs a batch of tasks on the current thread. */
  public interface Wrapper {
    void run(Runnable tasks);
  }

  /** Vert.x closes an executor to which nothing refers. */
  private record Kept(WorkerExecutor executor) implements Shareable {}

  private WorkerThreads() {}

  /**
   * Keeps the worker pool that {@code options} name until Vert.x closes. Vert.x would close it with
   * its last verticle, whose context still has to run the callbacks of shared clients.
   */
  public static void keepPool(Vertx vertx, DeploymentOptions options) {
    LocalMap<String, Kept> kept = vertx.sharedData().getLocalMap(Kept.class.getName());
    String name = options.getWorkerPoolName();
    if (kept.containsKey(name) || ((VertxInternal) vertx).closeFuture().isClosed()) {
      return;
    }
    Contexts.callAs(
        Contexts.eventBus(vertx),
        name,
        absent ->
            kept.put(
                name,
                new Kept(
                    vertx.createSharedWorkerExecutor(
                        name,
                        options.getWorkerPoolSize(),
                        options.getMaxWorkerExecuteTime(),
                        options.getMaxWorkerExecuteTimeUnit()))));
  }

  static Context build(ContextBuilder builder, Context given, Wrapper wrapper) {
    if (given.isWorkerContext()) {
      return builder.withWorkerPool(wrap(given, wrapper)).build();
    }
    return given.threadingModel() == ThreadingModel.VIRTUAL_THREAD
            && Capability.FUTURES.isAvailable()
        ? BareFutures.withPool(builder.build(), wrap(given, wrapper))
        : builder.build();
  }

  private static WorkerPool wrap(Context given, Wrapper wrapper) {
    WorkerPool pool = ((ContextInternal) given).workerPool();
    WorkerBatches batches = new WorkerBatches();
    Object executor =
        Proxy.newProxyInstance(
            WorkerThreads.class.getClassLoader(),
            new Class<?>[] {ExecutorService.class},
            (self, method, arguments) -> {
              if (!method.getName().equals("execute")) {
                return PrivateMembers.call(method, pool.executor(), arguments);
              }
              pool.executor().execute(() -> batches.run(wrapper, (Runnable) arguments[0]));
              return null;
            });
    return new WorkerPool((ExecutorService) executor, pool.metrics());
  }
}
