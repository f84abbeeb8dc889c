package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.WorkerPool;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs the library's blocking code without the application's worker threads, which may all be
 * taken. It uses the internal pool of Vert.x. Each result completes on the context of its call.
 */
public final class Blocking {

  private static final int IDLE_SECONDS = 1;

  private Blocking() {}

  /** Runs {@code task} concurrently with others. */
  public static <T> Future<T> run(Vertx vertx, Callable<T> task) {
    return run(vertx.getOrCreateContext(), task);
  }

  public static <T> Future<T> run(Context context, Callable<T> task) {
    return ((ContextInternal) context).executeBlockingInternal(task);
  }

  /** Runs {@code task} after those that this method has got for the same context. */
  public static <T> Future<T> inOrder(Vertx vertx, Callable<T> task) {
    return inOrder(vertx.getOrCreateContext(), task);
  }

  public static <T> Future<T> inOrder(Context context, Callable<T> task) {
    ContextInternal caller = (ContextInternal) context;
    Context queue =
        (Context) caller.contextData().computeIfAbsent(Blocking.class, first -> queueOf(caller));
    Promise<T> result = caller.promise();
    queue.executeBlocking(task).onComplete(result);
    return result.future();
  }

  private static Context queueOf(ContextInternal caller) {
    return caller
        .owner()
        .contextBuilder()
        .withEventLoop(caller.nettyEventLoop())
        .withClassLoader(caller.classLoader())
        .withWorkerPool(caller.owner().internalWorkerPool())
        .build();
  }

  /**
   * A fresh context with worker threads of its own, for a supplier of the application that the
   * library depends on. However long that blocks, it holds up nothing else. The threads exist only
   * while they have work, so there is nothing to close.
   */
  public static Context isolated(Vertx vertx, String threadName) {
    int size = VertxOptions.DEFAULT_WORKER_POOL_SIZE;
    ThreadPoolExecutor threads =
        new ThreadPoolExecutor(
            size,
            size,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> {
              Thread thread = new Thread(task, threadName);
              thread.setDaemon(true);
              return thread;
            });
    threads.allowCoreThreadTimeOut(true);
    VertxInternal owner = (VertxInternal) vertx;
    return owner
        .contextBuilder()
        .withClassLoader(Thread.currentThread().getContextClassLoader())
        .withWorkerPool(new WorkerPool(threads, null))
        .build();
  }
}
