package dev.vertxmesh.platform;

import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.internal.ContextInternal;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;

/** The private state of what {@code setTimer} and {@code setPeriodic} have scheduled. */
public final class Timers {

  private static final Class<?> TIMER =
      PrivateMembers.type("io.vertx.core.impl.VertxImpl$InternalTimerHandler");

  private static final VarHandle ID = PrivateMembers.handle(TIMER, "id");
  private static final VarHandle CONTEXT = PrivateMembers.handle(TIMER, "context");
  private static final VarHandle PERIODIC = PrivateMembers.handle(TIMER, "periodic");
  private static final VarHandle TASK = PrivateMembers.handle(TIMER, "handler");
  private static final Field WRITABLE_TASK = PrivateMembers.field(TIMER, "handler");

  private Timers() {}

  /**
   * Makes a timer check {@code mayFire} whenever it is due. Ignores a close hook that is not a
   * timer.
   */
  public static void guard(Closeable hook, BooleanSupplier mayFire) {
    if (TIMER.isInstance(hook)) {
      PrivateMembers.write(
          WRITABLE_TASK, hook, new Guarded((Handler<Long>) TASK.get(hook), mayFire));
    }
  }

  public static boolean isPeriodic(Closeable hook) {
    return TIMER.isInstance(hook) && (boolean) PERIODIC.get(hook);
  }

  /** The timers that {@code context} has now. */
  public static List<Wait> allOf(Context context) {
    return CloseHooks.of(context).stream().flatMap(hook -> of(hook).stream()).toList();
  }

  /** The timer that a close hook cancels, if any. */
  public static Optional<Wait> of(Closeable hook) {
    return TIMER.isInstance(hook) ? Optional.of(new Scheduled(hook)) : Optional.empty();
  }

  /** The timer or the reply that an event loop's task stands for, if its verticle is undeployed. */
  static Optional<Wait> ofUndeployed(Object task) {
    return TIMER.isInstance(task)
            && (Object) CONTEXT.get(task) instanceof ContextInternal context
            && context.deploymentID() != null
            && context.closeFuture().isClosed()
        ? PendingReply.of(TASK.get(task)).or(() -> of((Closeable) task))
        : Optional.empty();
  }

  private record Guarded(Handler<Long> task, BooleanSupplier mayFire) implements Handler<Long> {
    @Override
    public void handle(Long id) {
      if (mayFire.getAsBoolean()) {
        task.handle(id);
      }
    }
  }

  private record Scheduled(Closeable timer) implements Wait {
    @Override
    public Context context() {
      return (Context) CONTEXT.get(timer);
    }

    @Override
    public Object continuation() {
      Object task = TASK.get(timer);
      return task instanceof Guarded guarded ? guarded.task() : task;
    }

    @Override
    public boolean cancel() {
      try {
        return context().owner().cancelTimer((long) ID.get(timer));
      } catch (NullPointerException notScheduledYet) {
        // Another thread is still creating the timer. Vert.x has already kept it from firing.
        return true;
      }
    }

    @Override
    public void fail(String reason) {
      Continuations.failPromises(continuation(), new CancellationException(reason));
    }
  }
}
