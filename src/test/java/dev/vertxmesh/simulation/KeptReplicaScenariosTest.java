package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Deployments.PROCS;
import static dev.vertxmesh.simulation.Deployments.SERVICE;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.simulation.Network.Block;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The replicas of a service while their host has no quorum, no controller, or a new JVM. */
@Tag("computing")
class KeptReplicaScenariosTest extends ScriptedScenario {

  private static final String STANDALONE = "standalone";
  private static final String CLUSTERED = "clustered";

  private final Deployments service = new Deployments(world);

  private void deployService(String runtime, int replicas, String... hosts) {
    deployService(JsonObject.of("runtime", runtime), replicas, hosts);
  }

  private void deployService(JsonObject options, int replicas, String... hosts) {
    world.start(hosts);
    world.run(ofSeconds(30));
    Deployments.Deployment first =
        service.deploy(world.host("a"), Optional.of(V1), Optional.of(replicas), options);
    world.await("the deployment", first::isOver);
    assertThat(first.result()).isEqualTo("created");
    world.run(ofSeconds(30));
  }

  /** Deploys one replica on three hosts, and fails the test if it ever runs twice. */
  private Instance deployStopFirst(String runtime) {
    world.instances.watch(
        (changed, before) -> {
          if (world.instances.live(changed.mesh).stream().filter(ServingCheck::isReplica).count()
              > 1) {
            world.fail(Invariant.SINGLE_INSTANCE, "a stop-first replica runs twice", changed);
          }
        });
    deployService(
        JsonObject.of("runtime", runtime, "update-order", "stop-first"), 1, "a", "b", "c");
    return serving().get(0);
  }

  private List<Instance> serving() {
    return Stream.of(PROCS, SERVICE)
        .flatMap(mesh -> running(mesh).stream())
        .filter(ServingCheck::isReplica)
        .toList();
  }

  private List<Instance> servingOn(String host) {
    return serving().stream().filter(one -> one.machine().name.equals(host)).toList();
  }

  private void settlesOn(int replicas, Version version) {
    service.awaitConvergence();
    assertThat(serving()).hasSize(replicas).allMatch(one -> one.version.equals(version));
  }

  /** Leaves b without quorum, and returns its replica. */
  private Instance loseFirstOfTwoHosts(String runtime) {
    deployService(runtime, 2, "a", "b");
    Instance survivor = servingOn("b").get(0);
    faults.powerOff(world.host("a"));
    world.run(ofMinutes(5));
    assertThat(world.host("b").quorum().holds()).isFalse();
    return survivor;
  }

  // Start-first replicas

  @ParameterizedTest
  @ValueSource(strings = {STANDALONE, CLUSTERED})
  void replicaKeepsServingWhenTheFirstOfTwoHostsLosesPower(String runtime) {
    Instance survivor = loseFirstOfTwoHosts(runtime);
    world.run(ofMinutes(90));
    assertThat(serving()).containsExactly(survivor);

    world.start("a");

    settlesOn(2, V1);
    assertThat(serving()).contains(survivor);
  }

  @Test
  @DisplayName("a restarted replica is not killed when its status report is lost in a partition")
  void restartedReplicaIsNotKilledForAReportThatAPartitionHasDropped() {
    deployService(CLUSTERED, 3, "a", "b", "c");
    Instance failed = servingOn("b").get(0);
    faults.fail(actor(SERVICE, failed.rank));
    world.await(
        "the restart",
        () -> world.instances.live(SERVICE, failed.rank).stream().anyMatch(one -> one != failed));
    Instance restarted = world.instances.live(SERVICE, failed.rank).get(0);

    faults.partition(world.machine("b"), Block.DROP_EVENT_BUS, ofSeconds(38));
    world.run(ofSeconds(60));

    assertThat(servingOn("b")).containsExactly(restarted);
    settlesOn(3, V1);
  }

