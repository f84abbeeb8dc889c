package dev.vertxmesh.proc.watchdog;

import dev.vertxmesh.platform.VertxThreads;
import io.vertx.core.Context;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Finds the {@code executeBlocking} tasks that exceed the maximum execute time of their pool. */
final class BlockingTasks {

  record Overdue(Thread thread, Duration limit) {}

  private BlockingTasks() {}

  /** Returns one overdue task of each context that has any. */
  static Map<Context, Overdue> overdue() {
    Map<Context, Overdue> found = new HashMap<>();
    for (Thread thread : VertxThreads.workers()) {
      Duration limit = VertxThreads.maxExecuteTime(thread).orElseThrow();
      VertxThreads.taskTime(thread)
          .filter(time -> time.compareTo(limit) > 0)
          .flatMap(time -> VertxThreads.contextOf(thread))
          .filter(context -> !runsHandler(thread, context))
          .ifPresent(context -> found.put(context, new Overdue(thread, limit)));
    }
    return found;
  }

  private static boolean runsHandler(Thread thread, Context context) {
    return VertxThreads.runningHandler(context)
        .map(VertxThreads.Task::thread)
        .equals(Optional.of(thread));
  }
}
