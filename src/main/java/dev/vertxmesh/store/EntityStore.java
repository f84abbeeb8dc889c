package dev.vertxmesh.store;

import io.vertx.core.Future;
import io.vertx.core.Vertx;

/**
 * Keeps the state, the stored calls and the reminders of durable entities. Pass a {@code SqlStore}
 * to {@code MeshOptions.store}, or {@link #inMemory()} in a test.
 */
public interface EntityStore {

  /**
   * Creates an empty store for tests, which lasts as long as the object does. It has the rules and
   * the limits of a database.
   */
  static MemoryStore inMemory() {
    return new MemoryStore();
  }

  /**
   * <b>Not API.</b> Finds or creates the tables, and checks that they can be used. It is called on
   * the event loop that then uses the session.
   *
   * @param application keeps the rows apart from those of others; "" if it has no name
   * @return failed with the cause and its remedy
   */
  Future<StoreSession> open(Vertx vertx, String application);
}
