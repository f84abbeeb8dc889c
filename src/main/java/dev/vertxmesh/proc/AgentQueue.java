package dev.vertxmesh.proc;

import dev.vertxmesh.platform.Contexts;
import io.vertx.core.Context;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/**
 * Runs the tasks that actors leave for their agent, in order and a few per turn. The event loop of
 * the agent also carries messages and renewals, which must not wait behind thousands of failures.
 * Thread-safe.
 */
final class AgentQueue {

  private static final int TASKS_PER_TURN = 32;

  private final Context agent;
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private boolean scheduled;

  AgentQueue(Context agent) {
    this.agent = agent;
  }

  /** A task that is added by another one runs in a later turn. */
  synchronized void add(Runnable task) {
    waiting.add(task);
    schedule();
  }

  private synchronized void schedule() {
    if (!scheduled && !waiting.isEmpty()) {
      scheduled = true;
      agent.runOnContext(turn -> runSome());
    }
  }

  private void runSome() {
    List<Runnable> tasks = takeSome();
    for (Runnable task : tasks) {
      Contexts.callAs(agent, task, Runnable::run);
    }
    if (tasks.size() == TASKS_PER_TURN) {
      // Unlike a task, a timer also lets the event loop read its sockets, and answer their pings.
      agent.owner().setTimer(1, due -> runSome());
      return;
    }
    synchronized (this) {
      scheduled = false;
      schedule();
    }
  }

  private synchronized List<Runnable> takeSome() {
    List<Runnable> tasks = new ArrayList<>();
    while (tasks.size() < TASKS_PER_TURN && !waiting.isEmpty()) {
      tasks.add(waiting.remove());
    }
    return tasks;
  }
}
