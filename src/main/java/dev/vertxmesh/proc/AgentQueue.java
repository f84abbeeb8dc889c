package dev.vertxmesh.proc;

import dev.vertxmesh.platform.Contexts;
import io.vertx.core.Context;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Runs the tasks that actors leave for their agent, in order and a few per turn. The event loop of
 * the agent also carries messages and renewals, which must not wait behind thousands of failures.
 * Thread-safe.
 */
final class AgentQueue {

  static final int TASKS_PER_TURN = 32;
  private static final int MAX_TASKS_PER_TURN = 512;

  /** In a backlog, so many other tasks run for each failure. */
  private static final int TASKS_PER_FAILURE = 2;

  private final Context agent;
  private final Queue<Runnable> waiting = new ArrayDeque<>();

  /** The failures that have found a backlog, by rank. */
  private final TreeMap<Integer, Queue<Runnable>> failures = new TreeMap<>();

  private int latestRank;
  private boolean scheduled;

  AgentQueue(Context agent) {
    this.agent = agent;
  }

  /** A task that is added by another one runs in a later turn. */
  synchronized void add(Runnable task) {
    waiting.add(task);
    schedule();
  }

  /**
   * In a backlog, failures take their turns in the order of their ranks. Neighbours then restart
   * together, and share a request, a spawn and an entry in the record of their controller. Other
   * tasks go first, so the first restarts show an outage before all ranks have tried theirs.
   */
  synchronized void addFailure(int rank, Runnable task) {
    if (waiting.size() < TASKS_PER_TURN && failures.isEmpty()) {
      add(task);
    } else {
      failures.computeIfAbsent(rank, first -> new ArrayDeque<>(1)).add(task);
      schedule();
    }
  }

  /** Continues after the latest rank, so that the low ones cannot keep the others waiting. */
  private synchronized Runnable takeFailure() {
    latestRank = Objects.requireNonNullElse(failures.higherKey(latestRank), failures.firstKey());
    Queue<Runnable> tasks = failures.get(latestRank);
    if (tasks.size() == 1) {
      failures.remove(latestRank);
    }
    return tasks.remove();
  }

  /** Whether tasks wait for a later turn. */
  synchronized boolean hasBacklog() {
    return !waiting.isEmpty() || !failures.isEmpty();
  }

  private synchronized void schedule() {
    if (!scheduled && hasBacklog()) {
      scheduled = true;
      agent.runOnContext(turn -> runSome(TASKS_PER_TURN));
    }
  }

  private void runSome(int limit) {
    List<Runnable> tasks = takeSome(limit);
    for (Runnable task : tasks) {
      Contexts.callAs(agent, task, Runnable::run);
    }
    if (tasks.size() >= TASKS_PER_TURN) {
      // Unlike a task, a timer also lets the event loop read its sockets, and answer their pings.
      long since = System.nanoTime();
      agent.owner().setTimer(1, due -> runSome(portionAfter(System.nanoTime() - since)));
      return;
    }
    synchronized (this) {
      scheduled = false;
      schedule();
    }
  }

  /**
   * One task for each millisecond that the others have taken. A controller on the same event loop
   * would otherwise keep restarting the ranks of other JVMs, while those here stay unreported.
   */
  private static int portionAfter(long nanos) {
    long millis = TimeUnit.NANOSECONDS.toMillis(nanos);
    return (int) Math.max(TASKS_PER_TURN, Math.min(millis, MAX_TASKS_PER_TURN));
  }

  private synchronized List<Runnable> takeSome(int limit) {
    List<Runnable> tasks = new ArrayList<>();
    while (tasks.size() < limit && !waiting.isEmpty()) {
      tasks.add(waiting.remove());
    }
    int withFailures = Math.max(limit, tasks.size() + limit / TASKS_PER_FAILURE);
    while (tasks.size() < withFailures && !failures.isEmpty()) {
      tasks.add(takeFailure());
    }
    return tasks;
  }
}
