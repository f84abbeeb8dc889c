package ledger;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.growth.Cycle;
import dev.vertxmesh.growth.Footprint;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import ledger.Entry.Kind;

/** Repeats every {@link Cycle}, and measures what it retains, as the lines of its input say. */
public final class Churn {

  private final MeterRegistry registry = new SimpleMeterRegistry();
  private final List<IntConsumer> cycles = new ArrayList<>();
  private final List<Footprint> footprints = new ArrayList<>();
  private final Ledger ledger;
  private final Mesh mesh;

  private Churn(Ledger ledger) {
    this.ledger = ledger;
    VertxOptions options = new VertxOptions();
    Vertx vertx = PlainVertx.join(Cycle.measuredIn(registry, options), options);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));
    mesh = Mesh.create(vertx, Cycle.smallLimits().set("mesh.host.name", ledger.node()));
    Cycle.offerFeeds(mesh);
  }

  /** Halts the JVM when its input is closed. */
  public static void main(String[] arguments) throws IOException {
    new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
        .lines()
        .forEach(new Churn(new Ledger())::execute);
    Runtime.getRuntime().halt(0);
  }

  private void execute(String command) {
    String[] words = command.split(" ", 2);
    String result = "";
    switch (words[0]) {
      case "join" -> {}
      case "prepare" ->
          Stream.of(Cycle.values())
              .forEach(
                  cycle -> cycles.add(cycle.prepare(mesh, ledger.node() + "-" + cycles.size())));
      case "repeat" -> cycles.forEach(cycle -> cycle.accept(Integer.parseInt(words[1])));
      case "measure" -> footprints.add(Footprint.measure(registry));
      case "compare" ->
          result =
              String.join(
                  " ",
                  Footprint.growth(
                          footprints.get(0),
                          footprints.get(1),
                          Footprint.measure(registry),
                          Long.parseLong(words[1]))
                      .entrySet()
                      .stream()
                      .map(Object::toString)
                      .toList());
      default -> throw new IllegalArgumentException("unknown command: " + command);
    }
    ledger.write(Kind.DONE, command, result);
  }
}
