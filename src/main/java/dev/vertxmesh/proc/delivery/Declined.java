package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;

/** The reply with which a shard states the outcome of an ask that no entity has answered. */
public final class Declined extends ReplyException {
  private static final long serialVersionUID = 1L;

  private final transient Outcome outcome;

  public Declined(Outcome outcome) {
    super(ReplyFailure.RECIPIENT_FAILURE, outcome.code(), outcome.describe());
    this.outcome = outcome;
  }

  Outcome outcome() {
    return outcome;
  }
}
