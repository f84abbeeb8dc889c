package dev.vertxmesh.runtime;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Executor;

/** An event loop on time that is driven by hand. */
public class ManualScheduler implements Scheduler {

  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparing(Task::due).thenComparing(Task::id));
  private final Set<Long> timers = new HashSet<>();
  private final Random random = new Random(1);
  private Duration now = Duration.ZERO;
  private long ids;

  private record Task(Duration due, long id, Runnable work) {}

  /** Lets time pass, and runs the tasks that become due. */
  public void run(int seconds) {
    Duration end = now.plusSeconds(seconds);
    while (!tasks.isEmpty() && tasks.peek().due().compareTo(end) <= 0) {
      Task task = tasks.remove();
      now = task.due();
      if (timers.remove(task.id())) {
        task.work().run();
      }
    }
    now = end;
  }

  public boolean hasTimers() {
    return !timers.isEmpty();
  }

  @Override
  public Duration now() {
    return now;
  }

  @Override
  public long epochMillis() {
    return now.toMillis();
  }

  @Override
  public long after(Duration delay, Runnable task) {
    tasks.add(new Task(now.plus(delay), ++ids, task));
    timers.add(ids);
    return ids;
  }

  @Override
  public void cancel(long timer) {
    timers.remove(timer);
  }

  @Override
  public void execute(Runnable task) {
    after(Duration.ZERO, task);
  }

  @Override
  public Executor currentExecutor() {
    return this::execute;
  }

  @Override
  public Runnable every(Duration interval, Runnable task) {
    throw new UnsupportedOperationException();
  }

  @Override
  public double jitter() {
    return random.nextDouble(-1, 1);
  }
}
