package dev.vertxmesh.bench;

import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Asks and casts to one verticle in another JVM, which echoes them. Floor: {@code
 * eventBus().request} to the same verticle. Short rounds alternate, with Pekko too unless the run
 * is quick. CPU time is that of both JVMs.
 */
final class AskJob implements Job {

  private static final int OVERLOAD = 20_000;

  /** A buffer of so many bytes, or JSON if there are none. */
  private record Load(String name, int bytes, int inFlight, Goal goal) {}

  private static final List<Load> LOADS =
      List.of(
          new Load("100 B JSON, 256 in flight", 0, 256, Goal.J12_PIPELINED),
          new Load("100 B JSON, one at a time", 0, 1, Goal.J12_SERIAL),
          new Load("64 KiB buffer, 16 in flight", 64 * 1024, 16, Goal.J12_LARGE));

  @Override
  public String id() {
    return "J12";
  }

  @Override
  public String label() {
    return "ask";
  }

  @Override
  public String title() {
    return "asks and casts to one actor in another JVM";
  }

  @Override
  public void run(Run run) throws Exception {
    Peer sender =
        run.cluster(MeshSettings.HOST_ARCHIVE_IDLE.name(), "1h").start("host", AskRole.class);
    long proc = sender.order(AskRole.SPAWN, new JsonObject()).getLong("pid");
    try (PekkoCluster cluster =
        new PekkoCluster(run.directory().resolve("pekko"), run.environment())) {
      List<PekkoCluster.Member> pekko =
          run.quick() ? List.of() : List.of(cluster.start("sender"), cluster.start("echo"));
      for (Load load : LOADS) {
        JsonObject args =
            JsonObject.of(
                "bytes", load.bytes(), "inFlight", load.inFlight(), "millis", run.size(50, 400));
        Map<String, Throughput> contenders = new LinkedHashMap<>();
        for (String way : List.of(AskRole.BARE, AskRole.ASK, AskRole.CAST)) {
          contenders.put(way, new Throughput(() -> sender.order(way, args), sender.pid(), proc));
        }
        if (!pekko.isEmpty()) {
          contenders.put("Pekko", pekko(pekko.get(0), pekko.get(1), args));
        }
        measure(run, load, contenders);
      }
    }
    Samples bare = polls(run, sender, AskRole.BARE);
    Samples polls = polls(run, sender, AskRole.ASK);
    run.figure(
        Figure.of(
                id(),
                "poll under overload, p99",
                polls.percentile(99) / Run.MILLISECOND,
                "ms",
                polls.size())
            .over(bare.percentile(99) / Run.MILLISECOND));
  }

  private static Throughput pekko(
      PekkoCluster.Member sender, PekkoCluster.Member echo, JsonObject args) {
    JsonObject toEcho = args.copy().put("node", echo.address());
    return new Throughput(
        () -> sender.order(PekkoNode.ASK, toEcho), sender.jvm().pid(), echo.jvm().pid());
  }

  private void measure(Run run, Load load, Map<String, Throughput> contenders) {
    int warmUps = load.equals(LOADS.get(0)) ? 30 : 8;
    Throughput.alternate(run.size(0, warmUps), run.size(1, 11), List.copyOf(contenders.values()));
    Throughput bare = contenders.remove(AskRole.BARE);
    contenders.forEach(
        (way, result) ->
            result.report(
                run,
                id(),
                load.name() + ": " + way,
                bare,
                way.equals(AskRole.ASK) ? Optional.of(load.goal()) : Optional.empty()));
  }

  private static Samples polls(Run run, Peer sender, String load) {
    JsonObject args =
        JsonObject.of(
            "load", load, "inFlight", run.size(500, OVERLOAD), "millis", run.size(50, 4000));
    return Samples.of(sender.order(AskRole.POLL, args).getJsonArray("nanos"));
  }
}
