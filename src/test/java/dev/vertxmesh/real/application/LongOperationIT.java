package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.growth.Cycle;
import dev.vertxmesh.real.Lan;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import ledger.Churn;
import ledger.Entry.Kind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;

/**
 * Two JVMs repeat every {@link Cycle} for an hour, or for {@code -Dgrowth.minutes}, while others
 * join and leave. They are measured after a half, three quarters, and all of that time.
 */
@Tag("endurance")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class LongOperationIT {

  private static final Duration LENGTH = Duration.ofMinutes(Long.getLong("growth.minutes", 60));
  private static final int CYCLES_PER_ROUND = 30;

  /** After so many cycles, all that is kept on purpose has reached its limit. */
  private static final int SATURATED = 3_000;

  /** Until then, Hazelcast also fills its 271 partitions with objects of its own and the JDK's. */
  private static final String FOREIGN = "(?!dev\\.vertxmesh|io\\.vertx|meters).*";

  private int rounds;

  @Test
  @Timeout(86_400)
  void nothingGrows() throws IOException {
    try (Fleet fleet = new Fleet("long-operation", 3, 0)) {
      List<Node> staying =
          Stream.of("a", "b").map(name -> start(fleet, name, fleet.nextMachine())).toList();
      staying.forEach(node -> fleet.execute(node, "prepare"));
      Lan.Machine third = fleet.nextMachine();

      int warmUp = churn(fleet, staying, third, LENGTH.dividedBy(2));
      staying.forEach(node -> fleet.execute(node, "measure"));
      int first = churn(fleet, staying, third, LENGTH.dividedBy(4));
      staying.forEach(node -> fleet.execute(node, "measure"));
      int second = churn(fleet, staying, third, LENGTH.dividedBy(4));

      // Each kind of name has a third of the cycles.
      boolean saturated = warmUp * CYCLES_PER_ROUND >= SATURATED;
      int limit = Math.min(first, second) * CYCLES_PER_ROUND / 3;
      String kept = saturated ? Cycle.TEXTS : Cycle.WITHDRAWN_NAME.keptClasses() + "|" + FOREIGN;
      for (Node node : staying) {
        fleet.await(
            () ->
                assertThat(growth(fleet, node, limit))
                    .as("the growth of %s in %s rounds", node.name(), first + second)
                    .allMatch(type -> type.matches("(" + kept + ")=\\d+")));
      }
    }
  }

  /** Returns the number of rounds. */
  private int churn(Fleet fleet, List<Node> staying, Lan.Machine third, Duration time) {
    int before = rounds;
    long end = System.nanoTime() + time.toNanos();
    do {
      Node passing = start(fleet, "passing-" + rounds++, third);
      staying.forEach(node -> fleet.execute(node, "repeat " + CYCLES_PER_ROUND));
      fleet.terminate(List.of(passing));
    } while (System.nanoTime() - end < 0);
    return rounds - before;
  }

  private static List<String> growth(Fleet fleet, Node node, int limit) {
    int mark = fleet.audit.mark();
    fleet.execute(node, "repeat 1");
    fleet.execute(node, "compare " + limit);
    String types = fleet.audit.since(mark, node, "compare " + limit, Kind.DONE).get(0).text();
    return types.isEmpty() ? List.of() : List.of(types.split(" "));
  }

  private static Node start(Fleet fleet, String name, Lan.Machine machine) {
    String classPath = System.getProperty("java.class.path");
    Node node = fleet.run(name, machine, Fleet.java(), "-cp", classPath, Churn.class.getName());
    fleet.execute(fleet.expect(node), "join");
    return node;
  }
}
