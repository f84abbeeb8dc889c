package dev.vertxmesh.javaagent;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Finds blocked event loops by the time at which a Vert.x thread began its current task. It counts
 * its own rounds instead of time, so that a stall of the whole JVM is not taken for a blocked loop.
 */
final class LoopWatch {

  private static final String VERTX_THREAD = "io.vertx.core.impl.VertxThread";
  private static final int MAX_FRAMES = 32;

  private final Duration timeout;
  private final Consumer<Cause> report;
  private Map<Thread, Task> tasks = Map.of();

  private record Task(long start, Duration age) {}

  LoopWatch(Duration timeout, Consumer<Cause> report) {
    this.timeout = timeout;
    this.report = report;
  }

  /** The live platform threads of this JVM. */
  static List<Thread> threads() {
    ThreadGroup root = Thread.currentThread().getThreadGroup();
    while (root.getParent() != null) {
      root = root.getParent();
    }
    Thread[] threads = new Thread[root.activeCount() * 2];
    return Arrays.asList(threads).subList(0, root.enumerate(threads));
  }

  /** Looks at every event loop; {@code interval} has passed since the previous call. */
  void poll(Duration interval) {
    if (timeout.isZero()) {
      return;
    }
    Map<Thread, Task> running = new HashMap<>();
    for (Thread thread : threads()) {
      long start = taskStart(thread);
      Task before = tasks.get(thread);
      if (start != 0 && (before == null || before.start() != start)) {
        running.put(thread, new Task(start, Duration.ZERO));
      } else if (start != 0) {
        Duration age = before.age().plus(interval);
        running.put(thread, new Task(start, age));
        if (before.age().compareTo(timeout) < 0 && age.compareTo(timeout) >= 0) {
          report.accept(blocked(thread));
        }
      }
    }
    tasks = running;
  }

  /** Zero if the thread is idle, or no event loop. */
  private static long taskStart(Thread thread) {
    Class<?> type = thread.getClass();
    try {
      return type.getName().equals(VERTX_THREAD)
              && !(Boolean) type.getMethod("isWorker").invoke(thread)
          ? (Long) type.getMethod("startTime").invoke(thread)
          : 0;
    } catch (ReflectiveOperationException otherVersion) {
      return 0;
    }
  }

  private Cause blocked(Thread thread) {
    List<String> stack =
        Arrays.stream(thread.getStackTrace()).limit(MAX_FRAMES).map(Object::toString).toList();
    String message =
        "event loop %s has been blocked for more than %s ms"
            .formatted(thread.getName(), timeout.toMillis());
    return new Cause(
        DetectedBy.PING,
        message,
        Optional.of(
            new ExceptionInfo("io.vertx.core.VertxException", "Thread blocked", stack, List.of())),
        Optional.empty(),
        List.of(),
        Optional.empty());
  }
}
