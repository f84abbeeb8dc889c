package dev.vertxmesh.model.verdict;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The occupied buckets of a latency histogram.
 *
 * @param micros the upper bound of each bucket, ascending
 * @param counts how many values each bucket has
 */
public record Latencies(List<Long> micros, List<Long> counts) {

  public static final Latencies NONE = new Latencies(List.of(), List.of());

  public Latencies {
    micros = List.copyOf(micros);
    counts = List.copyOf(counts);
    if (micros.size() != counts.size()) {
      throw new IllegalArgumentException("each bucket needs one count");
    }
  }

  /** The histogram with the given count for each upper bound. */
  public static Latencies of(Map<Long, Long> buckets) {
    Map<Long, Long> occupied = new TreeMap<>(buckets);
    occupied.values().removeIf(count -> count <= 0);
    return new Latencies(List.copyOf(occupied.keySet()), List.copyOf(occupied.values()));
  }

  public long total() {
    return above(-1);
  }

  /** How many values are greater than {@code bound} microseconds. */
  public long above(long bound) {
    long sum = 0;
    for (int bucket = 0; bucket < micros.size(); bucket++) {
      sum += micros.get(bucket) > bound ? counts.get(bucket) : 0;
    }
    return sum;
  }

  /** The sum of all values, in microseconds. */
  long sum() {
    long sum = 0;
    for (int bucket = 0; bucket < micros.size(); bucket++) {
      sum += micros.get(bucket) * counts.get(bucket);
    }
    return sum;
  }

  /** Returns the latency at quantile {@code share} in microseconds; 0 for an empty histogram. */
  public long quantile(double share) {
    double missing = share * total();
    for (int bucket = 0; bucket < micros.size(); bucket++) {
      missing -= counts.get(bucket);
      if (missing <= 0) {
        return micros.get(bucket);
      }
    }
    return 0;
  }

  Latencies plus(Latencies other, int sign) {
    if (other.micros.isEmpty()) {
      return this;
    }
    if (sign < 0 && equals(other)) {
      return NONE;
    }
    List<Long> bounds = new ArrayList<>();
    List<Long> sums = new ArrayList<>();
    for (int mine = 0, theirs = 0; mine < micros.size() || theirs < other.micros.size(); ) {
      long bound = Math.min(bound(mine), other.bound(theirs));
      long sum =
          (bound(mine) == bound ? counts.get(mine++) : 0)
              + (other.bound(theirs) == bound ? sign * other.counts.get(theirs++) : 0);
      if (sum > 0) {
        bounds.add(bound);
        sums.add(sum);
      }
    }
    return new Latencies(bounds, sums);
  }

  private long bound(int bucket) {
    return bucket < micros.size() ? micros.get(bucket) : Long.MAX_VALUE;
  }
}
