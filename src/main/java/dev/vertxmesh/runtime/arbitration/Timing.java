package dev.vertxmesh.runtime.arbitration;

import dev.vertxmesh.registry.Members;
import java.time.Duration;

/** The intervals that follow from the quorum timeout. The figures are for its default of 15 s. */
record Timing(Duration timeout) {

  /** A time before every reading of a clock, to which durations can still be added. */
  static final Duration NEVER = Duration.ofSeconds(Long.MIN_VALUE / 4);

  /** How often deadlines are checked: 333 ms. */
  Duration pulse() {
    return part(45);
  }

  /** How often a JVM reads the record and pings the others: 1 s, or 3 s among many JVMs. */
  Duration round(int jvms) {
    return part(jvms > Members.SMALL_CLUSTER ? 5 : 15);
  }

  /** The age from which a member renews its entry in its next round: 1.5 s. */
  Duration renewal() {
    return part(10);
  }

  /** The time for clocks to drift and for verticles to stop: 3 s. */
  Duration margin() {
    return part(5);
  }

  /** For how long an answer is awaited, and then counts as recent: 5 s. */
  Duration recent() {
    return part(3);
  }

  /** For how long a new JVM runs before the members depend on it: 12 s. */
  Duration probation() {
    return timeout.minus(margin());
  }

  /** For how long a group must have outranked another before it expels it: 7.5 s. */
  Duration contest() {
    return part(2);
  }

  /** How long after its last renewal a member has certainly stopped its verticles: 18 s. */
  Duration expiry() {
    return timeout.plus(margin());
  }

  /** For how long the entries stay in the record once they have had to return: a minute. */
  Duration movePause() {
    return Duration.ofNanos(timeout.toNanos() * 4);
  }

  /** The age up to which a JVM that starts does not take the record for a backup: 2 minutes. */
  Duration freshness() {
    return Duration.ofNanos(timeout.toNanos() * 8);
  }

  /** For how long a JVM that has failed a verticle lets others run it in peace: 10 minutes. */
  Duration restraint() {
    return Duration.ofNanos(timeout.toNanos() * 40);
  }

  private Duration part(int divisor) {
    return Duration.ofNanos(timeout.toNanos() / divisor);
  }

  static boolean hasPassed(Duration time, Duration since, Duration now) {
    return now.minus(since).compareTo(time) >= 0;
  }
}
