package dev.vertxmesh.proc.watchdog;

import java.time.Duration;
import java.util.Optional;

/**
 * Decides whether one event loop is responsive. It gets one ping at a time, and is checked four
 * times per timeout. Times are those of one monotonic clock.
 */
final class Pings {

  private static final int CHECKS_PER_TIMEOUT = 4;

  enum LoopChange {
    NOTHING,
    /** The loop answered late, but within the timeout: a warning. */
    LATE,
    /** The loop is blocked. This is returned once for each hang. */
    HANGS,
    RECOVERED
  }

  /** A finding, and how long the ping had waited by then. */
  record Verdict(LoopChange finding, Duration delay) {}

  private static final Verdict NOTHING = new Verdict(LoopChange.NOTHING, Duration.ZERO);

  private final Duration timeout;
  private Optional<Duration> waitingSince = Optional.empty();
  private boolean hangs;

  Pings(Duration timeout) {
    this.timeout = timeout;
  }

  /** The time between two checks: a quarter of the timeout. */
  static Duration interval(Duration timeout) {
    return timeout.dividedBy(CHECKS_PER_TIMEOUT);
  }

  boolean isPingDue() {
    return waitingSince.isEmpty();
  }

  /** Records that a ping was sent. The timeout runs from the first unanswered one. */
  void pinged(Duration now) {
    waitingSince = Optional.of(waitingSince.orElse(now));
  }

  Verdict answered(Duration at) {
    if (waitingSince.isEmpty()) {
      return NOTHING;
    }
    Duration delay = at.minus(waitingSince.get());
    boolean hung = hangs;
    waitingSince = Optional.empty();
    hangs = false;
    if (hung) {
      return new Verdict(LoopChange.RECOVERED, delay);
    }
    boolean late = delay.compareTo(interval(timeout)) > 0;
    return late ? new Verdict(LoopChange.LATE, delay) : NOTHING;
  }

  /** Restarts the timeout of an unanswered ping, because the whole process may have been frozen. */
  void restartTimeout(Duration now) {
    waitingSince = waitingSince.map(since -> hangs ? since : now);
  }

  /**
   * Restarts the timeout from the start of the current task, because the loop is busy but not
   * blocked.
   */
  void behind(Duration since) {
    hangs = false;
    waitingSince = Optional.of(since);
  }

  Verdict check(Duration now) {
    if (waitingSince.isEmpty() || hangs) {
      return NOTHING;
    }
    Duration delay = now.minus(waitingSince.get());
    hangs = delay.compareTo(timeout) > 0;
    return hangs ? new Verdict(LoopChange.HANGS, delay) : NOTHING;
  }
}
