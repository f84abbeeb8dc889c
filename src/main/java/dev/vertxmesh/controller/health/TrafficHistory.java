package dev.vertxmesh.controller.health;

import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Latencies;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.Served;
import dev.vertxmesh.protocol.TrafficReport;
import dev.vertxmesh.protocol.TrafficReport.Point;
import dev.vertxmesh.protocol.TrafficReport.Recent;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The recent traffic of one service, from samples of its replicas' totals: rates and latencies for
 * an hour, and evidence for five minutes. Times are milliseconds of a monotonic clock.
 */
final class TrafficHistory {

  static final long STEP_MS = 5000;

  private static final long MINUTE_MS = TimeUnit.MINUTES.toMillis(1);
  private static final long EVIDENCE_MS = 5 * MINUTE_MS;

  /** A replica that is missing for less than this continues from its last totals. */
  private static final long ABSENCE_MS = 10 * MINUTE_MS;

  private final Map<String, Totals> replicas = new HashMap<>();
  private final Deque<Minute> minutes = new ArrayDeque<>();
  private final Deque<Step> steps = new ArrayDeque<>();

  // The latency buckets of the current, incomplete step.
  private final Map<Long, Long> buckets = new HashMap<>();
  private Served served = Served.NOTHING;
  private Optional<Long> stepBegan = Optional.empty();

  private record Totals(long time, Served served, Optional<Evidence> evidence) {

    long uptime() {
      return evidence.map(Evidence::millis).orElse(0L);
    }
  }

  /**
   * The evidence that was sampled in the minute after {@code opened}. A sample covers the time
   * since the previous one, so the evidence begins earlier.
   */
  private record Minute(long opened, long reachesBackTo, Evidence evidence) {}

  private record Step(long ended, Point point) {}

  /**
   * Adds a sample of the replicas that have answered, taken at monotonic time {@code now} and
   * wall-clock {@code time}.
   */
  void record(Map<String, Traffic> byProc, long now, Instant time) {
    replicas.values().removeIf(last -> now - last.time() > ABSENCE_MS);
    minutes.removeIf(minute -> now - minute.opened() > EVIDENCE_MS);
    steps.removeIf(step -> now - step.ended() > TrafficReport.MINUTES * MINUTE_MS);
    byProc.forEach(
        (proc, traffic) -> {
          Totals after = new Totals(now, Served.of(traffic), traffic.evidence());
          add(Optional.ofNullable(replicas.put(proc, after)), after);
        });
    if (stepBegan.isEmpty()) {
      stepBegan = Optional.of(now);
    } else if (now - stepBegan.get() >= STEP_MS * 9 / 10) {
      steps.add(
          new Step(now, Point.of(time, served.over(now - stepBegan.get()), Latencies.of(buckets))));
      stepBegan = Optional.of(now);
      served = Served.NOTHING;
      buckets.clear();
    }
  }

  private void add(Optional<Totals> last, Totals after) {
    Optional<Totals> before =
        last.filter(one -> one.uptime() <= after.uptime())
            .filter(one -> !after.served().restartedSince(one.served()));
    long from = last.map(Totals::time).orElse(after.time() - after.uptime());
    Optional<Evidence> evidence =
        after
            .evidence()
            .map(all -> all.since(before.flatMap(Totals::evidence).orElse(Evidence.NONE)));
    evidence.ifPresent(added -> addEvidence(added, from, after.time()));
    // Without evidence, the first totals of a replica cover an unknown time.
    if (stepBegan.isPresent() && from < after.time()) {
      Served added = before.map(one -> after.served().since(one.served())).orElse(after.served());
      double inStep = (after.time() - stepBegan.get()) / (double) (after.time() - from);
      served = served.plus(added.times(Math.min(1, inStep)));
      evidence.ifPresent(some -> some.routes().forEach(route -> addLatencies(route.latency())));
    }
  }

  private void addEvidence(Evidence added, long from, long now) {
    boolean open = !minutes.isEmpty() && now - minutes.getLast().opened() < MINUTE_MS;
    Minute minute = open ? minutes.removeLast() : new Minute(now, from, Evidence.NONE);
    minutes.add(
        new Minute(
            minute.opened(),
            Math.min(from, minute.reachesBackTo()),
            added.plus(minute.evidence())));
  }

  private void addLatencies(Latencies latency) {
    for (int bucket = 0; bucket < latency.micros().size(); bucket++) {
      buckets.merge(latency.micros().get(bucket), latency.counts().get(bucket), Long::sum);
    }
  }

  /** The evidence, and the points of the last {@code span} minutes. */
  TrafficReport report(int span, long now) {
    Evidence sum =
        minutes.stream().map(Minute::evidence).reduce(Evidence.NONE, (old, more) -> more.plus(old));
    return new TrafficReport(
        STEP_MS,
        steps.stream()
            .filter(step -> now - step.ended() < span * MINUTE_MS)
            .map(Step::point)
            .toList(),
        minutes.stream()
            .map(Minute::reachesBackTo)
            .min(Long::compare)
            .map(from -> Recent.of(sum, now - from)));
  }
}
