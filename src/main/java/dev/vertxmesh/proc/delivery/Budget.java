package dev.vertxmesh.proc.delivery;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Divides memory among names, and the share of a name among its accounts. The more an account and
 * its name hold, the more they must leave free. One account thus gets the limit, all together less
 * than half as much again, and there is always room for those that hold little. Thread-safe.
 */
final class Budget {

  /** An account may always hold this much, and tells the totals only of multiples of it. */
  private static final long UNIT = 2048;

  private final long limit;
  private final AtomicLong total = new AtomicLong();

  /** The names that hold anything. */
  private final Map<String, Long> names = new ConcurrentHashMap<>();

  Budget(long limit) {
    this.limit = limit;
  }

  long limit() {
    return limit;
  }

  Account newAccount(String name) {
    return new Account(name);
  }

  /** The bytes of one inbox, or of the replies to one caller. */
  final class Account {

    private final String name;
    private final AtomicLong held = new AtomicLong();

    private Account(String name) {
      this.name = name;
    }

    long held() {
      return held.get();
    }

    /**
     * While the budget is mostly free, it takes a message of any size. As that may exceed it, each
     * name also has a small reserve.
     */
    boolean hasRoom(long size) {
      long own = held.get() + size;
      if (own <= UNIT || total.get() < limit / 4) {
        return true;
      }
      long ofName = names.getOrDefault(name, 0L) + size;
      long free = limit + limit / 2 - total.get() - size;
      return own + ofName <= 4 * free || ofName <= limit / 16 / Math.max(1, names.size());
    }

    void add(long change) {
      long now = held.addAndGet(change);
      long units = Math.floorDiv(now, UNIT) - Math.floorDiv(now - change, UNIT);
      if (units != 0) {
        total.addAndGet(units * UNIT);
        names.merge(name, units * UNIT, (had, more) -> had + more == 0 ? null : had + more);
      }
    }
  }
}
