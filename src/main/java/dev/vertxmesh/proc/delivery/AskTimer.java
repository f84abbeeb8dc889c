package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Context;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/** One timer for all asks of a proc, which is set to the earliest deadline that it was given. */
final class AskTimer {

  private static final long NEVER = Long.MAX_VALUE;

  /** The pause after a sweep, in multiples of its duration, which grows with the open asks. */
  private static final int PAUSE_FACTOR = 20;

  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final Context context;
  private final LongConsumer sweep;
  private final long origin = System.nanoTime();

  /** In nanoseconds since {@link #origin}, like {@link #pausedUntil}. */
  private final AtomicLong due = new AtomicLong(NEVER);

  private long pausedUntil;
  private long timer = Scheduler.NO_TIMER;

  /** {@code sweep} gets the time, and must {@link #watch} the deadlines that remain. */
  AskTimer(Context context, LongConsumer sweep) {
    this.context = context;
    this.sweep = sweep;
  }

  /** Sweeps at that {@link System#nanoTime}, or earlier. Thread-safe. */
  void watch(long deadlineNanos) {
    long time = deadlineNanos - origin;
    if (time < due.get() && time < due.getAndAccumulate(time, Math::min)) {
      context.runOnContext(turn -> schedule());
    }
  }

  /** Forgets all deadlines. */
  void cancel() {
    due.set(NEVER);
    context.owner().cancelTimer(timer);
  }

  private void schedule() {
    context.owner().cancelTimer(timer);
    if (due.get() != NEVER) {
      long nanos = Math.max(0, Math.max(due.get(), pausedUntil) - (System.nanoTime() - origin));
      timer = context.owner().setTimer(TimeUnit.NANOSECONDS.toMillis(nanos) + 1, fired -> fire());
    }
  }

  private void fire() {
    due.set(NEVER);
    long begin = System.nanoTime();
    sweep.accept(begin);
    long end = System.nanoTime();
    pausedUntil = end - origin + Math.min(MAX_PAUSE_NANOS, PAUSE_FACTOR * (end - begin));
  }
}
