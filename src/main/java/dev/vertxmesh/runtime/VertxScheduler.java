package dev.vertxmesh.runtime;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;

/** Schedules tasks with the timers of Vert.x. */
record VertxScheduler(Vertx vertx, Ticker ticker) implements Scheduler {

  private static final Duration COALESCED_FROM = Duration.ofSeconds(5);
  private static final int SLOTS_PER_INTERVAL = 20;

  @Override
  public Duration now() {
    return ticker.now();
  }

  @Override
  public long after(Duration delay, Runnable task) {
    return vertx.setTimer(Math.max(1, delay.toMillis()), fired -> task.run());
  }

  /**
   * Rounds the due time to a slot that other tasks share, because waking an idle event loop costs
   * more than a poll.
   */
  @Override
  public Duration coalesced(Duration interval) {
    if (interval.compareTo(COALESCED_FROM) < 0) {
      return interval;
    }
    long slot = interval.toMillis() / SLOTS_PER_INTERVAL;
    long due = now().plus(interval).toMillis();
    return interval.minusMillis(Math.floorMod(due + slot / 2, slot) - slot / 2);
  }

  @Override
  public void cancel(long timer) {
    vertx.cancelTimer(timer);
  }

  @Override
  public void execute(Runnable task) {
    vertx.runOnContext(turn -> task.run());
  }

  @Override
  public Executor currentExecutor() {
    Context context = vertx.getOrCreateContext();
    return task -> context.runOnContext(turn -> task.run());
  }

  @Override
  public Runnable every(Duration interval, Runnable task) {
    LocalMap<String, SharedTimer> timers =
        vertx.sharedData().getLocalMap(SharedTimer.class.getName());
    SharedTimer timer =
        timers.computeIfAbsent(interval.toString(), absent -> new SharedTimer(vertx, interval));
    timer.add(task, vertx.getOrCreateContext());
    return () -> timer.remove(task);
  }

  @Override
  public double jitter() {
    return ThreadLocalRandom.current().nextDouble(-1, 1);
  }

  /** One timer for all tasks of a node that have the same interval. */
  private static final class SharedTimer implements Shareable {

    private final Map<Runnable, Context> tasks = new LinkedHashMap<>();
    private final Context context;
    private final PeriodicTask timer;

    SharedTimer(Vertx vertx, Duration interval) {
      // A timer on the context of a verticle would be cancelled with that verticle.
      context = Contexts.eventBus(vertx);
      timer = new PeriodicTask(Scheduler.of(vertx), () -> interval, (due, now) -> fire());
    }

    void add(Runnable task, Context owner) {
      Contexts.dispatch(
          context,
          () -> {
            tasks.put(task, owner);
            timer.start();
          });
    }

    void remove(Runnable task) {
      Contexts.dispatch(
          context,
          () -> {
            tasks.remove(task);
            if (tasks.isEmpty()) {
              timer.stop();
            }
          });
    }

    private void fire() {
      Map.copyOf(tasks).forEach((task, owner) -> Contexts.dispatch(owner, task));
    }
  }
}
