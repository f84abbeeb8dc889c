package dev.vertxmesh.bench;

import dev.vertxmesh.bench.ScaleRole.Step;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The life of 100,000 and of 1,000,000 actors in four new procs, with failures. Floor of each step
 * of the larger mesh: that step of the smaller one.
 */
final class ScaleJob implements Job {

  /** The steps that both sizes take. */
  static final List<Step> COMPARED =
      List.of(Step.SPAWN, Step.ASK, Step.SOME_THROW, Step.KILL, Step.STOP);

  private static final String UNREACHABLE = "healthy procs that were called unreachable";

  @Override
  public String id() {
    return "J40";
  }

  @Override
  public String label() {
    return "scale";
  }

  @Override
  public String title() {
    return "100,000 and 1,000,000 actors in four procs: spawn, ask, failures and stop";
  }

  @Override
  public void run(Run run) throws Exception {
    int actors = run.size(1_000, 100_000);
    Map<Step, Double> few = measure(run, actors, List.of(Step.values()));
    if (!run.quick()) {
      measure(run, 10 * actors, COMPARED)
          .forEach(
              (step, seconds) ->
                  run.figure(Goal.J40_GROWTH, growth(step), seconds, "s", 1, few.get(step)));
    }
  }

  private static String metric(int actors, String what) {
    return actors + " actors: " + what;
  }

  static String growth(Step step) {
    return "ten times the actors: " + step.text();
  }

  private Map<Step, Double> measure(Run run, int actors, List<Step> steps) throws IOException {
    try (BenchCluster cluster = run.cluster("mesh.host.jvm-options." + ScaleRole.HEAP, "-Xmx2g")) {
      cluster.start("host", HostRole.class);
      Peer owner =
          cluster.start(
              "owner", ScaleRole.class, Map.of("actors", String.valueOf(actors)), List.of());
      Map<Step, Double> times = new EnumMap<>(Step.class);
      int unreachable = 0;
      for (Step step : steps) {
        JsonObject result = owner.order(step.name(), Application.NOTHING);
        times.put(step, result.getLong("nanos") / Run.SECOND);
        unreachable = result.getInteger("unreachable");
        run.figure(metric(actors, step.text()), times.get(step), "s", 1);
      }
      run.figure(
          Figure.of(id(), metric(actors, UNREACHABLE), unreachable, "procs", 1)
              .aimedAt(Goal.J40_UNREACHABLE.target()));
      return times;
    }
  }
}
