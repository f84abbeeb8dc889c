package ledger;

import io.vertx.core.Future;

/** The calls of an {@link Account}. */
public interface Bookings {

  /** Adds one to the balance, and returns the sum. */
  Future<Long> book(String booking);

  /** Books here, and then in another account, under the same name with a plus. */
  Future<Long> bookWith(String booking, String other);
}
