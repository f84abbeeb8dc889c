package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.Context;
import java.util.List;

/** An ask without a queue, whose ranks never change. Its body is its number. */
final class FixedCall extends Call {

  private final Ranks ranks;

  FixedCall(int number, Context sender, Ranks ranks, long timeoutMillis) {
    super(number, new Content(sender, Action.ASK, number, List.of(), timeoutMillis));
    this.ranks = ranks;
  }

  @Override
  Ranks target() {
    return ranks;
  }

  @Override
  boolean isOutdated() {
    return false;
  }

  @Override
  void takeBack() {
    throw new AssertionError("it is never outdated");
  }

  @Override
  boolean waitsAfter(Outcome refusal) {
    return false;
  }

  @Override
  boolean metAnotherKey(Outcome answer) {
    return false;
  }

  @Override
  void finish(List<Outcome> all, Throwable failure) {}
}
