package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import ledger.Entry;
import ledger.Entry.Kind;
import ledger.ManyJobs;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/**
 * An ordinary rolling update gives an operator no reason to look into the log. It is timed, because
 * all jobs of a JVM must move within the 17 s of its handover.
 */
@Tag("timed")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class QuietRolloutIT {

  @Test
  void votersWith305JobsLogNoWarning() throws IOException {
    roll(false);
  }

  @Test
  void jvmsWithAnArbiterAnd305JobsLogNoWarning() throws IOException {
    roll(true);
  }

  private static void roll(boolean arbiter) throws IOException {
    try (Fleet fleet = new Fleet("quiet-rollout", 6, 0)) {
      if (arbiter) {
        fleet.withArbiter();
      } else {
        fleet.withNodeList();
      }
      fleet.insecure();
      List.of("a", "b", "c").forEach(name -> start(fleet, name));
      // The first start of an application is no part of the update.
      Map<Node, Integer> logStarts = new LinkedHashMap<>();
      fleet.nodes().forEach(node -> logStarts.put(node, node.output().length()));

      for (Node old : fleet.nodes()) {
        logStarts.put(start(fleet, old.name() + "2"), 0);
        fleet.nodes().forEach(node -> node.send("await during the exit"));
        fleet.terminate(List.of(old));
        fleet.nodes().forEach(node -> awaitJobs(fleet, node));
      }

      assertThat(
              logStarts.keySet().stream()
                  .flatMap(node -> node.output().substring(logStarts.get(node)).lines()))
          .filteredOn(line -> line.matches("(\\S+ (WARN|ERROR) |SEVERE|WARNING|Exception).*"))
          .isEmpty();
    }
  }

  private static Node start(Fleet fleet, String name) {
    String classPath = System.getProperty("java.class.path");
    Node node =
        fleet.run(
            name, fleet.nextMachine(), Fleet.java(), "-cp", classPath, ManyJobs.class.getName());
    awaitJobs(fleet, fleet.expect(node));
    return node;
  }

  private static void awaitJobs(Fleet fleet, Node node) {
    int mark = fleet.audit.mark();
    fleet.execute(node, "await");
    assertThat(fleet.audit.since(mark, node, "await", Kind.DONE)).map(Entry::text).containsOnly("");
  }
}
