package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.MessageSpans;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Batches.Results;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Payloads;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/** The state shared by the senders of one node: the address for results, and a memory limit. */
public final class Outbox implements Shareable {

  static final Outcome CLOSED =
      Outcome.failed(FailureKind.UNREACHABLE, "the sender's Vert.x is closed");

  private final Context context;
  private final Payloads payloads;
  private final SenderBudget budget;
  private final UnwrittenBytes unwritten;
  private final AtomicLong calls = new AtomicLong();
  private final Map<Long, ProcLink> links = new HashMap<>();
  private final Set<Runnable> closeListeners = new HashSet<>();
  private boolean listening;
  private volatile boolean closed;

  Outbox(Vertx vertx, long limit) {
    this.context = Contexts.eventBus(vertx);
    this.payloads = new Payloads(context.owner());
    this.budget = new SenderBudget(limit);
    this.unwritten = new UnwrittenBytes(budget);
  }

  /** The outbox of this node, which may use a quarter of the heap. Thread-safe. */
  public static Outbox of(Vertx vertx) {
    LocalMap<String, Outbox> all = vertx.sharedData().getLocalMap(Outbox.class.getName());
    return all.computeIfAbsent(
        "", absent -> new Outbox(vertx, Runtime.getRuntime().maxMemory() / 4));
  }

  public Payloads payloads() {
    return payloads;
  }

  /** Whether the messages of this node have spans. */
  public boolean isTraced() {
    return MessageSpans.isEnabled(context) && !closed;
  }

  public Context context() {
    return context;
  }

  SenderBudget budget() {
    return budget;
  }

  UnwrittenBytes unwritten() {
    return unwritten;
  }

  /** The queue for one proc. */
  Backlog newBacklog() {
    return new Backlog(budget.queueLimit(), 0);
  }

  /** The queue for the ranks that are being searched for, which a flood of one must not block. */
  Backlog newSharedBacklog() {
    return new Backlog(budget.queueLimit(), budget.queueLimit() / 32);
  }

  /** Numbers a call. Thread-safe. */
  long nextCall() {
    return calls.incrementAndGet();
  }

  long latestCall() {
    return calls.get();
  }

  /** Whether Vert.x has closed its event bus, which it does after all verticles. Thread-safe. */
  public boolean isClosed() {
    return closed;
  }

  /** Listens for results, and calls {@code onClose} if the event bus closes before {@code done}. */
  void listen(Future<?> done, Runnable onClose) {
    closeListeners.add(onClose);
    done.onComplete(result -> closeListeners.remove(onClose));
    if (!listening) {
      listening = true;
      // Results are sent to this node directly, so they need not wait for the registration.
      context
          .owner()
          .eventBus()
          .consumer(Addresses.results(), this::onResults)
          .endHandler(
              ended -> {
                closed = true;
                List.copyOf(closeListeners).forEach(Runnable::run);
              });
    }
  }

  void register(long id, ProcLink link) {
    links.put(id, link);
  }

  void unregister(long id) {
    links.remove(id);
  }

  private void onResults(Message<Object> message) {
    if (message.body() instanceof Results batch && links.containsKey(batch.link())) {
      links.get(batch.link()).onResults(batch);
    }
    if (message.replyAddress() != null) {
      InternalMessages.reply(message, null);
    }
  }
}
