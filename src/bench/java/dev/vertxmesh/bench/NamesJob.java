package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Three JVMs with heaps of 256 MB run 300 singletons, and are replaced in turn. Each JVM asks the
 * singletons 100 times a second until it is about to get SIGTERM.
 */
final class NamesJob implements Job {
  static final String CPU = "idle CPU of the busiest JVM, without the JIT compiler";
  static final String EXIT = "SIGTERM until the exit, longest";
  static final String SHARE = "largest share of a JVM";

  private static final int JVMS = 3;

  @Override
  public String id() {
    return "J35";
  }

  @Override
  public String label() {
    return "names";
  }

  @Override
  public String title() {
    return "300 singletons in three JVMs, idle and through a rolling update";
  }

  @Override
  public void run(Run run) throws Exception {
    Application application = run.application(Program.MANY_SINGLETONS, "-Xmx256m").growTo(JVMS);
    // The first asks subscribe each JVM to each name, which is not a part of being idle.
    largestShare(application);
    Gauge.rest(Duration.ofSeconds(run.size(0, 45)));
    measureIdleCpu(run, application.jvms());
    run.figure(SHARE, largestShare(application), "singletons", JVMS);
    replaceJvms(run, application);
  }

  private static int largestShare(Application application) {
    return application.jvms().stream()
        .mapToInt(jvm -> jvm.order(ManySingletons.SHARE, Application.NOTHING).getInteger("count"))
        .max()
        .orElseThrow();
  }

  private void measureIdleCpu(Run run, List<Peer> jvms) {
    DoubleSummaryStatistics percent = idleCpu(jvms, Duration.ofSeconds(run.size(1, 30)));
    report(run, Goal.J35_CPU, CPU, percent.getMax(), "% of a core", JVMS);
    run.figure("the same, mean of the JVMs", percent.getAverage(), "% of a core", JVMS);
  }

  /** The percentages of a core that the JVMs use from now on, without their JIT compilers. */
  static DoubleSummaryStatistics idleCpu(List<Peer> jvms, Duration window) {
    List<Consumption> before = jvms.stream().map(NamesJob::consumption).toList();
    Gauge.rest(window);
    return IntStream.range(0, jvms.size())
        .mapToObj(index -> consumption(jvms.get(index)).since(before.get(index)))
        .mapToDouble(
            used -> 100.0 * used.cpu().minus(used.compiling()).toNanos() / window.toNanos())
        .summaryStatistics();
  }

  private static Consumption consumption(Peer jvm) {
    return Consumption.of(List.of(jvm.pid()));
  }

  private void replaceJvms(Run run, Application application) throws IOException {
    Samples exits = new Samples();
    List<JsonObject> loads = new ArrayList<>();
    application.jvms().forEach(jvm -> jvm.order(ManySingletons.LOAD, Application.NOTHING));
    for (Peer old : application.jvms().subList(0, run.size(1, JVMS))) {
      loads.add(old.order(ManySingletons.UNLOAD, Application.NOTHING));
      long begin = System.nanoTime();
      application.terminate(old);
      long nanos = System.nanoTime() - begin;
      exits.add(nanos);
      run.progress(old.name() + " has exited after " + Duration.ofNanos(nanos).toMillis() + " ms");
      application.start().order(ManySingletons.LOAD, Application.NOTHING);
      application.growTo(JVMS);
      // A new JVM is still busy with its start.
      Gauge.rest(Duration.ofSeconds(run.size(0, 5)));
    }
    application
        .jvms()
        .forEach(jvm -> loads.add(jvm.order(ManySingletons.UNLOAD, Application.NOTHING)));
    report(run, Goal.J35_EXIT, EXIT, exits.max() / Run.SECOND, "s", exits.size());
    report(run, Goal.J35_FAILED, "failed", sum(loads, "failed"), "asks", sum(loads, "sent"));
  }

  private static int sum(List<JsonObject> loads, String key) {
    return loads.stream().mapToInt(load -> load.getInteger(key)).sum();
  }

  private void report(Run run, Goal goal, String metric, double value, String unit, int samples) {
    run.figure(Figure.of(id(), metric, value, unit, samples).aimedAt(goal.target()));
  }
}
