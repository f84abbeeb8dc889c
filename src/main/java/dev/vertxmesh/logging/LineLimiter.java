package dev.vertxmesh.logging;

import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Keeps thousands of verticles from each logging the same thing. Of each kind of line it admits a
 * few, and then none until they have become rare again. Thread-safe.
 */
public final class LineLimiter implements Shareable {

  private static final int MAX_LINES = 5;
  private static final long WINDOW_NANOS = Duration.ofSeconds(10).toNanos();

  private final LongSupplier nanos;
  private final Map<String, Window> windows = new HashMap<>();
  private long prunedAt;

  /** The lines of one kind. A window is muted from its start if the one before was full. */
  private record Window(long start, int lines, boolean muted) {
    boolean admits() {
      return !muted && lines <= MAX_LINES + 1;
    }
  }

  public LineLimiter(LongSupplier nanos) {
    this.nanos = nanos;
    this.prunedAt = nanos.getAsLong();
  }

  /** The limiter that all verticles of a Vert.x instance share. */
  public static LineLimiter of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, LineLimiter>getLocalMap(LineLimiter.class.getName())
        .computeIfAbsent("", absent -> new LineLimiter(System::nanoTime));
  }

  /** Logs a line, unless its kind is frequent. The first line beyond the limit says so. */
  public void log(String kind, LoggingEventBuilder entry, Supplier<String> line) {
    Window window = count(kind);
    if (window.admits()) {
      boolean last = window.lines() > MAX_LINES;
      entry.log(line.get() + (last ? "; such lines are omitted while they are frequent" : ""));
    }
  }

  /** Counts a line that the caller logs itself, and returns whether it should. */
  public boolean admits(String kind) {
    return count(kind).admits();
  }

  private synchronized Window count(String kind) {
    long now = nanos.getAsLong();
    if (now - prunedAt >= WINDOW_NANOS) {
      prunedAt = now;
      windows.values().removeIf(old -> now - old.start() >= 2 * WINDOW_NANOS);
    }
    return windows.compute(kind, (same, before) -> next(before, now));
  }

  private static Window next(Window before, long now) {
    if (before == null || now - before.start() >= 2 * WINDOW_NANOS) {
      return new Window(now, 1, false);
    }
    return now - before.start() < WINDOW_NANOS
        ? new Window(before.start(), before.lines() + 1, before.muted())
        : new Window(now, 1, before.lines() > MAX_LINES);
  }
}
