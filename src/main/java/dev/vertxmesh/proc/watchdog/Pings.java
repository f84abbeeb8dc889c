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
    /** It answered late, but within the timeout: a warning. */
    LATE,
    /** It hangs: returned once for each hang. */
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

  /** A ping was sent; the first one that is unanswered counts. */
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

  /** The whole process may have been frozen: the time of an unanswered ping starts again. */
  void excuse(Duration now) {
    waitingSince = waitingSince.map(since -> hangs ? since : now);
  }

  /** The loop is busy but not blocked: the timeout restarts with its current task. */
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
