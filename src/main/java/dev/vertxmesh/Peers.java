package dev.vertxmesh;

import dev.vertxmesh.application.client.typed.Peer;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.proc.delivery.Envelope;
import dev.vertxmesh.protocol.Action.Headers;
import io.vertx.core.MultiMap;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Tells the calls of typed proxies from other messages with the header {@code action}. A proxy
 * sends no mark; the library marks the other asks, which their senders cannot undo.
 */
final class Peers {

  /**
   * Without the capability, an inbox does not show whether it has delivered a message. All proxies
   * are then in this JVM, and send this header.
   */
  private static final String LOCAL_PROXY = "mesh-proxy-" + ThreadLocalRandom.current().nextLong();

  private Peers() {}

  /** Turns {@code headers} into those of a call of {@code method}. */
  static MultiMap ofProxy(MultiMap headers, String method) {
    headers.remove(Headers.UNTYPED).set(Headers.ACTION, method);
    return Capability.CODECS.isAvailable() ? headers : headers.set(LOCAL_PROXY, "true");
  }

  /** The options for an ask or a cast that does not come from a proxy. */
  static DeliveryOptions untyped(DeliveryOptions options) {
    MultiMap own = options == null ? null : options.getHeaders();
    return own == null || !own.contains(Headers.ACTION)
        ? options
        : new DeliveryOptions(options).addHeader(Headers.UNTYPED, "true");
  }

  /** A message without an envelope was sent straight to the address of the inbox. */
  static Peer senderOf(Message<?> message) {
    boolean isDelivered =
        Capability.CODECS.isAvailable()
            ? (message instanceof Envelope.Holder view ? view.envelope() : Envelope.of(message))
                != null
            : message.headers().contains(LOCAL_PROXY);
    return isDelivered && !message.headers().contains(Headers.UNTYPED) ? Peer.PROXY : Peer.JSON;
  }
}
