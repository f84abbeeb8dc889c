package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.impl.WorkerExecutor;
import io.vertx.core.impl.future.FutureBase;
import io.vertx.core.internal.ContextInternal;
import java.lang.reflect.Field;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Installs exception handlers on each thread that runs the handlers of a context. */
public final class ThreadHandlers {

  /** Vert.x 5.0 has no such map, and throws to whoever has completed the future. */
  private static final Map<Thread, Handler<Throwable>> OF_FUTURES =
      PrivateMembers.optionalMethod(FutureBase.class, "exceptionHandler")
          .map(any -> PrivateMembers.handle(FutureBase.class, "uncaughtExceptionHandlers"))
          .map(field -> (Map<Thread, Handler<Throwable>>) field.get())
          .orElseGet(ConcurrentHashMap::new);

  private static final Field IN_THREAD = PrivateMembers.field(WorkerExecutor.class, "inThread");

  private ThreadHandlers() {}

  /**
   * Covers the threads of the current context.
   *
   * @param prepare is called at least once for each thread
   * @param ofFutures receives the exceptions in callbacks of futures that have no context, such as
   *     {@code Future.all}, which Vert.x would discard
   */
  public static void install(
      Context current, Consumer<Thread> prepare, Handler<Throwable> ofFutures) {
    if (((ContextInternal) current).executor() instanceof WorkerExecutor worker) {
      InWorker flag = new InWorker(prepare, ofFutures);
      flag.set(true);
      PrivateMembers.write(IN_THREAD, worker, flag);
      return;
    }
    Thread loop = Thread.currentThread();
    prepare.accept(loop);
    if (OF_FUTURES.putIfAbsent(loop, ofFutures) == null) {
      Contexts.eventLoopOf(current)
          .terminationFuture()
          .addListener(done -> OF_FUTURES.remove(loop));
    }
  }

  /** The flag that Vert.x sets while a worker or a virtual thread runs a task of one context. */
  private static final class InWorker extends ThreadLocal<Boolean> {

    private final Consumer<Thread> prepare;
    private final Handler<Throwable> ofFutures;

    InWorker(Consumer<Thread> prepare, Handler<Throwable> ofFutures) {
      this.prepare = prepare;
      this.ofFutures = ofFutures;
    }

    @Override
    public void set(Boolean running) {
      super.set(running);
      prepare.accept(Thread.currentThread());
      OF_FUTURES.putIfAbsent(Thread.currentThread(), ofFutures);
    }

    @Override
    public void remove() {
      super.remove();
      OF_FUTURES.remove(Thread.currentThread(), ofFutures);
    }
  }
}
