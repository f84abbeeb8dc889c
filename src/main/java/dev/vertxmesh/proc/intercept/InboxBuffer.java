package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.platform.Diversion;
import dev.vertxmesh.proc.delivery.Envelope;
import dev.vertxmesh.proc.lifecycle.Lifecycle;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import org.slf4j.Logger;

/**
 * The buffer of a paused inbox consumer. It takes every confirmed cast, even with the small size
 * that an injected event bus gives it. What it holds when its instance stops goes to the successor,
 * so Vert.x must not report that as discarded.
 */
record InboxBuffer(Lifecycle<Envelope> lifecycle) implements Diversion.Surplus {

  private static final Logger LOG = StderrLogging.logger(InboxBuffer.class);

  @Override
  public boolean admits(MessageConsumer<?> consumer, Message<?> message) {
    Envelope envelope = Envelope.of(message);
    return envelope != null && !envelope.expectsReply();
  }

  @Override
  public void onDiscarded(MessageConsumer<?> consumer, boolean registered) {
    if (lifecycle.admitsMessages()) {
      LOG.warn(
          "Discarding a message, because the paused consumer of {} {}",
          consumer.address(),
          registered ? "has no room" : "was unregistered");
    }
  }
}