  @Test
  @DisplayName(
      "a locally restarted replica of unknown readiness is stopped gracefully when quorum returns")
  void nextStartDoesNotKillAStandInWhoseReadinessIsUnknown() {
    Instance failed = loseFirstOfTwoHosts(STANDALONE);
    faults.kill(failed.proc);
    world.await("the stand-in", () -> !world.instances.live(PROCS, failed.rank).isEmpty());
    Instance standIn = world.instances.live(PROCS, failed.rank).get(0);
    faults.freeze(standIn.proc.jvm, ofSeconds(10));

    world.start("a");

    settlesOn(2, V1);
    assertThat(servingOn("b")).extracting(replica -> replica.rank).containsExactly(failed.rank);
    assertThat(standIn.status()).isEqualTo(Status.STOPPED);
  }

  @ParameterizedTest
  @ValueSource(strings = {STANDALONE, CLUSTERED})
  void replicasKeepServingWhenOnlyHazelcastIsPartitioned(String runtime) {
    deployService(runtime, 3, "a", "b", "c");
    List<Instance> before = serving();

    world.machines().forEach(one -> faults.partition(one, Block.DROP_MEMBERS, ofSeconds(90)));
    world.run(ofSeconds(89));

    assertThat(serving()).containsAll(before);
    settlesOn(3, V1);
  }

  @ParameterizedTest
  @ValueSource(strings = {STANDALONE, CLUSTERED})
  void replicaKeepsServingWhenTheFirstVoterDiesWhileAnotherIsUpgraded(String runtime) {
    deployService(runtime, 3, "a", "b", "c");
    shutDown(world.host("c"));
    List<Instance> survivors = servingOn("b");

    faults.powerOff(world.host("a"));
    world.start("c");
    world.run(ofMinutes(10));

    assertThat(survivors).isNotEmpty().allMatch(Instance::isRunning);
    world.start("a");
    settlesOn(3, V1);
  }

  @ParameterizedTest
  @ValueSource(strings = {STANDALONE, CLUSTERED})
  void replicaThatExitsWithoutQuorumRestartsInPlaceWithBackOff(String runtime) {
    loseFirstOfTwoHosts(runtime);
    List<Long> downtimes = new ArrayList<>();

    for (int exits = 0; exits < 8; exits++) {
      long exited = world.timeline.now();
      faults.kill(servingOn("b").get(0).proc);
      world.await("the exit", () -> serving().isEmpty());
      world.await("a stand-in", () -> !serving().isEmpty());
      downtimes.add(world.timeline.now() - exited);
      world.run(ofSeconds(3));
    }

    assertThat(downtimes.get(0)).isLessThan(10_000);
    assertThat(downtimes.get(7)).isGreaterThan(2 * downtimes.get(0));
    assertThat(servingOn("b")).singleElement().matches(one -> one.version.equals(V1));
    world.start("a");
    settlesOn(2, V1);
    assertThat(serving()).allMatch(one -> one.proc.request.standIn().isEmpty());
  }

  @Test
  void verticleThatFailsWithoutQuorumRestartsInPlace() {
    Instance failed = loseFirstOfTwoHosts(CLUSTERED);

    faults.fail(actor(failed.rank));
    world.run(ofSeconds(20));

    assertThat(servingOn("b")).hasSize(1).doesNotContain(failed);
  }

  @Test
  void locallyRestartedReplicaKeepsServingDespiteRegistryFailures() {
    Instance killed = loseFirstOfTwoHosts(STANDALONE);
    faults.failRegistryCalls(1, ofMinutes(2));

    faults.kill(killed.proc);
    world.run(ofMinutes(1));

    assertThat(servingOn("b")).hasSize(1);
    assertThat(world.instances.of(PROCS, killed.rank)).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {STANDALONE, CLUSTERED})
  void replicaThatMissedAnUpdateIsDrainedWhenItsHostReturns(String runtime) {
    deployService(runtime, 3, "a", "b", "c");
    Instance outdated = servingOn("c").get(0);
    faults.partition(world.machine("c"), Block.DROP, ofMinutes(8));
    world.run(ofMinutes(2));

    Deployments.Deployment update =
        service.deploy(world.host("a"), Optional.of(V2), Optional.empty());
    world.await("the update", update::isOver);

    assertThat(update.result()).isEqualTo("updated");
    assertThat(outdated.isRunning()).isTrue();
    world.run(faults.remaining());
    settlesOn(3, V2);
    assertThat(outdated.status()).isEqualTo(Status.STOPPED);
  }

