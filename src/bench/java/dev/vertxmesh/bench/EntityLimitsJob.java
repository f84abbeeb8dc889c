package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The runs of {@link EntitiesJob} with many ids. Each is a benchmark of its own. */
enum EntityLimitsJob implements Job {

  /** The youngest JVM keeps calling, while each older one is replaced by a new one. */
  UPDATE("entity-update", "a rolling update with 100,000 active entities, beside Pekko") {
    @Override
    public void run(Run run) throws IOException {
      int count = run.size(2_000, 100_000);
      List<JsonObject> ours = update(run, Program.ENTITIES, count);
      List<JsonObject> pekko = update(run, Program.PEKKO_ENTITIES, count);
      int sent = sum(ours, "sent");
      run.figure(Goal.J44_FAILED, FAILED, sum(ours, "failed"), "calls", sent, sum(pekko, "failed"));
      run.figure(Figure.of(id(), LONGEST, longest(ours), "s", sent).over(longest(pekko)));
    }
  },

  MILLION("entity-million", "1,000,000 entities that are active at once in three JVMs") {
    @Override
    public void run(Run run) throws IOException {
      int count = run.size(10_000, 1_000_000);
      List<Peer> jvms = EntitiesJob.balanced(run, Program.ENTITIES, count, "-Xmx3g").jvms();
      long begin = System.nanoTime();
      EntitiesJob.fill(jvms, count);
      run.figure("until all are active", (System.nanoTime() - begin) / Run.SECOND, "s", 1);
      run.figure("active", (double) EntitiesJob.sum(jvms, "active"), "entities", 1);
      run.figure("heap of all JVMs", EntitiesJob.sum(jvms, "bytes") / MEBIBYTE, "MiB", 1);
    }
  },

  /** Each JVM keeps at most 10,000. The heap after all ids stands beside that after a tenth. */
  CHURN("entity-churn", "10,000,000 ids that pass through three JVMs of 256 MB") {
    @Override
    public void run(Run run) throws IOException {
      int count = run.size(50_000, 10_000_000);
      List<Peer> jvms =
          EntitiesJob.balanced(run, Program.ENTITIES, run.size(1_000, 10_000), "-Xmx256m").jvms();
      EntitiesJob.fill(jvms, count / 10);
      double early = EntitiesJob.sum(jvms, "bytes") / MEBIBYTE;
      long begin = System.nanoTime();
      EntitiesJob.fill(jvms, count);
      run.figure("new ids", count * Run.SECOND / (System.nanoTime() - begin), "1/s", count);
      double late = EntitiesJob.sum(jvms, "bytes") / MEBIBYTE;
      run.figure(Goal.J44_GROWTH, "heap of all JVMs", late, "MiB", 1, early);
    }
  };

  static final String FAILED = "calls that fail in a rolling update";
  static final String LONGEST = "the longest call meanwhile";

  private static final double MEBIBYTE = 1024 * 1024;
  private static final int IN_FLIGHT = 64;

  private final String label;
  private final String title;

  EntityLimitsJob(String label, String title) {
    this.label = label;
    this.title = title;
  }

  @Override
  public String id() {
    return "J44-" + name();
  }

  @Override
  public String label() {
    return label;
  }

  @Override
  public String title() {
    return title;
  }

  private static List<JsonObject> update(Run run, Program program, int count) throws IOException {
    List<JsonObject> loads = new ArrayList<>();
    try (Application application = EntitiesJob.balanced(run, program, count, "-Xmx1g")) {
      EntitiesJob.fill(application.jvms(), count);
      for (Peer old : application.jvms().subList(0, run.size(1, EntitiesJob.JVMS))) {
        Peer caller = application.jvms().get(EntitiesJob.JVMS - 1);
        caller.order(EntityCaller.LOAD, JsonObject.of("ids", count, "inFlight", IN_FLIGHT));
        application.terminate(old);
        application.growTo(EntitiesJob.JVMS);
        loads.add(caller.order(EntityCaller.UNLOAD, Application.NOTHING));
      }
    }
    return loads;
  }

  private static int sum(List<JsonObject> loads, String field) {
    return loads.stream().mapToInt(load -> load.getInteger(field)).sum();
  }

  private static double longest(List<JsonObject> loads) {
    return loads.stream().mapToLong(load -> load.getLong("longest")).max().orElse(0) / Run.SECOND;
  }
}
