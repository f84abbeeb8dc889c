package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import dev.vertxmesh.bench.Purchases.Style;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;

/**
 * Typed calls to entities send and return an order. Floor in one JVM: a call with an empty value,
 * and Jackson's own copy of the order through bytes, there and back. Floor in three: Pekko's
 * sharding with the same order.
 */
final class ValuesJob implements Job {

  private record Size(int lines, int inFlight) {}

  private static final List<Size> SIZES =
      List.of(new Size(20, EntityCaller.IN_FLIGHT), new Size(2_000, 16));

  @Override
  public String id() {
    return "J45";
  }

  @Override
  public String label() {
    return "values";
  }

  @Override
  public String title() {
    return "typed calls with an order, beside Jackson in one JVM and Pekko in three";
  }

  @Override
  public void run(Run run) throws Exception {
    try (Application one = run.application(Program.ENTITIES, "-Xmx2g")) {
      one.set(EntitiesMain.AT_MOST, 100_000);
      List<Peer> jvm = one.growTo(1).jvms();
      SIZES.forEach(size -> inOneJvm(run, jvm, size));
    }
    List<Peer> ours = EntitiesJob.balanced(run, Program.ENTITIES, 100_000, "-Xmx2g").jvms();
    List<Peer> pekko = EntitiesJob.balanced(run, Program.PEKKO_ENTITIES, 0, "-Xmx2g").jvms();
    for (Size size : SIZES) {
      JsonObject load = load(run, size, Style.RECORDS);
      Throughput calls = EntitiesJob.contender(ours, load);
      Throughput floor = EntitiesJob.contender(pekko, load);
      Throughput.alternate(warmUps(run, size, 60), run.size(1, 7), List.of(calls, floor));
      String name = "three JVMs, %s lines".formatted(size.lines());
      calls.report(run, id(), name, floor, Optional.of(Goal.J45_RATE));
    }
  }

  private static void inOneJvm(Run run, List<Peer> jvm, Size size) {
    for (Style style : Style.values()) {
      JsonObject load = load(run, size, style);
      Throughput calls = EntitiesJob.contender(jvm, load);
      Throughput floor = EntitiesJob.contender(jvm, load.copy().put("floor", true));
      Throughput.alternate(warmUps(run, size, 15), run.size(1, 7), List.of(calls, floor));
      String name = "one JVM, %s lines as %s, CPU".formatted(size.lines(), style.title);
      run.figure(Goal.J45_CPU, name, calls.cpuEach(), "µs", calls.samples(), floor.cpuEach());
    }
  }

  /** The first size warms up most of the code of the others. */
  private static int warmUps(Run run, Size size, int first) {
    return run.size(0, size.equals(SIZES.get(0)) ? first : first / 5);
  }

  private static JsonObject load(Run run, Size size, Style style) {
    return EntitiesJob.load(run, ShardKeys.COUNT, size.inFlight())
        .put("lines", size.lines())
        .put("style", style.name());
  }
}
