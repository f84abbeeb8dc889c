package dev.vertxmesh.runtime.keys;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.HeapSize;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.shareddata.Shareable;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Holds the messages that have no rank yet, because their key or the name of their mesh is being
 * looked up, and releases them in the order of their calls. All share one look-up, which is
 * repeated only while some wait. Thread-safe.
 */
public final class WaitingMessages {

  /** The outcome of a message whose sender is gone. */
  public static final Outcome CLOSED =
      Outcome.failed(FailureKind.UNREACHABLE, "the sender's Vert.x is closed").notDelivered();

  /** The pause after a look-up that has failed. */
  private static final long RETRY_MILLIS = 100;

  /** Roughly the heap that a waiting message needs besides its key and its body. */
  private static final long OVERHEAD_BYTES = 1_024;

  /** What all senders of a node share. */
  public interface Node {

    /** A context on the event loop of the event bus. */
    Context context();

    boolean isClosed();

    /** Calls {@code onClose} if Vert.x closes before {@code done} completes. */
    void listen(Future<?> done, Runnable onClose);

    /**
     * Reserves memory for a message of a queue until {@code done} completes.
     *
     * @param queued the bytes of that queue, which this method keeps up to date
     * @return the refusal, if there is no room
     */
    Optional<Outcome> reserve(long size, AtomicLong queued, Future<?> done);
  }

  /** What the messages wait for. It is called on the context of the {@link Node}. */
  public interface LookUp {

    /** Looks the destination up. The messages keep waiting if it fails. */
    Future<?> run();

    /**
     * Whether the wait of a message is over. That may turn true only when {@link #run} succeeds,
     * because a later message would otherwise overtake it.
     */
    boolean isReady(Letter letter);

    /** The outcome of a message that has waited until its timeout. */
    Outcome expired();
  }

  /**
   * A cast or an ask.
   *
   * @param sequence its position among the calls
   * @param deadline when it times out, by {@link System#nanoTime}
   */
  public record Letter(
      long sequence,
      Context sender,
      Action action,
      String key,
      Object body,
      DeliveryOptions options,
      long deadline) {

    public long millisLeft() {
      return TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
    }

    /** Its options, with the rest of its timeout. */
    public DeliveryOptions remainingOptions() {
      return new DeliveryOptions(options).setSendTimeout(Math.max(1, millisLeft()));
    }
  }

  private record Waiter(
      Letter letter,
      Function<Letter, Future<Outcome>> send,
      Promise<Void> released,
      Promise<Outcome> outcome) {}

  private record Timed(Waiter waiter, long timer) {}

  private final Node node;
  private final Context context;
  private final LookUp lookUp;
  private final AtomicLong sequence = new AtomicLong();
  private final AtomicLong bytes = new AtomicLong();
  private final Map<String, Integer> countByKey = new ConcurrentHashMap<>();

  // Confined to the context
  private final Map<Long, Timed> waiters = new TreeMap<>();
  private Optional<Promise<Void>> lookingUp = Optional.empty();

  public WaitingMessages(Node node, LookUp lookUp) {
    this.node = node;
    this.context = node.context();
    this.lookUp = lookUp;
  }

  /** A copy of a body that its sender may change after the call. */
  public static Object snapshot(Object body) {
    return body instanceof Shareable mutable
        ? mutable.copy()
        : body instanceof byte[] content ? content.clone() : body;
  }

  /** Numbers a message of the current context, and starts its timeout. */
  public Letter letter(Action action, String key, Object body, DeliveryOptions options) {
    long timeout = Math.min(TimeUnit.MILLISECONDS.toNanos(options.getSendTimeout()), 1L << 62);
    Context sender = context.owner().getOrCreateContext();
    return new Letter(
        sequence.incrementAndGet(),
        sender,
        action,
        key,
        body,
        options,
        System.nanoTime() + timeout);
  }

  /** The sequence number of the latest letter. */
  long latest() {
    return sequence.get();
  }

  public boolean isEmpty() {
    return bytes.get() == 0;
  }

