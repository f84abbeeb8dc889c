package dev.vertxmesh.model.verdict;

import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Verdict.Finding;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Detects that a service performs worse than before its update. An external outage looks the same,
 * so a finding only starts a {@link Trial} against the previous version.
 */
public final class Regression {

  private static final int PERIODS = 15;

  /** A route without history is presumed to have had this many successful requests. */
  private static final int PRESUMED_REQUESTS = 50;

  private final Accepted accepted;
  private final Periods periods = new Periods();
  private final Deque<Evidence> recent = new ArrayDeque<>();
  private Optional<Evidence> reference;

  /**
   * Creates the detector. Without a {@code reference}, the replicas are compared with their own
   * past.
   */
  public Regression(Accepted accepted, Optional<Evidence> reference) {
    this.accepted = accepted;
    this.reference = reference;
  }

  /** Records samples of the replicas, and returns the regression that they show, if any. */
  public Optional<Finding> observe(List<Sample> samples) {
    List<Sample> healthy = samples.stream().filter(one -> one.unhealthy().isEmpty()).toList();
    if (2 * healthy.size() < samples.size()) {
      return Periods.unhealthy(samples).map(why -> new Finding(Verdict.HEALTH_PATH, "passed", why));
    }
    // A few unhealthy replicas say nothing about their version, and are replaced.
    if (reference.isEmpty() && !healthy.isEmpty()) {
      reference = Optional.of(Periods.totals(healthy));
    }
    recent.addLast(periods.next(healthy).withoutConnections());
    if (recent.size() > PERIODS) {
      recent.removeFirst();
    }
    Evidence past = reference.orElse(Evidence.NONE).withoutConnections();
    Comparison comparison = new Comparison(accepted);
    recent.forEach(
        period -> comparison.add(past.plus(presumed(period, past)), period, WarmUp.NONE, 0));
    return comparison.findings().stream().findFirst();
  }

  private static Evidence presumed(Evidence period, Evidence past) {
    Set<String> known = past.routes().stream().map(Route::name).collect(Collectors.toSet());
    List<Route> routes =
        period.routes().stream()
            .filter(route -> Evidence.isRoute(route.name()))
            .filter(route -> !known.contains(route.name()))
            .map(route -> new Route(route.name(), PRESUMED_REQUESTS, 0, 0, 0, 0, Latencies.NONE, 0))
            .toList();
    return new Evidence(0, routes, List.of(), List.of());
  }
}
