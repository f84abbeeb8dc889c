package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.runtime.Scheduler;
import java.time.Duration;
import java.util.concurrent.Executor;

/** The one timer of a round, which the test fires. */
final class ManualTimer implements Scheduler {

  private Duration now = Duration.ZERO;
  private Duration due = Duration.ZERO;
  private Runnable next = () -> {};

  void advance(Duration time) {
    now = now.plus(time);
  }

  void fire() {
    now = due;
    next.run();
  }

  @Override
  public Duration now() {
    return now;
  }

  @Override
  public long after(Duration delay, Runnable task) {
    due = now.plus(delay);
    next = task;
    return 0;
  }

  @Override
  public void cancel(long timer) {
    next = () -> {};
  }

  @Override
  public void execute(Runnable task) {
    task.run();
  }

  @Override
  public Executor currentExecutor() {
    return Runnable::run;
  }

  @Override
  public Runnable every(Duration interval, Runnable task) {
    throw new UnsupportedOperationException();
  }

  @Override
  public double jitter() {
    return 0;
  }
}
