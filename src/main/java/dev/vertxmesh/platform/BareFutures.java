package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.impl.EventLoopExecutor;
import io.vertx.core.impl.VertxImpl;
import io.vertx.core.impl.WorkerExecutor;
import io.vertx.core.impl.WorkerTaskQueue;
import io.vertx.core.impl.future.FutureBase;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.WorkerPool;

/**
 * Receives the exceptions in callbacks of futures that have no context, such as {@code Future.all}.
 * Vert.x discards them, unless their thread has a handler. Vert.x 5.0 throws them to whoever has
 * completed the future.
 */
public final class BareFutures {

  private BareFutures() {}

  /** Sets the handler of a thread; null removes it. */
  public static void setHandler(Thread thread, Handler<Throwable> handler) {
    FutureBase.exceptionHandler(thread, handler);
  }

  /** A copy of a context of virtual threads, for which a builder would ignore {@code pool}. */
  static Context withPool(ContextInternal context, WorkerPool pool) {
    return ((VertxImpl) context.owner())
        .createContext(
            context.threadingModel(),
            (EventLoopExecutor) context.eventLoop(),
            new WorkerExecutor(pool, new WorkerTaskQueue()),
            pool,
            context.closeFuture(),
            context.deploymentID(),
            context.classLoader());
  }
}
