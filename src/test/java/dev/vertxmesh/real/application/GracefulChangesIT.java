package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import ledger.Entry;
import ledger.Entry.Kind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Planned changes of an application's JVMs lose neither an ask, nor a count, nor the quorum. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class GracefulChangesIT {

  @Test
  void allJvmsAreReplacedAndThenScaledToTenAndToTwo() throws IOException {
    try (Fleet fleet = new Fleet("rollout", 13, 128)) {
      fleet.set("singletons", "billing,dropped").start("old-1");
      fleet.start("old-2", "old-3");
      fleet.awaitSettled();

      int rollout = fleet.audit.mark();
      fleet.set("singletons", "billing,added");
      for (Node old : fleet.nodes()) {
        fleet.start(old.name().replace("old", "new"));
        fleet.terminate(List.of(old));
      }
      fleet.awaitSettled();
      assertThat(fleet.audit.since(rollout, "billing", Kind.STARTED)).hasSizeBetween(1, 2);
      assertThat(fleet.audit.since(rollout, "dropped", Kind.STARTED)).hasSizeLessThanOrEqualTo(2);
      assertThat(fleet.audit.since(rollout, "added", Kind.STARTED))
          .map(Entry::node)
          .containsExactly("new-1");
      assertThat(fleet.audit.placement(rollout, "dropped")).isEmpty();

      int scaling = fleet.audit.mark();
      List<Node> staying = fleet.nodes().subList(1, 3);
      fleet.start("new-4", "new-5", "new-6");
      fleet.start("new-7", "new-8", "new-9", "new-10");
      fleet.awaitSettled();
      fleet.terminate(fleet.nodes().stream().filter(node -> !staying.contains(node)).toList());
      fleet.awaitSettled();

      fleet.assertNothingLost();
      for (Node node : staying) {
        assertThat(fleet.audit.since(scaling, node, "readiness", Kind.UNHEALTHY)).isEmpty();
      }
    }
  }

  @Test
  void ranksAreHandedOverByLeaveCloseAndSigtermInAnyOrder() throws IOException {
    List<List<String>> shutdowns =
        List.of(
            List.of("leave", "leave", "load", "unload", "close", "return"),
            List.of("close", "leave", "SIGTERM"),
            List.of("leave", "SIGTERM"),
            List.of("leave-and-close", "return"),
            List.of("close-and-leave", "return"),
            List.of("at-exit close", "SIGTERM"),
            List.of("at-exit leave", "at-exit close", "SIGTERM"));
    try (Fleet fleet = new Fleet("shutdowns", shutdowns.size() + 1, 12)) {
      fleet.start("first");
      for (List<String> steps : shutdowns) {
        // Of two JVMs, the younger has no quorum unless the older has left gracefully.
        Node older = fleet.nodes().get(0);
        fleet.start("successor-" + shutdowns.indexOf(steps));
        fleet.awaitSettled();
        fleet.unload(older);
        fleet.exclude(older);
        steps.forEach(step -> perform(fleet, older, step));
        older.awaitExit();
        assertRunsNoRank(fleet, older);
        assertThat(older.output()).as("the log of %s", steps).doesNotContain("Exception in thread");
      }
      fleet.awaitSettled();
      fleet.assertNothingLost();

      Node last = fleet.nodes().get(0);
      fleet.terminate(List.of(last));
      assertRunsNoRank(fleet, last);
    }
  }

  private static void perform(Fleet fleet, Node node, String step) {
    int mark = fleet.audit.mark();
    switch (step) {
      case "SIGTERM" -> node.signal("TERM");
      case "return" -> node.send(step);
      case "leave" -> {
        fleet.execute(node, step);
        assertRunsNoRank(fleet, node);
      }
      case "load" -> {
        fleet.execute(node, step);
        fleet.awaitEntry(mark, node, "billing", Kind.ANSWERED);
      }
      default -> fleet.execute(node, step);
    }
  }

  private static void assertRunsNoRank(Fleet fleet, Node node) {
    for (String mesh : List.of("billing", "feeds")) {
      assertThat(fleet.audit.since(0, node, mesh, Kind.STOPPED))
          .isNotEmpty()
          .hasSameSizeAs(fleet.audit.since(0, node, mesh, Kind.STARTED));
    }
  }
}
