package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * All keys of one JVM lose their broker for 30 s: each throws with a text of its own, and its
 * starts fail meanwhile. Each gets a call, and 500 calls a second go on. A healthy singleton is
 * called ten times a second. Floors: plain verticles that are deployed again by hand, and Pekko's
 * {@code restartWithBackoff}.
 */
final class OutageJob implements Job {

  static final String FEW = "1,000 keys";
  static final String MANY = "10,000 keys";
  static final String BESIDE_PEKKO = " (floor: Pekko)";

  /** What is compared, with its field in the answer to {@link BrokerMain#OUTAGE}. */
  enum Metric {
    CPU("CPU time", "cpu", "s"),
    FAILURES("failed instances", "failures", "instances"),
    LONGEST_CALL("longest call of the singleton", "longest", "s"),
    FAILED_CALLS("failed calls of the singleton", "failed", "calls"),
    RECOVERY("end of the outage until all run", "recovery", "s");

    private final String text;
    private final String field;
    private final String unit;

    Metric(String text, String field, String unit) {
      this.text = text;
      this.field = field;
      this.unit = unit;
    }

    String of(String size) {
      return size + ": " + text;
    }
  }

  private static final int CONNECT_MILLIS = 10;

  @Override
  public String id() {
    return "J38";
  }

  @Override
  public String label() {
    return "outage";
  }

  @Override
  public String title() {
    return "1,000 and 10,000 keys lose their broker for 30 s, beside plain Vert.x and Pekko";
  }

  @Override
  public void run(Run run) throws Exception {
    double few = compare(run, FEW, 1_000);
    if (!run.quick()) {
      double many = compare(run, MANY, 10_000);
      run.figure(Goal.J38_GROWTH, Metric.CPU.of("ten times the keys"), many, "s", 1, few);
    }
  }

  /** Returns our CPU time. */
  private double compare(Run run, String size, int keys) throws IOException {
    JsonObject ours = measure(run, Program.BROKER_KEYS, keys);
    JsonObject plain = measure(run, Program.BROKER_PLAIN, keys);
    JsonObject pekko = measure(run, Program.BROKER_PEKKO, keys);
    for (Metric metric : Metric.values()) {
      double value = ours.getDouble(metric.field);
      Figure overPlain =
          Figure.of(id(), metric.of(size), value, metric.unit, 1)
              .over(plain.getDouble(metric.field));
      Figure overPekko =
          Figure.of(id(), metric.of(size) + BESIDE_PEKKO, value, metric.unit, 1)
              .over(pekko.getDouble(metric.field));
      run.figure(goal(metric).map(goal -> overPlain.aimedAt(goal.target())).orElse(overPlain));
      run.figure(metric == Metric.CPU ? overPekko.aimedAt(Goal.J38_PEKKO.target()) : overPekko);
    }
    run.figure(
        Figure.of(id(), size + ": attempts while it is away", ours.getDouble("attempts"), "1/s", 1)
            .aimedAt(Goal.J38_ATTEMPTS.target()));
    return ours.getDouble(Metric.CPU.field);
  }

  private static Optional<Goal> goal(Metric metric) {
    return switch (metric) {
      case CPU -> Optional.of(Goal.J38_CPU);
      case LONGEST_CALL -> Optional.of(Goal.J38_CALL);
      case FAILED_CALLS -> Optional.of(Goal.J38_FAILED);
      case RECOVERY -> Optional.of(Goal.J38_RECOVERY);
      case FAILURES -> Optional.empty();
    };
  }

  private static JsonObject measure(Run run, Program program, int keys) throws IOException {
    run.progress(keys + " keys, " + program);
    try (Application application = run.application(program)) {
      Peer jvm = application.start();
      jvm.order(BrokerMain.START, JsonObject.of("keys", keys, "connectMillis", CONNECT_MILLIS));
      // The compilers are still busy with the start.
      Gauge.rest(Duration.ofSeconds(run.size(0, 3)));
      return jvm.order(BrokerMain.OUTAGE, JsonObject.of("seconds", run.size(2, 30)));
    }
  }
}
