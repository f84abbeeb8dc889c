package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Duplicates;
import dev.vertxmesh.platform.FutureTimer;
import dev.vertxmesh.platform.Leases;
import dev.vertxmesh.platform.PendingReply;
import dev.vertxmesh.platform.Timers;
import dev.vertxmesh.platform.Wait;
import dev.vertxmesh.platform.WorkerBatches;
import dev.vertxmesh.proc.lifecycle.Lifecycle;
import dev.vertxmesh.protocol.Addresses;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Timer;
import io.vertx.core.eventbus.ReplyException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Fails the timers and replies that a terminated instance waits for, so that it releases what it
 * holds. Thread-safe.
 *
 * <p>A loop may ignore the failure, and wait again. So each unit of work, and each SQL connection
 * that it holds, gets only a few further failures. Its next wait never completes.
 */
final class Waits {

  private static final String REASON =
      "cancelled, because this instance of the verticle has terminated";
  private static final int FURTHER_FAILURES = 2;

  /** Stops a loop that takes a new connection after each failure. */
  private static final int FAILURES_WITH_CONNECTIONS = 1_000;

  /** Whether this thread runs the callbacks of a failed wait, as opposed to those of stop(). */
  private static final ThreadLocal<Boolean> FAILING = ThreadLocal.withInitial(() -> false);

  private final Lifecycle<?> lifecycle;
  private final BooleanSupplier gateIsOpen;
  private volatile boolean undeployed;
  private volatile boolean leftAlone;

  /**
   * The pending results of {@code Vertx.timer}; null until the first, to keep idle actors small.
   */
  private Set<FutureTimer> timers;

  /** The waits that found their context closed before {@link #onClosed} had run on its thread. */
  private List<Wait> late = List.of();

  Waits(Lifecycle<?> lifecycle, BooleanSupplier gateIsOpen) {
    this.lifecycle = lifecycle;
    this.gateIsOpen = gateIsOpen;
  }

  /** Lets all waits behave as on plain Vert.x from now on, because no successor needs anything. */
  void leaveAlone() {
    leftAlone = true;
  }

  boolean isLeftAlone() {
    return leftAlone;
  }

  /** Returns what takes over a timer that is created now. The timers of stop() may still fire. */
  Consumer<FutureTimer> newTimer() {
    boolean working = lifecycle.admitsWork();
    if (!leftAlone && (isOver() || (!working && FAILING.get()))) {
      return Waits::refuse;
    }
    return timer -> track(timer, () -> mayFire(working));
  }

  /** As {@link #newTimer} without the capability: the timer fails only when it is due. */
  Timer newPlainTimer(Context context, long delay, TimeUnit unit) {
    boolean working = lifecycle.admitsWork();
    return mayFire(false)
        ? Contexts.timer(context, delay, unit, () -> mayFire(working))
        : Contexts.timer(context, Long.MAX_VALUE, unit, () -> false);
  }

  /** Whether {@code await()} has thrown {@code failure} because its instance is stopping. */
  static boolean isInterruption(Throwable failure) {
    return failure instanceof InterruptedException
        || ((failure instanceof CancellationException || failure instanceof ReplyException)
            && REASON.equals(failure.getMessage()));
  }

  boolean mayFire(boolean createdAtWork) {
    return leftAlone || (!isOver() && (!createdAtWork || gateIsOpen.getAsBoolean()));
  }

  /** How many results of {@code Vertx.timer} are pending on {@code context} itself. */
  int timersOn(Context context) {
    return (int) pendingTimers().stream().filter(timer -> timer.context() == context).count();
  }

  private boolean isOver() {
    return undeployed || !lifecycle.awaitsStop();
  }

  private void track(FutureTimer timer, BooleanSupplier mayFire) {
    synchronized (this) {
      timers = timers == null ? new HashSet<>() : timers;
      timers.add(timer);
    }
    timer.onDue(
        () -> {
          synchronized (this) {
            timers.remove(timer);
          }
          if (mayFire.getAsBoolean()) {
            timer.fire();
          } else {
            cancel(timer);
          }
        });
    if (!mayFire.getAsBoolean()) {
      cancel(timer);
    }
  }

  /** Cancels all timers of an instance that has terminated. Its stop() may need the replies. */
  void onTerminated(List<Closeable> hooks) {
    if (!leftAlone) {
      hooks.stream().filter(Contexts::isTimer).forEach(Waits::cancelAndFail);
      pendingTimers().forEach(Waits::cancel);
    }
  }

