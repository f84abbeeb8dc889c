package dev.vertxmesh.arbiter;

import io.vertx.core.Future;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/** The arbiter of {@link Arbiter#alone}. */
final class MemoryArbiter implements Arbiter {

  private final Map<String, Versioned> records = new HashMap<>();
  private long writes;

  @Override
  public Session open(String application) {
    return new MemorySession(Objects.requireNonNull(application, "application"));
  }

  private synchronized Optional<Versioned> get(String application) {
    return Optional.ofNullable(records.get(application));
  }

  private synchronized Optional<String> replace(
      String application, Optional<String> expectedVersion, String text) {
    if (!get(application).map(Versioned::version).equals(expectedVersion)) {
      return Optional.empty();
    }
    String version = Long.toString(++writes);
    records.put(application, new Versioned(version, text));
    return Optional.of(version);
  }

  @Override
  public String toString() {
    return "the memory of this JVM";
  }

  private final class MemorySession implements Session {

    private final String application;
    private volatile boolean closed;

    MemorySession(String application) {
      this.application = application;
    }

    @Override
    public Future<Optional<Versioned>> read() {
      return call(() -> get(application));
    }

    @Override
    public Future<Optional<String>> compareAndSet(Optional<String> expectedVersion, String text) {
      return call(() -> replace(application, expectedVersion, text));
    }

    private <T> Future<T> call(Supplier<T> operation) {
      return closed
          ? Future.failedFuture("the session of the arbiter is closed")
          : Future.succeededFuture(operation.get());
    }

    @Override
    public Future<Void> close() {
      closed = true;
      return Future.succeededFuture();
    }
  }
}
