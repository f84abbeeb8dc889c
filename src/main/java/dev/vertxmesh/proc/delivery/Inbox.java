package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.LateCalls;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Codecs;
import dev.vertxmesh.platform.Consumers;
import dev.vertxmesh.platform.DirectMessage;
import dev.vertxmesh.platform.Registrations;
import dev.vertxmesh.proc.lifecycle.FetchedCast;
import dev.vertxmesh.proc.lifecycle.InboxMessage;
import dev.vertxmesh.proc.lifecycle.Lifecycle;
import dev.vertxmesh.proc.lifecycle.Lifecycle.Unprocessed;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ActorFailures;
import dev.vertxmesh.protocol.Batches;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HeapSize;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.protocol.LifecycleMessages.MovedCast;
import dev.vertxmesh.protocol.LocalProc.LocalInbox;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Outcome.Kind;
import dev.vertxmesh.protocol.Payloads;
import dev.vertxmesh.protocol.ProcMessages.AskReply.Refused;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Backlog;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.ServedCall;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import java.lang.ref.Cleaner;
import java.lang.ref.Cleaner.Cleanable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The inbox of one instance: admits messages within its limits, passes them to the consumer, and
 * gives each ask one outcome. {@link #offer} and {@link #onReply} are called on any thread, and the
 * rest on the agent's event loop.
 *
 * <p>Senders hold the monitor of the inbox, so that the consumer and the lifecycle see the same
 * order. The counts are guarded by the lifecycle, so that the actor never waits for a whole send.
 */
final class Inbox implements LocalInbox {

  private static final String NO_CONSUMER =
      "does not consume what it is sent: its verticle needs"
          + " vertx.eventBus().consumer(config().getString(\""
          + ActorAddress.CONFIG_KEY
          + "\"), message -> ...)";

  private static final Outcome DROPPED =
      Outcome.failed(
          FailureKind.OTHER,
          "its reply was dropped, because unread replies have reached the memory limit of its"
              + " JVM: keep fewer calls open, or give it more heap");

  private static final int FIRST_PORTION = 4;

  /** After this time, all inherited messages are posted, so that they are counted and time out. */
  private static final long INHERITANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** The messages of a predecessor. The memory of those that are left is still counted. */
  private static final class Inheritance {
    private final long due = System.nanoTime() + INHERITANCE_NANOS;
    private final List<Future<Boolean>> sent = new ArrayList<>();
    private final Promise<Void> over = Promise.promise();
    private List<InboxMessage> left;

    Inheritance(List<InboxMessage> messages) {
      left = messages;
    }

    int lost() {
      return (int) sent.stream().filter(one -> !one.result()).count();
    }
  }

  /**
   * What the inboxes of a proc share.
   *
   * @param context on the agent's event loop, outside any deployment
   * @param hasGate whether a context belongs to an actor
   * @param onAnswered gets the mesh of a retired inbox whose last ask was answered
   */
  record Shared(
      Context context,
      Payloads payloads,
      InboxBudget budget,
      ReplyLimits limits,
      AskTimer timer,
      Predicate<Context> hasGate,
      Consumer<String> onAnswered) {}

  private final Shared shared;
  private final String mesh;
  private final Ranks rank;
  private final String address;
  private final Optional<String> keyId;
  private final int capacity;
  private final Lifecycle<Envelope> lifecycle;
  private final OpenAsks asks = new OpenAsks();
  private final Turns turns;
  private final Budget.Account account;
  private Iterable<?> tracked;
  private long posted;

  /** Null unless inherited messages wait. They precede all further ones. */
  private volatile Inheritance inheritance;

  /** The number of the latest ask that was answered. */
  private long latestAnswered;

  /** The confirmed casts that wait within a shard, oldest first; null until there is one. */
  private Set<Envelope> kept;

  /** The calls that have timed out, and whose methods have not finished. */
  private int unfinished;

  private long unfinishedBytes;

  /** What {@link LateCalls} has learned since the queue was last empty. */
  private long nanosInVain;

  private long progressAt;
  private boolean starting;
  private boolean reclaimed;
  private volatile boolean retired;

  Inbox(Shared shared, String mesh, Recipients recipients, int rank) {
    this.shared = shared;
    this.mesh = mesh;
    this.rank = Ranks.range(rank, rank + 1);
    this.address = recipients.address(rank);
    this.keyId = recipients.keyId(rank);
    this.capacity = recipients.inbox();
    this.lifecycle = recipients.lifecycle(rank);
    this.turns = new Turns(shared.context());
    this.account = shared.budget().messages().newAccount(mesh);
  }

  String mesh() {
    return mesh;
  }

  Ranks rank() {
    return rank;
  }

  Payloads payloads() {
    return shared.payloads();
  }

  /** A starting actor may still register its consumer and its codecs, so failures are not final. */
  void setStarting(boolean now) {
    starting = now;
  }

  // Sending

  @Override
  public synchronized boolean offer(
      Object body,
      long size,
      List<Map.Entry<String, String>> headers,
      long timeoutMillis,
      Consumer<Outcome> sender) {
    Iterable<?> consumers = consumers();
    if (retired || inheritance != null || !lifecycle.admitsMessages() || !isDirect(consumers)) {
      return false;
    }
    Delivery delivery =
        new DirectDelivery(shared.payloads(), body, size, headers, timeoutMillis, sender);
    Optional<Limit> reached = limitFor(delivery);
    if (reached.isPresent()) {
      delivery.add(reached.get().refusal(mesh, rank, capacity));
    } else {
      send(delivery, consumers);
    }
    return true;
  }

  /** Sends a message, or else returns the limit that prevents it. */
  synchronized Optional<Limit> deliver(Delivery delivery) {
    postInheritance(true);
    Optional<Limit> reached = limitFor(delivery);
    if (reached.isEmpty()) {
      send(delivery, consumers());
    }
    return reached;
  }

  /**
   * Sends a predecessor's messages, regardless of the limits. The next of them may fail this
   * instance too, so they follow in growing portions, and a restart costs only those of one.
   *
   * @return how many casts are lost, once all messages are posted or reclaimed
   */
  synchronized Future<Integer> inherit(List<InboxMessage> messages) {
    postInheritance(true);
    Inheritance taken = new Inheritance(messages);
    inheritance = taken;
    postInheritance(false);
    if (inheritance != null) {
      shared.timer().watch(taken.due);
    }
    return taken.over.future().compose(over -> Future.all(taken.sent)).map(all -> taken.lost());
  }

  /** Posts all inherited messages, or else portions of them until some are queued. */
  private synchronized void postInheritance(boolean all) {
    Inheritance taken = inheritance;
    if (taken == null) {
      return;
    }
    do {
      int portion = Math.min(taken.left.size(), FIRST_PORTION + taken.sent.size());
      taken.left.subList(0, portion).forEach(message -> taken.sent.add(postInherited(message)));
      taken.left = taken.left.subList(portion, taken.left.size());
    } while (!taken.left.isEmpty() && (all || lifecycle.queueDepth() == 0));
    if (taken.left.isEmpty()) {
      endInheritance();
    }
  }

  /** Returns the inherited messages that were not posted. */
  private List<InboxMessage> endInheritance() {
    Inheritance ended = inheritance;
    if (ended == null) {
      return List.of();
    }
    inheritance = null;
    ended.over.complete();
    return ended.left;
  }

  /** Completes with false if the message is lost. */
  private Future<Boolean> postInherited(InboxMessage message) {
    if (!message.dequeue()) {
      return Future.succeededFuture(true);
    }
    Envelope inherited;
    try {
      inherited =
          message instanceof FetchedCast fetched
              ? decode(fetched.cast())
              : new Envelope(this, (Envelope) message);
    } catch (IllegalArgumentException undecodable) {
      return Future.succeededFuture(false);
    }
    if (isForAnotherKey(inherited)) {
      if (!inherited.isCast()) {
        inherited.ask().add(wrongKey(inherited));
      }
      return Future.succeededFuture(!inherited.isCast());
    }
    return post(inherited, consumers());
  }

  private Envelope decode(MovedCast cast) {
    return new Envelope(
        this,
        new DirectDelivery(
            payloads(), cast.payload(), cast.body().length(), cast.headerEntries(), 0, none -> {}));
  }

  /** A message may be older than the key of this rank, or its sender's table may be. */
  private boolean isForAnotherKey(Envelope envelope) {
    return keyId.isPresent() && !keyId.equals(envelope.keyId());
  }

  private Outcome wrongKey(Envelope envelope) {
    Outcome refusal =
        envelope.keyId().isPresent()
            ? Outcome.failed(FailureKind.RANK_DOWN, "its key was removed")
            : Outcome.failed(
                FailureKind.REFUSED,
                "'"
                    + mesh
                    + "' takes messages only by key: use askKey, proxy(type, key) or the action ask-key");
    return refusal.at(rank).notDelivered();
  }

  /** Why an inbox refuses a message. */
  enum Limit {
    MESSAGES,
    BYTES,
    UNFINISHED,
    REPLIES,
    TIME;

    Outcome refusal(String mesh, Ranks ranks, int capacity) {
      String why =
          switch (this) {
            case MESSAGES -> capacity + " messages are already queued";
            case BYTES -> "queued messages have reached the memory limit of the JVM";
            case UNFINISHED ->
                "the verticle has not finished calls that have timed out, which fill its inbox";
            case REPLIES ->
                "replies that callers have not read have reached the memory limit of the JVM";
            case TIME -> "the call was queued for too long to be answered in time";
          };
      return Outcome.refused(Refused.busy(mesh, ranks, why));
    }
  }

  private Optional<Limit> limitFor(Delivery delivery) {
    synchronized (lifecycle) {
      while (true) {
        boolean tooMany = Math.max(lifecycle.queueDepth(), asks.size() + unfinished) >= capacity;
        if (!tooMany && account.hasRoom(delivery.bytes())) {
          return Optional.empty();
        }
        if (!lifecycle.evictLost()) {
          shared.budget().onRefused();
          Limit full = tooMany ? Limit.MESSAGES : Limit.BYTES;
          return Optional.of(unfinishedBytes > account.held() / 2 ? Limit.UNFINISHED : full);
        }
      }
    }
  }

  private void send(Delivery delivery, Iterable<?> consumers) {
    Envelope envelope;
    try {
      envelope = new Envelope(this, delivery);
    } catch (IllegalArgumentException undecodable) {
      delivery.add(notReceived(FailureKind.CODEC, undecodable.getMessage()));
      return;
    }
    if (isForAnotherKey(envelope)) {
      delivery.add(wrongKey(envelope));
      return;
    }
    if (envelope.isCast()
        && lifecycle.servesInterface()
        && !ServedCall.namesMethod(delivery.headers())) {
      String problem = "has no consumer for casts: call a served interface through a proxy";
      delivery.add(Outcome.failed(FailureKind.NO_CONSUMER, problem).at(rank).notDelivered());
      return;
    }
    Future<Boolean> posted = post(envelope, consumers);
    if (envelope.isCast()) {
      posted.onSuccess(
          accepted -> {
            Outcome outcome = Outcome.of(accepted ? Kind.ACCEPTED : Kind.NO_CONSUMER, rank);
            delivery.add(!accepted && starting ? outcome.asReturned() : outcome);
          });
    }
  }

  /** Completes with false for a cast that is not in the inbox. */
  private Future<Boolean> post(Envelope envelope, Iterable<?> consumers) {
    envelope.consumers = consumers;
    if (consumers != tracked && consumers != null) {
      tracked = consumers;
      DirectMessage.in(consumers).forEach(this::track);
      turns.setConsumer(DirectMessage.contextOf(consumers));
    }
    if (isDirect(consumers)) {
      envelope.message = new DirectMessage(shared.context(), address, envelope.headers(), envelope);
    }
    boolean queued;
    synchronized (lifecycle) {
      nanosInVain = lifecycle.queueDepth() > 0 ? nanosInVain : 0;
      envelope.number = ++posted;
      lifecycle.enqueue(envelope);
      queued = envelope.isQueued();
      if (!envelope.isCast()) {
        asks.add(envelope);
      }
    }
    if (!envelope.isCast()) {
      shared.timer().watch(envelope.deadlineNanos());
    }
    return queued && consumers != null ? turns.add(envelope) : pass(envelope);
  }

  /** Queues a message for the consumer, with the result of {@link #post}. */
  Future<Boolean> pass(Envelope envelope) {
    try {
      if (envelope.message == null) {
        return postOnEventBus(envelope);
      }
      envelope.message.deliverTo(envelope.consumers);
      return Future.succeededFuture(true);
    } catch (RejectedExecutionException undeployed) {
      // A worker pool has closed with its verticle, whose successor inherits the message.
      return Future.succeededFuture(!envelope.isCast() || !lifecycle.settle(envelope));
    }
  }

  /** Counts the messages of a consumer that its verticle has registered from a foreign context. */
  private void track(MessageConsumer<?> consumer) {
    if (Capability.INJECTED_CONSUMERS.isAvailable()
        && !shared.hasGate().test(Registrations.contextOf(consumer))) {
      Consumers.wrap(
          consumer,
          processor ->
              message -> {
                Envelope sent = Envelope.of(message);
                return sent == null || lifecycle.begin(sent)
                    ? processor.apply(message)
                    : Future.succeededFuture();
              });
      lifecycle.trackInbox();
    }
  }

  boolean isTracked() {
    return lifecycle.tracksInbox();
  }

  private Future<Boolean> postOnEventBus(Envelope envelope) {
    EventBus bus = InternalMessages.bus(shared.context().owner());
    DeliveryOptions options =
        new DeliveryOptions()
            .setLocalOnly(true)
            .setCodecName(Batches.DECODED_CODEC)
            .setHeaders(envelope.headers());
    if (envelope.isCast()) {
      Future<Void> written = bus.sender(address, options).write(envelope);
      // A starting actor may have registered its consumer in the meantime.
      lifecycle.enqueue(envelope);
      return written.transform(
          result -> Future.succeededFuture(result.succeeded() || !lifecycle.settle(envelope)));
    }
    Future<Codecs.Reply> replied =
        bus.request(
                address, envelope, options.setSendTimeout(Math.max(0, envelope.millisLeft()) + 2))
            .map(Codecs.Reply::of);
    lifecycle.enqueue(envelope);
    replied.onComplete(
        reply -> {
          if (close(envelope)) {
            reportReply(envelope.ask(), replied(envelope, reply), Runnable::run);
          }
        },
        failure -> {
          // An ask that times out may still be queued, and is left to the sweep.
          if (!ReplyFailures.isTimeout(failure) || envelope.millisLeft() > 0) {
            settle(envelope, refusal(envelope, failure));
          }
        });
    return Future.succeededFuture(true);
  }

  private Iterable<?> consumers() {
    return Capability.CODECS.isAvailable()
        ? DirectMessage.consumersOf(shared.context().owner().eventBus(), address)
        : null;
  }

  private boolean isDirect(Iterable<?> consumers) {
    return consumers != null && DirectMessage.canReach(shared.context(), consumers);
  }

  boolean hasConsumers(Iterable<?> earlier) {
    return consumers() == earlier;
  }

  void keep(Envelope cast) {
    synchronized (lifecycle) {
      if (!reclaimed) {
        kept = kept == null ? new TreeSet<>(Comparator.comparingLong(one -> one.number)) : kept;
        kept.add(cast);
        cast.setQueued(true);
      }
    }
  }

  void release(Envelope cast) {
    synchronized (lifecycle) {
      if (kept != null && kept.remove(cast)) {
        cast.setQueued(false);
      }
    }
  }

  // Answers

  /** Decides about an ask whose turn has come, with the lock of the lifecycle. */
  boolean decline(Envelope envelope) {
    Delivery ask = envelope.ask();
    long left = envelope.deadlineNanos() - System.nanoTime();
    long timeout = TimeUnit.MILLISECONDS.toNanos(ask.timeoutMillis());
    boolean unread = ask.replies() != null && !ask.replies().admitsAsk();
    if (left > 0 && !unread && !LateCalls.isTooLate(left, timeout, nanosInVain)) {
      envelope.nanosLeftIfLate = LateCalls.leftIfLate(left, timeout);
      return false;
    }
    if (asks.remove(envelope)) {
      envelope.ignoreReplies();
      Outcome outcome;
      if (left > 0) {
        shared.budget().onRefused();
        outcome = (unread ? Limit.REPLIES : Limit.TIME).refusal(mesh, rank, capacity);
      } else {
        outcome = timedOut(envelope).notDelivered();
      }
      onAgent(() -> report(ask, outcome));
    }
    return true;
  }

  /** Takes a reply on the actor's thread. */
  void onReply(Envelope envelope, Codecs.Reply reply) {
    if (reply.body() instanceof ReplyException failure) {
      onAgent(() -> settle(envelope, refusal(envelope, failure)));
      return;
    }
    Delivery ask = envelope.ask();
    Outcome outcome = replied(envelope, reply);
    if (!lifecycle.admitsWork()) {
      // The agent must first learn why the instance has terminated.
      onAgent(() -> settle(envelope, outcome));
    } else if (ask.replies() == null) {
      settle(envelope, outcome);
    } else if (close(envelope)) {
      reportReply(ask, outcome, this::onAgent);
    }
  }

  /** Counts a reply on its way to the agent, or drops it. */
  private void reportReply(Delivery ask, Outcome reply, Executor agent) {
    long size = HeapSize.of(reply.body());
    if (ask.replies() == null) {
      report(ask, reply);
    } else if (ask.replies().tryAdd(size)) {
      agent.execute(
          () -> {
            report(ask, reply);
            ask.replies().remove(size);
          });
    } else {
      agent.execute(() -> report(ask, DROPPED.at(rank)));
    }
  }

  private void settle(Envelope envelope, Outcome outcome) {
    if (close(envelope)) {
      report(envelope.ask(), outcome);
    }
  }

  /** Returns whether the caller is the one to report the outcome of this ask. */
  private boolean close(Envelope envelope) {
    synchronized (lifecycle) {
      latestAnswered = Math.max(latestAnswered, envelope.number);
      return lifecycle.settle(envelope) && asks.remove(envelope);
    }
  }

  private void report(Delivery ask, Outcome outcome) {
    ask.add(outcome);
    if (retired && !hasOpenAsks()) {
      onAgent(() -> shared.onAnswered().accept(mesh));
    }
  }

  private void onAgent(Runnable task) {
    shared.context().runOnContext(turn -> task.run());
  }

  /** Fails the asks whose deadline has passed. Queued ones count until their turn has come. */
  void expire(long now) {
    if (inheritance != null && now - inheritance.due < 0) {
      shared.timer().watch(inheritance.due);
    } else if (inheritance != null) {
      postInheritance(true);
    }
    Map<Envelope, Outcome> expired = new LinkedHashMap<>();
    synchronized (lifecycle) {
      if (asks.size() == 0) {
        return;
      }
      for (Envelope ask : asks.stream().filter(one -> now - one.deadlineNanos() >= 0).toList()) {
        asks.remove(ask);
        ask.timedOut = true;
        // If a later ask was answered, it was not the queue that has cost this one its answer.
        if (ask.number > latestAnswered) {
          nanosInVain = Math.max(nanosInVain, ask.nanosLeftIfLate);
        }
        expired.put(ask, ask.isQueued() ? timedOut(ask).notDelivered() : timedOut(ask));
        if (ask.running != null) {
          countUntil(ask, ask.running);
        }
      }
      asks.stream().mapToLong(Envelope::deadlineNanos).min().ifPresent(shared.timer()::watch);
    }
    expired.forEach(
        (envelope, outcome) -> {
          envelope.ignoreReplies();
          report(envelope.ask(), outcome);
        });
    turns.run();
  }

  /**
   * Keeps counting a call after its timeout. A result that nothing refers to can never complete,
   * and takes no memory, so it stops counting when it is collected.
   */
  void countUntil(Envelope envelope, Future<?> result) {
    synchronized (lifecycle) {
      envelope.running = result;
      if (envelope.timedOut && !reclaimed) {
        long size = envelope.bytes();
        addUnfinished(1, size);
        Cleanable release = Abandoned.RESULTS.register(result, () -> addUnfinished(-1, -size));
        result.onComplete(done -> release.clean());
      }
    }
  }

  private void addUnfinished(int calls, long size) {
    synchronized (lifecycle) {
      if (!reclaimed) {
        unfinished += calls;
        unfinishedBytes += size;
        account.add(size);
      }
    }
  }

  /** Starts its thread only when it is needed. */
  private static final class Abandoned {
    static final Cleaner RESULTS = Cleaner.create();
  }

  private Outcome replied(Envelope envelope, Codecs.Reply reply) {
    try {
      return Outcome.replied(rank, shared.limits().bodyOf(reply, envelope.ask()));
    } catch (RuntimeException unencodable) {
      return Outcome.failed(FailureKind.CODEC, ReplyFailures.describe(unencodable)).at(rank);
    }
  }

  private Outcome refusal(Envelope envelope, Throwable failure) {
    if (failure instanceof Declined declined) {
      Outcome stated = declined.outcome().at(rank);
      return stated.failure() == FailureKind.TIMEOUT
          ? stated.withProblem(stated.problem() + envelope.timeoutCause.get())
          : stated;
    }
    String text = Objects.requireNonNullElse(failure.getMessage(), "");
    // An actor may reply with the failure of a request of its own, which names another address.
    if (ReplyFailures.hasNoConsumer(failure) && text.endsWith(address)) {
      return notReceived(FailureKind.NO_CONSUMER, NO_CONSUMER);
    }
    if (ReplyFailures.isTimeout(failure)) {
      return timedOut(envelope);
    }
    FailureKind kind =
        failure instanceof ActorFailures.Thrown ? FailureKind.THREW : FailureKind.REFUSED;
    return failure instanceof ReplyException reply
        ? Outcome.refused(rank, kind, reply.failureCode(), ReplyLimits.cut(text))
        : Outcome.failed(FailureKind.OTHER, failure.toString()).at(rank);
  }

  private Outcome timedOut(Envelope envelope) {
    String problem = "did not reply within " + envelope.ask().timeoutMillis() + " ms";
    return Outcome.failed(FailureKind.TIMEOUT, problem + envelope.timeoutCause.get()).at(rank);
  }

  private Outcome notReceived(FailureKind kind, String problem) {
    return starting ? starting(rank) : Outcome.failed(kind, problem).at(rank).notDelivered();
  }

  static Outcome starting(Ranks ranks) {
    return Outcome.refused(ranks, FailureKind.RANK_DOWN, ErrorCode.CONFLICT.code(), "is starting")
        .asReturned();
  }

  // Stopping

  /** Declines all further offers. */
  synchronized void retire() {
    postInheritance(true);
    retired = true;
    turns.onStopping();
  }

  boolean hasOpenAsks() {
    synchronized (lifecycle) {
      return asks.size() > 0;
    }
  }

  boolean hasAskFrom(long nanos) {
    synchronized (lifecycle) {
      return asks.hasOneFrom(nanos);
    }
  }

  boolean keepsItsOldestAsk() {
    synchronized (lifecycle) {
      return asks.keepsItsOldest();
    }
  }

  /**
   * Returns what a terminated instance has not begun, and passes its other asks to {@code lost}.
   */
  Unprocessed<InboxMessage> reclaim(Consumer<Delivery> lost) {
    synchronized (this) {
      retired = true;
      tracked = null;
      turns.clear();
    }
    Unprocessed<Envelope> unprocessed;
    List<Envelope> begun;
    synchronized (lifecycle) {
      unprocessed = lifecycle.reclaimInbox();
      if (kept != null) {
        List<Envelope> all = Stream.concat(kept.stream(), unprocessed.messages().stream()).toList();
        unprocessed = new Unprocessed<>(all, unprocessed.overtakenCasts());
        kept = null;
      }
      // Only their memory still counts, until a successor has them.
      addWaiting(-unprocessed.messages().size());
      addUnfinished(-unfinished, -unfinishedBytes);
      reclaimed = true;
      unprocessed.messages().forEach(asks::remove);
      begun = asks.stream().toList();
      begun.forEach(asks::remove);
    }
    unprocessed.messages().forEach(Envelope::ignoreReplies);
    begun.forEach(Envelope::ignoreReplies);
    begun.stream().map(Envelope::ask).forEach(lost);
    List<InboxMessage> all = new ArrayList<>(unprocessed.messages());
    all.addAll(endInheritance());
    return new Unprocessed<>(all, unprocessed.overtakenCasts());
  }

  // Counts

  boolean hasRoom(long size) {
    return account.hasRoom(size);
  }

  void addBytes(long change) {
    account.add(change);
  }

  void addWaiting(int change) {
    shared.budget().addWaiting(reclaimed ? 0 : change);
    int depth = lifecycle.queueDepth();
    if (change > 0 ? depth == 1 : depth > 0) {
      progressAt = System.nanoTime();
    }
    if (change < 0 && depth == 0 && inheritance != null) {
      onAgent(() -> postInheritance(false));
    }
  }

  Backlog backlog(long now) {
    synchronized (lifecycle) {
      int depth = lifecycle.queueDepth();
      Duration idle = Duration.ofNanos(depth == 0 ? 0 : Math.max(0, now - progressAt));
      return new Backlog(mesh, rank.first(), depth, idle);
    }
  }
}
