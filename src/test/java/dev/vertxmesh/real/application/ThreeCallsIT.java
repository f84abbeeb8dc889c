package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ledger.Entry;
import ledger.Entry.Kind;
import ledger.PlainClient;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/**
 * Tries {@code supervise}, {@code singleton} and {@code spread} once, on a plain Vert.x cluster.
 */
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class ThreeCallsIT {

  @Test
  void verticlesSurviveAThrowASigtermAndAKill() throws IOException {
    try (Fleet fleet = new Fleet("three-calls", 4, 12)) {
      fleet.start("a");
      Node first = fleet.awaitSettled();
      Node client =
          fleet.run(
              "client",
              fleet.nextMachine(),
              List.of(Node.JAVA, "-Xmx256m"),
              "-cp",
              withoutOurJar(),
              PlainClient.class.getName());
      fleet.start("b", "c");
      awaitPlainAnswer(fleet, client, fleet.awaitSettled());

      fleet.terminate(List.of(first));
      awaitPlainAnswer(fleet, client, fleet.awaitSettled());
      fleet.assertNothingLost();

      fleet.launch("d", first.machine());
      fleet.load();
      Node holder = fleet.awaitSettled();
      for (String mesh : List.of("orders", "billing")) {
        int mark = fleet.audit.mark();
        fleet.execute(holder, "throw " + mesh);
        fleet.awaitEntry(mark, holder, mesh, Kind.STARTED);
      }

      int beforeKill = fleet.audit.mark();
      fleet.kill(holder);
      awaitPlainAnswer(fleet, client, fleet.awaitSettled());
      fleet.audit.assertNeverTwo();
      fleet.nodes().forEach(node -> fleet.audit.assertSupervisedUndisturbed(beforeKill, node));
    }
  }

  private static void awaitPlainAnswer(Fleet fleet, Node client, Node holder) {
    int mark = fleet.audit.mark();
    fleet.await(
        () ->
            assertThat(fleet.audit.since(mark, client, "plain", Kind.ANSWERED))
                .map(Entry::text)
                .contains(holder.name()));
  }

  static String withoutOurJar() {
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry -> !entry.endsWith("/vertx-mesh.jar") && !entry.endsWith("/classes"))
        .collect(Collectors.joining(File.pathSeparator));
  }
}
