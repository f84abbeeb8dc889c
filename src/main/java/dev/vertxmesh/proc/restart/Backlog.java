package dev.vertxmesh.proc.restart;

import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.platform.Diversion;
import dev.vertxmesh.platform.Forwarding;
import dev.vertxmesh.platform.Registrations;
import dev.vertxmesh.platform.Routes;
import dev.vertxmesh.proc.restart.MessageQueue.Stage;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;

/**
 * Keeps the registration of one consumer of a terminated instance, and its messages. The
 * successor's consumer stays hidden while it works them off, so that no later message overtakes
 * them, and the rest stays here if it fails too. If the rank moves to another JVM instead, a {@link
 * Departure} sends them on. Thread-safe.
 */
final class Backlog extends Held implements Diversion.Sink, Routes.Claim {

  private static final Logger LOG = StderrLogging.logger(Backlog.class);

  /** A successor that survives this many messages gets the rest at once. */
  private static final int TRIAL_MESSAGES = 256;

  /** After so many ticks, consumers on other nodes serve new messages sooner than a successor. */
  private static final int TICKS_BEFORE_WITHDRAWAL = 3;

  /** After so many ticks, a moving instance that has not stopped may be waiting for a message. */
  private static final int TICKS_BEFORE_RETURN = 5;

  private final MessageConsumer<?> consumer;
  private final boolean local;
  private final Receiver owner;
  private final Optional<Departure> departure;

  /**
   * Each consumer has a copy, but a successor in another JVM gives what it gets to all of its own.
   */
  private final boolean keepsPublished;

  private final MessageQueue queue = new MessageQueue();
  private final AtomicBoolean warned = new AtomicBoolean();
  private final Promise<Void> gone = Promise.promise();
  private final Set<Message<?>> givenToOwner = ConcurrentHashMap.newKeySet();
  private volatile Diversion diversion;
  private volatile Successor successor;
  private volatile State state = State.WAITING;
  private volatile boolean ownerServesThisJvm;
  private volatile boolean ownerHadItsTurn;
  private int unclaimedTicks;

