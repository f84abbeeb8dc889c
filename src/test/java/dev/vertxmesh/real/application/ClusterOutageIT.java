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
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The broker of 10,000 keys in three JVMs goes away, by vote and with PostgreSQL. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class ClusterOutageIT {

  private static final int KEYS = 10_000;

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

    outage.awaitConnections(KEYS);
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

    outage.awaitConnections(KEYS);
    outage.assertNoClientRanTwice();
    fleet.nodes().forEach(outage::assertQuietLog);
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
    outage.awaitConnections(KEYS);
    outage.assertNoClientRanTwice();
    outage.assertBystandersServed();
    outage.assertQuietLog(old);
    fleet.nodes().forEach(outage::assertQuietLog);
  }

  private void beginOutage(boolean arbiter) throws IOException {
    if (arbiter) {
      fleet.withArbiter();
    }
    declareKeys(outage.start("a", "b", "c"));
    outage.awaitConnections(KEYS);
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
