package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import ledger.Broker.Fault;
import ledger.Entry;
import ledger.Entry.Kind;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** As many keys, singletons and jobs as the manual allows fail together in one JVM. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class SingleJvmOutageIT {

  private static final int KEYS = 20_000;

  /** With the job of the bystanders, they reach the limit. */
  private static final int JOBS = 999;

  private OutageFleet outage;

  @BeforeEach
  void createFleet() throws IOException {
    outage = new OutageFleet("outage", 1);
    outage.fleet.withoutHazelcast();
  }

  @AfterEach
  void closeFleet() {
    outage.close();
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "THROWS_IN_CONSUMER")
  void allKeysRecoverFromThreeOutagesInARow(Fault fault) throws IOException {
    Node node = startKeys(KEYS);
    long before = heap(node);

    List<Long> after = new ArrayList<>();
    for (boolean ownTexts : List.of(false, true, true)) {
      survive(fault, ownTexts, KEYS);
      after.add(heap(node));
    }

    // Keys that have restarted at different times share less than those of one start.
    assertThat(after).as("the live heap").allMatch(heap -> heap < before * 5 / 4);
    assertThat(after.get(2)).as("the live heap at the end").isLessThan(after.get(0) * 11 / 10);
  }

  @Test
  void keysThrowInTheirConsumersOfOnePublishedAddress() throws IOException {
    outage.fleet.set("subscribed", true);
    startKeys(10_000);

    survive(Fault.THROWS_IN_CONSUMER, true, 10_000);
  }

  @Test
  void brokerSoonReturnsForHalfOfTheKeys() throws IOException {
    startKeys(10_000);
    outage.breakBroker(Fault.START_FAILS, true);
    outage.awaitExceptions(10_000);
    outage.awaitRuns(3);

    outage.restoreBrokerForFirst(5_000);
    long returned = System.nanoTime();
    outage.awaitConnections(5_000);

    Duration taken = Duration.ofNanos(System.nanoTime() - returned);
    System.out.println("5000 keys have connected in " + taken.toMillis() + " ms");
    assertThat(taken).isLessThan(Duration.ofSeconds(10));
    outage.restoreBroker();
    outage.awaitRecovery(10_000);
    outage.assertNothingElseNoticed();
  }

  @Test
  void singletonsFailTogether() throws IOException {
    Node node = outage.start("a").get(0);
    outage.execute(node, "singletons 300");
    outage.execute(node, "subscribe 300");
    outage.awaitRecovery(300);

    outage.breakBroker(Fault.START_FAILS, true);
    outage.awaitExceptions(300);
    outage.execute(node, "state client-0");
    outage.execute(node, "stop client-299");
    outage.awaitRuns(3);
    outage.restoreBroker();

    outage.awaitRecovery(299);
    outage.assertNothingElseNoticed();
    assertEachReportedOnce(300);
  }

  @Test
  void jobsFailTogether() throws IOException {
    Node node = outage.start("a").get(0);
    outage.execute(node, "jobs " + JOBS);
    outage.execute(node, "subscribe " + JOBS);

    outage.breakBroker(Fault.START_FAILS, true);
    outage.awaitRuns(1);
    node.send("trigger");
    outage.execute(node, "state client-0");
    outage.fleet.await(() -> assertEachReportedOnce(JOBS));
    outage.restoreBroker();
    outage.awaitRuns(1);
    outage.execute(node, "trigger");
    outage.execute(node, "stop client-0");

    outage.assertNothingElseNoticed();
    assertEachReportedOnce(JOBS);
  }

  private Node startKeys(int keys) {
    Node node = outage.start("a").get(0);
    outage.execute(node, "keys " + keys);
    outage.awaitRecovery(keys);
    outage.awaitRuns(1);
    return node;
  }

  private void survive(Fault fault, boolean ownTexts, int keys) throws IOException {
    outage.breakBroker(fault, ownTexts);
    outage.awaitExceptions(keys);
    outage.awaitRuns(5);
    outage.restoreBroker();

    outage.awaitRecovery(keys);
    outage.assertNothingElseNoticed();
    assertThat(outage.ofClients(Kind.STARTED).size()).as("the restarts").isEqualTo(keys);
  }

  private long heap(Node node) {
    return Long.parseLong(outage.command(node, "heap"));
  }

  private void assertEachReportedOnce(int names) {
    List<String> expected =
        IntStream.range(0, names).mapToObj(index -> "client-" + index).sorted().toList();
    for (String receiver : List.of("owner", "subscriber")) {
      assertThat(outage.since(receiver, Kind.FAILED).stream().map(Entry::text).sorted())
          .as("the failures that the %s has received", receiver)
          .isEqualTo(expected);
    }
  }
}
