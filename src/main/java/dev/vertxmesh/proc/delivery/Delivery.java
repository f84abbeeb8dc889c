package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Codecs;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.FailureDetails;
import dev.vertxmesh.protocol.HeapSize;
import dev.vertxmesh.protocol.JsonText;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Payload;
import dev.vertxmesh.protocol.Payloads;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** One cast or ask to actors of this proc. Equal outcomes of several actors are reported as one. */
abstract class Delivery {

  /** Roughly the heap that a queued cast needs besides its body. An ask needs twice as much. */
  private static final long OVERHEAD_BYTES = 192;

  /** Different replies are not held back beyond this size, since they count against no budget. */
  private static final long MAX_GATHERED_BYTES = 64 * 1024;

  private final long timeoutMillis;
  private final List<Map.Entry<String, String>> headers;
  private long bodyBytes;

  /** Whether {@link #bodyBytes} is still the encoded size, which decoding may multiply. */
  private boolean encoded;

  /** Null unless somebody waits for it. */
  private Promise<Void> done;

  /** Null for one actor. */
  private Map<Outcome, Ranks.Builder> gathered;

  /** The size of the gathered replies, except the first. */
  private long gatheredBytes;

  /** The number of actors without an outcome yet. */
  private int open;

  /** The exception for which its actor is about to fail it; null if there is none. */
  private volatile FailureDetails details;

  /** An ask with that timeout, or a cast if it is 0. */
  Delivery(
      long timeoutMillis,
      List<Map.Entry<String, String>> headers,
      long bodyBytes,
      boolean encoded) {
    this.timeoutMillis = timeoutMillis;
    this.headers = headers;
    this.bodyBytes = bodyBytes;
    this.encoded = encoded;
  }

  /** A copy of the body for one actor. */
  abstract Object body();

  /**
   * A copy of a reply in the form that the sender gets; throws if it cannot be sent. Thread-safe.
   */
  abstract Object bodyOf(Codecs.Reply reply);

  /** The body as it was sent, if only its sender's codec can encode it; otherwise null. */
  Payload encodedByUser() {
    return null;
  }

  /** Identifies the node of its sender; empty for this node. */
  String sender() {
    return "";
  }

  /** The {@link System#nanoTime} at which its timeout begins. Called while it is delivered. */
  long arrivedAt() {
    return System.nanoTime();
  }

  /** Passes an outcome to the sender. */
  abstract void report(Outcome outcome);

  /**
   * What its replies count against. Null if they go straight to the sender, in which case an
   * outcome may be added on any thread.
   */
  abstract Replies replies();

  /** Whether equal replies of this kind are interchangeable. */
  boolean isComparable(Object reply) {
    return true;
  }

  final boolean isAsk() {
    return timeoutMillis > 0;
  }

  final long timeoutMillis() {
    return timeoutMillis;
  }

  final List<Map.Entry<String, String>> headers() {
    return headers;
  }

  /** Decodes a body for one actor. That of a typed proxy stays a {@link JsonText}. */
  final Object decode(Payloads payloads, Payload body) {
    return hasHeader(Headers.ACTION) && !hasHeader(Headers.UNTYPED)
        ? payloads.decodeTyped(body)
        : payloads.decode(body);
  }

  private boolean hasHeader(String name) {
    for (Map.Entry<String, String> header : headers) {
      if (header.getKey().equals(name)) {
        return true;
      }
    }
    return false;
  }

  /** Returns {@link #body}, and measures the first copy. */
  final Object copyBody() {
    Object copy = body();
    if (encoded) {
      encoded = false;
      bodyBytes = Math.max(bodyBytes, HeapSize.of(copy));
    }
    return copy;
  }

  /** The heap that the message takes in one inbox. */
  final long bytes() {
    return bodyBytes + HeapSize.ofHeaders(headers) + (isAsk() ? 2 : 1) * OVERHEAD_BYTES;
  }

  final void begin(int receivers) {
    gathered = receivers > 1 ? new LinkedHashMap<>() : null;
    open = receivers;
  }

  /** Notes why its actor is about to refuse it or to throw. Thread-safe. */
  final void explain(FailureDetails cause) {
    boolean fits = cause.value().orElse("").length() <= ReplyLimits.MAX_EXCEPTION;
    details = fits ? cause : new FailureDetails(cause.thrown(), Optional.empty());
  }

  private Outcome withDetails(Outcome outcome) {
    return details != null
            && (outcome.failure() == FailureKind.REFUSED || outcome.failure() == FailureKind.THREW)
        ? outcome.withDetails(details)
        : outcome;
  }

  final void add(Outcome outcome) {
    if (gathered == null) {
      report(withDetails(outcome));
    } else if (!isComparable(outcome.body())) {
      report(outcome);
    } else {
      gathered.computeIfAbsent(outcome.at(Ranks.none()), this::gather).addAll(outcome.ranks());
    }
    open -= outcome.ranks().size();
    if (open == 0 || gatheredBytes > MAX_GATHERED_BYTES) {
      reportGathered();
    }
  }

  private Ranks.Builder gather(Outcome different) {
    gatheredBytes += gathered.isEmpty() ? 0 : HeapSize.of(different.body());
    return Ranks.builder();
  }

  /** As {@link #add}, without waiting for other actors, so that no later message overtakes it. */
  final void addAtOnce(Outcome outcome) {
    add(outcome);
    reportGathered();
  }

  /** Completes once all actors have an outcome. Call it once, after sending to all of them. */
  final Future<Void> completion() {
    done = Promise.promise();
    return open == 0 ? Future.succeededFuture() : done.future();
  }

  /** Flushes the outcomes so far, so that returned messages are reported before any later one. */
  final void reportGathered() {
    if (gathered != null) {
      gathered.forEach((outcome, ranks) -> report(outcome.at(ranks.build())));
      gathered.clear();
      gatheredBytes = 0;
    }
    if (open == 0 && done != null) {
      done.tryComplete();
    }
  }
}
