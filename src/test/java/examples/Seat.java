package examples;

import io.vertx.core.Future;

/** What {@link Reservations} serves. */
interface Seat {
  Future<Void> hold(String customer);

  Future<Void> release();
}
