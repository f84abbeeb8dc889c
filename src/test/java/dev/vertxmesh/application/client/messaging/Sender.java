package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.Future;
import io.vertx.core.eventbus.DeliveryOptions;
import java.util.Optional;

/** The queue of a name that always means the same mesh. */
final class Sender implements CallQueue.Name {

  private final ActorMessenger mesh;
  private final CallQueue calls;

  Sender(Outbox outbox, Destination destination) {
    this.mesh = new ActorMessenger(outbox, destination, null);
    this.calls = new CallQueue(outbox, this);
  }

  /** Asks as a handle does. */
  Future<Outcome> ask(Ranks rank, Object body, DeliveryOptions options) {
    return calls.send(mesh, () -> rank, Action.ASK, body, options).map(outcomes -> outcomes.get(0));
  }

  @Override
  public String text() {
    return mesh.destination().name();
  }

  @Override
  public ActorMessenger current() {
    return mesh;
  }

  @Override
  public boolean isUsable() {
    return true;
  }

  @Override
  public Future<ActorMessenger> lookUp() {
    throw new AssertionError("a handle needs no look-up");
  }

  @Override
  public void onRefused(long epoch, Outcome refusal) {}

  @Override
  public Optional<Outcome> problem() {
    return Optional.empty();
  }

  @Override
  public Future<Outcome> explain(Outcome outcome) {
    return Future.succeededFuture(outcome);
  }
}