  /** Fails what Vert.x discards when it runs the close hooks of the actor or of a child. */
  void onClosed(Collection<Closeable> hooks, boolean child) {
    if (leftAlone) {
      return;
    }
    if (!child) {
      markUndeployed().forEach(Waits::refuse);
      pendingTimers().forEach(Waits::cancel);
    }
    for (Closeable hook : hooks) {
      if (Contexts.isTimer(hook)) {
        cancelAndFail(hook);
      } else if (Capability.WAITS.isAvailable()) {
        PendingReply.of(hook).filter(Waits::isOfApplication).ifPresent(Waits::cancel);
      }
    }
  }

  private synchronized List<Wait> markUndeployed() {
    undeployed = true;
    List<Wait> waits = late;
    late = List.of();
    return waits;
  }

  /** Handles a {@code setTimer} or a request on a closed context, which Vert.x would let run. */
  void onWaitAfterClose(Wait wait) {
    if (!leftAlone
        && isOfApplication(wait)
        && (isOver() || (!lifecycle.admitsWork() && !keepUntilUndeployed(wait)))) {
      refuse(wait);
    }
  }

  private synchronized boolean keepUntilUndeployed(Wait wait) {
    if (undeployed) {
      return false;
    }
    late = late.isEmpty() ? new ArrayList<>() : late;
    return late.add(wait);
  }

  /** Vert.x and this library need their own timeouts and requests to clean up after an actor. */
  private static boolean isOfApplication(Wait wait) {
    if (wait instanceof PendingReply reply) {
      return !Addresses.isInternal(reply.address());
    }
    return !wait.continuation().getClass().getName().startsWith("io.vertx.") && !isOfMesh(wait);
  }

  private static boolean isOfMesh(Wait timer) {
    Class<?> handler = timer.continuation().getClass();
    return handler.getName().startsWith("dev.vertxmesh.")
        && handler.getProtectionDomain().equals(Waits.class.getProtectionDomain());
  }

  private synchronized List<FutureTimer> pendingTimers() {
    return timers == null ? List.of() : List.copyOf(timers);
  }

  private static void cancel(Wait wait) {
    if (wait.cancel()) {
      later(wait, () -> fail(wait));
    }
  }

  /** Also fails a timer that the gate or its own close hook has kept from firing just before. */
  private static void cancelAndFail(Closeable hook) {
    Contexts.cancelTimer(hook);
    if (Capability.WAITS.isAvailable()) {
      // Our own timers are deadlines of operations that continue, and that others may wait for.
      Timers.of(hook)
          .filter(timer -> !isOfMesh(timer))
          .ifPresent(timer -> later(timer, () -> fail(timer)));
    }
  }

  private static void refuse(Wait wait) {
    later(
        wait,
        () -> {
          if (!wait.cancel()) {
            return;
          }
          int refusals = countRefusal(wait, Waits.class);
          if (refusals <= FURTHER_FAILURES) {
            fail(wait);
          } else {
            WorkerBatches.afterEarlierTasks(() -> failOrAbandon(wait, refusals));
          }
        });
  }

  /** A unit may have begun many transactions, each of which needs a failure to roll back. */
  private static void failOrAbandon(Wait wait, int refusalsOfUnit) {
    if (refusalsOfUnit <= FAILURES_WITH_CONNECTIONS
        && Leases.heldBy(wait)
            .filter(connection -> countRefusal(wait, connection) <= FURTHER_FAILURES)
            .isPresent()) {
      later(wait, () -> fail(wait));
    } else {
      wait.abandon();
    }
  }

  private static int countRefusal(Wait wait, Object holder) {
    return (int)
        Duplicates.locals(wait.context()).merge(holder, 1, (count, one) -> (int) count + 1);
  }

  private static void fail(Wait wait) {
    FAILING.set(true);
    try {
      wait.fail(REASON);
    } finally {
      FAILING.remove();
    }
  }

  /** Runs {@code task} outside of any lock, and after the verticle has added its callbacks. */
  private static void later(Wait wait, Runnable task) {
    try {
      wait.context().runOnContext(turn -> task.run());
    } catch (RejectedExecutionException closed) {
      // Vert.x or the verticle's own worker pool is closed, so no callback can run.
    }
  }
}
