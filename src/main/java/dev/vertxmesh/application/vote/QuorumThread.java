package dev.vertxmesh.application.vote;

import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.quorum.FailureDetector;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs all tasks on a daemon thread that no verticle can block, and that outlives Vert.x. The
 * thread exits when no timer is left.
 */
final class QuorumThread implements Scheduler {

  private static final Logger LOG = LoggerFactory.getLogger(QuorumThread.class);

  /** How often at most to check for a suspension of the machine, which means reading a file. */
  private static final Duration SUSPENSION_CHECK = Duration.ofMillis(500);

  private final Scheduler callers;
  private final Ticker sinceBoot = Ticker.sinceBoot();
  private final ScheduledThreadPoolExecutor executor =
      new ScheduledThreadPoolExecutor(1, Worker::new);
  private final Map<Long, ScheduledFuture<?>> timers = new HashMap<>();
  private long lastId;
  private long checkedAtNanos = System.nanoTime();
  private Duration checkedAt = sinceBoot.now();

  private static final class Worker extends Thread {
    Worker(Runnable work) {
      super(work, "vertx-mesh-quorum");
      setDaemon(true);
    }
  }

  /** {@code callers} returns results to other threads. */
  QuorumThread(Scheduler callers) {
    this.callers = callers;
    executor.setRemoveOnCancelPolicy(true);
    executor.setKeepAliveTime(2, TimeUnit.SECONDS);
    executor.allowCoreThreadTimeOut(true);
  }

  /** Lets the thread exit as soon as it is idle, because the quorum has stopped. */
  void retire() {
    executor.setKeepAliveTime(10, TimeUnit.MILLISECONDS);
  }

  @Override
  public synchronized Duration now() {
    long nanos = System.nanoTime();
    Duration now = checkedAt.plusNanos(nanos - checkedAtNanos);
    if (nanos - checkedAtNanos >= SUSPENSION_CHECK.toNanos()) {
      Duration booted = sinceBoot.now().minusNanos(System.nanoTime() - nanos);
      now = FailureDetector.latest(now, booted);
      checkedAt = now;
      checkedAtNanos = nanos;
    }
    return now;
  }

  @Override
  public synchronized long after(Duration delay, Runnable task) {
    long id = ++lastId;
    timers.put(id, executor.schedule(() -> run(id, task), delay.toNanos(), TimeUnit.NANOSECONDS));
    return id;
  }

  private void run(long timer, Runnable task) {
    synchronized (this) {
      timers.remove(timer);
    }
    try {
      task.run();
    } catch (RuntimeException | Error failure) {
      LOG.error("a task of the quorum has failed", failure);
    }
  }

  @Override
  public synchronized void cancel(long timer) {
    Optional.ofNullable(timers.remove(timer)).ifPresent(task -> task.cancel(false));
  }

  @Override
  public void execute(Runnable task) {
    after(Duration.ZERO, task);
  }

  @Override
  public Executor currentExecutor() {
    if (Thread.currentThread() instanceof Worker) {
      return this::execute;
    }
    Executor caller = callers.currentExecutor();
    return task -> {
      try {
        caller.execute(task);
      } catch (RejectedExecutionException vertxIsClosed) {
        execute(task);
      }
    };
  }

  @Override
  public Runnable every(Duration interval, Runnable task) {
    PeriodicTask rounds = new PeriodicTask(this, () -> interval, (due, now) -> task.run());
    execute(rounds::start);
    return () -> execute(rounds::stop);
  }

  @Override
  public double jitter() {
    return callers.jitter();
  }
}
