package dev.vertxmesh.platform;

import io.netty.util.concurrent.ScheduledFuture;
import io.vertx.core.Context;
import io.vertx.core.Timer;
import io.vertx.core.impl.TimerImpl;
import io.vertx.core.internal.ContextInternal;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** A result of {@code Vertx.timer} that completes only when {@link #fire} is called. */
public final class FutureTimer implements Wait {

  private final TimerImpl timer;
  private final ScheduledFuture<?> due;
  private final AtomicBoolean pending = new AtomicBoolean(true);

  /** Takes over a timer that does not listen to {@code due}. */
  FutureTimer(TimerImpl timer, ScheduledFuture<?> due) {
    this.timer = timer;
    this.due = due;
  }

  public static FutureTimer create(Context context, long delay, TimeUnit unit) {
    Objects.requireNonNull(unit, "unit");
    if (delay <= 0) {
      throw new IllegalArgumentException("Invalid timer delay: " + delay);
    }
    ContextInternal owner = (ContextInternal) context;
    ScheduledFuture<Void> due = owner.nettyEventLoop().schedule(() -> null, delay, unit);
    return new FutureTimer(new TimerImpl(owner, due), due);
  }

  /** Runs {@code task} on the event loop when the timer is due or cancelled. */
  public void onDue(Runnable task) {
    due.addListener(done -> task.run());
  }

  /** Completes a timer that is due, as Vert.x would. */
  public void fire() {
    if (!pending.getAndSet(false)) {
      return;
    }
    if (due.isSuccess()) {
      timer.tryComplete(null);
    } else {
      timer.tryFail(due.cause());
    }
  }

  @Override
  public Context context() {
    return timer.context();
  }

  @Override
  public Timer continuation() {
    return timer;
  }

  @Override
  public boolean cancel() {
    boolean wasPending = pending.getAndSet(false);
    due.cancel(false);
    return wasPending;
  }

  @Override
  public void fail(String reason) {
    timer.tryFail(new CancellationException(reason));
  }
}
