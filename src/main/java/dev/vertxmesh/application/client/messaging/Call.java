package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AwaitedCalls;
import dev.vertxmesh.protocol.HeapSize;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Payload;
import io.vertx.core.Context;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * One cast or ask, from the application's call until each of its ranks has an outcome. It keeps its
 * number, its deadline and its encoded body, however often it is routed.
 */
abstract class Call {

  /**
   * The extra time after a call's timeout in which a proc can report which actors did not answer.
   */
  static final Duration GRACE = Duration.ofSeconds(1);

  private static final long MAX_TIMEOUT_MILLIS = Duration.ofDays(100).toMillis();

  /** Roughly the heap that a waiting call needs besides its body. */
  private static final int OVERHEAD_BYTES = 1_024;

  /**
   * What the application has sent.
   *
   * @param body a {@link Payload}, or a plain copy for an actor in this JVM
   */
  record Content(
      Context sender,
      Action action,
      Object body,
      List<Map.Entry<String, String>> headers,
      long timeoutMillis) {}

  private final long sequence;
  private final Content content;
  private final long createdAt = System.nanoTime();
  private final List<Outcome> outcomes = new ArrayList<>(1);
  private final long bodyBytes;
  private final long heapBytes;

  /** Its {@link AwaitedCalls#HEADER}, or null. */
  private String mark;

  private boolean complete;
  private int openRanks;
  private int rankCount;

  /** Creates a call, whose {@code sequence} is its position among the calls of this node. */
  Call(long sequence, Content content) {
    this.sequence = sequence;
    this.content = content;
    this.bodyBytes = HeapSize.of(content.body());
    // The object that a user's codec has encoded is kept beside its bytes.
    int copies = content.body() instanceof Payload body && body.original().isPresent() ? 2 : 1;
    this.heapBytes = copies * bodyBytes + HeapSize.ofHeaders(content.headers()) + OVERHEAD_BYTES;
  }

  /** The ranks that it selects, by the current size of its mesh. */
  abstract Ranks target();

  /** Whether its name or its key no longer means the rank to which it was routed. */
  abstract boolean isOutdated();

  /** Returns an outdated call, which no actor has received, to its queue. */
  abstract void takeBack();

  /** Whether it keeps waiting for its rank, instead of failing with {@code refusal}. */
  abstract boolean waitsAfter(Outcome refusal);

  /** Called once, with the outcomes or else with a failure. */
  abstract void finish(List<Outcome> all, Throwable failure);

  /** Whether a proc's answer means that its key has moved or gone. If so, it is outdated. */
  abstract boolean metAnotherKey(Outcome answer);

  /** Selects the ranks. */
  Part begin() {
    return begin(target());
  }

  Part begin(Ranks ranks) {
    rankCount = ranks.size();
    openRanks = rankCount;
    if (ranks.isEmpty()) {
      complete(null);
    }
    return new Part(this, ranks);
  }

  /** The rank that a call to one rank selects now. That of a key depends on the mesh's size. */
  Optional<Ranks> currentRank() {
    try {
      return rankCount == 1
          ? Optional.of(target()).filter(now -> now.size() == 1)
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

  /** Completes a call that has no part, and that no actor has received. */
  void refuse(Outcome outcome) {
    outcomes.add(outcome.notDelivered());
    complete(null);
  }

  void fail(Throwable cause) {
    complete(cause);
  }

  private void complete(Throwable failure) {
    if (!complete) {
      complete = true;
      finish(outcomes, failure);
    }
  }

  /** The timeout that a proc is given: 0 for a cast. */
  long timeoutMillis() {
    return isCast() ? 0 : limitedTimeout();
  }

  private long limitedTimeout() {
    return Math.min(content.timeoutMillis(), MAX_TIMEOUT_MILLIS);
  }

  Context sender() {
    return content.sender();
  }

  Action action() {
    return content.action();
  }

  boolean isCast() {
    return action() == Action.CAST;
  }

  Object body() {
    return content.body();
  }

  List<Map.Entry<String, String>> headers() {
    return content.headers();
  }

  String mark() {
    return mark;
  }

  void setMark(String value) {
    mark = value;
  }

  /** The headers with which it leaves. */
  List<Map.Entry<String, String>> markedHeaders() {
    if (mark == null) {
      return headers();
    }
    List<Map.Entry<String, String>> all = new ArrayList<>(headers());
    all.removeIf(header -> header.getKey().equals(AwaitedCalls.HEADER));
    all.add(Map.entry(AwaitedCalls.HEADER, mark));
    return all;
  }

  long sequence() {
    return sequence;
  }

  long bodyBytes() {
    return bodyBytes;
  }

  long heapBytes() {
    return heapBytes;
  }

  long deadline() {
    return createdAt + TimeUnit.MILLISECONDS.toNanos(limitedTimeout());
  }

  /**
   * The remaining timeout for an actor. A short wait at the sender is not deducted, because {@link
   * #GRACE} covers it.
   */
  long millisLeft(long now) {
    return Math.max(1, limitedTimeout() - deductedMillis(now));
  }

  /** Whether it is an ask that has no time left for an actor. */
  boolean isOverdue(long now) {
    return !isCast() && deductedMillis(now) >= limitedTimeout();
  }

  private long deductedMillis(long now) {
    long waited = TimeUnit.NANOSECONDS.toMillis(now - createdAt);
    return waited < GRACE.toMillis() / 2 ? 0 : waited;
  }
}