  boolean has(String key) {
    return countByKey.containsKey(key);
  }

  /**
   * Holds a message until it is ready, and then passes it to {@code send} as its sender would.
   *
   * @return completed on the sender's context
   */
  public Future<Outcome> hold(Letter letter, Function<Letter, Future<Outcome>> send) {
    return hold(letter, send, Optional.empty());
  }

  /** As {@link #hold(Letter, Function)}, but after {@code maxMillis} it is passed on anyway. */
  Future<Outcome> hold(
      Letter letter, Function<Letter, Future<Outcome>> send, Optional<Long> maxMillis) {
    String key = Objects.requireNonNullElse(letter.key(), "");
    Promise<Void> released = Promise.promise();
    long size = OVERHEAD_BYTES + key.length() + HeapSize.of(letter.body());
    Optional<Outcome> refusal = node.reserve(size, bytes, released.future());
    if (refusal.isPresent()) {
      return Future.succeededFuture(refusal.get().notDelivered());
    }
    countByKey.merge(key, 1, Integer::sum);
    released
        .future()
        .onComplete(done -> countByKey.compute(key, (same, all) -> all == 1 ? null : all - 1));
    Waiter waiter = new Waiter(letter, send, released, Contexts.promiseOn(letter.sender()));
    try {
      context.runOnContext(turn -> add(waiter, maxMillis));
    } catch (RejectedExecutionException closed) {
      released.complete();
      return Future.succeededFuture(CLOSED);
    }
    return waiter.outcome().future();
  }

  private void add(Waiter waiter, Optional<Long> maxMillis) {
    Letter letter = waiter.letter();
    if (node.isClosed()) {
      refuse(waiter, CLOSED);
    } else if (lookUp.isReady(letter)) {
      release(waiter);
    } else {
      // A timer that rounds down would fire before the timeout.
      long millis =
          Math.min(Math.max(1, letter.millisLeft() + 1), maxMillis.orElse(Long.MAX_VALUE));
      long timer = context.owner().setTimer(millis, due -> onTimer(waiter, maxMillis.isPresent()));
      waiters.put(letter.sequence(), new Timed(waiter, timer));
      begin();
    }
  }

  private void onTimer(Waiter waiter, boolean passOn) {
    waiters.remove(waiter.letter().sequence());
    if (passOn) {
      release(waiter);
    } else {
      refuse(waiter, lookUp.expired());
    }
  }

  /** Looks the destination up even if no message waits, unless that is under way. */
  void lookUp() {
    context.runOnContext(turn -> begin());
  }

  private void begin() {
    if (lookingUp.isPresent()) {
      return;
    }
    lookingUp = Optional.of(Promise.promise());
    node.listen(
        lookingUp.get().future(),
        () -> List.copyOf(waiters.values()).forEach(one -> refuse(take(one), CLOSED)));
    lookUp
        .run()
        .onComplete(
            found -> {
              waiters.values().stream()
                  .filter(one -> lookUp.isReady(one.waiter().letter()))
                  .toList()
                  .forEach(one -> release(take(one)));
              repeat();
            },
            failure -> context.owner().setTimer(RETRY_MILLIS, due -> repeat()));
  }

  private void repeat() {
    lookingUp.ifPresent(Promise::complete);
    lookingUp = Optional.empty();
    if (!waiters.isEmpty()) {
      begin();
    }
  }

  private Waiter take(Timed timed) {
    context.owner().cancelTimer(timed.timer());
    waiters.remove(timed.waiter().letter().sequence());
    return timed.waiter();
  }

  /** The sender's context identifies a verticle that calls itself, and has the trace. */
  private void release(Waiter waiter) {
    Contexts.callAs(
        waiter.letter().sender(),
        waiter.letter(),
        letter -> waiter.send().apply(letter).onComplete(waiter.outcome()));
    waiter.released().complete();
  }

  private void refuse(Waiter waiter, Outcome outcome) {
    waiter.released().complete();
    waiter.outcome().complete(outcome.notDelivered());
  }
}
