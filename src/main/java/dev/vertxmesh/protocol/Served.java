package dev.vertxmesh.protocol;

import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import java.util.List;
import java.util.Optional;

/**
 * The request and error counts of one or more replicas.
 *
 * @param requests HTTP requests and messages
 * @param messages how many of them were messages; empty if a replica reports no evidence
 * @param unread how often clients sent something that could not be read
 */
public record Served(long requests, long errors, Optional<Long> messages, long unread) {

  public static final Served NOTHING = new Served(0, 0, Optional.of(0L));

  /** The share of failed requests from which a mesh counts as degraded. */
  private static final double DEGRADED_ERROR_RATIO = 0.05;

  /**
   * The counts as rates per second.
   *
   * @param requestRate the sum of {@code httpRate} and {@code messageRate}
   * @param notMeasured true if there was traffic that these rates leave out
   */
  public record Rates(
      double requestRate,
      double errorRate,
      Optional<Double> httpRate,
      Optional<Double> messageRate,
      Optional<Boolean> notMeasured) {

    /** Describes the failures if there are enough to need attention. */
    public Optional<String> problem() {
      return errorRate > 0 && errorRate >= DEGRADED_ERROR_RATIO * requestRate
          ? Optional.of(
              Math.round(100 * errorRate / Math.max(errorRate, requestRate)) + "% of requests fail")
          : Optional.empty();
    }
  }

  public Served(long requests, long errors, Optional<Long> messages) {
    this(requests, errors, messages, 0);
  }

  /**
   * The totals of a replica. Only evidence counts dropped and unanswered requests as errors, and
   * tells them from exceptions outside of requests.
   */
  public static Served of(Traffic traffic) {
    if (traffic.evidence().isEmpty()) {
      return new Served(traffic.requests(), traffic.failures(), Optional.empty());
    }
    List<Route> routes = traffic.evidence().map(Evidence::routes).orElseThrow();
    return new Served(
        routes.stream().mapToLong(Route::requests).sum(),
        routes.stream().mapToLong(Route::errors).sum(),
        Optional.of(routes.stream().filter(Route::isAddress).mapToLong(Route::requests).sum()),
        traffic.evidence().flatMap(Evidence::unread).orElse(0L));
  }

  /** Whether these totals cannot be a continuation of {@code earlier}. */
  public boolean restartedSince(Served earlier) {
    return requests < earlier.requests
        || errors < earlier.errors
        || messages.orElse(0L) < earlier.messages.orElse(0L);
  }

  /** Returns the increase since {@code earlier}, or these totals if the replica has restarted. */
  public Served since(Served earlier) {
    return restartedSince(earlier) ? this : plus(earlier.times(-1));
  }

  public Served plus(Served other) {
    return new Served(
        requests + other.requests,
        errors + other.errors,
        messages.flatMap(own -> other.messages.map(more -> own + more)),
        unread + other.unread);
  }

  public Served times(double factor) {
    return new Served(
        Math.round(requests * factor),
        Math.round(errors * factor),
        messages.map(count -> Math.round(count * factor)),
        Math.round(unread * factor));
  }

  public Rates over(long millis) {
    return new Rates(
        rate(requests, millis),
        rate(errors, millis),
        messages.map(count -> rate(Math.max(0, requests - count), millis)),
        messages.map(count -> rate(count, millis)),
        unread > 0 ? Optional.of(true) : Optional.empty());
  }

  private static double rate(long count, long millis) {
    return Math.round(10_000.0 * count / millis) / 10.0;
  }
}
