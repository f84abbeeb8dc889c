package dev.vertxmesh.bench;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/** Stands in for a message broker to which each key holds one connection. Thread-safe. */
final class Broker {

  /** The back-off of the manual: its range and its jitter. */
  static final Duration MIN_BACKOFF = Duration.ofSeconds(1);

  static final Duration MAX_BACKOFF = Duration.ofMinutes(1);
  static final double JITTER = 0.2;

  private final Runnable[] disconnects;
  private int failures;
  private IntPredicate refused = key -> false;
  private Promise<Long> allConnected = Promise.promise();
  private int connected;

  Broker(int keys) {
    disconnects = new Runnable[keys];
  }

  /** The delay after a key's failure with this number, without jitter. */
  static long backoffMillis(int failure) {
    return failure == 1
        ? 0
        : Math.min(MAX_BACKOFF.toMillis(), MIN_BACKOFF.toMillis() << Math.min(failure - 2, 30));
  }

  static IllegalStateException lost(int key) {
    return new IllegalStateException("device-" + key + " has lost its connection");
  }

  IntStream keys() {
    return IntStream.range(0, disconnects.length);
  }

  /**
   * Connects a key.
   *
   * @param onDisconnect makes the key throw on its own thread
   * @throws IllegalStateException if the key is refused
   */
  synchronized void connect(int key, Runnable onDisconnect) {
    if (refused.test(key)) {
      failures++;
      throw new IllegalStateException("the broker refuses device-" + key);
    }
    if (disconnects[key] != null) {
      throw new AssertionError("device-" + key + " runs twice");
    }
    disconnects[key] = onDisconnect;
    if (++connected == disconnects.length) {
      allConnected.complete(System.nanoTime());
    }
  }

  /** Disconnects these keys, and refuses them from now on. All others are accepted. */
  synchronized void refuse(IntPredicate keys) {
    refused = keys;
    keys().filter(key -> keys.test(key) && disconnects[key] != null).forEach(this::disconnect);
  }

  synchronized void disconnect(int key) {
    if (connected-- == disconnects.length) {
      allConnected = Promise.promise();
    }
    failures++;
    disconnects[key].run();
    disconnects[key] = null;
  }

  /** Completes with the {@link System#nanoTime} at which the last key has connected. */
  synchronized Future<Long> allConnected() {
    return allConnected.future();
  }

  synchronized int failures() {
    return failures;
  }
}
