package dev.vertxmesh.real.application;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import ledger.Entry;
import ledger.Entry.Kind;
import ledger.Tills.Fault;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a node without vertx-mesh loses while singletons, spread verticles and keys move. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class PlainMessagesIT {

  private static final Release CURRENT = Release.current();

  @AutoClose private Fleet fleet;
  private PlainTraffic traffic;

  @ParameterizedTest(name = "with an arbiter: {0}")
  @ValueSource(booleans = {false, true})
  void threeRollingUpdatesAndARebalancingLoseNothing(boolean arbiter) throws IOException {
    createFleet("plain-rollouts", arbiter);
    traffic = new PlainTraffic(fleet);
    traffic.begin(CURRENT, CURRENT);
    int begin = fleet.audit.mark();

    for (int update = 0; update < 3; update++) {
      for (Node old : fleet.nodes()) {
        traffic.start(CURRENT);
        fleet.terminate(List.of(old));
        assertThat(old.output()).doesNotContain("Discarding");
      }
    }
    Node added = traffic.start(CURRENT);
    fleet.awaitEntry(begin, added, "feeds", Kind.WORKED);
    traffic.awaitServed();
    traffic.finish();

    int end = fleet.audit.mark();
    assertThat(fleet.audit.since(begin, "billing", Kind.STARTED)).hasSizeGreaterThanOrEqualTo(3);
    assertThat(traffic.failures(begin, end)).isEmpty();
    fleet.await(() -> assertThat(traffic.unhandled(begin, end)).isEmpty());
  }

  /** Controllers move too, and a successor may be chosen in a JVM that is about to leave. */
  @Test
  void jvmsThatLeaveTogetherLoseNothingWhileOthersRemain() throws IOException {
    createFleet("plain-together", false);
    traffic = new PlainTraffic(fleet);
    traffic.begin(CURRENT, CURRENT, CURRENT, CURRENT);
    int begin = fleet.audit.mark();
    fleet.await(
        () ->
            assertThat(fleet.audit.placement(begin, "feeds").values())
                .hasSize(3)
                .doesNotHaveDuplicates());

    fleet.terminate(fleet.nodes().subList(0, 2));
    traffic.awaitServed();
    int end = fleet.audit.mark();
    fleet.await(() -> assertThat(traffic.unhandled(begin, end)).isEmpty());

    Node leaving = beginMove(Fault.NONE);
    fleet.terminate(fleet.nodes());
    awaitExit(leaving);
    traffic.finish();
    assertThat(traffic.failures(begin, end)).isEmpty();
  }

  @ParameterizedTest(name = "with an arbiter: {0}")
  @ValueSource(booleans = {false, true})
  void faultsOfAMoveFailRequestsAndRepeatNone(boolean arbiter) throws IOException {
    createFleet("plain-faults", arbiter);
    traffic = new PlainTraffic(fleet);
    traffic.begin(CURRENT, CURRENT, CURRENT);
    int begin = fleet.audit.mark();

    for (Fault fault : List.of(Fault.LACKS_ADDRESS, Fault.HANGS, Fault.FAILS)) {
      awaitExit(beginMove(fault));
      recover();
    }
    int beforeKills = fleet.audit.mark();

    Node leaving = beginMove(Fault.HANGS);
    fleet.kill(leaving);
    recover();

    leaving = beginMove(Fault.HANGS);
    fleet.kill(traffic.holder());
    awaitExit(leaving);
    traffic.finish();

    assertThat(traffic.failures(begin, beforeKills))
        .as("a living JVM fails what it holds, and lets no request time out")
        .map(Entry::text)
        .isNotEmpty()
        .allMatch(failure -> failure.contains("NO_HANDLERS"));
  }

  /** The second JVM that leaves hands half of the keys to the only one that is left. */
  @ParameterizedTest(name = "start() takes {0} ms")
  @ValueSource(ints = {0, 5_000, 10_000})
  void slowStartsAndPausedConsumersLoseNothing(int startMillis) throws IOException {
    createFleet("plain-slow", false);
    traffic = new PlainTraffic(fleet.set("meters", 1_000));
    traffic.begin(CURRENT, CURRENT, CURRENT);
    fleet.await(
        () -> assertThat(metersByNode().values()).hasSize(3).allMatch(count -> count > 330));
    traffic.awaitServed();
    fleet.nodes().forEach(node -> fleet.execute(node, String.valueOf(startMillis)));
    int begin = fleet.audit.mark();

    for (int exit = 0; exit < 2; exit++) {
      Node leaving = traffic.holder();
      long signalled = System.nanoTime();
      fleet.terminate(List.of(leaving));
      assertThat(Duration.ofNanos(System.nanoTime() - signalled))
          .isLessThan(Duration.ofSeconds(30));
      assertThat(leaving.output()).doesNotContain("Discarding", "interrupted");
      traffic.awaitServed();
    }
    int moved = fleet.audit.mark();
    fleet.awaitEntry(moved, fleet.nodes().get(0), "report", Kind.DONE);
    traffic.finish();

    int end = fleet.audit.mark();
    assertThat(metersByNode().values()).containsExactly(1_000L);
    assertThat(traffic.failures(begin, end)).isEmpty();
    fleet.await(() -> assertThat(traffic.unhandled(begin, end)).isEmpty());
    assertThat(fleet.audit.since(0, "report", Kind.DONE)).map(Entry::text).doesNotHaveDuplicates();
  }

  private Map<String, Long> metersByNode() {
    return fleet.audit.since(0, Kind.STARTED).stream()
        .filter(start -> start.subject().startsWith("meter-"))
        .collect(toMap(Entry::subject, Entry::node, (earlier, later) -> later))
        .values()
        .stream()
        .collect(groupingBy(node -> node, counting()));
  }

  private void createFleet(String name, boolean arbiter) throws IOException {
    fleet = new Fleet(name, 10, 0).withQuorumTimeout(Duration.ofSeconds(8));
    if (arbiter) {
      fleet.withArbiter();
    }
  }

  /** Returns the singleton's JVM, which is leaving, once the successor has begun to start. */
  private Node beginMove(Fault fault) {
    Node leaving = traffic.holder();
    fleet.exclude(leaving);
    fleet.nodes().forEach(node -> fleet.execute(node, fault.name()));
    int mark = fleet.audit.mark();
    leaving.signal("TERM");
    fleet.await(() -> assertThat(fleet.audit.since(mark, "billing", Kind.STARTED)).isNotEmpty());
    return leaving;
  }

  private static void awaitExit(Node leaving) {
    leaving.awaitExit();
    assertThat(leaving.output()).doesNotContain("leaving the cluster took longer");
  }

  private void recover() {
    fleet.nodes().forEach(node -> fleet.execute(node, Fault.NONE.name()));
    traffic.start(CURRENT);
    traffic.awaitServed();
  }
}
