package dev.vertxmesh.runtime;

import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The quorum deadline of a JVM that cannot be killed, which its actors check before each message
 * and timer. Unlike a {@link Fence}, it needs no timer to take effect. Thread-safe.
 */
public final class QuorumFence {

  private final Ticker clock;
  private final AtomicInteger occupied = new AtomicInteger();
  private volatile Optional<Tenure> latest = Optional.empty();

  /** Creates a fence without a tenure. {@code clock} must be cheap. */
  public QuorumFence(Ticker clock) {
    this.clock = clock;
  }

  /**
   * An uninterrupted period with quorum. It never resumes, because other JVMs may have replaced its
   * actors.
   */
  public final class Tenure {
    private final long number;
    private final Duration begunAt = clock.now();
    private final Promise<Void> expired = Promise.promise();
    private volatile long deadlineNanos;

    private Tenure(long number, Duration deadline) {
      this.number = number;
      this.deadlineNanos = deadline.toNanos();
    }

    /** Counts the tenures of this JVM, from 1. */
    public long number() {
      return number;
    }

    /** How long ago it has begun. */
    public Duration age() {
      return clock.now().minus(begunAt);
    }

    /** When it expires, unless it is extended. */
    public Duration deadline() {
      return Duration.ofNanos(deadlineNanos);
    }

    public boolean isValid() {
      return clock.now().toNanos() < deadlineNanos || extend(Long.MIN_VALUE);
    }

    /** Completes on the thread that notices the expiry first. */
    public Future<Void> expired() {
      return expired.future();
    }

    /** Notes that it has actors. The result must be run once, when all of them have stopped. */
    public Runnable occupy() {
      occupied.incrementAndGet();
      return occupied::decrementAndGet;
    }

    /** Moves the deadline forward and returns true, or expires this tenure if it has passed. */
    private synchronized boolean extend(long untilNanos) {
      if (clock.now().toNanos() < deadlineNanos) {
        deadlineNanos = Math.max(deadlineNanos, untilNanos);
        return true;
      }
      expire();
      return false;
    }

    private synchronized void expire() {
      deadlineNanos = Long.MIN_VALUE;
      expired.tryComplete();
    }
  }

  /** The time on the clock to which deadlines refer. */
  public Duration now() {
    return clock.now();
  }

  /** The current tenure; empty without quorum. */
  public Optional<Tenure> tenure() {
    return latest.filter(Tenure::isValid);
  }

  /** Whether an actor of any tenure may not have stopped yet. */
  public boolean isOccupied() {
    return occupied.get() > 0;
  }

  /** Extends the current tenure, or begins the next one. */
  public synchronized void extend(Duration deadline) {
    boolean extended = latest.isPresent() && latest.get().extend(deadline.toNanos());
    if (!extended && clock.now().compareTo(deadline) < 0) {
      latest = Optional.of(new Tenure(latest.map(Tenure::number).orElse(0L) + 1, deadline));
    }
  }

  /** Expires the current tenure at once. */
  public synchronized void revoke() {
    latest.ifPresent(Tenure::expire);
  }
}
