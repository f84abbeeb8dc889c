package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.BareFutures;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Stacks;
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
   * Gives the event loop of the current context a handler of its own. The threads of {@code
   * executeBlocking} depend on the default handler of the JVM.
   */
  static void install(Context current) {
    Thread thread = Thread.currentThread();
    if (current.isEventLoopContext() && cover(thread) && Capability.FUTURES.isAvailable()) {
      BareFutures.setHandler(thread, UncaughtExceptions::onCallbackException);
      Contexts.eventLoopOf(current)
          .terminationFuture()
          .addListener(done -> BareFutures.setHandler(thread, null));
    }
    UncaughtExceptionHandler ofJvm = Thread.getDefaultUncaughtExceptionHandler();
    if (!(ofJvm instanceof UncaughtExceptions)) {
      Thread.setDefaultUncaughtExceptionHandler(new UncaughtExceptions(ofJvm));
    }
  }

  /** Runs the tasks of a worker or of a virtual thread with the same handlers. */
  static void runCovered(Runnable tasks) {
    Thread thread = Thread.currentThread();
    cover(thread);
    if (!Capability.FUTURES.isAvailable()) {
      tasks.run();
      return;
    }
    BareFutures.setHandler(thread, UncaughtExceptions::onCallbackException);
    try {
      tasks.run();
    } finally {
      BareFutures.setHandler(thread, null);
    }
  }

  /** Returns false if the thread was covered before. */
  private static boolean cover(Thread thread) {
    UncaughtExceptionHandler present = thread.getUncaughtExceptionHandler();
    if (present instanceof UncaughtExceptions) {
      return false;
    }
    thread.setUncaughtExceptionHandler(new UncaughtExceptions(present));
    return true;
  }

  /** Whether this thread is reporting an exception that a library has given up on. */
  static boolean isReporting() {
    return NESTED.get();
  }

  /** Reports what the callback of a future without a context has thrown. */
  private static void onCallbackException(Throwable failure) {
    if (Caller.current().isPresent() && !Stacks.isFromLibrary(failure)) {
      Contexts.reportException(Vertx.currentContext(), failure);
    }
  }

  @Override
  public void uncaughtException(Thread thread, Throwable failure) {
    boolean nested = NESTED.get();
    boolean inActor = Caller.current().isPresent();
    NESTED.set(true);
    try {
      if (inActor && !nested) {
        Contexts.reportException(Vertx.currentContext(), failure);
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
