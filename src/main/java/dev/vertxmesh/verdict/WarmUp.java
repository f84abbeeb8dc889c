package dev.vertxmesh.verdict;

import dev.vertxmesh.verdict.Symptom.Standing;

/**
 * Decides which symptoms are excused because the JVM of the newest replica is still warming up.
 * Times are in milliseconds.
 *
 * @param age for how long that replica has been ready
 * @param limit for how long a trial waits for it to warm up; zero if it is warm already
 * @param granted whether the service has configured that time, which then applies even without
 *     signs of improvement
 */
record WarmUp(long age, long limit, boolean granted) {

  static final WarmUp NONE = new WarmUp(Long.MAX_VALUE, 0, false);

  /** The latency that is excused in a JVM that is one second old; it falls with the age. */
  private static final long MARGIN_MICROS = 600_000;

  /** Before this age, latency and held event loops do not count at all. */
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
   * @param explained whether any new replica would have it
   * @param steady whether it shows no sign of improving
   */
  Standing judge(boolean passed, boolean explained, boolean steady) {
    if (passed) {
      return Standing.PASSED;
    }
    if (isOver()) {
      return explained ? Standing.EXCUSED : Standing.COUNTS;
    }
    return granted || explained || !steady ? Standing.AWAITED : Standing.COUNTS;
  }
}
