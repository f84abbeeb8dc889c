package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ReplicaReview;
import dev.vertxmesh.protocol.ReplicaReview.Replica;
import dev.vertxmesh.protocol.ReplicaReview.Verdict;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.SettingsLayer;
import dev.vertxmesh.simulation.Network.Block;
import dev.vertxmesh.simulation.SimulatedDisk.Fault;
import dev.vertxmesh.simulation.SimulatedDisk.Snapshot;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A takeover from an outdated disk never destroys a later confirmed state. */
@Tag("computing")
class OutdatedDiskScenariosTest extends Scenario {

  private final Deployments service = new Deployments(world);
  private final SimulatedDisk disk = world.machine("a").disk;

  private void deploy(String host, Version version) {
    deploy(host, version, 2, new JsonObject());
  }

  private void deploy(String host, Version version, int replicas, JsonObject options) {
    Deployments.Deployment deployment =
        service.deploy(world.host(host), Optional.of(version), Optional.of(replicas), options);
    world.await("the deployment", deployment::isOver);
    assertThat(deployment.result()).isIn("created", "updated");
  }

  private Snapshot deployAlone() {
    world.start("a");
    deploy("a", V1);
    return disk.snapshot();
  }

  private void growUpdateAndCutPower() {
    world.start("b", "c");
    world.run(ofSeconds(10));
    deploy("b", V2);
    cutPower();
  }

  private void cutPower() {
    world.hostsUp().forEach(faults::powerOff);
    world.run(faults.remaining().plusSeconds(30));
  }

  private List<Version> versions() {
    return running(Deployments.PROCS).stream().map(proc -> proc.version).toList();
  }

  private void startOutdatedHost() {
    world.losses.onOutdatedDisk();
    world.start("a");
    world.run(ofMinutes(2));
    assertThat(versions()).containsExactly(V1, V1);
  }

  private void assertUpdateReturnsWith(String... hosts) {
    world.start(hosts);
    service.awaitConvergence();
    assertThat(versions()).containsExactly(V2, V2);
    assertThat(world.machines()).allMatch(machine -> machine.disk.replaced().isEmpty());

    cutPower();
    world.machines().forEach(machine -> world.launch(machine.name));
    service.awaitConvergence();
    assertThat(versions()).containsExactly(V2, V2);
  }

  @Test
  @DisplayName(
      "an update survives restoring a host from a snapshot taken when it was the only host")
  void updateSurvivesASnapshotOfTheOnlyHost() {
    Snapshot alone = deployAlone();
    growUpdateAndCutPower();
    disk.restore(alone);

    startOutdatedHost();

    assertUpdateReturnsWith("b", "c");
  }

  @ParameterizedTest
  @CsvSource({"standalone, 0", "standalone, 1", "standalone, 2", "clustered, 0"})
  void outdatedHostReusesNoIncarnation(String runtime, int reloads) {
    // Both histories have replicas on "a" only if its ranks stay there.
    world.settings =
        world.settings.with(
            SettingsLayer.commandLine(Map.of(MeshSettings.REBALANCE.name(), "false")));
    world.start("a");
    deploy("a", V1, 2, JsonObject.of("runtime", runtime));
    Snapshot alone = disk.snapshot();
    growUpdateAndCutPower();
    List.of("a", "b", "c").forEach(world::launch);
    world.run(ofMinutes(1));
    List<Long> later = incarnationsOnA();
    cutPower();
    disk.restore(alone);

    startOutdatedHost();
    for (int reload = 0; reload < reloads; reload++) {
      faults.reload(world.host("a"), ofSeconds(1));
      world.run(ofMinutes(1));
    }

    assertThat(Collections.min(incarnationsOnA())).isGreaterThan(Collections.max(later));
    assertUpdateReturnsWith("b", "c");
  }

