package dev.vertxmesh.bench;

import static org.awaitility.Awaitility.await;

import dev.vertxmesh.bench.Application.Program;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Three new JVMs get 1,000 or 10,000 keys at once, and later the oldest gets SIGTERM. Each time
 * lasts until the last start that the verticles record. Floor: Pekko's remembered entities.
 */
final class PerKeyJob implements Job {

  static final String FEW = "1,000 keys";
  static final String MANY = "10,000 keys";
  static final String START = ": until all run";
  static final String AGAIN = ": SIGTERM until all run again";
  static final String CPU = ": idle CPU of the busiest JVM, without the JIT compiler";

  private static final int JVMS = 3;

  /** Two times in seconds, and a percentage of a core. */
  private record Costs(double start, double again, double cpu) {}

  @Override
  public String id() {
    return "J34";
  }

  @Override
  public String label() {
    return "per-key";
  }

  @Override
  public String title() {
    return "1,000 and 10,000 keys in three JVMs, beside Pekko's remembered entities";
  }

  @Override
  public void run(Run run) throws Exception {
    Costs few = compare(run, FEW, 1_000, Duration.ZERO);
    if (!run.quick()) {
      Costs many = compare(run, MANY, 10_000, Duration.ofSeconds(20));
      run.figure(Goal.J34_GROWTH, "ten times the keys" + START, many.start(), "s", 1, few.start());
      run.figure(Goal.J34_GROWTH, "ten times the keys" + AGAIN, many.again(), "s", 1, few.again());
    }
  }

  private static Costs compare(Run run, String name, int count, Duration idle) throws IOException {
    Costs ours = measure(run, Program.PER_KEY, count, idle);
    Costs pekko = measure(run, Program.PEKKO_REMEMBERED, count, idle);
    run.figure(Goal.J34_TIME, name + START, ours.start(), "s", 1, pekko.start());
    run.figure(Goal.J34_TIME, name + AGAIN, ours.again(), "s", 1, pekko.again());
    if (!idle.isZero()) {
      run.figure(Goal.J34_CPU, name + CPU, ours.cpu(), "% of a core", JVMS, pekko.cpu());
    }
    return ours;
  }

  private static Costs measure(Run run, Program program, int count, Duration idle)
      throws IOException {
    try (Application application = run.application(program).growTo(JVMS)) {
      // The last JVM is still busy with its start.
      Gauge.rest(Duration.ofSeconds(run.size(0, 3)));
      Peer oldest = application.jvms().get(0);
      long begin = System.nanoTime();
      application.jvms().forEach(jvm -> jvm.order(ManyKeys.DEFINE, JsonObject.of("count", count)));
      oldest.order(ManyKeys.START, Application.NOTHING);
      double start = secondsUntilAllRun(application, count, begin);
      Gauge.rest(Duration.ofSeconds(run.size(0, 3)));
      double cpu = idle.isZero() ? 0 : NamesJob.idleCpu(application.jvms(), idle).getMax();
      run.progress(
          program
              + ": the oldest JVM has "
              + ledgers(application).get(0).getInteger("running")
              + " keys");
      long signal = System.nanoTime();
      application.terminate(oldest);
      return new Costs(start, secondsUntilAllRun(application, count, signal), cpu);
    }
  }

  /** On Linux, all JVMs read the same monotonic clock. */
  private static double secondsUntilAllRun(Application application, int count, long begin) {
    List<JsonObject> ledgers =
        await(count + " running keys")
            .atMost(Application.LIMIT)
            .pollInSameThread()
            .pollInterval(Duration.ofMillis(200))
            .until(
                () -> ledgers(application),
                all -> all.stream().mapToInt(one -> one.getInteger("running")).sum() == count);
    return (ledgers.stream().mapToLong(one -> one.getLong("latest")).max().orElseThrow() - begin)
        / Run.SECOND;
  }

  private static List<JsonObject> ledgers(Application application) {
    return application.jvms().stream()
        .map(jvm -> jvm.order(ManyKeys.LEDGER, Application.NOTHING))
        .toList();
  }
}
