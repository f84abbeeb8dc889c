package dev.vertxmesh.serving;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Chooses the kept-alive connections of one HTTP server that are asked to close, so that their
 * clients may reach another replica: those that are used first. Safe from any thread.
 */
public final class Shedding {

  private static final long LIFETIME_NANOS = Duration.ofSeconds(5).toNanos();

  private final AtomicInteger open = new AtomicInteger();
  private final AtomicInteger left = new AtomicInteger();
  private volatile long askedAt;

  /**
   * Sheds that share of the connections that are open now, in place of any earlier share. Others
   * ask for a replica's state too, so 0 changes nothing.
   */
  public void shed(double share) {
    if (share > 0) {
      askedAt = System.nanoTime();
      left.set((int) Math.ceil(share * open.get()));
    }
  }

  /** A connection has got its first request. */
  public KeptAlive add() {
    open.incrementAndGet();
    return new KeptAlive();
  }

  /** One connection. */
  public final class KeptAlive {
    private final long since = System.nanoTime();
    private final AtomicBoolean gone = new AtomicBoolean();

    /** Whether to ask it to close now; true at most once. */
    public boolean isShed() {
      boolean shed =
          left.get() > 0
              && !gone.get()
              && since - askedAt <= 0
              && System.nanoTime() - askedAt < LIFETIME_NANOS
              && left.getAndDecrement() > 0;
      if (shed) {
        remove();
      }
      return shed;
    }

    /** It is closed, or no longer speaks HTTP. */
    public void remove() {
      if (gone.compareAndSet(false, true)) {
        open.decrementAndGet();
      }
    }
  }
}
