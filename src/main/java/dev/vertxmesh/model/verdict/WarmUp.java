package dev.vertxmesh.model.verdict;

import dev.vertxmesh.model.verdict.Symptom.Status;

/**
 * Decides which symptoms are tolerated because the JVM of the newest replica is still warming up.
 * Times are in milliseconds.
 *
 * @param age for how long that replica has been ready
 * @param limit for how long a trial waits for it to warm up; zero if it is warm already
 * @param configured whether the service has configured that time, which then applies even without
 *     signs of improvement
 */
record WarmUp(long age, long limit, boolean configured) {

  static final WarmUp NONE = new WarmUp(Long.MAX_VALUE, 0, false);

  /** The latency tolerated in a JVM that is one second old; it decreases as the JVM ages. */
  private static final long MARGIN_MICROS = 600_000;

  /** Before this age, latency and blocked event loops do not count at all. */
  private static final long COLD_MILLIS = 2_000;

  long marginMicros() {
    return age < COLD_MILLIS ? Integer.MAX_VALUE : MARGIN_MICROS * 1_000 / age;
  }

  boolean isOver() {
    return age >= limit;
  }

  /**
   * Decides whether a symptom counts now.
   *
   * @param resolved whether the symptom has disappeared
   * @param expectedWhenCold whether any cold JVM would show it
   * @param notImproving whether it shows no sign of improving
   */
  Status judge(boolean resolved, boolean expectedWhenCold, boolean notImproving) {
    if (resolved) {
      return Status.RESOLVED;
    }
    if (isOver()) {
      return expectedWhenCold ? Status.TOLERATED : Status.CONFIRMED;
    }
    return configured || expectedWhenCold || !notImproving ? Status.PENDING : Status.CONFIRMED;
  }
}
