package dev.vertxmesh.runtime;

import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** Timeouts for futures, and the division of a stop's deadline among its stages. */
public final class Deadlines {
  private static final int ANSWER_RESERVE_DIVISOR = 4;
  private static final int AGENT_RESERVE_DIVISOR = 8;
  private static final Duration JVM_EXIT_TIME = Duration.ofSeconds(10);

  /** What Kubernetes grants a pod by default. */
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(30);

  private Deadlines() {}

  /**
   * The part of an application's shutdown that is {@code seconds} of the default 30. The whole
   * grows with the stop timeout and with the cleanup timeout.
   */
  public static Duration ofShutdown(Settings settings, long seconds) {
    Duration whole =
        Collections.max(
            List.of(
                GRACE_PERIOD,
                settings.get(MeshSettings.ACTOR_STOP_TIMEOUT).multipliedBy(3),
                settings.get(MeshSettings.CLEANUP_TIMEOUT)));
    return whole.dividedBy(GRACE_PERIOD.toSeconds()).multipliedBy(seconds);
  }

  /** The cleanup timeout if it is set, which then limits each wait of a shutdown for verticles. */
  public static Optional<Duration> cleanupLimit(Settings settings) {
    return Optional.of(MeshSettings.CLEANUP_TIMEOUT)
        .filter(setting -> settings.explicit().containsKey(setting.name()))
        .map(settings::get);
  }

  /** The name of the setting that gives a handover more time. */
  public static String handoverSetting(Settings settings) {
    return cleanupLimit(settings).isPresent()
        ? MeshSettings.CLEANUP_TIMEOUT.name()
        : MeshSettings.ACTOR_STOP_TIMEOUT.name();
  }

  /**
   * Returns the result of {@code future}, or a {@link TimeoutException} after {@code limit}. The
   * result has no context, so its handlers run even if {@code vertx} is closed meanwhile.
   */
  public static <T> Future<T> within(Vertx vertx, Duration limit, String what, Future<T> future) {
    if (future.isComplete()) {
      return future.succeeded()
          ? Future.succeededFuture(future.result())
          : Future.failedFuture(future.cause());
    }
    return Scheduler.of(vertx).within(limit, what, future);
  }

  /**
   * Stops {@code parts} one after another, the last one first. Those that are left after {@code
   * limit} stop together. Never fails.
   */
  public static <T> Future<?> stopInReverse(
      Scheduler scheduler, Duration limit, List<T> parts, Function<T, Future<?>> stop) {
    Promise<Void> overdue = Promise.promise();
    long timer = scheduler.after(limit, overdue::complete);
    Executor context = scheduler.currentExecutor();
    List<Future<?>> stops = new ArrayList<>();
    Future<?> previous = Future.succeededFuture();
    for (int index = parts.size() - 1; index >= 0; index--) {
      T part = parts.get(index);
      previous =
          Future.any(previous, overdue.future())
              .transform(
                  due -> {
                    Promise<Void> turn = Promise.promise();
                    Future<?> stopped = turn.future().compose(begun -> stop.apply(part));
                    context.execute(turn::complete);
                    return stopped.otherwiseEmpty();
                  });
      stops.add(previous);
    }
    return Future.join(stops).andThen(done -> scheduler.cancel(timer));
  }

  /**
   * The part of its deadline in which an actor may answer pending asks; the rest is for its stop().
   */
  public static Duration forAnswers(Duration deadline) {
    return minusFraction(ANSWER_RESERVE_DIVISOR, deadline);
  }

  /** The deadline to pass to the next level down. The rest is reserved for forced termination. */
  public static Duration forNextLevel(Duration deadline) {
    return minusFraction(AGENT_RESERVE_DIVISOR, deadline);
  }

  /**
   * Returns a stop deadline that leaves {@code time} for pending requests, and enough time for the
   * JVM to exit.
   */
  public static Duration stopDeadlineFor(Duration time) {
    Duration shared =
        time.multipliedBy(ANSWER_RESERVE_DIVISOR * AGENT_RESERVE_DIVISOR)
            .dividedBy((ANSWER_RESERVE_DIVISOR - 1) * (AGENT_RESERVE_DIVISOR - 1));
    return Collections.max(List.of(shared, time.plus(JVM_EXIT_TIME)));
  }

  /**
   * How long a replica of a service may spend on pending requests during a stop with the given
   * deadline. This is its own stop timeout, or the longer timeout from which the deadline was
   * derived {@linkplain #stopDeadlineFor for a later version}.
   */
  public static Duration forRequests(Duration stopTimeout, Duration deadline) {
    Duration derived =
        Collections.min(List.of(forAnswers(forNextLevel(deadline)), deadline.minus(JVM_EXIT_TIME)));
    return Collections.max(List.of(Collections.min(List.of(stopTimeout, deadline)), derived));
  }

  private static Duration minusFraction(int parts, Duration deadline) {
    return deadline.minus(deadline.dividedBy(parts));
  }
}
