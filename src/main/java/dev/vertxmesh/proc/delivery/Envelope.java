package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Codecs;
import dev.vertxmesh.proc.lifecycle.InboxMessage;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.eventbus.DeliveryOptions;
import java.util.concurrent.TimeUnit;

/**
 * A cast or an ask for one instance. The router sends it to the inbox address, whose consumer sees
 * only its body.
 */
public final class Envelope extends InboxMessage implements Codecs.Wrapper {

  private final Ranks rank;
  private final Object body;
  private final DeliveryOptions options;
  private final int bytes;

  /** Null for a cast, which is confirmed at once, and must not keep its encoded body in memory. */
  private final Delivery ask;

  private final long deadlineNanos;

  /** Decodes the body of {@code delivery}; throws IllegalArgumentException if that fails. */
  Envelope(Ranks rank, Delivery delivery) {
    this.rank = rank;
    this.body = delivery.body();
    this.options = delivery.options();
    this.bytes = delivery.bytes();
    this.ask = delivery.isAsk() ? delivery : null;
    this.deadlineNanos =
        ask == null
            ? 0
            : System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(options.getSendTimeout());
  }

  /** Copies a message for a successor, with the remaining timeout. */
  Envelope(Envelope inherited) {
    this.rank = inherited.rank;
    this.body = inherited.body;
    this.bytes = inherited.bytes;
    this.ask = inherited.ask;
    this.deadlineNanos = inherited.deadlineNanos;
    this.options =
        ask == null
            ? inherited.options
            : new DeliveryOptions(inherited.options).setSendTimeout(Math.max(1, millisLeft()));
  }

  @Override
  public Object body() {
    return body;
  }

  DeliveryOptions options() {
    return options;
  }

  int bytes() {
    return bytes;
  }

  Delivery ask() {
    return ask;
  }

  @Override
  protected boolean isCast() {
    return ask == null;
  }

  private long millisLeft() {
    return TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
  }

  @Override
  protected boolean expire() {
    boolean expired = !isCast() && millisLeft() <= 0;
    if (expired) {
      ask.add(
          Outcome.failed(FailureKind.RANK_DOWN, "it is restarting, and did not run again in time")
              .at(rank)
              .notDelivered());
    }
    return expired;
  }

  @Override
  protected void refuse(MeshEvent end, long epoch, boolean mayResend) {
    Outcome ended = Outcome.ended(end).inEpoch(epoch);
    ask.addAtOnce(mayResend ? ended.asReturned() : ended.notDelivered());
  }
}
