package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.spi.context.storage.ContextLocal;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The duplicated contexts that Vert.x creates for each request, message and periodic tick. */
public final class Duplicates {

  /** Exists only in a Vertx that is created later, which {@link VertxStartHook} ensures. */
  static final ContextLocal<Object> UNIT = ContextLocal.registerLocal(Object.class);

  private static final ContextLocal<Object> CALL = ContextLocal.registerLocal(Object.class);

  private Duplicates() {}

  /** Whether {@code context}, which may be null, is a duplicate. */
  public static boolean isDuplicate(Context context) {
    return context != null && ((ContextInternal) context).isDuplicate();
  }

  /** Creates a duplicate of the context of a verticle. */
  public static Context of(Context context) {
    return ((ContextInternal) context).duplicate();
  }

  /** The data that a context shares neither with its original nor with other duplicates. */
  public static Map<Object, Object> locals(Context context) {
    return ContextInternal.LOCAL_MAP.get(context, () -> new ConcurrentHashMap<>(2));
  }

  /**
   * Returns what gives another duplicate the locals that interceptors and tracers have left on the
   * current one.
   */
  public static Consumer<Context> captureLocals() {
    Context source = Vertx.currentContext();
    Consumer<Context> all = none -> {};
    if (isDuplicate(source)) {
      for (ContextLocal<?> local : ((ContextInternal) source).owner().contextLocals()) {
        all = local == UNIT ? all : capture(local, source, all);
      }
    }
    return all;
  }

  private static <T> Consumer<Context> capture(
      ContextLocal<T> local, Context source, Consumer<Context> others) {
    T value = local.get(source);
    return value == null ? others : others.andThen(target -> local.put(target, value));
  }

  /**
   * Runs {@code work} on a duplicate of the current context. That loses its locals when the work
   * completes, because the timers and consumers that the work has created keep it.
   */
  public static Future<?> during(Supplier<Future<?>> work) {
    ContextInternal duplicate = ContextInternal.current().duplicate();
    ContextInternal previous = duplicate.beginDispatch();
    try {
      return work.get()
          .onComplete(
              done -> duplicate.owner().contextLocals().forEach(local -> local.remove(duplicate)));
    } finally {
      duplicate.endDispatch(previous);
    }
  }

  /** The unit of work of a duplicate, or null. */
  public static Object unitOf(Context context) {
    return hasSlot(context) ? UNIT.get(context) : locals(context).get(UNIT);
  }

  public static void setUnit(Context context, Object unit) {
    if (hasSlot(context)) {
      UNIT.put(context, unit);
    } else {
      locals(context).put(UNIT, unit);
    }
  }

  /** The call that a duplicate serves, or null. */
  public static Object callOf(Context context) {
    return hasSlot(context) ? CALL.get(context) : locals(context).get(CALL);
  }

  public static void setCall(Context context, Object call) {
    if (hasSlot(context)) {
      CALL.put(context, call);
    } else {
      locals(context).put(CALL, call);
    }
  }

  /** A fat jar may have dropped the hook. */
  private static boolean hasSlot(Context context) {
    return ((ContextInternal) context).owner().contextLocals().contains(CALL);
  }
}
