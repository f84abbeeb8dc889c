package dev.vertxmesh.platform;

import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;

/** The private state of what {@code setTimer} and {@code setPeriodic} have scheduled. */
public final class Timers {

  private static final VarHandle CONTEXT =
      PrivateMembers.field("io.vertx.core.impl.VertxImpl$InternalTimerHandler", "context");
  private static final Class<?> TIMER = PrivateMembers.ownerOf(CONTEXT);
  private static final VarHandle PERIODIC = PrivateMembers.field(TIMER, "periodic");
  private static final VarHandle TASK = PrivateMembers.field(TIMER, "handler");

  private Timers() {}

  public static boolean isPeriodic(Closeable hook) {
    return TIMER.isInstance(hook) && (boolean) PERIODIC.get(hook);
  }

  /** The timer that a close hook cancels, if any. */
  public static Optional<Wait> of(Closeable hook) {
    return TIMER.isInstance(hook) ? Optional.of(new Scheduled(hook)) : Optional.empty();
  }

  /** The timer or the reply that an event loop's task stands for, if its verticle is undeployed. */
  static Optional<Wait> ofUndeployed(Object task) {
    return contextOf(task) instanceof ContextInternal context
            && context.deploymentID() != null
            && context.closeFuture().isClosed()
        ? Optional.of(PendingReply.orTimer(TASK.get(task), new Scheduled((Closeable) task)))
        : Optional.empty();
  }

  /** Null unless an event loop's task is a timer. */
  static Context contextOf(Object task) {
    return TIMER.isInstance(task) ? (Context) CONTEXT.get(task) : null;
  }

  /** Whether a close hook or an event loop's task is one of the {@link ClientTimers}. */
  static boolean isOfClient(Object timer) {
    return TIMER.isInstance(timer)
        && !(boolean) PERIODIC.get(timer)
        && ClientTimers.includes(TASK.get(timer));
  }

  /** A task like {@code timer}, which asks {@code mayFire} on its context whenever it is due. */
  static Runnable guarded(Object timer, BooleanSupplier mayFire) {
    ContextInternal context = (ContextInternal) contextOf(timer);
    Handler<?> fire = (Handler<?>) timer;
    Handler<Void> guarded =
        due -> {
          if (mayFire.getAsBoolean()) {
            fire.handle(null);
          }
        };
    return (boolean) PERIODIC.get(timer)
        ? () -> context.duplicate().emit(guarded)
        : () -> context.emit(guarded);
  }

  private record Scheduled(Closeable timer) implements Wait {
    @Override
    public Context context() {
      return (Context) CONTEXT.get(timer);
    }

    @Override
    public Object continuation() {
      return TASK.get(timer);
    }

    @Override
    public boolean cancel() {
      Contexts.cancelTimer(timer);
      return true;
    }

    /** Fails the promises of a one-shot timer, as in {@code id -> promise.complete()}. */
    @Override
    public void fail(String reason) {
      if (!isPeriodic(timer)) {
        failPromisesOf(continuation(), reason);
      }
    }
  }

  /**
   * A client's retry has its promise in a further handler. Other callbacks are not searched,
   * because they may be shared, or their promises may be completed by work that continues.
   */
  private static void failPromisesOf(Object handler, String reason) {
    Class<?> type = handler.getClass();
    if (!(type.isSynthetic() || type.isAnonymousClass())) {
      return;
    }
    for (Field captured : type.getDeclaredFields()) {
      Object value =
          Modifier.isStatic(captured.getModifiers())
              ? null
              : PrivateMembers.read(captured, handler);
      if (value instanceof Promise<?> promise
          && Promise.class.isAssignableFrom(captured.getType())) {
        promise.tryFail(new CancellationException(reason));
      } else if (value instanceof Handler<?> && ClientTimers.isRetry(type)) {
        failPromisesOf(value, reason);
      }
    }
  }
}
