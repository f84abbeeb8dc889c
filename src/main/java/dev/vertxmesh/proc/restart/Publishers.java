package dev.vertxmesh.proc.restart;

import dev.vertxmesh.platform.Forwarding;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps the successor of a move from getting a published message twice: from its publisher, and
 * from the predecessor's JVM, which was still subscribed. Both get the messages of a publisher in
 * their order, so those that are passed on count only up to the first that has come directly.
 * Thread-safe.
 */
final class Publishers {

  private record Stream(MessageConsumer<?> consumer, String node) {}

  private final Vertx vertx;

  /** The bytes of the first direct message; empty if it cannot have left its JVM. */
  private final Map<Stream, Optional<Buffer>> first = new HashMap<>();

  private final Set<Stream> caughtUp = new HashSet<>();

  private int queued;

  Publishers(Vertx vertx) {
    this.vertx = vertx;
  }

  synchronized void onPassedOn() {
    queued++;
  }

  /** Whether a consumer has yet to take a message that was passed on. */
  synchronized boolean hasQueued() {
    return queued > 0;
  }

  /** Takes note of a published message, and returns whether the consumer has had it already. */
  synchronized boolean isCopy(MessageConsumer<?> consumer, Message<?> message) {
    Stream stream = new Stream(consumer, Forwarding.publisherOf(vertx, message));
    if (!Forwarding.isPassedOn(message)) {
      first.computeIfAbsent(stream, absent -> Forwarding.bytesOf(vertx, message));
      return false;
    }
    queued--;
    if (Forwarding.bytesOf(vertx, message).equals(first.get(stream))) {
      caughtUp.add(stream);
    }
    return caughtUp.contains(stream);
  }
}
