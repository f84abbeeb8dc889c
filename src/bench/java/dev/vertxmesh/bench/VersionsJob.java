package dev.vertxmesh.bench;

import static org.awaitility.Awaitility.await;

import dev.vertxmesh.bench.Application.Program;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Counts the starts of 1,000 keys while their four JVMs are replaced, the youngest first and with
 * one more at a time. Half of a second update is then rolled back. Floor: Pekko's remembered
 * entities with {@code app-version}.
 */
final class VersionsJob implements Job {

  private static final List<String> EVENTS = List.of("Update", "Half an update and its rollback");
  private static final String MEAN = ": starts of a key, on average";
  private static final String MOST = ": most starts of a key";
  private static final String SHARE = ": largest share afterwards";
  private static final int KEYS = 1_000;

  /** The starts of the keys, and how many of them the fullest JVM has at the end. */
  private record Result(IntSummaryStatistics starts, double share) {}

  static Stream<String> metrics() {
    return EVENTS.stream().flatMap(event -> Stream.of(MEAN, MOST, SHARE).map(event::concat));
  }

  @Override
  public String id() {
    return "J41";
  }

  @Override
  public String label() {
    return "versions";
  }

  @Override
  public String title() {
    return "Starts of 1,000 keys in a rolling update and a rollback, beside Pekko's app-version";
  }

  @Override
  public void run(Run run) throws Exception {
    List<Result> ours = measure(run, Program.PER_KEY, MeshSettings.APPLICATION_VERSION.name());
    run.progress("Pekko is next");
    List<Result> pekko = measure(run, Program.PEKKO_REMEMBERED, "pekko.cluster.app-version");
    for (int index = 0; index < ours.size(); index++) {
      String event = EVENTS.get(index);
      IntSummaryStatistics own = ours.get(index).starts();
      IntSummaryStatistics floor = pekko.get(index).starts();
      run.figure(Goal.J41_MEAN, event + MEAN, own.getAverage(), "starts", KEYS, floor.getAverage());
      run.figure(Goal.J41_MOST, event + MOST, own.getMax(), "starts", KEYS, floor.getMax());
      run.figure(
          Goal.J41_PEKKO,
          event + ": all starts",
          (double) own.getSum(),
          "starts",
          1,
          (double) floor.getSum());
      run.figure(
          Figure.of(id(), event + SHARE, ours.get(index).share(), "keys", 1)
              .over(pekko.get(index).share()));
    }
  }

  private static List<Result> measure(Run run, Program program, String version) throws IOException {
    try (Application application = run.application(program)) {
      int size = run.size(2, 4);
      // Pekko rebalances every 10 s.
      Rollout rollout = new Rollout(application, program, Duration.ofSeconds(run.size(0, 15)));
      application.set(ManyKeys.COUNT, KEYS);
      application.set(version, "1.0.0");
      application.growTo(size).jvms().get(0).order(ManyKeys.START, Application.NOTHING);
      rollout.finish();

      application.set(version, "2.0.0");
      rollout.replaceYoungest(size);
      Result update = rollout.finish();
      if (run.quick()) {
        return List.of(update);
      }

      application.set(version, "3.0.0");
      rollout.replaceYoungest(size / 2);
      application.set(version, "2.0.0");
      rollout.replaceYoungest(size / 2);
      return List.of(update, rollout.finish());
    }
  }

  /** Replaces JVMs, and keeps the counts of those that have left. */
  private static final class Rollout {
    private final Application application;
    private final Program program;
    private final Duration rest;
    private final Map<Peer, JsonObject> counts = new HashMap<>();
    private Map<String, Integer> earlier = Map.of();

    Rollout(Application application, Program program, Duration rest) {
      this.application = application;
      this.program = program;
      this.rest = rest;
    }

    void replaceYoungest(int count) throws IOException {
      List<Peer> old = application.jvms();
      for (int index = old.size() - 1; index >= old.size() - count; index--) {
        application.growTo(old.size() + 1);
        awaitAllKeys();
        starts();
        application.terminate(old.get(index));
        awaitAllKeys();
      }
    }

    /** Waits until the keys are at rest, and returns their starts since the last call. */
    Result finish() {
      awaitAllKeys();
      await("the last move")
          .atMost(Application.LIMIT)
          .pollInSameThread()
          .pollDelay(rest)
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> System.nanoTime() - ledgers("latest").getMax() > rest.toNanos());
      Map<String, Integer> total = starts();
      IntSummaryStatistics starts = new IntSummaryStatistics();
      total.forEach((key, count) -> starts.accept(count - earlier.getOrDefault(key, 0)));
      earlier = total;
      return new Result(starts, (double) ledgers("running").getMax());
    }

    private Map<String, Integer> starts() {
      application
          .jvms()
          .forEach(jvm -> counts.put(jvm, jvm.order(ManyKeys.STARTS, Application.NOTHING)));
      Map<String, Integer> total = new HashMap<>();
      for (JsonObject own : counts.values()) {
        own.fieldNames().forEach(key -> total.merge(key, own.getInteger(key), Integer::sum));
      }
      return total;
    }

    /** Also waits for the first share of a new JVM, as a readiness probe does. */
    private void awaitAllKeys() {
      if (program == Program.PER_KEY) {
        application.awaitAll(VertxApplicationMain.READY, answer -> answer.getBoolean("ready"));
      }
      await(KEYS + " running keys")
          .atMost(Application.LIMIT)
          .pollInSameThread()
          .until(() -> ledgers("running").getSum() == KEYS);
    }

    private LongSummaryStatistics ledgers(String field) {
      return application.jvms().stream()
          .mapToLong(jvm -> jvm.order(ManyKeys.LEDGER, Application.NOTHING).getLong(field))
          .summaryStatistics();
    }
  }
}
