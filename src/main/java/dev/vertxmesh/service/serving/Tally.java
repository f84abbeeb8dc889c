package dev.vertxmesh.service.serving;

import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Latencies;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramIterationValue;

/** The totals of one route or address. Safe from any thread. */
final class Tally {

  /** Buckets are this wide up to 8 ms, and then at most 6 % of their value: 2 KB in all. */
  private static final long RESOLUTION_MICROS = 256;

  private static final long MAX_MICROS = 16_000_000;

  private static final int WARM_UP_STEPS = 12;

  enum Outcome {
    SERVED,
    REJECTED,
    /** Rejected with 401 or 403. */
    DENIED,
    FAILED,
    DROPPED,
    UNANSWERED
  }

  final String name;

  /** The index of this tally in its {@link Tallies} table. */
  final int index;

  /**
   * The subtotal of requests that were the first on their connection; null within that subtotal.
   */
  final Tally firsts;

  private final List<Long> warmUp = new ArrayList<>();
  private final Histogram latency = new Histogram(RESOLUTION_MICROS, MAX_MICROS, 1);
  private long failed;
  private long rejected;
  private long dropped;
  private long unanswered;
  private long overdue;
  private long denied;
  private long stalled;
  private long totalMicros;
  private boolean changed;
  private Route reported;
  private volatile boolean declared;

  Tally(String name, int index) {
    this(name, index, new Tally(name, index, null));
  }

  private Tally(String name, int index, Tally firsts) {
    this.index = index;
    this.firsts = firsts;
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
    long micros = Math.max(0, Math.min(nanos / 1000, MAX_MICROS));
    latency.recordValue(micros);
    changed = true;
    if (firsts != null && warmUp.size() < WARM_UP_STEPS) {
      totalMicros += micros;
      if (requests() == (long) Evidence.FIRST_WARM_UP_STEP << warmUp.size()) {
        warmUp.add(totalMicros / requests());
      }
    }
    switch (outcome) {
      case SERVED -> {}
      case REJECTED -> rejected++;
      case DENIED -> {
        rejected++;
        denied++;
      }
      case FAILED -> failed++;
      case DROPPED -> dropped++;
      case UNANSWERED -> unanswered++;
    }
  }

  synchronized void countOverdue() {
    overdue++;
    changed = true;
  }

  synchronized void countStalled() {
    stalled++;
    changed = true;
  }

  synchronized long requests() {
    return latency.getTotalCount();
  }

  synchronized long failed() {
    return failed;
  }

  synchronized Route route() {
    if (changed) {
      changed = false;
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
              declared ? Optional.of(true) : Optional.empty(),
              Optional.of(denied),
              Optional.of(stalled),
              Optional.of(warmUp));
    }
    return reported;
  }
}
