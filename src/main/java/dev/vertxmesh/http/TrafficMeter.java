package dev.vertxmesh.http;

import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Evidence.Thrown;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.Served;
import dev.vertxmesh.protocol.Served.Rates;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Derives current rates from the totals that procs report. Used on one context. */
final class TrafficMeter {

  /** The shortest time over which a rate is computed. */
  static final Duration MIN_WINDOW = Duration.ofMillis(500);

  /** Frequent samples do not shorten the window below this, or the rates would jump. */
  private static final Duration WINDOW = Duration.ofSeconds(4);

  private static final Duration MAX_WINDOW = Duration.ofSeconds(15);

  /** The samples of each mesh, oldest first. */
  private final Map<String, List<Sample>> samples = new HashMap<>();

  private record Sample(Duration time, Map<String, Traffic> byProc, Optional<Reading> reading) {

    boolean isOlderThan(Duration age, Duration now) {
      return now.minus(time).compareTo(age) >= 0;
    }
  }

  /**
   * The rates of a mesh, and of each of its procs.
   *
   * @param exception the one that is thrown most often now, with its count since the procs started
   */
  record Reading(Rates total, Map<String, Rates> byProc, Optional<Thrown> exception) {}

  /** Records a mesh's totals, and returns its rates if there is a recent sample to compare. */
  Optional<Reading> record(String mesh, Map<String, Traffic> byProc, Duration now) {
    samples.values().forEach(all -> all.removeIf(one -> one.isOlderThan(MAX_WINDOW, now)));
    samples.values().removeIf(List::isEmpty);
    List<Sample> recent = samples.computeIfAbsent(mesh, first -> new ArrayList<>());
    if (!recent.isEmpty() && !recent.get(recent.size() - 1).isOlderThan(MIN_WINDOW, now)) {
      return recent.get(recent.size() - 1).reading();
    }
    while (recent.size() > 1 && recent.get(1).isOlderThan(WINDOW, now)) {
      recent.remove(0);
    }
    Map<String, Traffic> totals = Map.copyOf(byProc);
    Optional<Reading> reading = recent.stream().findFirst().map(first -> read(first, totals, now));
    recent.add(new Sample(now, totals, reading));
    return reading;
  }

  private static Reading read(Sample earlier, Map<String, Traffic> totals, Duration now) {
    long millis = now.minus(earlier.time()).toMillis();
    Served sum = Served.NOTHING;
    Map<String, Rates> byProc = new TreeMap<>();
    Evidence all = Evidence.NONE;
    Evidence recent = Evidence.NONE;
    for (Map.Entry<String, Traffic> proc : totals.entrySet()) {
      Traffic after = proc.getValue();
      Traffic before = earlier.byProc().getOrDefault(proc.getKey(), after);
      Served added = Served.of(after).since(Served.of(before));
      all = all.plus(exceptionsOf(after));
      recent = recent.plus(exceptionsOf(after).since(exceptionsOf(before)));
      byProc.put(proc.getKey(), added.over(millis));
      sum = sum.plus(added);
    }
    return new Reading(sum.over(millis), byProc, commonest(recent, all));
  }

  private static Evidence exceptionsOf(Traffic traffic) {
    return new Evidence(
        0, List.of(), traffic.evidence().orElse(Evidence.NONE).exceptions(), List.of());
  }

  private static Optional<Thrown> commonest(Evidence recent, Evidence all) {
    return recent.exceptions().stream()
        .max(Comparator.comparingLong(Thrown::count))
        .flatMap(
            most ->
                all.exceptions().stream()
                    .filter(
                        one -> one.type().equals(most.type()) && one.frame().equals(most.frame()))
                    .findFirst());
  }
}
