package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Deployments.PROCS;
import static dev.vertxmesh.simulation.Deployments.SERVICE;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.TrafficReport;
import dev.vertxmesh.protocol.TrafficReport.Point;
import dev.vertxmesh.simulation.Deployments.Deployment;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How often the controller of a service asks its replicas, and the traffic history from that. */
@Tag("computing")
class SamplingScenariosTest extends Scenario {

  /** Liveness has five rounds in this time and the history three, of which one is the same. */
  private static final Duration CYCLE = ofSeconds(15);

  /** Each fake replica serves so many requests a second. */
  private static final double RATE = 50;

  private final Deployments deployments = new Deployments(world);

  private void create(int replicas, JsonObject options) {
    world.start("a", "b", "c");
    Deployment first =
        deployments.deploy(world.host("a"), Optional.of(V1), Optional.of(replicas), options);
    world.await("the service", first::isOver);
    assertThat(first.result()).isEqualTo("created");
    world.run(ofSeconds(20));
  }

  private void create(int replicas) {
    create(replicas, new JsonObject());
  }

  /** Begins an update, and runs it until its first replica has been on trial for a while. */
  private Deployment beginUpdate() {
    JsonObject options = JsonObject.of("min-healthy-ms", 30_000);
    Deployment update =
        deployments.deploy(world.host("b"), Optional.of(V2), Optional.empty(), options);
    world.await(
        "the trial", () -> running(SERVICE).stream().anyMatch(one -> one.version.equals(V2)));
    world.run(ofSeconds(2));
    return update;
  }

  /** The number of requests that each running replica gets in the next cycle. */
  private List<Integer> requestsInACycle() {
    Requests requests = new Requests(world.network);
    world.run(CYCLE);
    return running(PROCS).stream()
        .map(one -> requests.received(Requests.to(one.proc), DescribeProc.class).size())
        .toList();
  }

  private TrafficReport traffic() {
    Future<TrafficReport> report =
        world
            .controllerOf(PROCS)
            .transport(0)
            .ask(
                Addresses.controller(PROCS),
                Action.GET_TRAFFIC,
                new TrafficReport.Query(SERVICE, 1),
                TrafficReport.class,
                ofMillis(1500));
    world.await("the report", report::isComplete);
    assertThat(report.cause()).isNull();
    return report.result();
  }

  @Test
  void livenessAndHistoryPollAtTheirOwnIntervalsWithoutAnUpdate() {
    create(3);

    assertThat(requestsInACycle()).containsExactly(7, 7, 7);
  }

  @Test
  void allMonitorsShareTheSamplesOfTheTrial() {
    create(2);
    beginUpdate();

    assertThat(requestsInACycle()).containsExactly(60, 60, 60);
  }

  @Test
  void trialSamplesAllReplicasOnTheNewReplicasHost() {
    create(18);
    beginUpdate();

    // Six old replicas and the new one are on that host.
    assertThat(requestsInACycle()).filteredOn(count -> count == 60).hasSize(7);
  }

  @Test
  void monitorsShareSamplesDuringThePostUpdateWatch() {
    create(2);
    world.await("the update", beginUpdate()::isOver);
    world.run(ofSeconds(2));

    assertThat(requestsInACycle()).containsExactly(15, 15);
    world.run(ofMinutes(2));
    assertThat(requestsInACycle()).containsExactly(7, 7);
  }

  /** The health gate pauses after each answer, and does not ask for what the history needs. */
  @Test
  void stopFirstUpdateSamplesTheReplicaForItsHealthGate() {
    create(1, JsonObject.of("update-order", "stop-first"));
    beginUpdate();

    assertThat(requestsInACycle()).singleElement().matches(count -> count > 50 && count <= 64);
  }

  @Test
  void stoppedServiceIsNotPolled() {
    create(2);
    deployments.serving.onStop();
    world.await("the stop", world.host("a").stopService(SERVICE)::isComplete);
    int[] sent = {0};
    world.network.onSent = (request, answer) -> sent[0] += request instanceof DescribeProc ? 1 : 0;
    world.run(CYCLE);

    assertThat(sent[0]).isZero();
  }

  @Test
  void historyHasAPointEveryFiveSecondsAlsoWhileAReplicaDoesNotAnswer() {
    create(2);
    world.run(ofMinutes(1));
    assertThat(traffic().points())
        .hasSizeBetween(12, 13)
        .extracting(Point::requestRate)
        .allMatch(rate -> Math.abs(rate - 2 * RATE) < 2);

    new Requests(world.network)
        .drop(Requests.to(instance(PROCS, 0).proc).and(Requests.withAction(Action.DESCRIBE_PROC)));
    world.run(ofSeconds(70));

    assertThat(traffic().points())
        .hasSizeBetween(12, 13)
        .extracting(Point::requestRate)
        .allMatch(rate -> Math.abs(rate - RATE) < 2);
  }

  @Test
  void trafficHistoryRestartsAfterAFailover() {
    create(3);
    faults.crash(world.controllerOf(PROCS));
    world.run(ofMinutes(3));

    assertThat(traffic().points()).hasSizeBetween(12, 13);
    assertThat(traffic().evidence().orElseThrow().routes()).hasSize(1);
    assertThat(requestsInACycle()).containsExactly(7, 7, 7);
  }
}
