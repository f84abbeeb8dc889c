package dev.vertxmesh.platform;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.impl.TaskQueue;
import io.vertx.core.impl.VertxThread;
import io.vertx.core.impl.WorkerExecutor;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.lang.invoke.VarHandle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Inspects the current tasks of Vert.x threads. Vert.x does not guard these fields, so an answer is
 * reliable only for a thread that is blocked.
 */
public final class VertxThreads {

  private static final VarHandle CONTEXT = PrivateMembers.field(VertxThread.class, "context");

  private static final VarHandle QUEUE = PrivateMembers.field(WorkerExecutor.class, "orderedTasks");
  private static final VarHandle CURRENT_THREAD =
      PrivateMembers.field(TaskQueue.class, "currentThread");
  private static final VarHandle CURRENT_TASK =
      PrivateMembers.field(TaskQueue.class, "currentTask");

  /** A running handler. Two values are equal if they are the same call. */
  public record Task(Thread thread, Object call) {}

  private VertxThreads() {}

  /** The context, never a duplicate, whose task an event loop or a worker thread is running. */
  public static Optional<Context> contextOf(Thread thread) {
    return thread instanceof VertxThread
            && (Object) CONTEXT.get(thread) instanceof ContextInternal context
        ? Optional.of(context.unwrap())
        : Optional.empty();
  }

  /** How long the current task of {@code thread} has run, if Vert.x measures that. */
  public static Optional<Duration> taskTime(Thread thread) {
    long start = thread instanceof VertxThread measured ? measured.startTime() : 0;
    return start == 0 ? Optional.empty() : Optional.of(Duration.ofNanos(System.nanoTime() - start));
  }

  /** The maximum execute time of the pool of {@code thread}. A virtual thread has none. */
  public static Optional<Duration> maxExecuteTime(Thread thread) {
    return thread instanceof VertxThread pooled
        ? Optional.of(Duration.ofNanos(pooled.maxExecTimeUnit().toNanos(pooled.maxExecTime())))
        : Optional.empty();
  }

  /** The contexts whose tasks the event loops and the worker threads are running. */
  public static Stream<Context> runningContexts(Vertx vertx) {
    List<Context> running = new ArrayList<>();
    for (Thread thread : allThreads()) {
      Optional<Context> context = contextOf(thread);
      if (context.isPresent() && context.get().owner() == vertx) {
        running.add(context.get());
      }
    }
    return running.stream();
  }

  /** The threads of all worker pools. */
  public static List<Thread> workers() {
    return threads(true);
  }

  /** The event-loop threads whose current task has run for longer than {@code limit}. */
  public static List<Thread> blockedEventLoops(Duration limit) {
    return threads(false).stream()
        .filter(thread -> taskTime(thread).orElse(Duration.ZERO).compareTo(limit) > 0)
        .toList();
  }

  /**
   * Advances Vert.x's round robin until the next context gets neither one of {@code threads} nor
   * the first event loop, if there is another. A concurrent caller may take that turn.
   */
  public static void skipEventLoops(Vertx vertx, List<Thread> threads) {
    EventLoopGroup group = ((VertxInternal) vertx).nettyEventLoopGroup();
    List<EventExecutor> loops = new ArrayList<>();
    group.forEach(loops::add);
    for (int turn = 0; turn < loops.size(); turn++) {
      int next = (loops.indexOf(group.next()) + 1) % loops.size();
      if (next > 0 && threads.stream().noneMatch(loops.get(next)::inEventLoop)) {
        return;
      }
    }
  }

  /** The threads of all Vert.x instances of this JVM. */
  private static List<Thread> threads(boolean workers) {
    return allThreads().stream()
        .filter(thread -> thread instanceof VertxThread pooled && pooled.isWorker() == workers)
        .toList();
  }

  private static List<Thread> allThreads() {
    ThreadGroup root = Thread.currentThread().getThreadGroup();
    while (root.getParent() != null) {
      root = root.getParent();
    }
    Thread[] all = new Thread[2 * root.activeCount()];
    return Arrays.asList(all).subList(0, root.enumerate(all));
  }

  /**
   * The handler that occupies a worker or virtual-thread context. Neither {@code executeBlocking}
   * nor a handler that awaits a future does.
   */
  public static Optional<Task> runningHandler(Context context) {
    if (!(((ContextInternal) context).executor() instanceof WorkerExecutor executor)) {
      return Optional.empty();
    }
    Object queue = QUEUE.get(executor);
    return Optional.ofNullable((Thread) CURRENT_THREAD.get(queue))
        .map(thread -> new Task(thread, (Object) CURRENT_TASK.get(queue)));
  }
}
