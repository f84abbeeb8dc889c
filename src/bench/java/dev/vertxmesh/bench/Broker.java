package dev.vertxmesh.bench;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/** Stands in for a message broker to which each key holds one connection. Thread-safe. */
final class Broker {

  /** The back-off of the manual: its range, its jitter, and its growth with the failing keys. */
  static final Duration MIN_BACKOFF = Duration.ofSeconds(1);

  static final Duration MAX_BACKOFF = Duration.ofMinutes(1);
  static final double JITTER = 0.2;
  private static final int ATTEMPTS_PER_SECOND = 200;

  private final Runnable[] disconnects;
  private final int[] failures;
  private final long[] failedAt;
  private final long[] connectedAt;
  private IntPredicate refused = key -> false;
  private Promise<Long> allConnected = Promise.promise();
  private int connected;

  Broker(int keys) {
    disconnects = new Runnable[keys];
    failures = new int[keys];
    failedAt = new long[keys];
    connectedAt = new long[keys];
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
      noteFailure(key);
      throw new IllegalStateException("the broker refuses device-" + key);
    }
    if (disconnects[key] != null) {
      throw new AssertionError("device-" + key + " runs twice");
    }
    disconnects[key] = onDisconnect;
    connectedAt[key] = System.nanoTime();
    if (++connected == disconnects.length) {
      allConnected.complete(connectedAt[key]);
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
    noteFailure(key);
    disconnects[key].run();
    disconnects[key] = null;
  }

  private void noteFailure(int key) {
    failures[key]++;
    failedAt[key] = System.nanoTime();
  }

  /** Completes with the {@link System#nanoTime} at which the last key has connected. */
  synchronized Future<Long> allConnected() {
    return allConnected.future();
  }

  /**
   * Returns the number of {@code failures}, and how {@code late} the latest key has connected, in
   * seconds after the longest back-off that the manual allows for it.
   */
  synchronized JsonObject summary() {
    return JsonObject.of(
        "failures", IntStream.of(failures).sum(),
        "late", keys().mapToDouble(this::secondsLate).max().orElseThrow());
  }

  private double secondsLate(int key) {
    double backoff =
        Math.max(
            backoffMillis(failures[key]) * (1 + JITTER) / 1000,
            (double) disconnects.length / ATTEMPTS_PER_SECOND);
    return (connectedAt[key] - failedAt[key]) / Run.SECOND - backoff;
  }
}
