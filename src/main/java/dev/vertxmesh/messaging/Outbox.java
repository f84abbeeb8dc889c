package dev.vertxmesh.messaging;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Batches.Results;
import dev.vertxmesh.protocol.ErrorCode;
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
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/** The state shared by the senders of one node: the address for results, and a memory limit. */
public final class Outbox implements Shareable {

  private final Context context;
  private final Payloads payloads;
  private final long limit;
  private final AtomicLong bytes = new AtomicLong();
  private final Map<Long, ProcLink> links = new HashMap<>();
  private boolean listening;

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

  Context context() {
    return context;
  }

  /**
   * Reserves memory for {@code call} until {@code done} completes, or refuses the call at the
   * limit. Thread-safe.
   */
  boolean admit(Call call, Future<?> done) {
    if (bytes.get() >= limit) {
      call.begin(0).settleAll(busy(limit));
      return false;
    }
    long size = call.heapBytes();
    bytes.addAndGet(size);
    done.onComplete((result, failure) -> bytes.addAndGet(-size));
    return true;
  }

  /** Creates a queue whose limit leaves memory for the calls to other procs. */
  Backlog newBacklog() {
    return new Backlog(limit / 2);
  }

  static Outcome busy(long limit) {
    return Outcome.refused(
        Ranks.none(),
        FailureKind.BUSY,
        ErrorCode.UNAVAILABLE.code(),
        "the sender is busy: %s KiB of messages are pending; wait for them before sending more"
            .formatted(limit / 1024));
  }

  void register(long id, ProcLink link) {
    if (!listening) {
      listening = true;
      // Results are sent to this node directly, so they need not wait for the registration.
      context.owner().eventBus().consumer(Addresses.results(), this::onResults);
    }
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
