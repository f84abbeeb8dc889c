package dev.vertxmesh.bench;

import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** One contender's results in short rounds of a {@link ClosedLoop}, which alternate with others. */
final class Throughput {

  private final Supplier<JsonObject> round;
  private final long[] pids;
  private final Samples rates = new Samples();
  private final Samples latencies = new Samples();
  private long count;
  private long cpuNanos;

  /** Measures {@code round}, and the CPU time of these processes. */
  Throughput(Supplier<JsonObject> round, long... pids) {
    this.round = round;
    this.pids = pids;
  }

  /** Runs the contenders in turn: first to warm up, then to measure. */
  static void alternate(int warmUps, int rounds, List<Throughput> contenders) {
    for (int turn = 0; turn < warmUps; turn++) {
      contenders.forEach(one -> new Throughput(one.round).measure());
    }
    for (int turn = 0; turn < rounds; turn++) {
      contenders.forEach(Throughput::measure);
    }
  }

  void measure() {
    long before = cpu();
    JsonObject result = round.get();
    cpuNanos += cpu() - before;
    count += result.getLong("count");
    rates.add(Math.round(result.getLong("count") * Run.SECOND / result.getLong("took")));
    latencies.addAll(Samples.of(result.getJsonArray("nanos")));
  }

  private long cpu() {
    return Arrays.stream(pids).map(pid -> Gauge.cpu(pid).toNanos()).sum();
  }

  /** Reports the median rate, the p99 and the CPU time per message, each beside {@code floor}. */
  void report(Run run, String job, String what, Throughput floor, Optional<Goal> goal) {
    Figure rate = Figure.of(job, what + ", rate", rate(), "1/s", count).over(floor.rate());
    run.figure(goal.map(aim -> rate.aimedAt(aim.target())).orElse(rate));
    run.figure(Figure.of(job, what + ", p99", p99(), "µs", latencies.size()).over(floor.p99()));
    run.figure(Figure.of(job, what + ", CPU", cpuEach(), "µs", count).over(floor.cpuEach()));
  }

  double rate() {
    return (double) rates.median();
  }

  double p50() {
    return latencies.median() / Run.MICROSECOND;
  }

  long count() {
    return count;
  }

  int samples() {
    return latencies.size();
  }

  private double p99() {
    return latencies.percentile(99) / Run.MICROSECOND;
  }

  double cpuEach() {
    return cpuNanos / Run.MICROSECOND / count;
  }
}
