package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.simulation.Network.Block;
import dev.vertxmesh.simulation.SimulatedDisk.Fault;
import dev.vertxmesh.simulation.Version.Defect;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A mesh is stored before it starts, and a rollback before it is reported. */
@Tag("computing")
class StoreEdgeScenariosTest extends Scenario {

  private static final Version BAD = new Version(2, Defect.FAILS_AT_START);

  private final Deployments service = new Deployments(world);

  private Deployments.Deployment deploy(Version version) {
    return service.deploy(world.host("a"), Optional.of(version), Optional.of(1));
  }

  private String outcome(Deployments.Deployment deployment) {
    world.await("the deployment", deployment::isOver);
    return deployment.result();
  }

  @ParameterizedTest
  @EnumSource(names = {"FULL", "READ_ONLY"})
  void firstDeploymentStartsNothingUnlessItIsStored(Fault fault) {
    world.start("a");
    faults.failDisk(world.machine("a"), fault, ofMinutes(10));

    assertThat(outcome(deploy(V1))).contains("host a cannot write", "Nothing was started");
    assertThat(outcome(deploy(V1))).contains("host a cannot write", "Nothing was started");

    assertThat(world.instances.of(Deployments.PROCS)).isEmpty();
    world.run(faults.remaining());
    JsonObject env = JsonObject.of("env", JsonObject.of(Deployments.SECRET, "kept"));
    assertThat(outcome(service.deploy(world.host("a"), Optional.of(V2), Optional.of(1), env)))
        .isEqualTo("created");
  }

  @Test
  void spawnThatLosesQuorumSaysThatItHadStarted() {
    world.start("a", "b", "c");
    world.spawn("a", Spec.pool(1));
    faults.startDelay = ofSeconds(20);
    Future<?> spawn = world.host("a").spawn(Spec.actors(SHOP).build());
    world.await("the start", () -> !world.instances.live(SHOP).isEmpty());

    faults.partition(world.machine("a"), Block.DROP, ofMinutes(5));

    assertThat(world.await(spawn).cause())
        .hasMessageContaining("It had started, and is stopped again");
  }

  @Test
  void meshThatTerminatesByItselfKeepsItsGeneration() {
    deploy(Spec.pool(1));
    world.run(ofSeconds(1));
    Table<ControllerRecord> records = world.host("a").member.side.controllers;
    Set<Long> generations = new HashSet<>();

    world
        .host("a")
        .transport(0)
        .tell(
            Addresses.controller(POOL),
            Action.STOP,
            new StopMesh(POOL, Ranks.none(), "a test", null, true),
            ofMinutes(1));
    world.await(
        "the deletion",
        () -> {
          records
              .get(SHOP)
              .ifPresent(
                  one -> generations.add(SavedMesh.of(one).state().plan().desired().generation()));
          return records.get(SHOP).isEmpty();
        });

    assertThat(generations).containsExactly(state(SHOP).desired().orElseThrow().generation());
  }

