package dev.vertxmesh.application.client.messaging;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Limits the copies of calls that wait in the connection to a proc, over the links of all meshes. A
 * timeout does not free them, so they count against the budget until they are written.
 */
final class UnwrittenBytes {

  static final long MAX_PER_PROC = 4 << 20;

  /** The buffer of a message grows by doubling. */
  private static final int HEAP_PER_BYTE = 2;

  private final SenderBudget.Account account;
  private final Map<String, Connection> procs = new HashMap<>();

  private static final class Connection {
    private final Set<Runnable> waiting = new LinkedHashSet<>();
    private long bytes;
  }

  UnwrittenBytes(SenderBudget budget) {
    this.account = budget.newAccount();
  }

  /** Whether a link may write to {@code proc}. If not, {@code retry} runs in its turn. */
  boolean hasRoom(String proc, Runnable retry) {
    Connection connection = procs.get(proc);
    if (connection == null || connection.bytes < MAX_PER_PROC) {
      return true;
    }
    connection.waiting.add(retry);
    return false;
  }

  /** Forgets a link that no longer waits for room. */
  void forget(String proc, Runnable retry) {
    Connection connection = procs.get(proc);
    if (connection != null) {
      connection.waiting.remove(retry);
    }
  }

  void add(String proc, long bytes) {
    procs.computeIfAbsent(proc, first -> new Connection()).bytes += bytes;
    account.add(HEAP_PER_BYTE * bytes);
  }

  /** Frees bytes, and lets the links write in the order of their waits. */
  void remove(String proc, long bytes) {
    Connection connection = procs.get(proc);
    connection.bytes -= bytes;
    account.add(-HEAP_PER_BYTE * bytes);
    while (connection.bytes < MAX_PER_PROC && !connection.waiting.isEmpty()) {
      Runnable retry = connection.waiting.iterator().next();
      connection.waiting.remove(retry);
      retry.run();
    }
    if (connection.bytes == 0) {
      procs.remove(proc, connection);
    }
  }
}
