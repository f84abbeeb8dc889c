package examples;

import dev.vertxmesh.MeshContext;
import dev.vertxmesh.store.EntityState;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.time.Duration;
import java.time.Instant;

/** A seat, whose state is the name of its holder. */
final class Reservations extends VerticleBase implements Seat {

  private final EntityState<String> state;

  Reservations(EntityState<String> state) {
    this.state = state;
  }

  @Override
  public Future<?> start() {
    return MeshContext.of(context).serve(Seat.class, this);
  }

  // tag::durable-reminder[]
  @Override
  public Future<Void> hold(String customer) {
    state.set(customer);
    Instant end = Instant.now().plus(Duration.ofMinutes(15));
    return state.remind("expiry", end, Seat.class).release();
  }

  // end::durable-reminder[]

  // tag::durable-event[]
  @Override
  public Future<Void> release() {
    state.delete();
    state.forget("expiry");
    state.afterCommit(() -> vertx.eventBus().publish("seats.free", state.id()));
    return Future.succeededFuture();
  }
  // end::durable-event[]
}
