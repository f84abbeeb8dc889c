package dev.vertxmesh.protocol;

import io.vertx.core.Future;
import java.time.Duration;
import java.util.function.Consumer;

/** Carries requests between nodes. Delivery is at most once, and every request has a timeout. */
public interface Transport {

  /** Sends a request, and reads its reply as {@code reply}. */
  <R> Future<R> ask(
      String address, Action action, Object message, Class<R> reply, Duration timeout);

  /** Sends a record or an {@link EncodedMessage}, and waits for the acknowledgement. */
  Future<Void> tell(String address, Action action, Object message, Duration timeout);

  /** Sends {@code body} unchanged, for consumers that only know JSON. */
  Future<?> send(String address, Action action, Object body, Duration timeout);

  /** Returns a publisher to all consumers of {@code address}; they acknowledge nothing. */
  Consumer<EncodedMessage> topic(String address, Action action);

  /** Publishes a single message, for which a {@link #topic} is not worth keeping. */
  void publish(String address, Action action, EncodedMessage message);

  /** Creates an endpoint that is not open yet, and rejects requests above {@code maxBytes}. */
  Endpoint endpoint(String address, long maxBytes);

  /** Whether other nodes can find the endpoint that this node has at {@code address}. */
  Future<Boolean> isListed(String address);
}
