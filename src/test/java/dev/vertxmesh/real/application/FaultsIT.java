package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.BusCheck;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import ledger.Entry;
import ledger.Entry.Kind;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Whatever happens to an application's JVMs, no rank works twice, and all return unaided. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class FaultsIT {

  @Test
  void ranksFailOverWithTheShippedClusterFile() throws IOException {
    try (Fleet fleet = new Fleet("faults", 3, 12)) {
      partitionFreezeAndLoseTheSingleton(fleet.withKeys());
      fleet.nodes().forEach(node -> assertThat(node.output()).doesNotContain(BusCheck.OPEN));
    }
  }

  @Test
  void ranksFailOverWithHazelcastsDefaultTimeouts() throws IOException {
    try (Fleet fleet = new Fleet("defaults", 3, 12)) {
      partitionFreezeAndLoseTheSingleton(fleet);
      fleet.nodes().forEach(node -> assertThat(node.output()).containsOnlyOnce(BusCheck.OPEN));
    }
  }

  /** The JVM resumes once Hazelcast has decided to remove it, and before it has done so. */
  @Test
  void freezeThatEndsJustAtTheTimeoutDelaysNoFailover() throws IOException {
    try (Fleet fleet = new Fleet("short-freeze", 3, 12)) {
      fleet.withKeys().set("hazelcast-log", "WARN").start("a");
      fleet.start("b", "c");
      Node frozen = awaitThreeVoters(fleet);
      int mark = fleet.audit.mark();
      Instant frozenAt = Instant.now();
      fleet.freeze(frozen);
      Awaitility.await()
          .pollInterval(Duration.ofMillis(5))
          .atMost(Duration.ofMinutes(1))
          .until(() -> fleet.nodes().stream().allMatch(FaultsIT::hasSuspectedAMember));
      fleet.thaw(frozen);
      fleet.awaitSettled();

      Instant restart =
          Instant.parse(fleet.audit.since(mark, "billing", Kind.STARTED).get(0).time());
      assertThat(Duration.between(frozenAt, restart)).isLessThan(Duration.ofSeconds(27));
      fleet.assertNeverTwo();
    }
  }

  private static boolean hasSuspectedAMember(Node node) {
    return node.output().contains("because it has not sent any heartbeats");
  }

  private static void partitionFreezeAndLoseTheSingleton(Fleet fleet) {
    fleet.start("a");
    fleet.start("b", "c");

    Node isolated = awaitThreeVoters(fleet);
    int partition = fleet.audit.mark();
    isolated.machine().unplug();
    fleet.exclude(isolated);
    fleet.awaitSettled();
    awaitNoQuorum(fleet, isolated);
    isolated.machine().plug();
    fleet.expect(isolated);
    Node frozen = awaitThreeVoters(fleet);
    fleet.audit.assertNeverTwo();
    fleet.audit.assertSupervisedUndisturbed(partition, isolated);

    frozen.signal("STOP");
    CompletableFuture<String> minute =
        new CompletableFuture<String>().completeOnTimeout("", 60, TimeUnit.SECONDS);
    fleet.exclude(frozen);
    fleet.awaitSettled();
    minute.join();
    frozen.signal("CONT");
    fleet.expect(frozen);

    Node lost = awaitThreeVoters(fleet);
    lost.machine().unplug();
    fleet.kill(lost);
    fleet.awaitSettled();

    // Each thread may have been frozen in one handler, which had been admitted before.
    assertThat(fleet.audit.overlaps(Kind.WORKED))
        .allMatch(entry -> entry.kind() == Kind.WORKED && entry.node().equals(frozen.name()))
        .map(Entry::thread)
        .doesNotHaveDuplicates();
    assertThat(fleet.audit.since(partition, "orders", Kind.STARTED, Kind.STOPPED)).isEmpty();
    assertThat(fleet.audit.since(partition, "liveness", Kind.UNHEALTHY)).isEmpty();
  }

  /**
   * Waits until the cluster can lose a JVM, and returns the one that runs the singleton. A JVM is
   * ready a moment before it is on the voter list.
   */
  private static Node awaitThreeVoters(Fleet fleet) {
    for (Node node : fleet.nodes()) {
      fleet.await(
          () ->
              assertThat(node.output().lines().filter(line -> line.contains("of the voter list: ")))
                  .last()
                  .asString()
                  .matches(".*: \\w, \\w, \\w"));
    }
    return fleet.awaitSettled();
  }

  @Test
  void theListOfNodesRestoresTheQuorumAfterMostOrAllJvmsAreKilled() throws IOException {
    try (Fleet fleet = new Fleet("node-list", 8, 12)) {
      fleet.withKeys().withNodeList().start("a", "b", "c");
      Node holder = fleet.awaitSettled();
      Node survivor = others(fleet, holder).get(0);
      List<Node> majority = others(fleet, survivor);

      int mark = fleet.audit.mark();
      majority.forEach(fleet::kill);
      awaitNoQuorum(fleet, survivor);
      majority.forEach(fleet::delete);
      fleet.start("d", "e");
      fleet.awaitSettled();
      fleet.audit.assertSupervisedUndisturbed(mark, survivor);

      // Kubernetes restarts a container in its pod, so the name stays on the list.
      List<Node> restarted = others(fleet, survivor);
      restarted.forEach(fleet::kill);
      restarted.forEach(node -> fleet.launch(node.name(), node.machine()));
      fleet.load();
      fleet.awaitSettled();

      List<Node> all = fleet.nodes();
      all.forEach(fleet::kill);
      all.forEach(fleet::delete);
      fleet.start("f", "g", "h");
      fleet.awaitSettled();
      fleet.audit.assertNeverTwo();
    }
  }

  @Test
  void aJvmKeepsItsVoteWhileAnotherVerticleBlocksAnEventLoop() throws IOException {
    try (Fleet fleet = new Fleet("blocked", 2, 12)) {
      // The younger of two JVMs has quorum only while the older one votes.
      fleet.start("older");
      fleet.start("younger");
      fleet.awaitSettled();
      Node older = fleet.nodes().get(0);
      Node younger = fleet.nodes().get(1);

      int mark = fleet.audit.mark();
      fleet.execute(older, "block-one");
      fleet.awaitSettled();
      fleet.execute(older, "block-all");
      fleet.awaitSettled();

      assertThat(fleet.audit.since(mark, younger, "readiness", Kind.UNHEALTHY)).isEmpty();
      assertThat(fleet.audit.since(mark, Kind.STARTED, Kind.STOPPED)).isEmpty();
      fleet.audit.assertNeverTwo();
    }
  }

  private static List<Node> others(Fleet fleet, Node node) {
    return fleet.nodes().stream().filter(other -> !other.equals(node)).toList();
  }

  /** Waits until the node has stopped its ranks, and only its supervised verticle answers. */
  private static void awaitNoQuorum(Fleet fleet, Node node) {
    fleet.await(
        () -> {
          assertThat(fleet.audit.problem(node, "readiness")).contains("quorum");
          assertThat(fleet.audit.since(0, node, "feeds", Kind.STOPPED))
              .hasSameSizeAs(fleet.audit.since(0, node, "feeds", Kind.STARTED));
        });
    fleet.awaitEntry(fleet.audit.mark(), node, "orders", Kind.ANSWERED);
    assertThat(fleet.audit.problem(node, "liveness")).isEmpty();
  }
}
