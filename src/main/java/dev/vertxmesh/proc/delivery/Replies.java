package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.protocol.HeapSize;
import dev.vertxmesh.protocol.Outcome;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The memory of the replies to one caller, until they have left this JVM. As they pile up, its asks
 * first wait, and are then refused. The replies to those that were begun before are dropped last.
 * Thread-safe.
 */
final class Replies {

  /** Enough to keep a connection busy. */
  private static final long WINDOW = 4 << 20;

  /** The failure that would take the place of a smaller reply is no smaller. */
  private static final long MIN_DROPPED = 1024;

  /** Roughly the size of the stack of an exception. */
  private static final int STACK = 4096;

  private final Budget.Account account;
  private final long window;
  private final Set<Runnable> waiting = new LinkedHashSet<>();
  private volatile long lastSize;

  Replies(Budget budget, String mesh) {
    this.account = budget.newAccount(mesh);
    this.window = Math.min(WINDOW, budget.limit() / 8);
  }

  /** The memory of a reply or of a failure. */
  static long sizeOf(Outcome outcome) {
    return HeapSize.of(outcome.body())
        + outcome.problem().length()
        + outcome.details().map(details -> STACK + details.value().orElse("").length()).orElse(0);
  }

  boolean isEmpty() {
    return account.held() == 0;
  }

  /** Whether an ask may begin. As much again must fit, for the asks that have begun. */
  boolean admitsAsk() {
    return account.hasRoom(Math.max(account.held(), lastSize));
  }

  /** Whether so many replies like the last one could be more than the caller reads at once. */
  boolean areLarge(int count) {
    return count * lastSize > window;
  }

  /** Counts a reply, unless it must be dropped. */
  boolean tryAdd(long size) {
    lastSize = size;
    boolean fits = size < MIN_DROPPED || account.hasRoom(size);
    if (fits) {
      account.add(size);
    }
    return fits;
  }

  void add(long size) {
    account.add(size);
  }

  void remove(long size) {
    account.add(-size);
    List<Runnable> resumed;
    synchronized (this) {
      if (waiting.isEmpty() || isCongested()) {
        return;
      }
      resumed = new ArrayList<>(waiting);
      waiting.clear();
    }
    resumed.forEach(Runnable::run);
  }

  /** Returns whether further asks should wait. If so, {@code resume} is called after that. */
  boolean await(Runnable resume) {
    if (!isCongested()) {
      return false;
    }
    synchronized (this) {
      waiting.add(resume);
      return isCongested();
    }
  }

  boolean isCongested() {
    return account.held() > window || (!isEmpty() && !admitsAsk());
  }
}
