package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.registry.Members;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;

/**
 * Repeats a task, one run at a time. Runs are frequent after a change, while hosts start and
 * Hazelcast migrates its data, and then slow down to an interval.
 */
final class Sweeps {

  private static final Duration FIRST_PAUSE = Duration.ofMillis(250);
  private static final Duration SHORT_PAUSE = Duration.ofSeconds(1);

  private static final Duration SPACING_PER_MEMBER = Duration.ofMillis(10);
  private static final int REST_PER_RUN = 10;

  private final Scheduler scheduler;
  private final Duration interval;
  private final Supplier<Future<?>> task;
  private Future<?> running = Future.succeededFuture();
  private Duration pause = FIRST_PAUSE;
  private Duration spacing = Duration.ZERO;
  private Duration notBefore;
  private Duration begunAt;
  private long timer = Scheduler.NO_TIMER;
  private boolean started;
  private boolean stopped;
  private boolean again;

  Sweeps(Scheduler scheduler, Duration interval, Supplier<Future<?>> task) {
    this.scheduler = scheduler;
    this.interval = interval;
    this.task = task;
    this.notBefore = scheduler.now();
  }

  /** Starts the task, and returns the future of its first run. */
  Future<?> start() {
    started = true;
    runNow();
    return running;
  }

  /** Stops repeating the task, and returns the future of its last run. */
  Future<?> stop() {
    stopped = true;
    scheduler.cancel(timer);
    return running;
  }

  /** Runs the task now, or as soon as the current run has completed. */
  void runNow() {
    pause = FIRST_PAUSE;
    run();
  }

  /**
   * Sets the minimum time between runs from the size of the cluster. A large cluster needs one,
   * because every host runs the task after each change.
   */
  void onMembers(int count) {
    spacing =
        count > Members.SMALL_CLUSTER ? SPACING_PER_MEMBER.multipliedBy(count) : Duration.ZERO;
  }

  /** Delays the next run in proportion to the time of this one, unless a change calls for it. */
  void backOff() {
    Duration rest = scheduler.now().minus(begunAt).multipliedBy(REST_PER_RUN);
    if (!again && rest.compareTo(pause) > 0) {
      pause = Collections.min(List.of(rest, interval));
    }
  }

  /** Limits the delay before the next run. */
  void runSoon() {
    pause = Collections.min(List.of(pause, SHORT_PAUSE));
  }

  private void run() {
    again = !running.isComplete();
    if (again || !started || stopped) {
      return;
    }
    scheduler.cancel(timer);
    Duration now = scheduler.now();
    if (now.compareTo(notBefore) < 0) {
      timer = scheduler.after(notBefore.minus(now), this::run);
      return;
    }
    begunAt = now;
    notBefore = now.plus(spacing);
    Promise<Void> run = Promise.promise();
    running = run.future();
    Future.succeededFuture()
        .compose(begun -> task.get())
        .onComplete(
            done -> {
              if (!stopped) {
                timer = scheduler.after(again ? Duration.ZERO : pause, this::run);
                pause = Collections.min(List.of(pause.multipliedBy(2), interval));
              }
              run.complete();
            });
  }
}
