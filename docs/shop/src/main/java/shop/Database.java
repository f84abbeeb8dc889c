package shop;

import io.vertx.core.Future;
import io.vertx.core.Vertx;

/**
 * Takes the place of a connection pool, so that the sample needs no server. Its clustered counters
 * survive the loss of one JVM, but not that of several, or a network partition.
 */
final class Database {

  private final Vertx vertx;

  Database(Vertx vertx) {
    this.vertx = vertx;
  }

  /** Adds to the number under a key, and returns the sum. */
  Future<Long> add(String key, long amount) {
    return vertx.sharedData().getCounter(key).compose(counter -> counter.addAndGet(amount));
  }
}
