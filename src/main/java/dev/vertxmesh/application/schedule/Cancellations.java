package dev.vertxmesh.application.schedule;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Function;

/**
 * Holds the future behind {@code JobRun.cancelled}. It cannot be a component of that record,
 * because programs match the record with patterns, and map it to JSON. Thread-safe.
 */
public final class Cancellations {

  /** The runs that have neither finished nor been cancelled. */
  private static final IdentityHashMap<Object, Future<Void>> OPEN = new IdentityHashMap<>();

  /** The cancelled runs, for as long as their work can still ask. */
  private static final Set<Object> CANCELLED = Collections.newSetFromMap(new WeakHashMap<>());

  private Cancellations() {}

  /** Calls the job with a run that is cancelled when {@code cancellation} succeeds. */
  public static <R> Future<?> call(
      Function<R, ? extends Future<?>> job, R run, Future<Void> cancellation) {
    onOpened(run, cancellation);
    cancellation.onSuccess(cancelled -> onCancelled(run));
    Future<?> result = null;
    try {
      result = job.apply(run);
      return result;
    } finally {
      if (result == null) {
        onFinished(run);
      } else {
        result.onComplete(done -> onFinished(run));
      }
    }
  }

  public static synchronized Future<Void> of(Object run) {
    if (OPEN.containsKey(run)) {
      return OPEN.get(run);
    }
    return CANCELLED.contains(run) ? Future.succeededFuture() : Promise.<Void>promise().future();
  }

  private static synchronized void onOpened(Object run, Future<Void> cancellation) {
    OPEN.put(run, cancellation);
  }

  private static synchronized void onCancelled(Object run) {
    OPEN.remove(run);
    CANCELLED.add(run);
  }

  private static synchronized void onFinished(Object run) {
    OPEN.remove(run);
  }
}
