package dev.vertxmesh.model.verdict;

import java.util.ArrayList;
import java.util.List;

/**
 * Tracks whether the new version has improved since its youngest replica became ready, which
 * distinguishes a warm-up from a lasting fault.
 */
final class Trend {

  /**
   * How many requests suffice to judge the trend if nearly all of them are bad. Otherwise it takes
   * {@link #MANY}.
   */
  private static final int MIN_REQUESTS = 16;

  static final int MANY = 100;

  private static final double NEARLY_ALL = 0.95;
  private static final double FALLING_RATIO = 0.9;
  private static final double STEADY_RATIO = 0.94;
  private static final int MIN_PERIODS = 8;

  /** The totals after each period with requests. */
  private final List<Totals> history = new ArrayList<>(List.of(Totals.NONE));

  /**
   * Counts of requests. {@code cost} is the sum of the value that should fall during a warm-up,
   * such as latency.
   */
  record Totals(long all, long bad, long cost) {

    static final Totals NONE = new Totals(0, 0, 0);

    Totals plus(Totals other, int sign) {
      return new Totals(all + sign * other.all, bad + sign * other.bad, cost + sign * other.cost);
    }

    double mean() {
      return (double) cost / Math.max(1, all);
    }
  }

  void add(Totals period) {
    if (period.all > 0) {
      history.add(total().plus(period, 1));
    }
  }

  Totals total() {
    return history.get(history.size() - 1);
  }

  /**
   * Sums the latest periods that together contain the given fraction of all requests, subject to a
   * minimum count.
   */
  private Totals latest(double part) {
    long wanted = Math.max(MIN_REQUESTS / 2, Math.round(part * total().all));
    int from = history.size() - 1;
    while (from > 0 && total().all - history.get(from).all < wanted) {
      from--;
    }
    return total().plus(history.get(from), -1);
  }

  /**
   * Whether the symptom has gone: less than the given share of the latest requests is bad, and the
   * cost is falling.
   */
  boolean hasPassed(double share) {
    Totals recent = latest(0.25);
    return recent.bad < share * recent.all && isFalling();
  }

  boolean isFalling() {
    Totals late = latest(0.5);
    return late.mean() < FALLING_RATIO * total().plus(late, -1).mean();
  }

  boolean isAllBad() {
    return total().all >= MIN_REQUESTS && total().bad >= NEARLY_ALL * total().all;
  }

  /** Whether there are enough requests to say that the cost is not falling. */
  boolean isSteady() {
    if (!isAllBad()) {
      return total().all >= MANY && !isFalling();
    }
    // The very first requests are slower in any version.
    Totals late = latest(0.4);
    return history.size() > MIN_PERIODS
        && late.mean() >= STEADY_RATIO * latest(0.8).plus(late, -1).mean();
  }
}
