package dev.vertxmesh.http;

import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Derives request and error rates from the totals that procs report. Used on one context. */
final class TrafficMeter {

  /** The shortest time over which a rate is computed. */
  static final Duration MIN_WINDOW = Duration.ofMillis(500);

  private static final Duration MAX_WINDOW = Duration.ofSeconds(15);

  /** The share of failed requests from which a mesh counts as degraded. */
  private static final double DEGRADED = 0.05;

  private final Map<String, Sample> samples = new HashMap<>();

  private record Sample(Duration time, Map<String, Traffic> byProc, Optional<Rates> rates) {}

  /** Requests and failed requests per second. */
  record Rates(double requests, double errors) {

    /** Describes the failures if there are enough to need attention. */
    Optional<String> problem() {
      return errors > 0 && errors >= DEGRADED * requests
          ? Optional.of(
              Math.round(100 * errors / Math.max(errors, requests)) + "% of requests fail")
          : Optional.empty();
    }
  }

  /** Records a mesh's totals, and returns its rates if there is a recent sample to compare. */
  Optional<Rates> record(String mesh, Map<String, Traffic> byProc, Duration now) {
    samples.values().removeIf(sample -> now.minus(sample.time()).compareTo(MAX_WINDOW) > 0);
    Sample last = samples.get(mesh);
    if (last != null && now.minus(last.time()).compareTo(MIN_WINDOW) < 0) {
      return last.rates();
    }
    Optional<Rates> rates = Optional.ofNullable(last).map(earlier -> rates(earlier, byProc, now));
    samples.put(mesh, new Sample(now, byProc, rates));
    return rates;
  }

  private static Rates rates(Sample earlier, Map<String, Traffic> byProc, Duration now) {
    long requests = 0;
    long errors = 0;
    for (Map.Entry<String, Traffic> proc : byProc.entrySet()) {
      Traffic after = proc.getValue();
      Traffic before = earlier.byProc().getOrDefault(proc.getKey(), after);
      boolean restarted =
          after.requests() < before.requests() || after.failures() < before.failures();
      requests += after.requests() - (restarted ? 0 : before.requests());
      errors += after.failures() - (restarted ? 0 : before.failures());
    }
    double seconds = now.minus(earlier.time()).toMillis() / 1000.0;
    return new Rates(
        Math.round(10 * requests / seconds) / 10.0, Math.round(10 * errors / seconds) / 10.0);
  }
}
