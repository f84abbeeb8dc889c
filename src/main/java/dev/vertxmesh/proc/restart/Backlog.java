package dev.vertxmesh.proc.restart;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.platform.ClusterManagers;
import dev.vertxmesh.platform.Diversion;
import dev.vertxmesh.platform.Registrations;
import dev.vertxmesh.platform.Routes;
import dev.vertxmesh.proc.restart.MessageQueue.Stage;
import dev.vertxmesh.protocol.HeapSize;
import io.vertx.core.Future;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;

/**
 * Keeps the registration of one consumer of a terminated instance, and its messages. The
 * successor's consumer stays hidden while it works them off, so that no later message overtakes
 * them, and the rest stays here if it fails too. Thread-safe.
 */
final class Backlog extends Held implements Diversion.Sink, Routes.Claim {

  private static final Logger LOG = StderrLogging.logger(Backlog.class);

  /** A successor that survives this many messages gets the rest at once. */
  private static final int TRIAL_MESSAGES = 256;

  /** After so many ticks, consumers on other nodes serve new messages sooner than a successor. */
  private static final int TICKS_BEFORE_WITHDRAWAL = 3;

  private final MessageConsumer<?> consumer;
  private final boolean local;
  private final Receiver owner;
  private final MessageQueue queue = new MessageQueue();
  private final AtomicBoolean warned = new AtomicBoolean();
  private volatile Diversion diversion;
  private volatile Successor successor;
  private volatile State state = State.WAITING;
  private int unclaimedTicks;

  private enum State {
    WAITING,
    HANDED_OVER,
    RELEASED
  }

  private record Successor(MessageConsumer<?> consumer, Receiver owner) {}

  private Backlog(MessageConsumer<?> consumer, Receiver owner) {
    this.consumer = consumer;
    this.local = Routes.isLocalOnly(consumer);
    this.owner = owner;
  }

  /** Begins to keep the messages of a consumer; empty if that is not registered. */
  static Optional<Backlog> of(MessageConsumer<?> consumer, Receiver owner) {
    return Optional.of(new Backlog(consumer, owner)).filter(Backlog::divert);
  }

  private synchronized boolean divert() {
    diversion = Diversion.of(consumer, this, this).orElse(null);
    if (diversion != null) {
      owner.room().add(this);
    }
    return diversion != null;
  }

  /** Whether the messages that the predecessor's or a successor's consumer refuses belong here. */
  synchronized boolean covers(MessageConsumer<?> refusing) {
    return refusing == consumer || state == State.WAITING;
  }

  // Arrivals

  void onRefused(Message<?> message) {
    add(message, Stage.AT_HANDLER);
  }

  @Override
  public void onDiscarded(Message<?> message) {
    add(message, Stage.QUEUED);
  }

  @Override
  public void onSent(Message<?> message) {
    if (!(isOwnerFinishing() && owner.isCalling() && Diversion.deliver(consumer, message))) {
      add(message, Stage.SENT);
    }
  }

  /** An instance that stops gracefully still gets what it sends to itself. */
  private synchronized boolean isOwnerFinishing() {
    return owner.admitsWork() && consumer.isRegistered();
  }

  private void add(Message<?> message, Stage stage) {
    if (state == State.WAITING && owner.pass(consumer, message)) {
      return;
    }
    long bytes = sizeOf(message);
    State found;
    synchronized (this) {
      found = state;
      if (found == State.WAITING && queue.offer(message, bytes, stage)) {
        return;
      }
    }
    if (found == State.WAITING) {
      drop(message, "too many messages wait for the restart of its verticle");
    } else if (found == State.RELEASED || !Diversion.deliver(successor.consumer(), message)) {
      owner.passOrFail(consumer, message);
    }
  }

  /** A message refers to the body that was sent or to its bytes, and to its own copy. */
  private static long sizeOf(Message<?> message) {
    try {
      return 2 * HeapSize.of(message.body()) + HeapSize.ofHeaders(message.headers().entries());
    } catch (RuntimeException undecodable) {
      return 0;
    }
  }

  private void drop(Message<?> message, String reason) {
    if (message.replyAddress() == null && !warned.getAndSet(true)) {
      LOG.warn("Discarding messages to address {}: {}", consumer.address(), reason);
    }
    Receiver.fail(message, ": " + reason);
  }

