package dev.vertxmesh.verdict;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Turns the totals of some replicas into what they have served since the previous samples. */
final class Periods {

  private Map<String, Evidence> previous = Map.of();

  /** A replica counts from its second sample in a row, and only if it has not restarted. */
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
