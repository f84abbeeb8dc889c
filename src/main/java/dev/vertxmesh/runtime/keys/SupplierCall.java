package dev.vertxmesh.runtime.keys;

import io.vertx.core.Future;
import java.util.Objects;
import java.util.function.Supplier;

/** One call of an application's supplier, which another thread can interrupt. */
final class SupplierCall {

  /** The thread that is in the supplier, or null. Guarded by this. */
  private Thread thread;

  private boolean interrupted;

  /** Calls the supplier on this thread, unless the call was interrupted before. Never throws. */
  <T> Future<T> run(Supplier<Future<T>> supplier) {
    if (!enter()) {
      return Future.failedFuture("no worker thread was free");
    }
    try {
      return Objects.requireNonNull(
          supplier.get(), "the supplier has returned null; it must return a Future");
    } catch (Throwable thrown) {
      return Future.failedFuture(thrown);
    } finally {
      leave();
    }
  }

  private synchronized boolean enter() {
    thread = interrupted ? null : Thread.currentThread();
    return !interrupted;
  }

  private synchronized void leave() {
    thread = null;
    if (interrupted) {
      // The next task of the thread must not be interrupted too.
      Thread.interrupted();
    }
  }

  synchronized void interrupt() {
    interrupted = true;
    if (thread != null) {
      thread.interrupt();
    }
  }
}