  @Test
  void newControllerStopsTheProcsOfAnInterruptedSpawn() {
    world.start("a", "b", "c");
    world.host("a").spawn(Spec.pool(3).persistent().build());
    world.await("the launches", () -> world.instances.live(POOL).size() == 3);

    faults.partition(world.machine("a"), Block.DROP, ofMinutes(5));
    world.run(ofSeconds(40));

    assertThat(world.instances.live(POOL)).allMatch(proc -> proc.machine().name.equals("a"));
    assertThat(world.await(world.host("b").spawn(Spec.pool(2).build())).cause()).isNull();
    assertThat(world.instances.live(POOL)).noneMatch(proc -> proc.machine().name.equals("a"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void recordsOfACrashedMajorityDoNotUndoLaterStartsAtAMerge(boolean termIsReused) {
    world.start("a", "b", "c");
    Machine application = world.startApplication();
    world.spawn("b", Spec.pool(1).fastFailover());
    world.spawn("b", Spec.actors(SHOP));
    faults.separate(List.of(world.machine("b")), Block.DROP);

    world.run(ofSeconds(40));
    // Restarts raise the revisions of the majority's records.
    for (int restarts = 0; restarts < 4; restarts++) {
      faults.kill(running(POOL).get(0).proc);
      world.run(ofSeconds(15));
    }
    faults.crash(world.host("a"));
    faults.crash(world.host("c"));
    List<Machine> hosts = List.of(world.machine("a"), world.machine("b"), world.machine("c"));
    faults.partition(application, Block.DROP, ofMinutes(3));
    faults.connect(hosts);
    world.start("a", "c");
    world.run(ofSeconds(60));
    if (termIsReused) {
      shutDown(world.host("b"));
      world.start("b");
      world.run(ofSeconds(10));
    }
    List<Instance> beforeMerge = running(SHOP);

    world.run(faults.remaining().plusSeconds(40));

    poolConvergesOn(1, V1);
    assertThat(running(SHOP)).isEqualTo(beforeMerge);
    faults.kill(running(POOL).get(0).proc);
    poolConvergesOn(1, V1);
  }

  /** Returns the outcome of an update that fails while the only disk does. */
  private String updateUntilTheDiskFails(Fault fault) {
    world.start("a");
    assertThat(outcome(deploy(V1))).isEqualTo("created");
    Deployments.Deployment update = deploy(BAD);
    world.await("the new version", () -> !reachedBy(Deployments.PROCS, BAD).isEmpty());
    faults.failDisk(world.machine("a"), fault, ofMinutes(2));
    return outcome(update);
  }

  private String outcomeOfVersion2() {
    return state(Deployments.PROCS).desired().orElseThrow().versions().get(1).outcome();
  }

  @ParameterizedTest
  @EnumSource(names = {"FULL", "READ_ONLY"})
  void rollbackIsReportedOnlyOnceItIsStored(Fault fault) {
    assertThat(updateUntilTheDiskFails(fault))
        .doesNotContain("rolled back")
        .contains("is not stored yet", "host a cannot write");
    assertThat(outcomeOfVersion2()).isNotEqualTo("rolled back");
    assertThat(running(Deployments.SERVICE)).singleElement().matches(one -> !one.isDoomed());

    world.run(faults.remaining().plusSeconds(10));
    assertThat(outcomeOfVersion2()).isEqualTo("rolled back");
    faults.powerOff(world.host("a"));
    world.start("a");
    service.awaitConvergence();

    assertThat(world.instances.of(Deployments.PROCS).filter(one -> one.version.equals(BAD)))
        .hasSize(1);
  }

  @Test
  void refusedVersionStaysRefusedAfterARestartOnAFullDisk() {
    world.start("a");
    assertThat(outcome(deploy(V1))).isEqualTo("created");
    assertThat(outcome(deploy(BAD))).contains("the update was rolled back");
    faults.failDisk(world.machine("a"), Fault.FULL, ofMinutes(2));

    faults.powerOff(world.host("a"));
    world.start("a");
    world.run(faults.remaining());
    service.awaitConvergence();

    assertThat(world.instances.of(Deployments.PROCS).filter(one -> one.version.equals(BAD)))
        .hasSize(1);
  }

  @Test
  @DisplayName(
      "the last host with a jar keeps its vote after shutdown if the remaining host"
          + " cannot store the jar")
  void hostWithTheJarStaysAVoterWhileTheRemainingHostCannotStoreIt() {
    world.start("a", "b", "c");
    faults.refuseJars(world.machine("c"), ofMinutes(10));
    assertThat(outcome(deploy(V1))).isEqualTo("created");

    shutDown(world.host("a"));
    shutDown(world.host("b"));
    world.run(ofMinutes(2));

    assertThat(world.host("c").quorum().unreachableHosts()).containsExactly("b");
    world.start("b");
    service.awaitConvergence();
    assertThat(hostsOf(Deployments.PROCS)).containsExactly("b");
  }

  @Test
  void rollToAJarThatNoHostHasLeavesTheMeshRunning() {
    world.start("a", "b", "c");
    world.spawn("a", Spec.pool(3).persistent());
    List<Instance> before = running(POOL);
    JsonObject roll = JsonObject.of("mesh", POOL, "class-path", JsonArray.of(V2.jar()));

    Future<?> answer =
        world
            .host("b")
            .transport(0)
            .send(Addresses.controller(POOL), Action.ROLL, roll, ofMinutes(1));

    assertThat(world.await(answer).cause())
        .hasMessageContainingAll("no host has " + V2.jar(), "Nothing has changed");
    world.run(ofMinutes(1));
    assertThat(running(POOL)).hasSize(3).isEqualTo(before);
    succeeds(operator.roll(POOL, V3));
  }

  @Test
  void rollOfAMeshDoesNotReportARollbackThatIsNotStored() {
    world.start("a");
    world.spawn("a", Spec.pool(1).persistent());
    Version broken = new Version(2, Defect.PROC_FAILS_AT_START);
    Command roll = operator.roll(POOL, broken);
    world.await("the new version", () -> !reachedBy(POOL, broken).isEmpty());
    faults.failDisk(world.machine("a"), Fault.FULL, ofMinutes(1));

    fails(roll);

    assertThat(roll.toString()).doesNotContain("rolled back").contains("is not stored yet");
  }
}
