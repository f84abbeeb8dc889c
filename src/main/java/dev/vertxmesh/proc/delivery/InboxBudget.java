package dev.vertxmesh.proc.delivery;

import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.util.concurrent.atomic.LongAdder;

/** The memory for the inboxes of one Vert.x instance, and their totals. Thread-safe. */
public final class InboxBudget implements Shareable {

  private final Budget messages;
  private final Budget replies;
  private final LongAdder waiting = new LongAdder();
  private final LongAdder refused = new LongAdder();

  InboxBudget(long limit) {
    this.messages = new Budget(limit);
    this.replies = new Budget(limit);
  }

  /** The budget of {@code vertx}: an eighth of the heap for messages, and one for replies. */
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

  /** For the messages that are queued, and the asks that are unanswered. */
  Budget messages() {
    return messages;
  }

  /** For the replies that are not written yet. A full inbox must not keep its actor from work. */
  Budget replies() {
    return replies;
  }

  void addWaiting(int change) {
    waiting.add(change);
  }

  void onRefused() {
    refused.increment();
  }
}
