package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;

/**
 * The keys of one JVM fail one after another, so that no two have the same history, and the last
 * twentieth of those restarts is measured. Floor: as many restarts of ten keys, which have no
 * back-off. Then one key in twenty fails for good.
 */
final class KeyRestartJob implements Job {

  static final String RESTART = "exception → its successor starts, p50 (floor: ten keys)";
  static final String CPU = "CPU while 5 % of the keys fail, without the JIT compiler";

  private static final int FEW = 10;
  private static final int BATCHES = 20;

  @Override
  public String id() {
    return "J39";
  }

  @Override
  public String label() {
    return "key-restart";
  }

  @Override
  public String title() {
    return "one restart among 20,000 keys that have each failed at another time";
  }

  @Override
  public void run(Run run) throws Exception {
    int keys = run.size(200, 20_000);
    double floor;
    try (Application few = run.application(Program.BROKER_KEYS_WITHOUT_BACKOFF)) {
      floor = restartMillis(few.start(), FEW, keys);
    }
    Peer jvm = run.application(Program.BROKER_KEYS).start();
    double restart = restartMillis(jvm, keys, keys);
    run.figure(Goal.J39_RESTART, RESTART, restart, "ms", keys / BATCHES, floor);
    jvm.order(BrokerMain.REFUSE, JsonObject.of("every", 20));
    Gauge.rest(Duration.ofSeconds(run.size(0, 10)));
    double cpu = NamesJob.idleCpu(List.of(jvm), Duration.ofSeconds(run.size(1, 30))).getMax();
    run.figure(Figure.of(id(), CPU, cpu, "% of a core", 1).aimedAt(Goal.J39_CPU.target()));
  }

  /** Returns the median of the last batch. */
  private static double restartMillis(Peer jvm, int keys, int restarts) {
    jvm.order(BrokerMain.START, JsonObject.of("keys", keys, "connectMillis", 0));
    JsonObject batch = JsonObject.of("count", restarts / BATCHES);
    for (int done = 1; done < BATCHES; done++) {
      jvm.order(BrokerMain.RESTART, batch);
    }
    Samples last = Samples.of(jvm.order(BrokerMain.RESTART, batch).getJsonArray("nanos"));
    return last.median() / Run.MILLISECOND;
  }
}
