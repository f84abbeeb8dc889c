package dev.vertxmesh.proc.intercept;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.lang.Thread.UncaughtExceptionHandler;

/**
 * Reports to an actor's context the exceptions that a library passes to the uncaught-exception
 * handler of the current thread, as RxJava and Kotlin's coroutines do. The previous handler is
 * still called.
 */
final class UncaughtExceptions implements UncaughtExceptionHandler {

  /**
   * Whether this thread is already inside a handler. Handlers call each other, and only the
   * outermost reports.
   */
  private static final ThreadLocal<Boolean> NESTED = ThreadLocal.withInitial(() -> false);

  /** Null if the JVM had no default handler. */
  private final UncaughtExceptionHandler previous;

  private UncaughtExceptions(UncaughtExceptionHandler previous) {
    this.previous = previous;
  }

  /**
   * Covers the current event loop with a handler of its own. Worker and virtual threads come and
   * go, so they depend on the default handler of the JVM.
   */
  static void install() {
    Thread thread = Thread.currentThread();
    if (Context.isOnEventLoopThread()
        && !(thread.getUncaughtExceptionHandler() instanceof UncaughtExceptions)) {
      thread.setUncaughtExceptionHandler(
          new UncaughtExceptions(thread.getUncaughtExceptionHandler()));
    }
    UncaughtExceptionHandler ofJvm = Thread.getDefaultUncaughtExceptionHandler();
    if (!(ofJvm instanceof UncaughtExceptions)) {
      Thread.setDefaultUncaughtExceptionHandler(new UncaughtExceptions(ofJvm));
    }
  }

  @Override
  public void uncaughtException(Thread thread, Throwable failure) {
    boolean nested = NESTED.get();
    boolean inActor = Caller.current().isPresent();
    NESTED.set(true);
    try {
      if (inActor && !nested) {
        SupervisedVertx.report(Vertx.currentContext(), failure);
      }
      if (previous != null) {
        previous.uncaughtException(thread, failure);
      } else if (!inActor) {
        // This is what the JVM prints when it has no handler.
        System.err.print("Exception in thread \"" + thread.getName() + "\" ");
        failure.printStackTrace(System.err);
      }
    } finally {
      NESTED.set(nested);
    }
  }
}
