package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.HeapSize;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Payload;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** One cast or ask, from the application's call until each of its ranks has an outcome. */
final class Call {

  static final Outcome RECALLED =
      Outcome.failed(FailureKind.RANK_DOWN, "its verticle has terminated").notDelivered();

  /**
   * The extra time after a call's timeout in which a proc can report which actors did not answer.
   */
  static final Duration GRACE = Duration.ofSeconds(1);

  private static final long MAX_TIMEOUT_MILLIS = Duration.ofDays(100).toMillis();

  /** Roughly the heap that a call needs besides its body. */
  private static final int OVERHEAD_BYTES = 512;

  private final Context sender;
  private final Action action;
  private final Supplier<Ranks> target;
  private final Object body;
  private final List<Map.Entry<String, String>> headers;
  private final long timeoutMillis;
  private final Promise<List<Outcome>> promise;
  private final long createdAt = System.nanoTime();
  private final List<Outcome> outcomes = new ArrayList<>(1);
  private final long sequence;
  private final long bodyBytes;
  private Runnable beforeCompletion = () -> {};
  private BooleanSupplier recalled = () -> false;
  private boolean complete;
  private int openRanks;
  private int rankCount;

  /**
   * Creates a call.
   *
   * @param sequence its position among the calls to the same mesh
   * @param body a {@link Payload}, or a plain copy for an actor in this JVM
   */
  Call(
      long sequence,
      Context sender,
      Action action,
      Supplier<Ranks> target,
      Object body,
      List<Map.Entry<String, String>> headers,
      long timeoutMillis,
      Promise<List<Outcome>> promise) {
    this.sender = sender;
    this.action = action;
    this.target = target;
    this.sequence = sequence;
    this.body = body;
    this.bodyBytes = HeapSize.of(body);
    this.headers = headers;
    this.timeoutMillis = Math.min(timeoutMillis, MAX_TIMEOUT_MILLIS);
    this.promise = promise;
  }

  /** Selects the ranks. */
  Part begin() {
    return begin(target.get());
  }

  Part begin(Ranks ranks) {
    openRanks = ranks.size();
    rankCount = openRanks;
    if (ranks.isEmpty()) {
      complete(null);
    }
    return new Part(this, ranks);
  }

  /** The rank that a call to one rank selects now. That of a key depends on the mesh's size. */
  Optional<Ranks> currentRank() {
    try {
      return rankCount == 1
          ? Optional.of(target.get()).filter(now -> now.size() == 1)
          : Optional.empty();
    } catch (IllegalArgumentException removed) {
      return Optional.empty();
    }
  }

  int rankCount() {
    return rankCount;
  }

  void add(Outcome outcome) {
    outcomes.add(outcome);
    openRanks -= outcome.ranks().size();
    if (openRanks == 0) {
      complete(null);
    }
  }

  void fail(Throwable cause) {
    complete(cause);
  }

  void beforeCompletion(Runnable task) {
    beforeCompletion = task;
  }

  void recallIf(BooleanSupplier condition) {
    recalled = condition;
  }

  /** Whether its sender wants it back, unless it has left already. */
  boolean isRecalled() {
    return recalled.getAsBoolean();
  }

  private void complete(Throwable failure) {
    if (!complete) {
      complete = true;
      beforeCompletion.run();
      promise.complete(outcomes, failure);
    }
  }

  /** The timeout that a proc is given: 0 for a cast. */
  long timeoutMillis() {
    return isCast() ? 0 : timeoutMillis;
  }

  Context sender() {
    return sender;
  }

  Action action() {
    return action;
  }

  boolean isCast() {
    return action == Action.CAST;
  }

  Object body() {
    return body;
  }

  List<Map.Entry<String, String>> headers() {
    return headers;
  }

  long sequence() {
    return sequence;
  }

  long bodyBytes() {
    return bodyBytes;
  }

  long heapBytes() {
    return bodyBytes + HeapSize.ofHeaders(headers) + OVERHEAD_BYTES;
  }

  long deadline() {
    return createdAt + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
  }

  /**
   * The remaining timeout for an actor. A short wait at the sender is not deducted, because {@link
   * #GRACE} covers it.
   */
  long millisLeft(long now) {
    long waited = TimeUnit.NANOSECONDS.toMillis(now - createdAt);
    return waited < GRACE.toMillis() / 2 ? timeoutMillis : Math.max(1, timeoutMillis - waited);
  }
}