  // The successor

  @Override
  public Optional<BooleanSupplier> hides(MessageConsumer<?> added, boolean addedIsLocal) {
    if (state != State.WAITING || isClaimed() || addedIsLocal != local) {
      return Optional.empty();
    }
    return owner
        .ownerOf(added)
        .filter(next -> next.succeeds(owner) && next.admitsWork())
        .map(
            next -> {
              Successor claimed = new Successor(added, next);
              successor = claimed;
              next.inherit(added, this);
              owner.agent().runOnContext(turn -> feedWhenReady(claimed));
              return next::isCalling;
            });
  }

  @Override
  boolean isClaimed() {
    Successor next = successor;
    return next != null && next.owner().admitsWork();
  }

  private void feedWhenReady(Successor next) {
    if (state == State.RELEASED) {
      letGo(next);
    }
    next.owner().ready().onSuccess(ready -> feedLater(next, 0));
  }

  private void feedLater(Successor next, int fed) {
    Diversion.unlessClosed(
        () -> Registrations.contextOf(next.consumer()).runOnContext(turn -> feed(next, fed)));
  }

  private void feed(Successor next, int fed) {
    nextMessage(next, fed)
        .ifPresent(
            message -> {
              Diversion.deliver(next.consumer(), message);
              feedLater(next, fed + 1);
            });
  }

  private synchronized Optional<Message<?>> nextMessage(Successor next, int fed) {
    if (state != State.WAITING || !next.owner().admitsWork()) {
      return Optional.empty();
    }
    if (!next.consumer().isRegistered()) {
      letGo(next);
      successor = null;
      return Optional.empty();
    }
    onProgress();
    Optional<Message<?>> message = fed < TRIAL_MESSAGES ? queue.poll() : Optional.empty();
    if (message.isEmpty()) {
      handOver(next);
    }
    return message;
  }

  private void handOver(Successor next) {
    state = State.HANDED_OVER;
    queue.takeAll().forEach(message -> Diversion.deliver(next.consumer(), message));
    Routes.replace(consumer, next.consumer());
    next.owner().forget(next.consumer(), this);
    owner.room().remove(this);
    // Other nodes must know the new registration before the old one disappears.
    next.consumer()
        .completion()
        .onComplete(known -> owner.agent().runOnContext(turn -> diversion.unregister()));
  }

  private void letGo(Successor next) {
    Routes.reveal(next.consumer());
    next.owner().forget(next.consumer(), this);
  }

  // Limits

  @Override
  void onTick() {
    List<Message<?>> expired;
    synchronized (this) {
      expired = queue.takeExpired();
    }
    expired.forEach(message -> drop(message, "its verticle did not restart in time"));
    if (!isClaimed() && ++unclaimedTicks == TICKS_BEFORE_WITHDRAWAL) {
      withdrawIfServedElsewhere();
    }
  }

  private void withdrawIfServedElsewhere() {
    ClusterManager cluster = ClusterManagers.of(owner.agent().owner());
    if (cluster == null) {
      return;
    }
    Future.<List<RegistrationInfo>>future(all -> cluster.getRegistrations(consumer.address(), all))
        .onSuccess(
            all -> {
              if (all.stream().anyMatch(one -> !one.nodeId().equals(cluster.getNodeId()))) {
                withdraw();
              }
            });
  }

  private Future<?> withdraw() {
    return Routes.withdrawFromCluster(consumer);
  }

  @Override
  Future<?> release() {
    List<Message<?>> rest;
    synchronized (this) {
      if (state != State.WAITING) {
        return Future.succeededFuture();
      }
      state = State.RELEASED;
      rest = queue.takeAll();
    }
    owner.room().remove(this);
    Optional.ofNullable(successor).ifPresent(this::letGo);
    for (Message<?> message : rest) {
      if (!owner.pass(consumer, message)) {
        drop(message, "no successor of its verticle has registered it in this JVM");
      }
    }
    // Vert.x would leave unanswered what other nodes send until they learn of the removal.
    withdraw().onComplete(withdrawn -> diversion.unregister());
    return Future.succeededFuture();
  }
}
