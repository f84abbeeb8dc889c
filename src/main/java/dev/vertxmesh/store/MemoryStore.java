package dev.vertxmesh.store;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** The store of {@link EntityStore#inMemory()}. Thread-safe. */
public final class MemoryStore implements EntityStore {

  private final String identity = UUID.randomUUID().toString();
  private final Map<String, MemorySession> applications = new HashMap<>();

  MemoryStore() {}

  /**
   * Advances the clock of the store: each reminder and each failed call that it has now becomes due
   * so much earlier. A reminder that is set afterwards counts from {@code Instant.now()} again.
   *
   * @return completed once no call is due any longer, because each has run or failed
   * @throws IllegalArgumentException if the time is negative
   */
  public synchronized Future<Void> advance(Duration time) {
    if (time.isNegative()) {
      throw new IllegalArgumentException("the clock of a store cannot go back: " + time);
    }
    List<Future<Void>> drained = new ArrayList<>();
    for (MemorySession session : applications.values()) {
      Promise<Void> promise = Promise.promise();
      session.advance(time, promise::complete);
      drained.add(promise.future());
    }
    return Future.all(drained).mapEmpty();
  }

  @Override
  public synchronized Future<StoreSession> open(Vertx vertx, String application) {
    return Future.succeededFuture(
        applications.computeIfAbsent(
            application, first -> new MemorySession(identity, System::currentTimeMillis)));
  }
}
