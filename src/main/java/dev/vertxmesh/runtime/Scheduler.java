package dev.vertxmesh.runtime;

import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The clock, the timers and the randomness of one event loop. A simulation replaces it to run the
 * shipped classes on virtual time.
 */
public interface Scheduler extends Ticker {

  /** An id that no timer has; cancelling it has no effect. */
  long NO_TIMER = -1;

  /** Schedules on the Vert.x context of each caller. */
  static Scheduler of(Vertx vertx) {
    return of(vertx, Ticker.system());
  }

  /** Schedules on the Vert.x context of each caller, and reads the time from {@code ticker}. */
  static Scheduler of(Vertx vertx, Ticker ticker) {
    return new VertxScheduler(vertx, ticker);
  }

  /** Runs {@code task} once after {@code delay}, and returns the id of the timer. */
  long after(Duration delay, Runnable task);

  /** The time of day in milliseconds, on which epochs are based. It must not measure durations. */
  default long epochMillis() {
    return System.currentTimeMillis();
  }

  /** Completes after {@code delay}. */
  default Future<Void> delay(Duration delay) {
    return Future.future(due -> after(delay, due::complete));
  }

  /**
   * The delay until the next round of a task with that interval. It may differ by a few percent, so
   * that the rounds of many tasks share one wake-up; the mean stays {@code interval}.
   */
  default Duration coalesced(Duration interval) {
    return interval;
  }

  void cancel(long timer);

  /** Runs {@code task} after the tasks that are already queued. */
  void execute(Runnable task);

  /** Queues tasks on the context that is current now, from any thread. */
  Executor currentExecutor();

  /**
   * Runs {@code task} repeatedly. Tasks with the same interval may share one timer.
   *
   * @return cancels the repetition
   */
  Runnable every(Duration interval, Runnable task);

  /** Returns a random number between -1 and 1. */
  double jitter();

  /** The result of {@code future}, or a {@link TimeoutException} that names {@code what}. */
  default <T> Future<T> within(Duration limit, String what, Future<T> future) {
    Promise<T> result = Promise.promise();
    long timer =
        after(
            limit,
            () ->
                result.tryFail(
                    new TimeoutException(what + " took longer than " + limit.toMillis() + " ms")));
    future.onComplete(done -> cancel(timer)).onComplete(result::tryComplete, result::tryFail);
    return result.future();
  }

  /** Repeats {@code attempt} until its outcome is final; returns the last one after the limit. */
  default <T> Future<T> poll(
      Supplier<Future<T>> attempt,
      Predicate<AsyncResult<T>> isFinal,
      Duration limit,
      Supplier<Future<Void>> pause) {
    Duration end = now().plus(limit);
    Predicate<AsyncResult<T>> isLast = done -> isFinal.test(done) || now().compareTo(end) >= 0;
    return Future.future(result -> poll(Future.succeededFuture(), attempt, isLast, pause, result));
  }

  private static <T> void poll(
      Future<Void> due,
      Supplier<Future<T>> attempt,
      Predicate<AsyncResult<T>> isLast,
      Supplier<Future<Void>> pause,
      Promise<T> result) {
    due.compose(begun -> attempt.get())
        .onComplete(
            outcome -> {
              if (due.failed() || isLast.test(outcome)) {
                result.handle(outcome);
              } else {
                poll(pause.get(), attempt, isLast, pause, result);
              }
            });
  }

  /** Runs {@code task} on {@code loop}, and completes on {@code caller}. */
  static <T> Future<T> call(Executor loop, Executor caller, Supplier<Future<T>> task) {
    Promise<T> result = Promise.promise();
    loop.execute(
        () ->
            Future.succeededFuture()
                .compose(begun -> task.get())
                .onComplete(done -> caller.execute(() -> result.handle(done))));
    return result.future();
  }
}
