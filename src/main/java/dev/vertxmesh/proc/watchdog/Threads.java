package dev.vertxmesh.proc.watchdog;

import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.VertxThreads;
import io.vertx.core.Context;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** What is known of the tasks of {@link VertxThreads}, which without the capability is nothing. */
final class Threads {

  private static final boolean KNOWN = Capability.THREADS.isAvailable();

  private Threads() {}

  static Optional<Context> contextOf(Thread thread) {
    return KNOWN ? VertxThreads.contextOf(thread) : Optional.empty();
  }

  static Optional<Duration> taskTime(Thread thread) {
    return KNOWN ? VertxThreads.taskTime(thread) : Optional.empty();
  }

  static Optional<Duration> maxExecuteTime(Thread thread) {
    return KNOWN ? VertxThreads.maxExecuteTime(thread) : Optional.empty();
  }

  static List<Thread> blockedEventLoops(Duration limit) {
    return KNOWN ? VertxThreads.blockedEventLoops(limit) : List.of();
  }

  static Optional<VertxThreads.Task> runningHandler(Context context) {
    return KNOWN ? VertxThreads.runningHandler(context) : Optional.empty();
  }
}
