package dev.vertxmesh.runtime;

import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import java.time.Duration;
import java.util.Optional;

/**
 * A deadline that can be extended, with an action that runs once it has passed. A late extension
 * does not prevent the action, because the other hosts may already have replaced the local
 * instances. Thread-safe.
 */
public final class Fence {

  /**
   * How often to {@link #check}. A single timer is not enough, because timers stop while a machine
   * is suspended.
   */
  public static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

  private final Ticker clock;
  private final Runnable onExpired;
  private Optional<Duration> deadline = Optional.empty();

  /** Creates a fence that has no deadline until it is first extended. */
  public Fence(Ticker clock, Runnable onExpired) {
    this.clock = clock;
    this.onExpired = onExpired;
  }

  /** Moves the deadline forward, never back. */
  public synchronized void extend(Duration until) {
    deadline = check().filter(later -> later.compareTo(until) > 0).or(() -> Optional.of(until));
  }

  /** Runs the action if it is due, and returns the deadline if that has not passed. */
  public synchronized Optional<Duration> check() {
    if (deadline.filter(time -> clock.now().compareTo(time) >= 0).isPresent()) {
      deadline = Optional.empty();
      onExpired.run();
    }
    return deadline;
  }

  /** Checks, and returns the pause before the next call. */
  public Duration poll() {
    check();
    return CHECK_INTERVAL;
  }
}
