package dev.vertxmesh.protocol;

import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Evidence.Hold;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Evidence.Thrown;
import dev.vertxmesh.model.verdict.Latencies;
import dev.vertxmesh.protocol.Served.Rates;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The recent traffic of a service, as its controller reports it and the API shows it.
 *
 * @param stepMs the usual time between two points
 * @param points oldest first
 * @param evidence absent if no replica reports any
 */
public record TrafficReport(long stepMs, List<Point> points, Optional<Recent> evidence) {

  /** The maximum length of the history. */
  public static final int MINUTES = 60;

  private static final int MAX_ROUTES = 200;
  private static final int MAX_OTHERS = 50;

  /** Asks for the report of a service, with the points of the last {@code minutes}. */
  public record Query(String service, int minutes) {}

  /** The rates and latencies of the step before {@code time}; no latencies without requests. */
  public record Point(
      Instant time,
      double requestRate,
      double errorRate,
      Optional<Double> httpRate,
      Optional<Double> messageRate,
      Optional<Double> p50Ms,
      Optional<Double> p90Ms,
      Optional<Double> p99Ms,
      Optional<Boolean> notMeasured) {

    public static Point of(Instant time, Rates rates, Latencies latency) {
      Optional<Latencies> known = Optional.of(latency).filter(all -> all.total() > 0);
      return new Point(
          time,
          rates.requestRate(),
          rates.errorRate(),
          rates.httpRate(),
          rates.messageRate(),
          known.map(all -> millis(all, 0.5)),
          known.map(all -> millis(all, 0.9)),
          known.map(all -> millis(all, 0.99)),
          rates.notMeasured());
    }
  }

  /**
   * {@link Evidence} with quantiles instead of histograms. Each list begins with its worst entries.
   *
   * @param periodMs the period that it covers
   * @param notMeasured true if there was traffic that it leaves out
   */
  public record Recent(
      long periodMs,
      long millis,
      List<RouteRow> routes,
      List<Thrown> exceptions,
      List<Hold> holds,
      Optional<Boolean> notMeasured) {

    public static Recent of(Evidence evidence, long periodMs) {
      Comparator<Route> worst =
          descending(Route::errors).thenComparing(descending(Route::requests));
      return new Recent(
          periodMs,
          evidence.millis(),
          first(evidence.routes(), worst, MAX_ROUTES).map(RouteRow::of).toList(),
          first(evidence.exceptions(), descending(Thrown::count), MAX_OTHERS).toList(),
          first(evidence.holds(), descending(Hold::longestMillis), MAX_OTHERS).toList(),
          evidence.unread().map(any -> true));
    }
  }

  public record RouteRow(
      String name,
      long requests,
      long failed,
      long rejected,
      long dropped,
      long unanswered,
      double p50Ms,
      double p90Ms,
      double p99Ms) {

    /**
     * Builds a row. Negative counts, which result from an unnoticed restart between two samples,
     * become zero.
     */
    static RouteRow of(Route route) {
      return new RouteRow(
          route.name(),
          route.requests(),
          Math.max(0, route.failed()),
          Math.max(0, route.rejected()),
          Math.max(0, route.dropped()),
          Math.max(0, route.unanswered()),
          millis(route.latency(), 0.5),
          millis(route.latency(), 0.9),
          millis(route.latency(), 0.99));
    }
  }

  private static <T> Comparator<T> descending(ToLongFunction<T> count) {
    return Comparator.comparingLong(count).reversed();
  }

  private static <T> Stream<T> first(List<T> all, Comparator<T> order, int limit) {
    return all.stream().sorted(order).limit(limit);
  }

  private static double millis(Latencies latency, double share) {
    return Math.round(latency.quantile(share) / 10.0) / 100.0;
  }
}
