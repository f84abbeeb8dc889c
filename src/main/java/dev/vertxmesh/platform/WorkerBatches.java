package dev.vertxmesh.platform;

import java.util.ArrayList;
import java.util.List;

/**
 * Counts the threads that run tasks of one context. Once Vert.x has closed the context of a worker,
 * it may run two of its tasks at a time. Thread-safe.
 */
public final class WorkerBatches {

  private static final ThreadLocal<WorkerBatches> CURRENT = new ThreadLocal<>();

  private int running;
  private List<Runnable> waiting = List.of();

  WorkerBatches() {}

  void run(WorkerThreads.Wrapper wrapper, Runnable tasks) {
    synchronized (this) {
      running++;
    }
    CURRENT.set(this);
    try {
      wrapper.run(tasks);
    } finally {
      CURRENT.remove();
      finish().forEach(Runnable::run);
    }
  }

  private synchronized List<Runnable> finish() {
    if (--running > 0) {
      return List.of();
    }
    List<Runnable> due = waiting;
    waiting = List.of();
    return due;
  }

  /** Called on a context, runs {@code task} once no earlier task of that is still running. */
  public static void afterEarlierTasks(Runnable task) {
    WorkerBatches own = CURRENT.get();
    if (own == null) {
      task.run();
    } else {
      own.add(task);
    }
  }

  private synchronized void add(Runnable task) {
    waiting = waiting.isEmpty() ? new ArrayList<>() : waiting;
    waiting.add(task);
  }
}
