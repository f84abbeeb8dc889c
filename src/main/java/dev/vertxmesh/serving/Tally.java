package dev.vertxmesh.serving;

import dev.vertxmesh.verdict.Evidence.Route;
import dev.vertxmesh.verdict.Latencies;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramIterationValue;

/** The totals of one route or address. Safe from any thread. */
final class Tally {

  /** Buckets are this wide up to 8 ms, and then at most 6 % of their value: 2 KB in all. */
  private static final long RESOLUTION_MICROS = 256;

  private static final long LONGEST_MICROS = 16_000_000;

  enum Outcome {
    SERVED,
    REJECTED,
    FAILED,
    DROPPED,
    UNANSWERED
  }

  final String name;
  private final Histogram latency = new Histogram(RESOLUTION_MICROS, LONGEST_MICROS, 1);
  private long failed;
  private long rejected;
  private long dropped;
  private long unanswered;
  private long overdue;
  private Route reported;
  private volatile boolean declared;

  Tally(String name) {
    this.name = name;
    this.reported = Route.idle(name);
  }

  /** Notes that the name is a route template of the application. */
  void declare() {
    if (!declared) {
      declared = true;
    }
  }

  synchronized void count(Outcome outcome, long nanos) {
    latency.recordValue(Math.max(0, Math.min(nanos / 1000, LONGEST_MICROS)));
    switch (outcome) {
      case SERVED -> {}
      case REJECTED -> rejected++;
      case FAILED -> failed++;
      case DROPPED -> dropped++;
      case UNANSWERED -> unanswered++;
    }
  }

  synchronized void countOverdue() {
    overdue++;
  }

  synchronized long requests() {
    return latency.getTotalCount();
  }

  synchronized long failed() {
    return failed;
  }

  synchronized Route route() {
    if (reported.requests() != requests() || reported.overdue() != overdue) {
      List<Long> bounds = new ArrayList<>();
      List<Long> counts = new ArrayList<>();
      for (HistogramIterationValue bucket : latency.recordedValues()) {
        bounds.add(bucket.getValueIteratedTo());
        counts.add(bucket.getCountAtValueIteratedTo());
      }
      Latencies latencies = new Latencies(bounds, counts);
      reported =
          new Route(
              name,
              requests(),
              failed,
              rejected,
              dropped,
              unanswered,
              latencies,
              overdue,
              Optional.of(true).filter(any -> declared));
    }
    return reported;
  }
}
