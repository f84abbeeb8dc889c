package dev.vertxmesh.service.serving;

import java.lang.management.ManagementFactory;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Finds code that blocks event loops, using the start time of each Vert.x thread's current task.
 * Delays of its own polls are discounted, because the whole JVM may have stalled. So is time in
 * which a runnable thread gets no CPU.
 */
public final class LoopWatch {

  private static final String VERTX_THREAD = "io.vertx.core.impl.VertxThread";
  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final long HOLD_NANOS = 100 * NANOS_PER_MILLI;
  private static final long BLOCKED_NANOS = 1000 * NANOS_PER_MILLI;

  /** The age at which a task is first sampled, and the initial sampling interval. */
  private static final long SAMPLE_NANOS = 20 * NANOS_PER_MILLI;

  private static final long IDLE_POLL = HOLD_NANOS - SAMPLE_NANOS;
  private static final long TOLERATED_DELAY = 5 * NANOS_PER_MILLI;

  private final Function<Thread, Optional<Recorder>> owners;
  private final long hangTimeout;
  private final BiConsumer<Thread, StackTraceElement[]> onHang;
  private List<Loop> loops = List.of();
  private long listedAt = System.nanoTime() - BLOCKED_NANOS;
  private long polledAt = System.nanoTime();
  private long pause;
  private volatile Map<Recorder, Duration> blocked = Map.of();

  /**
   * Creates a watch.
   *
   * @param owners finds the recorder of the code that an event loop is running
   * @param onHang called once for a task that lasts for {@code hangTimeout}, unless that is zero
   */
  public LoopWatch(
      Function<Thread, Optional<Recorder>> owners,
      Duration hangTimeout,
      BiConsumer<Thread, StackTraceElement[]> onHang) {
    this.owners = owners;
    this.hangTimeout = hangTimeout.toNanos();
    this.onHang = onHang;
  }

  /** The live platform threads of this JVM. */
  public static List<Thread> threads() {
    ThreadGroup root = Thread.currentThread().getThreadGroup();
    while (root.getParent() != null) {
      root = root.getParent();
    }
    Thread[] threads = new Thread[root.activeCount() * 2];
    return Arrays.asList(threads).subList(0, root.enumerate(threads));
  }

  /** How long code of {@code owner} has been blocking an event loop; empty up to one second. */
  public Optional<Duration> blocked(Recorder owner) {
    return Optional.ofNullable(blocked.get(owner));
  }

  /** Checks every event loop, and returns the pause before the next call; not thread-safe. */
  public Duration poll() {
    long now = System.nanoTime();
    long passed = Math.min(now - polledAt, pause + TOLERATED_DELAY);
    long late = now - polledAt - passed;
    if (now - listedAt >= BLOCKED_NANOS) {
      listedAt = now;
      list();
    }
    pause = IDLE_POLL;
    Map<Recorder, Duration> longest = new HashMap<>();
    for (Loop loop : loops) {
      Task task = loop.check(now, passed, late);
      if (task != null) {
        pause = Math.min(pause, Math.max(SAMPLE_NANOS, task.age / 10));
        if (task.age > BLOCKED_NANOS && task.owner != null) {
          Duration age = Duration.ofMillis(task.age / NANOS_PER_MILLI);
          longest.merge(task.owner, age, (one, other) -> one.compareTo(other) > 0 ? one : other);
        }
      }
    }
    blocked = longest;
    polledAt = now;
    return Duration.ofNanos(pause);
  }

  private void list() {
    Map<Thread, Loop> known = new HashMap<>();
    loops.forEach(loop -> known.put(loop.thread, loop));
    loops = new ArrayList<>();
    for (Thread thread : threads()) {
      Class<?> type = thread.getClass();
      try {
        if (known.containsKey(thread)) {
          loops.add(known.get(thread));
        } else if (type.getName().equals(VERTX_THREAD)
            && !(Boolean) type.getMethod("isWorker").invoke(thread)) {
          loops.add(new Loop(thread, type.getMethod("startTime")));
        }
      } catch (ReflectiveOperationException otherVersion) {
        // The event loops of an unknown Vert.x version are not watched.
      }
    }
  }

  /** One long task of an event loop. Times are nanoseconds. */
  private static final class Task {
    private final long start;
    private long age;
    private long cpu;

    /** The time since the first sample, and how much of it the thread has worked or waited. */
    private long sampled;

    private long holding;
    private long recordedMillis;
    private Recorder owner;
    private String frame;
    private boolean hangs;

    Task(long start, long age, long cpu) {
      this.start = start;
      this.age = age;
      this.cpu = cpu;
    }
  }

  private final class Loop {
    private final Thread thread;
    private final Method startTime;
    private Task task;

    Loop(Thread thread, Method startTime) {
      this.thread = thread;
      this.startTime = startTime;
    }

    /** Samples this event loop, and returns its long-running task, or null if it has none. */
    Task check(long now, long passed, long late) {
      long start = taskStart();
      if (start == 0 || now - start < SAMPLE_NANOS) {
        task = null;
      } else if (task == null || task.start != start) {
        task = new Task(start, Math.max(0, now - start - late), cpuTime());
      } else {
        StackTraceElement[] stack = thread.getStackTrace();
        Thread.State state = thread.getState();
        Optional<Recorder> owner = owners.apply(thread);
        // Discard the sample if the thread has moved on to another task.
        if (taskStart() == start) {
          task.owner = owner.orElse(task.owner);
          sample(stack, state, passed);
        }
      }
      return task;
    }

    private void sample(StackTraceElement[] stack, Thread.State state, long passed) {
      long cpu = cpuTime();
      boolean waits = state != Thread.State.RUNNABLE || awaitsInput(stack);
      task.holding += waits || cpu < 0 ? passed : Math.min(passed, cpu - task.cpu);
      task.cpu = cpu;
      task.sampled += passed;
      task.age += passed;
      long millis =
          (long) ((double) task.age * task.holding / Math.max(1, task.sampled)) / NANOS_PER_MILLI;
      if (task.owner != null
          && millis >= HOLD_NANOS / NANOS_PER_MILLI
          && millis > task.recordedMillis) {
        task.frame = task.frame == null ? Names.frame(stack) : task.frame;
        task.owner.held(task.frame, task.recordedMillis, millis);
        task.recordedMillis = millis;
      }
      if (hangTimeout > 0 && task.age >= hangTimeout && !task.hangs) {
        task.hangs = true;
        onHang.accept(thread, stack);
      }
    }

    /**
     * Whether the thread is in blocking I/O, during which the JVM reports it as runnable. Writes do
     * not count, because a writing thread was more likely preempted.
     */
    private static boolean awaitsInput(StackTraceElement[] stack) {
      return stack.length > 0
          && stack[0].isNativeMethod()
          && !stack[0].getMethodName().startsWith("write")
          && (stack[0].getClassName().startsWith("sun.nio.")
              || stack[0].getClassName().startsWith("java.net.")
              || stack[0].getClassName().startsWith("java.io."));
    }

    /** Returns the start time of the current task; zero if the thread is idle. */
    private long taskStart() {
      try {
        return (Long) startTime.invoke(thread);
      } catch (ReflectiveOperationException otherVersion) {
        return 0;
      }
    }

    /** Returns the thread's CPU time; negative if this JVM does not measure it. */
    private long cpuTime() {
      try {
        return ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.getId());
      } catch (UnsupportedOperationException | LinkageError unmeasured) {
        return -1;
      }
    }
  }
}
