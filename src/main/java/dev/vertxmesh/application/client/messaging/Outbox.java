package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.MessageSpans;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Batches.Results;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Payloads;
import dev.vertxmesh.runtime.keys.WaitingMessages;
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
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/** The state shared by the senders of one node: the address for results, and a memory limit. */
public final class Outbox implements WaitingMessages.Node, Shareable {

  private final Context context;
  private final Payloads payloads;
  private final long limit;
  private final AtomicLong bytes = new AtomicLong();
  private final Map<Long, ProcLink> links = new HashMap<>();
  private final Set<Runnable> closeListeners = new HashSet<>();
  private boolean listening;
  private volatile boolean closed;

  Outbox(Vertx vertx, long limit) {
    this.context = Contexts.eventBus(vertx);
    this.payloads = new Payloads(context.owner());
    this.limit = limit;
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

  @Override
  public Context context() {
    return context;
  }

  /**
   * Reserves memory for {@code call} until {@code done} completes, or refuses the call at the
   * limit. A further quarter is left to the meshes with little pending. Thread-safe.
   *
   * @param ofMesh the pending bytes of the call's mesh
   */
  boolean admit(Call call, AtomicLong ofMesh, Future<?> done) {
    if (tryReserve(call.heapBytes(), ofMesh, done)) {
      return true;
    }
    call.begin().settleAll(busy(limit));
    return false;
  }

  /** Such a queue has the limit of a {@linkplain #newBacklog backlog}. Thread-safe. */
  @Override
  public Optional<Outcome> reserve(long size, AtomicLong queued, Future<?> done) {
    if (queued.get() >= queueLimit()) {
      return Optional.of(busy(queueLimit()));
    }
    return tryReserve(size, queued, done) ? Optional.empty() : Optional.of(busy(limit));
  }

  private boolean tryReserve(long size, AtomicLong ofMesh, Future<?> done) {
    if (bytes.get() >= (ofMesh.get() + size <= limit / 32 ? limit + limit / 4 : limit)) {
      return false;
    }
    bytes.addAndGet(size);
    ofMesh.addAndGet(size);
    done.onComplete(
        (result, failure) -> {
          bytes.addAndGet(-size);
          ofMesh.addAndGet(-size);
        });
    return true;
  }

  /** Creates a queue whose limit leaves memory for the calls to other procs. */
  Backlog newBacklog() {
    return new Backlog(queueLimit());
  }

  private long queueLimit() {
    return limit / 2;
  }

  static Outcome busy(long limit) {
    return Outcome.refused(
        Ranks.none(),
        FailureKind.BUSY,
        ErrorCode.UNAVAILABLE.code(),
        "the sender is busy: %s KiB of messages are pending; wait for them before sending more"
            .formatted(limit / 1024));
  }

  /** Whether Vert.x has closed its event bus, which it does after all verticles. Thread-safe. */
  @Override
  public boolean isClosed() {
    return closed;
  }

  /** Listens for results, and calls {@code onClose} if the event bus closes before {@code done}. */
  @Override
  public void listen(Future<?> done, Runnable onClose) {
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
