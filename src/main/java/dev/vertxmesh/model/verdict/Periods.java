package dev.vertxmesh.model.verdict;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Converts the running totals of replicas into the traffic of one period: the time since the
 * previous samples.
 */
final class Periods {

  private Map<String, Evidence> previous = Map.of();

  /**
   * Returns the traffic since the previous call. A replica is included only if that call sampled it
   * too, and it has not restarted.
   */
  Evidence next(List<Sample> samples) {
    Map<String, Evidence> current = new HashMap<>();
    Evidence period = Evidence.NONE;
    for (Sample sample : samples) {
      Evidence totals = sample.totals().orElse(Evidence.NONE);
      Evidence before = previous.get(sample.replica());
      if (before != null && before.millis() <= totals.millis()) {
        period = period.plus(totals.since(before));
      }
      current.put(sample.replica(), totals);
    }
    previous = current;
    return period;
  }

  static Evidence totals(List<Sample> samples) {
    return samples.stream()
        .flatMap(sample -> sample.totals().stream())
        .reduce(Evidence.NONE, Evidence::plus);
  }

  /** The reason of the first unhealthy replica, if any. */
  static Optional<String> unhealthy(List<Sample> samples) {
    return samples.stream().flatMap(sample -> sample.unhealthy().stream()).findFirst();
  }
}