  @ParameterizedTest
  @ValueSource(strings = {STANDALONE, CLUSTERED})
  void replicaThatMissedAStopIsDrainedWhenItsHostReturns(String runtime) {
    deployService(runtime, 3, "a", "b", "c");
    Instance late = servingOn("c").get(0);
    faults.partition(world.machine("c"), Block.DROP, ofMinutes(5));
    world.run(ofMinutes(1));
    service.serving.onScale(0);

    MeshState stopped =
        result(
            world
                .host("a")
                .transport(0)
                .ask(
                    Addresses.controller(PROCS),
                    Action.STOP,
                    JsonObject.of("mesh", PROCS),
                    MeshState.class,
                    ofMinutes(1)));

    assertThat(stopped.unconfirmed()).map(MeshState.Unconfirmed::host).containsExactly("c");
    assertThat(serving()).containsExactly(late);
    world.run(faults.remaining().plusMinutes(2));
    assertThat(world.instances.live(PROCS)).isEmpty();
  }

  @Test
  void onlyHostAdoptsItsReplicasAfterAReload() {
    deployService(STANDALONE, 2, "a");
    List<Instance> before = serving();

    faults.reload(world.host("a"), ofSeconds(5));
    world.run(ofMinutes(5));

    settlesOn(2, V1);
    assertThat(world.instances.of(PROCS)).containsExactlyElementsOf(before);
  }

  @Test
  void onlyHostAdoptsItsReplicasAfterACrash() {
    setting("mesh.host.detached-timeout", "1h");
    deployService(STANDALONE, 2, "a");
    List<Instance> before = serving();

    faults.crash(world.host("a"));
    world.run(ofMinutes(10));
    faults.kill(before.get(0).proc);
    world.start("a");

    settlesOn(2, V1);
    assertThat(serving()).contains(before.get(1));
  }

  // Stop-first replicas

  @ParameterizedTest
  @ValueSource(strings = {STANDALONE, CLUSTERED})
  void stopFirstReplicaStopsAtItsLeaseBeforeItsReplacementStarts(String runtime) {
    Instance isolated = deployStopFirst(runtime);

    faults.partition(isolated.machine(), Block.DROP, ofMinutes(5));
    world.run(ofMinutes(4));

    assertThat(isolated.isLive()).isFalse();
    assertThat(serving()).singleElement().matches(one -> one.machine() != isolated.machine());
    world.run(faults.remaining());
    settlesOn(1, V1);
  }

  @ParameterizedTest(name = "the host is down for {0} s")
  @ValueSource(ints = {1, 20, 55, 70, 300})
  void stopFirstReplicaRunsOnceAcrossACrashOfItsHost(int seconds) {
    setting("mesh.host.detached-timeout", "1h");
    Host host = deployStopFirst(STANDALONE).proc.host;

    faults.crash(host);
    world.run(ofSeconds(seconds));
    world.start(host.machine.name);

    settlesOn(1, V1);
  }

  @Test
  void stopFirstReplicaIsAdoptedAfterAReload() {
    Instance replica = deployStopFirst(STANDALONE);

    faults.reload(replica.proc.host, ofSeconds(5));
    world.run(ofMinutes(5));

    assertThat(serving()).containsExactly(replica);
  }

  @Test
  void stopFirstReplicaRunsOnceIfAReloadOutlastsItsLease() {
    Instance replica = deployStopFirst(STANDALONE);

    faults.reload(replica.proc.host, ofSeconds(100));
    world.run(ofMinutes(5));

    assertThat(replica.isLive()).isFalse();
    settlesOn(1, V1);
  }
}
