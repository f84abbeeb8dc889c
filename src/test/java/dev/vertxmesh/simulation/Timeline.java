package dev.vertxmesh.simulation;

import dev.vertxmesh.simulation.Violation.Invariant;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.BooleanSupplier;

/** The one queue of a simulation, with its virtual clock in milliseconds and its randomness. */
final class Timeline extends Dice {

  private static final int MOST_TASKS_PER_INSTANT = 100_000;

  private static final long NEAR_MILLIS = 10;

  /** Most tasks are due at once, and most timers are cancelled, so each kind has its own queue. */
  private final Queue<Task> immediate = new ArrayDeque<>();

  private final PriorityQueue<Task> distant = new PriorityQueue<>();

  private final PriorityQueue<Task> near = new PriorityQueue<>();
  private final Context outside = new Jvm(this, "simulation").main;
  private Context current = outside;
  private Optional<Violation> violation = Optional.empty();
  private long now;
  private long ids;
  private int tasksAtThisInstant;

  /** Work that is due at some time, on some context. */
  static final class Task implements Comparable<Task> {
    final long id;
    private final long due;
    final Context context;
    private Runnable work;

    private Task(long id, long due, Context context, Runnable work) {
      this.id = id;
      this.due = due;
      this.context = context;
      this.work = work;
    }

    void cancel() {
      work = null;
    }

    @Override
    public int compareTo(Task other) {
      return due == other.due ? Long.compare(id, other.id) : Long.compare(due, other.due);
    }
  }

  Timeline(long seed) {
    super(seed);
  }

  long now() {
    return now;
  }

  Instant instant() {
    return Instant.ofEpochMilli(now);
  }

  /** The context of the task that is running. */
  Context current() {
    return current;
  }

  Task schedule(Context context, long delayMillis, Runnable work) {
    Task task = new Task(++ids, now + delayMillis, context, work);
    (delayMillis == 0 ? immediate : delayMillis < NEAR_MILLIS ? near : distant).add(task);
    return task;
  }

  /** Schedules work of the simulation itself, which no fault affects. */
  void after(Duration delay, Runnable work) {
    schedule(outside, delay.toMillis(), work);
  }

  /** Queues a task again that was due while its JVM was frozen. */
  void resume(Task task) {
    schedule(task.context, 0, () -> execute(task));
  }

  /** Ends the run after the current task. Throwing would not do: a future could swallow that. */
  void fail(Violation found) {
    violation = violation.or(() -> Optional.of(found));
  }

  void run(Duration time) {
    runUntil(() -> false, time);
  }

  /** Runs until {@code done} holds, at most for {@code limit}, and returns whether it does. */
  boolean runUntil(BooleanSupplier done, Duration limit) {
    long end = now + limit.toMillis();
    while (violation.isEmpty() && !done.getAsBoolean()) {
      Queue<Task> tasks = earlier(immediate, earlier(near, distant));
      if (tasks.isEmpty() || tasks.peek().due > end) {
        now = end;
        return false;
      }
      step(tasks.remove());
    }
    if (violation.isPresent()) {
      Violation found = violation.get();
      violation = Optional.empty();
      throw found;
    }
    return true;
  }

  private static Queue<Task> earlier(Queue<Task> one, Queue<Task> other) {
    return one.isEmpty() || (!other.isEmpty() && other.peek().compareTo(one.peek()) < 0)
        ? other
        : one;
  }

  private void step(Task task) {
    tasksAtThisInstant = task.due == now ? tasksAtThisInstant + 1 : 0;
    now = task.due;
    if (tasksAtThisInstant > MOST_TASKS_PER_INSTANT) {
      fail(new Violation(Invariant.CONVERGENCE, "tasks loop without delay", task.context.jvm));
    } else if (task.work != null && task.context.jvm.admit(task)) {
      current = task.context;
      execute(task);
      current = outside;
    }
  }

  private void execute(Task task) {
    try {
      if (task.work != null) {
        task.work.run();
      }
    } catch (RuntimeException | AssertionError | StackOverflowError thrown) {
      fail(Violation.escaped(thrown));
    }
  }
}
