package dev.vertxmesh.simulation;

import dev.vertxmesh.runtime.Scheduler;
import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * The scheduler of a host's quorum. Heartbeats are most of the cost of a simulation, so it sends
 * only every fourth while the world promises that all hosts reach each other.
 */
record QuorumScheduler(World world, Jvm jvm, Duration heartbeat) implements Scheduler {

  /** A vote counts as recent for five intervals. */
  private static final int SLOWDOWN = 4;

  @Override
  public long after(Duration delay, Runnable task) {
    boolean slow = world.isReliable() && delay.equals(heartbeat);
    return jvm.after(slow ? delay.multipliedBy(SLOWDOWN) : delay, task);
  }

  @Override
  public Duration now() {
    return jvm.now();
  }

  @Override
  public void cancel(long timer) {
    jvm.cancel(timer);
  }

  @Override
  public void execute(Runnable task) {
    jvm.execute(task);
  }

  @Override
  public Executor currentExecutor() {
    return jvm.currentExecutor();
  }

  @Override
  public Runnable every(Duration interval, Runnable task) {
    return jvm.every(interval, task);
  }

  @Override
  public double jitter() {
    return jvm.jitter();
  }
}