  /** Takes the published messages, once the successor runs in another JVM. */
  private Function<List<byte[]>, Future<?>> subscriber = none -> Future.succeededFuture();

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
    this.departure =
        owner.isMoving() && !local
            ? Optional.of(
                new Departure(
                    owner.agent(), consumer, () -> take(Message::isSend), this::onUndeliverable))
            : Optional.empty();
    this.keepsPublished = !isMoving() || !owner.room().isMoving(consumer.address());
  }

  /** Begins to keep the messages of a consumer; empty if that is not registered. */
  static Optional<Backlog> of(MessageConsumer<?> consumer, Receiver owner) {
    return Optional.of(new Backlog(consumer, owner)).filter(Backlog::divert);
  }

  private synchronized boolean divert() {
    diversion = Diversion.of(consumer, this, owner.scope(), this).orElse(null);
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
  public void onSent(Message<?> sent) {
    Message<?> message = isMoving() ? Forwarding.withOptions(sent) : sent;
    if (!(isOwnerFinishing() && staysWithOwner(message) && giveToOwner(message))) {
      add(message, Stage.SENT);
    }
  }

  private boolean giveToOwner(Message<?> message) {
    if (isMoving() && message.isSend()) {
      givenToOwner.add(message);
    }
    return Diversion.deliver(consumer, message);
  }

  /**
   * Takes a message that the moving instance has not begun, such as one from the buffer of a paused
   * consumer. One from this JVM may be local only, so the instance has until the first tick for it.
   */
  boolean takesOver(MessageConsumer<?> receiving, Message<?> message) {
    boolean taken =
        receiving == consumer
            && isMoving()
            && message.isSend()
            && !givenToOwner.remove(message)
            && (ownerHadItsTurn || !isFromThisJvm(message));
    if (taken) {
      onRefused(message);
    }
    return taken;
  }

  /**
   * An instance that stops gracefully still gets what it sends to itself. One that moves also gets
   * what this JVM publishes, and everything from this JVM if it takes long.
   */
  private boolean staysWithOwner(Message<?> message) {
    return owner.isCalling()
        || (isMoving() && isFromThisJvm(message) && (!message.isSend() || ownerServesThisJvm));
  }

  private static boolean isFromThisJvm(Message<?> message) {
    return !Registrations.isFromAnotherNode(message);
  }

  private synchronized boolean isOwnerFinishing() {
    return owner.admitsWork() && consumer.isRegistered();
  }

  private void add(Message<?> message, Stage stage) {
    if ((!message.isSend() && !keepsPublished)
        || (queues(state) && owner.pass(consumer, message))) {
      return;
    }
    long bytes = MessageQueue.sizeOf(message);
    State found;
    boolean queued;
    synchronized (this) {
      found = state;
      queued = queues(found) && queue.offer(message, bytes, stage);
    }
    if (queued) {
      if (found == State.RELEASED && message.isSend()) {
        departure.ifPresent(Departure::sendOn);
      }
    } else if (queues(found)) {
      drop(message, "too many messages wait for the restart of its verticle");
    } else if (found == State.RELEASED || !Diversion.deliver(successor.consumer(), message)) {
      owner.passOrFail(consumer, message);
    }
  }

  /** Messages that arrive after a move pass through the queue too, which bounds and orders them. */
  private boolean queues(State current) {
    return current == State.WAITING || (current == State.RELEASED && isMoving());
  }

  private synchronized List<Message<?>> take(Predicate<Message<?>> wanted) {
    return isClaimed() && state == State.WAITING ? List.of() : queue.takeIf(wanted);
  }

  private void onUndeliverable(Message<?> message, String reason) {
    if (!owner.pass(consumer, message)) {
      owner.room().onUndelivered();
      drop(message, reason);
    }
  }

  private void passOrDrop(Message<?> message, String reason) {
    if (!owner.pass(consumer, message)) {
      drop(message, reason);
    }
  }

  private void drop(Message<?> message, String reason) {
    if (message.replyAddress() == null && !warned.getAndSet(true)) {
      LineLimiter.of(owner.agent().owner())
          .log(
              "discarding: " + reason,
              LOG.atWarn(),
              () -> "Discarding messages to address %s: %s".formatted(consumer.address(), reason));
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
    gone.complete();
    // Other nodes must know the new registration before the old one disappears.
    next.consumer()
        .completion()
        .onComplete(known -> owner.agent().runOnContext(turn -> diversion.unregister()));
  }

  private void letGo(Successor next) {
    Routes.reveal(next.consumer());
    next.owner().forget(next.consumer(), this);
  }

  // Moving

  @Override
  boolean isMoving() {
    return departure.isPresent();
  }

  /** Whether it moves, and has no successor yet. */
  boolean awaitsMove() {
    return isMoving() && state == State.WAITING;
  }

  /** Completes, on any thread, when a backlog that moves has passed on its last message. */
  Future<Void> gone() {
    return gone.future();
  }

  String address() {
    return consumer.address();
  }

  void onMoved(Function<List<byte[]>, Future<?>> successorsJvm) {
    subscriber = successorsJvm;
    reviewMove();
  }

  /** Leaves the address as soon as the successor runs, and another node has it. */
  private void reviewMove() {
    if (!awaitsMove() || isClaimed()) {
      return;
    }
    if (owner.room().vacatedBy().isEmpty()) {
      whenServedElsewhere(this::release);
    } else if (hasMessages()) {
      departure.orElseThrow().review();
    }
  }

  private synchronized boolean hasMessages() {
    return !queue.isEmpty();
  }

  private void returnToOwner() {
    List<Message<?>> ofThisJvm;
    synchronized (this) {
      ownerServesThisJvm = isOwnerFinishing();
      ofThisJvm = queue.takeIf(message -> ownerServesThisJvm && isFromThisJvm(message));
    }
    ofThisJvm.forEach(this::onSent);
  }

  private Future<?> depart(Departure leaving) {
    return leaving
        .leave()
        .andThen(left -> diversion.unregister())
        .compose(left -> passPublished())
        .onComplete(
            passed -> {
              owner.room().remove(this);
              gone.complete();
            });
  }

  /** They go last, so that the successor has its own copies first, and can leave those out. */
  private Future<?> passPublished() {
    return subscriber.apply(
        take(message -> !message.isSend()).stream()
            .flatMap(message -> Forwarding.bytesOf(owner.agent().owner(), message).stream())
            .map(Buffer::getBytes)
            .toList());
  }

  // Limits

  @Override
  Duration limit() {
    return isMoving() ? owner.room().moveLimit() : LIMIT;
  }

  @Override
  void onTick() {
    if (isMoving()) {
      ownerHadItsTurn = true;
      if (++unclaimedTicks == TICKS_BEFORE_RETURN) {
        returnToOwner();
      }
      reviewMove();
    } else if (!isClaimed() && ++unclaimedTicks == TICKS_BEFORE_WITHDRAWAL) {
      whenServedElsewhere(this::withdraw);
    }
  }

  private void whenServedElsewhere(Runnable action) {
    Departure.otherNodes(owner.agent(), consumer.address())
        .onSuccess(
            nodes -> {
              if (!nodes.isEmpty()) {
                action.run();
              }
            });
  }

  private Future<?> withdraw() {
    return Routes.withdrawFromCluster(consumer);
  }

  @Override
  Future<?> release() {
    synchronized (this) {
      if (state != State.WAITING) {
        return isMoving() ? gone() : Future.succeededFuture();
      }
      state = State.RELEASED;
    }
    Optional.ofNullable(successor).ifPresent(this::letGo);
    if (departure.isPresent()) {
      return depart(departure.get());
    }
    owner.room().remove(this);
    for (Message<?> message : take(any -> true)) {
      passOrDrop(message, "no successor of its verticle has registered it in this JVM");
    }
    // Vert.x would leave unanswered what other nodes send until they learn of the removal.
    withdraw().onComplete(withdrawn -> diversion.unregister());
    return Future.succeededFuture();
  }
}
