package dev.vertxmesh.proc.delivery;

import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/** Divides memory among the inboxes of one Vert.x instance, and has their totals. Thread-safe. */
public final class InboxBudget implements Shareable {

  /** An inbox may always hold this much, which is about what its actor costs anyway. */
  private static final long MIN_RESERVE = 2048;

  private final long limit;
  private final AtomicInteger inboxes = new AtomicInteger();
  private final LongAdder bytes = new LongAdder();
  private final LongAdder waiting = new LongAdder();
  private final LongAdder refused = new LongAdder();

  InboxBudget(long limit) {
    this.limit = limit;
  }

  /** The budget of {@code vertx}, which is an eighth of the heap. */
  public static InboxBudget of(Vertx vertx) {
    LocalMap<String, InboxBudget> all = vertx.sharedData().getLocalMap(InboxBudget.class.getName());
    return all.computeIfAbsent("", absent -> new InboxBudget(Runtime.getRuntime().maxMemory() / 8));
  }

  /** The number of messages that are queued for live actors. */
  public long waiting() {
    return waiting.sum();
  }

  /** The number of messages that were refused because of backpressure. */
  public long refused() {
    return refused.sum();
  }

  /**
   * Whether an inbox that holds {@code held} bytes may take {@code size} more. Beyond the limit,
   * half as much again is left to the inboxes that are below their equal share, and each has a
   * small reserve that no other can take.
   */
  boolean hasRoom(long held, long size) {
    long share = limit / Math.max(1, inboxes.get());
    if (held + size <= Math.max(MIN_RESERVE, share / 16)) {
      return true;
    }
    long total = bytes.sum();
    return total < limit || (held < share && total + size <= limit + limit / 2);
  }

  void addInboxes(int change) {
    inboxes.addAndGet(change);
  }

  void addBytes(long change) {
    bytes.add(change);
  }

  void addWaiting(int change) {
    waiting.add(change);
  }

  void onRefused() {
    refused.increment();
  }
}
