package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import ledger.Broker.Fault;
import ledger.Bystanders;
import ledger.Entry.Kind;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The broker of 10,000 keys in three JVMs goes away, by vote and with PostgreSQL. Each key has a
 * call waiting, and typed calls, plain requests and HTTP requests go on.
 */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class ClusterOutageIT {

  private static final int KEYS = 10_000;

  private static final int MAX_ATTEMPTS_PER_SECOND = 300;

  private static final Duration QUICKLY = Duration.ofSeconds(10);

  private OutageFleet outage;
  private Fleet fleet;

  @BeforeEach
  void createFleet() throws IOException {
    outage = new OutageFleet("cluster-outage", 4);
    fleet = outage.fleet;
  }

  @AfterEach
  void closeFleet() {
    outage.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nothingElseNoticesWhileThePageIsOpen(boolean arbiter) throws IOException {
    beginOutage(arbiter);

    outage.execute(fleet.nodes().get(1), "page");
    outage.awaitRuns(10);
    outage.restoreBroker();

    outage.awaitRecovery(KEYS);
    outage.assertNothingElseNoticed();
    assertThat(outage.since(Bystanders.PAGE, Kind.ANSWERED)).isNotEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void controllerIsKilled(boolean arbiter) throws IOException {
    beginOutage(arbiter);

    fleet.kill(controller());
    outage.awaitRuns(5);
    outage.restoreBroker();

    outage.awaitRecovery(KEYS);
    outage.assertNoClientRanTwice();
    fleet.nodes().forEach(outage::assertQuietLogAfterCrash);
    assertThat(fleet.nodes())
        .flatMap(outage::log)
        .noneMatch(line -> line.matches(".*(has lost (its )?quorum|no quorum|expelled).*"));
    assertThat(outage.since(Bystanders.SERVER, Kind.FAILED)).isEmpty();
    assertThat(outage.since(Bystanders.LIVENESS, Kind.FAILED)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void jvmOfTheControllerIsReplaced(boolean arbiter) throws IOException {
    beginOutage(arbiter);

    declareKeys(outage.start("d"));
    Node old = controller();
    long signalled = System.nanoTime();
    fleet.terminate(List.of(old));
    Duration exit = Duration.ofNanos(System.nanoTime() - signalled);
    outage.restoreBroker();

    assertThat(exit).as("the time until the exit").isLessThan(Duration.ofSeconds(30));
    outage.awaitRecovery(KEYS);
    outage.assertNoClientRanTwice();
    outage.assertBystandersServed();
    outage.assertQuietLog(old);
    fleet.nodes().forEach(outage::assertQuietLog);
  }

  @Test
  void brokerReturnsForHalfOfTheKeys() throws IOException {
    beginOutage(false);
    outage.awaitRuns(15);

    outage.restoreBrokerForFirst(KEYS / 2);

    assertConnectWithin(QUICKLY, KEYS / 2);
    outage.awaitRuns(2);
    assertNoStorm();
    assertAllRecover();
  }

  /** After three runs, three JVMs on two cores still process the first 10,000 failures. */
  @Test
  void brokerSoonReturnsForHalfOfTheKeys() throws IOException {
    beginOutage(false);
    outage.awaitRuns(3);
    int before = outage.attempts();

    outage.restoreBrokerForFirst(KEYS / 2);

    assertConnectWithin(QUICKLY, KEYS / 2);
    assertThat(outage.attempts() - before).as("the attempts").isLessThan(KEYS * 3 / 2);
    outage.awaitRuns(2);
    assertNoStorm();
    assertAllRecover();
  }

  @Test
  void brokerFlaps() throws IOException {
    beginOutage(false);

    for (int flap = 0; flap < 3; flap++) {
      outage.restoreBroker();
      outage.awaitRuns(1);
      outage.breakBrokerAgain();
      outage.awaitRuns(2);
    }

    outage.awaitRuns(2);
    assertNoStorm();
    assertAllRecover();
  }

  @Test
  void brokerAcceptsOnly500ConnectionsASecond() throws IOException {
    beginOutage(false);
    outage.awaitRuns(3);
    int before = outage.attempts();

    outage.restoreWeakBroker(500);

    assertConnectWithin(QUICKLY.plusSeconds(KEYS / 500), KEYS);
    assertThat(outage.attempts() - before).as("the attempts").isLessThan(4 * KEYS);
    assertAllRecover();
  }

  private void assertConnectWithin(Duration limit, int keys) {
    long begun = System.nanoTime();
    outage.awaitConnections(keys);
    Duration taken = Duration.ofNanos(System.nanoTime() - begun);
    System.out.println(keys + " keys have connected in " + taken.toMillis() + " ms");
    assertThat(taken).as("the time until %s keys run", keys).isLessThan(limit);
  }

  private void assertNoStorm() {
    long begun = System.nanoTime();
    int before = outage.attempts();
    outage.awaitRuns(3);
    double perSecond = (outage.attempts() - before) * 1e9 / (System.nanoTime() - begun);
    System.out.println("The broker sees " + Math.round(perSecond) + " attempts a second");
    assertThat(perSecond).as("the attempts a second").isLessThan(MAX_ATTEMPTS_PER_SECOND);
  }

  private void assertAllRecover() throws IOException {
    outage.restoreBroker();
    assertConnectWithin(QUICKLY, KEYS);
    outage.awaitRecovery(KEYS);
    outage.assertNothingElseNoticed();
  }

  private void beginOutage(boolean arbiter) throws IOException {
    if (arbiter) {
      fleet.withArbiter();
    }
    declareKeys(outage.start("a", "b", "c"));
    outage.awaitRecovery(KEYS);
    fleet.await(
        () ->
            assertThat(fleet.nodes())
                .map(node -> Integer.parseInt(outage.command(node, "connections")))
                .allMatch(share -> share == KEYS / 3 || share == KEYS / 3 + 1));
    outage.awaitRuns(2);
    outage.breakBroker(Fault.START_FAILS, true);
    outage.awaitExceptions(KEYS);
  }

  private void declareKeys(List<Node> nodes) {
    nodes.forEach(node -> node.send("keys " + KEYS));
  }

  private Node controller() {
    return fleet.nodes().stream()
        .filter(node -> outage.command(node, "controls").equals("true"))
        .findFirst()
        .orElseThrow();
  }
}
