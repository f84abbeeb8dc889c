package dev.vertxmesh.service.serving;

import java.time.Duration;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * Chooses which keep-alive connections of one HTTP server are asked to close (are shed), so that
 * their clients may reach another replica. The connections that are used next are chosen.
 * Thread-safe.
 */
public final class Shedding {

  private static final long LIFETIME_NANOS = Duration.ofSeconds(5).toNanos();

  private final AtomicInteger open = new AtomicInteger();
  private final AtomicInteger left = new AtomicInteger();
  private final LongSupplier clock;
  private volatile long askedAt;

  public Shedding() {
    this(System::nanoTime);
  }

  /** Reads the time, in nanoseconds, from {@code clock}. */
  public Shedding(LongSupplier clock) {
    this.clock = clock;
  }

  /**
   * Sheds the given share of the open connections, replacing any earlier share. A share of 0 is
   * ignored: every routine request for a replica's state contains 0, and must not cancel the
   * shedding in progress.
   */
  public void shed(double share) {
    if (share > 0) {
      askedAt = clock.getAsLong();
      left.set((int) Math.ceil(share * open.get()));
    }
  }

  /** Registers a connection at its first request. */
  public KeptAlive add() {
    open.incrementAndGet();
    return new KeptAlive();
  }

  /** One connection. */
  public final class KeptAlive {
    private final long since = clock.getAsLong();
    private final AtomicBoolean gone = new AtomicBoolean();
    private final BitSet used = new BitSet();

    /** Whether the server supports shedding this connection. */
    private volatile boolean sheddable;

    /**
     * Whether this is the connection's first request on the given route. If the connection cannot
     * be shed, this is true for every request: its client cannot be made to reconnect, so there
     * would otherwise be too few samples to compare versions.
     */
    synchronized boolean isFirstUse(int route) {
      if (used.get(route)) {
        return !sheddable;
      }
      used.set(route);
      return true;
    }

    /** Whether its next request is the first on any route. */
    synchronized boolean isUnused() {
      return used.isEmpty() || !sheddable;
    }

    /** Whether the server should ask the client to close this connection now; true at most once. */
    public boolean isShed() {
      if (!sheddable) {
        sheddable = true;
      }
      boolean shed =
          left.get() > 0
              && !gone.get()
              && since - askedAt <= 0
              && clock.getAsLong() - askedAt < LIFETIME_NANOS
              && left.getAndDecrement() > 0;
      if (shed) {
        remove();
      }
      return shed;
    }

    /** Unregisters a connection that has closed, or no longer uses HTTP. */
    public void remove() {
      if (gone.compareAndSet(false, true)) {
        open.decrementAndGet();
      }
    }
  }
}
