package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.eventbus.ReplyException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;

/** A process with one event loop, which can freeze and exit. */
final class Jvm implements Scheduler {

  final Context main;

  /** A thread of its own, which keeps running while the event loop is blocked. */
  final Context thread;

  private final Timeline timeline;
  private final String name;
  private final Map<Long, Timer> timers = new HashMap<>();
  private final List<Timeline.Task> overdue = new ArrayList<>();
  private final List<Timeline.Task> queued = new ArrayList<>();
  private int blockers;
  private boolean alive = true;
  private long frozenUntil = Integer.MIN_VALUE;

  /** When its latest message arrives; a connection keeps the order of messages. */
  long lastArrival;

  /** What its monotonic clock shows when the timeline begins, in milliseconds. */
  long monotonicOrigin;

  /** What its wall clock shows when the timeline begins. A change is a step of that clock. */
  long wallOrigin;

  private record Timer(Context owner, Timeline.Task task) {}

  Jvm(Timeline timeline, String name) {
    this.timeline = timeline;
    this.name = name;
    this.main = new Context(timeline, this);
    this.thread = new Context(timeline, this);
  }

  /** The current context if it belongs to this JVM, else the main one. */
  Context context() {
    return timeline.current().jvm == this ? timeline.current() : main;
  }

  boolean isAlive() {
    return alive;
  }

  boolean isResponsive() {
    return alive && timeline.now() >= frozenUntil;
  }

  boolean isBlocked() {
    return blockers > 0;
  }

  /** When its latest freeze is over, or was. */
  long resumesAt() {
    return frozenUntil;
  }

  void exit() {
    alive = false;
  }

  void freeze(Duration time) {
    frozenUntil = Math.max(frozenUntil, timeline.now() + time.toMillis());
    timeline.after(time, this::resume);
  }

  /** Ends a freeze early. */
  void thaw() {
    frozenUntil = Math.min(frozenUntil, timeline.now());
    resume();
  }

  private void resume() {
    if (isResponsive()) {
      overdue.forEach(timeline::resume);
      overdue.clear();
    }
  }

  /** Blocks the event loop. Hazelcast does not notice that. */
  void block(Duration time) {
    blockers++;
    timeline.after(
        time,
        () -> {
          if (--blockers == 0) {
            queued.forEach(timeline::resume);
            queued.clear();
          }
        });
  }

  /** Whether {@code task} can run now; if not, it runs when this JVM resumes. */
  boolean admit(Timeline.Task task) {
    if (blockers > 0 && task.context != thread) {
      queued.add(task);
      return false;
    }
    boolean runs = isResponsive() && overdue.isEmpty();
    if (!runs && alive) {
      overdue.add(task);
    }
    return runs;
  }

  /** Fails the run if {@code failure} is a programming error, not a rejection or a timeout. */
  void requireExpected(Throwable failure) {
    boolean expected =
        failure instanceof RequestRejectedException
            || failure instanceof IllegalArgumentException
            || failure instanceof ReplyException
            || failure instanceof TimeoutException
            || failure.getStackTrace().length == 0;
    if (!expected) {
      timeline.fail(Violation.escaped(failure));
    }
  }

  @Override
  public Duration now() {
    return Duration.ofMillis(monotonicOrigin + timeline.now());
  }

  @Override
  public long epochMillis() {
    return wallOrigin + timeline.now();
  }

  Instant instant() {
    return Instant.ofEpochMilli(epochMillis());
  }

  @Override
  public long after(Duration delay, Runnable task) {
    Context owner = context();
    long[] id = {NO_TIMER};
    Timeline.Task timer =
        timeline.schedule(
            owner,
            Math.max(1, delay.toMillis()),
            () -> {
              timers.remove(id[0]);
              task.run();
            });
    id[0] = timer.id;
    timers.put(timer.id, new Timer(owner, timer));
    return timer.id;
  }

  @Override
  public void cancel(long id) {
    Timer timer = timers.remove(id);
    if (timer != null) {
      timer.task().cancel();
    }
  }

  void cancelTimers(Context owner) {
    timers.values().stream()
        .filter(timer -> timer.owner() == owner)
        .toList()
        .forEach(timer -> cancel(timer.task().id));
  }

  @Override
  public void execute(Runnable task) {
    context().execute(task);
  }

  @Override
  public Executor currentExecutor() {
    return context()::execute;
  }

  @Override
  public Runnable every(Duration interval, Runnable task) {
    PeriodicTask rounds = new PeriodicTask(this, () -> interval, (due, now) -> task.run());
    rounds.start();
    return rounds::stop;
  }

  @Override
  public double jitter() {
    return timeline.random.nextDouble(-1, 1);
  }

  @Override
  public String toString() {
    return name;
  }
}