  private List<Long> incarnationsOnA() {
    return running(Deployments.PROCS).stream()
        .filter(proc -> proc.machine().name.equals("a"))
        .map(proc -> proc.incarnation)
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"standalone", "clustered"})
  void supersededControllerDoesNotRejectItsSuccessorsReplicas(String runtime) {
    world.settings =
        world.settings.with(
            SettingsLayer.commandLine(Map.of(MeshSettings.REBALANCE.name(), "false")));
    world.start("a");
    deploy("a", V1, 2, JsonObject.of("runtime", runtime));
    Snapshot alone = disk.snapshot();
    world.start("b", "c");
    world.run(ofSeconds(10));
    deploy("b", V2, 3, new JsonObject());
    Stream.of("c", "b", "a").map(world::host).forEach(this::shutDown);
    disk.restoreFiles(alone);
    startOutdatedHost();
    world.run(ofSeconds(3));
    world.start("b", "c");
    world.await("the later version", () -> versions().contains(V2));
    Instance later =
        running(Deployments.PROCS).stream()
            .filter(proc -> proc.version.equals(V2))
            .findFirst()
            .orElseThrow();
    assertThat(world.network.listeners(Addresses.controller(Deployments.PROCS))).hasSize(2);

    List<Future<Verdict>> answers = Stream.generate(() -> review(later)).limit(10).toList();
    world.run(ofSeconds(1));

    assertThat(answers)
        .anyMatch(Future::succeeded)
        .filteredOn(Future::succeeded)
        .allMatch(answer -> answer.result().unwanted().isEmpty());
    service.awaitConvergence();
    assertThat(versions()).containsExactly(V2, V2, V2);
  }

  @ParameterizedTest
  @CsvSource({"standalone, 0", "clustered, 0", "clustered, 2", "clustered, 3"})
  void replicaThatTheOutdatedHostStartsDuringAPartitionIsDrained(String runtime, int delay) {
    world.start("a");
    world.run(ofSeconds(delay));
    deploy("a", V1, 1, JsonObject.of("runtime", runtime));
    Snapshot alone = disk.snapshot();
    world.start("b", "c");
    world.run(ofSeconds(10));
    deploy("b", V2, 1, new JsonObject());
    faults.partition(world.machine("a"), Block.REJECT, ofMinutes(5));
    faults.powerOff(world.host("a"));
    disk.restore(alone);
    world.losses.onOutdatedDisk();
    world.start("a");
    world.run(ofMinutes(2));
    assertThat(running(Deployments.PROCS))
        .extracting(proc -> proc.incarnation)
        .hasSize(2)
        .doesNotHaveDuplicates();

    world.run(faults.remaining());
    service.awaitConvergence();

    assertThat(versions()).containsExactly(V2);
  }

  /** Spawns both meshes on "a", and returns its disk from the middle of the spawn of one. */
  private Snapshot spawnAndGrow(String interrupted) {
    List<Snapshot> snapshots = new ArrayList<>();
    world.instances.watch(
        (instance, before) -> {
          if (disk.unfinishedSpawns().contains(interrupted)) {
            snapshots.add(disk.snapshot());
          }
        });
    world.start("a");
    world.spawn(
        "a", Spec.pool(0).with("replicas", 2).with("restart", "always").with("persistent", true));
    world.spawn("a", Spec.actors(SHOP).with("restart", "always").with("persistent", true));
    world.start("b", "c");
    world.run(ofSeconds(30));
    return snapshots.get(0);
  }

  private void startFromUnfinishedSpawn(Snapshot snapshot) {
    disk.restore(snapshot);
    world.losses.onOutdatedDisk();
    world.start("a");
    world.await("the removal of the spawn", () -> disk.unfinishedSpawns().isEmpty());
    world.run(ofSeconds(30));
  }

  private void assertBothMeshesSurvive() {
    poolConvergesOn(2, V1);
    assertThat(world.machines()).allMatch(machine -> machine.disk.replaced().isEmpty());

    cutPower();
    List.of("a", "b").forEach(world::launch);
    poolConvergesOn(2, V1);
  }

  @ParameterizedTest
  @CsvSource({"pool, 0", "pool, 1", "pool, 2", "pool, 3", "shop, 0"})
  void storedMeshSurvivesADiskFromTheMiddleOfItsSpawn(String mesh, int delay) {
    Snapshot spawning = spawnAndGrow(mesh);
    // The delay varies which of two controllers of the pool answers that of the shop.
    world.run(ofSeconds(delay));
    cutPower();
    startFromUnfinishedSpawn(spawning);

    world.start("b", "c");

    assertBothMeshesSurvive();
  }

  @ParameterizedTest
  @ValueSource(strings = {POOL, SHOP})
  void runningMeshSurvivesADiskFromTheMiddleOfItsSpawn(String mesh) {
    Snapshot spawning = spawnAndGrow(mesh);
    faults.partition(world.machine("a"), Block.REJECT, ofMinutes(3));
    faults.powerOff(world.host("a"));
    startFromUnfinishedSpawn(spawning);

    world.run(faults.remaining().plusMinutes(1));

    assertBothMeshesSurvive();
  }

  @ParameterizedTest
  @ValueSource(strings = {"standalone", "clustered"})
  void serviceSurvivesADiskFromTheMiddleOfItsCreation(String runtime) {
    world.start("a");
    Deployments.Deployment first =
        service.deploy(
            world.host("a"), Optional.of(V1), Optional.of(2), JsonObject.of("runtime", runtime));
    world.await("the first record", () -> !disk.unfinishedSpawns().isEmpty());
    Snapshot spawning = disk.snapshot();
    world.await("the deployment", first::isOver);
    growUpdateAndCutPower();
    startFromUnfinishedSpawn(spawning);

    world.start("b", "c");

    service.awaitConvergence();
    assertThat(versions()).containsExactly(V2, V2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"standalone", "clustered"})
  void controllerThatOutlastsAnOutdatedHostStartsAboveItsIncarnations(String runtime) {
    world.start("a");
    deploy("a", V1, 3, JsonObject.of("runtime", runtime));
    Snapshot alone = disk.snapshot();
    growUpdateAndCutPower();
    for (int restart = 0; restart < 2; restart++) {
      cutPower();
      List.of("a", "b", "c").forEach(world::launch);
      service.awaitConvergence();
    }
    faults.partition(world.machine("a"), Block.REJECT, ofMinutes(5));
    faults.powerOff(world.host("a"));
    world.run(ofMinutes(2));
    disk.restore(alone);
    world.losses.onOutdatedDisk();
    world.start("a");
    world.run(ofMinutes(2));
    long outdated = Collections.max(incarnationsOnA());
    world.run(faults.remaining());
    service.awaitConvergence();

    deploy("b", V3, 3, new JsonObject());

    service.awaitConvergence();
    assertThat(running(Deployments.PROCS)).hasSize(3).allMatch(proc -> proc.incarnation > outdated);
  }

  /** A documented limit. Check 9 has no exemption for it, and so reports it. */
  @Test
  void outdatedReplicaIsNoFallbackForAnInterruptedUpdate() {
    world.start("a");
    deploy("a", V1, 2, JsonObject.of("runtime", "clustered"));
    Snapshot alone = disk.snapshot();
    world.start("b", "c");
    world.run(ofSeconds(10));
    deploy("b", V2);
    Version defective = new Version(3, Version.Defect.FAILS_AT_START);
    service.deploy(world.host("b"), Optional.of(defective), Optional.empty());
    world.await("the new proc", () -> !reachedBy(Deployments.PROCS, defective).isEmpty());
    cutPower();
    disk.restore(alone);
    startOutdatedHost();
    IntSummaryStatistics serving = watchRunningRanks(Deployments.SERVICE);

    world.start("b", "c");

    assertThatThrownBy(service::awaitConvergence)
        .hasMessageContaining("a replica ends without a ready replacement: web/0");
    world.run(ofSeconds(10));
    assertThat(running(Deployments.SERVICE))
        .extracting(actor -> actor.version)
        .containsExactly(V2, V2);
    service.awaitConvergence();
    assertThat(serving.getMin()).isEqualTo(1);
  }

  private Future<Verdict> review(Instance proc) {
    Replica replica = new Replica(proc.proc.id, proc.epoch, proc.rank, proc.incarnation, false);
    return proc.proc
        .host
        .transport(0)
        .ask(
            Addresses.controller(proc.mesh),
            Action.REVIEW_REPLICAS,
            new ReplicaReview(proc.mesh, List.of(replica)),
            Verdict.class,
            ofSeconds(1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"start-first", "stop-first"})
  void actorStartedFromOutdatedStateIsReplaced(String order) {
    world.start("a");
    deploy("a", V1, 2, JsonObject.of("runtime", "clustered", "update-order", order));
    Snapshot alone = disk.snapshot();
    world.start("b", "c");
    world.run(ofSeconds(10));
    deploy("b", V2, 3, new JsonObject());
    cutPower();
    disk.restore(alone);
    startOutdatedHost();
    deploy("a", V3);

    world.start("b", "c");

    service.awaitConvergence();
    assertThat(running(Deployments.SERVICE))
        .hasSize(2)
        .allMatch(actor -> actor.version.equals(V3) && actor.incarnation > 200);
  }

  @Test
  @DisplayName(
      "a host restored from a single-host snapshot runs nothing if startup requires two hosts")
  void snapshotOfTheOnlyHostRunsNothingIfStartupRequiresTwoHosts() {
    Snapshot alone = deployAlone();
    growUpdateAndCutPower();
    disk.restore(alone);
    world.settings =
        world.settings.with(
            SettingsLayer.commandLine(Map.of(MeshSettings.QUORUM_INITIAL_HOSTS.name(), "2")));

    world.start("a");
    world.run(ofMinutes(2));

    assertThat(versions()).isEmpty();
    assertUpdateReturnsWith("b", "c");
  }

  @Test
  @DisplayName("an update survives even if the first host's disk was full while the others joined")
  void updateSurvivesADiskThatWasFullWhileTheClusterGrew() {
    deployAlone();
    world.start("b");
    shutDown(world.host("b"));
    faults.failDisk(world.machine("a"), Fault.FULL, ofMinutes(5));
    world.start("b", "c");
    world.run(ofSeconds(30));
    deploy("b", V2);
    cutPower();

    startOutdatedHost();

    assertUpdateReturnsWith("b", "c");
  }

  @Test
  void updateSurvivesRestoringABackupWithoutAVoterList() {
    Snapshot backup = deployAlone().withoutVoters();
    growUpdateAndCutPower();
    disk.restore(backup);

    startOutdatedHost();

    assertUpdateReturnsWith("b", "c");
  }

  @Test
  void updateIsRestoredWhenForgottenHostsReturn() {
    world.start("a", "b", "c");
    deploy("a", V1);
    faults.failDisk(world.machine("a"), Fault.READ_ONLY, ofMinutes(3));
    deploy("b", V2);
    cutPower();
    world.losses.onOutdatedDisk();
    world.start("a");
    List.of("b", "c").forEach(world.host("a")::forget);
    world.run(ofMinutes(3));
    assertThat(versions()).containsExactly(V1, V1);

    assertUpdateReturnsWith("b", "c");
  }

  @Test
  @DisplayName("a host with a damaged state file allows no failover until it has the latest state")
  void hostWithADamagedFileGrantsNoTakeoverUntilItHasCaughtUp() {
    world.start("a", "b", "c");
    deploy("a", V1);
    faults.failDisk(world.machine("b"), Fault.READ_ONLY, ofMinutes(3));
    deploy("a", V2);
    cutPower();
    disk.meshFiles().forEach(disk::damage);

    world.start("a", "b");
    world.run(ofMinutes(3));

    assertThat(versions()).isEmpty();
    assertUpdateReturnsWith("c");
  }

  @Test
  void meshWithADamagedFileKeepsItsNameReserved() {
    world.start("a", "b", "c");
    faults.failDisk(world.machine("b"), Fault.READ_ONLY, ofMinutes(3));
    deploy("a", V2);
    cutPower();
    disk.meshFiles().forEach(disk::damage);
    world.start("a", "b");

    for (String host : List.of("a", "b")) {
      Deployments.Deployment another =
          service.deploy(world.host(host), Optional.of(V1), Optional.of(2), new JsonObject());
      world.await("the deployment", another::isOver);
      assertThat(another.result()).contains("damaged file", "mesh hosts forget");
    }

    assertThat(versions()).isEmpty();
    assertUpdateReturnsWith("c");
  }

  @Test
  void hostWithADamagedFileStopsWaitingForAForgottenHost() {
    world.start("a", "b", "c");
    deploy("a", V1);
    cutPower();
    disk.meshFiles().forEach(disk::damage);
    world.start("a", "b");
    world.run(ofMinutes(1));

    world.host("b").forget("c");

    service.awaitConvergence();
    assertThat(versions()).containsExactly(V1, V1);
  }

  @Test
  @DisplayName("when two stored states have diverged, a copy of the discarded one is kept")
  void loserOfTwoDivergedStatesIsKept() {
    Snapshot alone = deployAlone();
    growUpdateAndCutPower();
    disk.restore(alone);
    startOutdatedHost();
    deploy("a", V3);

    world.start("b", "c");
    service.awaitConvergence();

    assertThat(versions()).containsExactly(V3, V3);
    assertUpdateIsKept();
  }

  @Test
  void serviceThatIsCreatedAnewThroughADiskThatPredatesItConverges() {
    world.start("a");
    Snapshot empty = disk.snapshot();
    deploy("a", V1);
    growUpdateAndCutPower();
    disk.restore(empty);
    world.losses.onOutdatedDisk();
    world.start("a");

    service.diverge(world.host("a"), V3);
    assertThat(versions()).containsOnly(V3);
    world.start("b", "c");
    service.awaitConvergence();

    assertThat(versions()).containsOnly(V3);
    assertUpdateIsKept();
  }

  @Test
  void newerStateIsKeptWhenAnOutdatedHostStopsTheService() {
    Snapshot alone = deployAlone();
    growUpdateAndCutPower();
    disk.restore(alone);
    startOutdatedHost();
    service.serving.onStop();
    StopMesh stop = new StopMesh(Deployments.PROCS, Ranks.none(), "test", null, true);
    world
        .host("a")
        .jvm
        .execute(
            () ->
                world
                    .host("a")
                    .transport(0)
                    .tell(
                        Addresses.controller(Deployments.PROCS), Action.STOP, stop, ofMinutes(1)));
    world.run(ofMinutes(1));

    world.start("b", "c");
    world.run(ofMinutes(2));

    assertThat(versions()).isEmpty();
    assertUpdateIsKept();
  }

  private void assertUpdateIsKept() {
    assertThat(world.machine("b").disk.replaced().values())
        .anyMatch(file -> new String(file, StandardCharsets.UTF_8).contains(V2.jar()));
    assertThat(world.machine("b").disk.replaced().keySet())
        .anyMatch(file -> file.endsWith(V2.jar()));
  }
}
