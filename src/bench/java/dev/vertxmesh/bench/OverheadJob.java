package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import java.io.IOException;
import java.time.Duration;

/**
 * What {@code supervise}, {@code singleton} and {@code spread} add to each JVM of a cluster of
 * three. Floor: the same application with plainly deployed verticles. A start lasts from the
 * creation of a joining JVM until its calls have completed.
 */
final class OverheadJob implements Job {

  static final String START = "start, p50";
  static final String MEMORY = "private memory after a full collection";
  static final String CPU = "idle CPU, without the JIT compiler";

  private static final int JVMS = 3;
  private static final double KIB = 1024;

  @Override
  public String id() {
    return "J30";
  }

  @Override
  public String label() {
    return "overhead";
  }

  @Override
  public String title() {
    return "what the three calls add to start time, memory and idle CPU";
  }

  @Override
  public void run(Run run) throws Exception {

    Application ours = run.application(Program.THREE_CALLS).growTo(1);
    Application plain = run.application(Program.PLAIN).growTo(1);
    Samples starts = new Samples();
    Samples plainStarts = new Samples();
    while (starts.size() < run.size(1, 3)) {
      starts.add(start(run, ours));
      plainStarts.add(start(run, plain));
    }
    run.figure(
        Goal.J30_START,
        START,
        starts.median() / Run.SECOND,
        "s",
        starts.size(),
        plainStarts.median() / Run.SECOND);

    collect(ours);
    collect(plain);
    Gauge.rest(Duration.ofSeconds(run.size(0, 5)));
    report(run, MEMORY, memory(ours), memory(plain), "MiB", Goal.J30_MEMORY);

    Duration window = Duration.ofSeconds(run.size(1, 20));
    Consumption before = consumption(ours);
    Consumption plainBefore = consumption(plain);
    Gauge.rest(window);
    report(
        run,
        CPU,
        cpu(ours, before, window),
        cpu(plain, plainBefore, window),
        "% of a core",
        Goal.J30_CPU);
  }

  /**
   * Adds a JVM, in place of the oldest if the cluster is full, and returns the time of its start.
   */
  private static long start(Run run, Application application) throws IOException {
    if (application.jvms().size() == JVMS) {
      application.terminate(application.jvms().get(0));
    }
    Gauge.rest(Duration.ofSeconds(run.size(0, 2)));
    long begin = System.nanoTime();
    application.start();
    long nanos = System.nanoTime() - begin;
    application.growTo(application.jvms().size());
    return nanos;
  }

  private static void collect(Application application) {
    application.jvms().forEach(jvm -> jvm.order(VertxApplicationMain.COLLECT, Application.NOTHING));
  }

  private static double memory(Application application) {
    return application.jvms().stream()
            .mapToLong(jvm -> Gauge.ownKib(jvm.pid()))
            .average()
            .orElseThrow()
        / KIB;
  }

  private static Consumption consumption(Application application) {
    return Consumption.of(application.jvms().stream().map(Peer::pid).toList());
  }

  private static double cpu(Application application, Consumption before, Duration window) {
    Consumption used = consumption(application).since(before);
    return 100.0
        * used.cpu().minus(used.compiling()).toNanos()
        / window.toNanos()
        / application.jvms().size();
  }

  private void report(Run run, String metric, double value, double floor, String unit, Goal goal) {
    run.figure(Figure.of(id(), metric, value, unit, 1).over(floor));
    run.figure(
        Figure.of(id(), metric + ", above the floor", value - floor, unit, 1)
            .aimedAt(goal.target()));
  }
}
