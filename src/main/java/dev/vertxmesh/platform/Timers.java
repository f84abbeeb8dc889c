package dev.vertxmesh.platform;

import io.netty.util.concurrent.ScheduledFuture;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.Timer;
import io.vertx.core.impl.TimerImpl;
import io.vertx.core.impl.VertxImpl;
import io.vertx.core.internal.ContextInternal;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Keeps the timers of a verticle from firing while it is still deployed. */
public final class Timers {

  private static final Class<?> HANDLER =
      Arrays.stream(VertxImpl.class.getDeclaredClasses())
          .filter(nested -> nested.getSimpleName().equals("InternalTimerHandler"))
          .findAny()
          .orElseThrow(() -> new LinkageError(VertxImpl.class.getName() + ".InternalTimerHandler"));

  private static final VarHandle TASK = PrivateMembers.handle(HANDLER, "handler");
  private static final Field WRITABLE_TASK = PrivateMembers.field(HANDLER, "handler");

  private Timers() {}

  /**
   * Makes a timer check {@code mayFire} whenever it is due. Ignores a close hook that is not a
   * timer.
   */
  public static void guard(Closeable hook, BooleanSupplier mayFire) {
    if (!HANDLER.isInstance(hook)) {
      return;
    }
    Handler<Long> task = (Handler<Long>) TASK.get(hook);
    Handler<Long> guarded =
        id -> {
          if (mayFire.getAsBoolean()) {
            task.handle(id);
          }
        };
    try {
      WRITABLE_TASK.set(hook, guarded);
    } catch (IllegalAccessException denied) {
      throw new IllegalStateException(
          "cannot fence timers: start this JVM with --enable-final-field-mutation=ALL-UNNAMED",
          denied);
    }
  }

  /** Cancels what {@code setTimer} and {@code setPeriodic} have scheduled on {@code context}. */
  public static void cancelAll(Context context) {
    for (Closeable hook : CloseHooks.of(context)) {
      if (HANDLER.isInstance(hook)) {
        hook.close((cancelled, failure) -> {});
      }
    }
  }

  /** As {@code Vertx.timer}, but it never completes if {@code mayFire} is false when it is due. */
  public static Timer conditional(
      Context context, long delay, TimeUnit unit, BooleanSupplier mayFire) {
    Objects.requireNonNull(unit, "unit");
    if (delay <= 0) {
      throw new IllegalArgumentException("Invalid timer delay: " + delay);
    }
    ContextInternal owner = (ContextInternal) context;
    ScheduledFuture<Void> due = owner.nettyEventLoop().schedule(() -> null, delay, unit);
    TimerImpl timer = new TimerImpl(owner, due);
    due.addListener(
        done -> {
          if (!due.isSuccess() || mayFire.getAsBoolean()) {
            timer.operationComplete(due);
          }
        });
    return timer;
  }
}
