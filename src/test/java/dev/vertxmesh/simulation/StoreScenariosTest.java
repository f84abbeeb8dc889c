package dev.vertxmesh.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.simulation.Network.Block;
import dev.vertxmesh.simulation.SimulatedDisk.Fault;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A confirmed command is never lost, and a refused one never runs. */
@Tag("computing")
class StoreScenariosTest extends Scenario {

  private void deployPersistent(String... hosts) {
    world.start(hosts);
    world.spawn("a", Spec.pool(0).with("replicas", 2).persistent());
    world.spawn("a", Spec.actors(SHOP).persistent());
    world.run(ofMinutes(2));
  }

  /** The quorum returns some seconds before this host has read its meshes. */
  private void launchWithSlowStore(String host) {
    world.machine(host).disk.failMeshes(Fault.SLOW, ofMillis(200));
    world.launch(host);
  }

  private void powerOffAll() {
    world.hostsUp().forEach(faults::powerOff);
  }

  @Test
  void spawnDuringARestartOfAllHostsFindsTheStoredMesh() {
    deployPersistent("a", "b");
    succeeds(operator.roll(POOL, V2));
    powerOffAll();
    world.start("a");
    Future<MeshState> again = operator.spawnAgain(world.host("a"), POOL);

    launchWithSlowStore("b");

    assertThat(world.await(again).cause()).hasMessageContaining("is taken");
    assertThat(world.instances.of(POOL).filter(proc -> proc.version.equals(V1))).hasSize(2);
    poolConvergesOn(2, V2);
  }

  @Test
  @DisplayName("redeploying the same jar during a cluster restart is reported as unchanged")
  void sameJarDuringARestartOfAllHostsIsUnchanged() {
    world.start("a", "b");
    Deployments service = new Deployments(world);
    world.await(
        "a deployment", service.deploy(world.host("a"), Optional.of(V1), Optional.of(3))::isOver);
    powerOffAll();
    world.start("a");
    Deployments.Deployment again =
        service.deploy(world.host("a"), Optional.of(V1), Optional.empty());

    launchWithSlowStore("b");

    service.awaitConvergence();
    assertThat(again.result()).isEqualTo("unchanged");
    assertThat(running(Deployments.SERVICE)).hasSize(3);
  }

  @Test
  void deploymentInProgressCompletesDespiteATemporarilyFullDisk() {
    world.start("a", "b");
    Deployments service = new Deployments(world);
    world.await(
        "a deployment", service.deploy(world.host("a"), Optional.of(V1), Optional.of(3))::isOver);
    Deployments.Deployment second =
        service.deploy(world.host("a"), Optional.of(V2), Optional.of(2));
    world.run(ofSeconds(2));

    faults.failDisk(world.machine("b"), Fault.FULL, ofMinutes(1));

    service.awaitConvergence();
    assertThat(second.result()).isEqualTo("updated");
    assertThat(running(Deployments.SERVICE)).hasSize(2);
  }

  @ParameterizedTest
  @EnumSource(names = {"FULL", "READ_ONLY"})
  @DisplayName(
      "a host that missed an update does not revert it, even if it was the last to shut down")
  void diskThatMissedAnUpdateDoesNotWinByStoppingLast(Fault fault) {
    deployPersistent("a", "b", "c");
    world.machine("a").disk.failMeshes(fault, ofMinutes(2));
    succeeds(operator.roll(POOL, V2));
    List.of("c", "b", "a").forEach(name -> shutDown(world.host(name)));
    world.run(ofMinutes(2));

    world.start("a");
    world.run(ofSeconds(40));
    world.start("b", "c");

    poolConvergesOn(2, V2);
  }

  @ParameterizedTest(name = "the shutdown follows after {0} ms")
  @ValueSource(ints = {0, 10, 100, 400})
  @DisplayName(
      "a stop during a controller handover fails with a retryable error, and the retry succeeds")
  void stopStoredDuringAHandoverIsReferredToTheSuccessor(int delay) {
    world.start("a", "b", "c");
    world.spawn("b", Spec.pool(0).with("replicas", 1).persistent());
    world.run(ofMinutes(2));
    List.of("a", "c")
        .forEach(name -> world.machine(name).disk.failMeshes(Fault.SLOW, ofSeconds(30)));

    Requests requests = new Requests(world.network);
    Command stop = operator.terminate(POOL);
    world.await(
        "the request",
        () -> !requests.received(Requests.withAction(Action.STOP), Object.class).isEmpty());
    world.run(ofMillis(delay));
    shutDown(world.host("b"));

    fails(stop);
    assertThat(stop.toString()).as("clients repeat it").contains("another host takes over");
    world.run(ofMinutes(2));
    succeeds(operator.terminate(POOL));
    assertThat(running(POOL)).isEmpty();
  }

  @Test
  @DisplayName(
      "a command that failed because one of two disks was read-only does not run after a crash")
  void commandThatOneOfTwoDisksRefusedDoesNotRunAfterACrash() {
    deployPersistent("a", "b");
    faults.failDisk(world.machine("b"), Fault.READ_ONLY, ofSeconds(5));
    Command roll = operator.roll(POOL, V2);
    fails(roll);
    assertThat(roll.toString()).contains("host b cannot write", "is being withdrawn");
    world.run(ofSeconds(35));

    faults.crash(world.host("a"));
    world.start("a");

    poolConvergesOn(2, V1);
    assertThat(reachedBy(POOL, V2)).isEmpty();
  }

  @Test
  @DisplayName("a failed command that reached a faulty disk is erased once the disk recovers")
  void refusedCommandIsOverwrittenOnceTheDiskThatTookItWorksAgain() {
    deployPersistent("a", "b");
    faults.failDisk(world.machine("a"), Fault.FAILING_SYNCS, ofMillis(12));
    world.timeline.after(
        ofMillis(12), () -> faults.failDisk(world.machine("a"), Fault.READ_ONLY, ofSeconds(5)));
    fails(operator.roll(POOL, V2));
    world.run(ofSeconds(15));

    powerOffAll();
    world.start("a", "b");

    poolConvergesOn(2, V1);
  }

  /** The controller's host a is cut off just after the old actor on b has stopped. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 8})
  void migratingActorRunsOnceAlthoughItsControllerIsCutOff(int millisAfterStop) {
    world.start("a", "b", "c");
    world.spawn("a", Spec.pool(0).with("replicas", 2));
    world.spawn("a", Spec.actors(SHOP));
    succeeds(operator.drain(world.host("c")));
    world.run(ofSeconds(30));
    Instance old = instance(SHOP, hostsOf(SHOP).indexOf("b"));
    operator.drain(world.host("b"));
    world.await("the stop", () -> old.status() == Status.STOPPING);
    faults.partition(world.machine("a"), Block.DROP_MEMBERS, ofMinutes(4));
    world.await("its end", () -> !old.isLive());
    world.run(ofMillis(millisAfterStop));

    faults.partition(world.machine("a"), Block.DROP, ofMinutes(4));
    world.run(ofMinutes(3));

    assertThat(hostsOf(SHOP)).hasSize(2).doesNotContain("a");
    world.run(faults.remaining());
    poolConvergesOn(2, V1);
  }

  @Test
  void commandFailsIfOnlyOneOfThreeHostsCanStoreIt() {
    deployPersistent("a", "b", "c");
    List.of("b", "c")
        .forEach(name -> faults.failDisk(world.machine(name), Fault.FULL, ofMinutes(1)));

    fails(operator.roll(POOL, V2));
    fails(operator.terminate(SHOP));

    assertThat(running(SHOP)).hasSize(2);
    world.run(faults.remaining());
    poolConvergesOn(2, V1);
  }

  @Test
  void ranksAndControllersFailOverWhileMostDisksAreFull() {
    deployPersistent("a", "b", "c");
    world.machines().forEach(machine -> machine.disk.failMeshes(Fault.FULL, ofMinutes(5)));

    faults.crash(world.host("a"));
    world.start("a");
    world.run(ofMinutes(1));

    assertThat(running(SHOP)).hasSize(2);
  }

  @Test
  @DisplayName("a full disk on one host does not prevent failover when another host is lost")
  void hostWithAFailingDiskDoesNotKeepALostOneInTheVoterList() {
    deployPersistent("a", "b", "c");
    faults.failDisk(world.machine("b"), Fault.FULL, ofMinutes(10));
    succeeds(operator.roll(POOL, V2));

    faults.powerOff(world.host("a"));
    world.run(ofSeconds(30));

    assertThat(world.controllerOf(POOL).machine.name).isNotEqualTo("a");
    poolConvergesOn(2, V2);
  }

  @Test
  void controllerThatWasFencedConfirmsNothing() {
    deployPersistent("a", "b", "c");
    Host successor = world.host("b");
    Future<?> fenced =
        successor.store().fence(successor.member.side.meshes.get(POOL).orElseThrow());
    assertThat(world.await(fenced).cause()).isNull();

    fails(operator.roll(POOL, V2));

    poolConvergesOn(2, V1);
    succeeds(operator.roll(POOL, V3));
  }

  @Test
  void stopOnTheMinoritySideDoesNotDeleteTheMeshLater() {
    deployPersistent("a", "b", "c");
    Host controller = world.controllerOf(SHOP);
    faults.partition(controller.machine, Block.DROP, ofMinutes(3));
    Command stop = operator.through(controller).terminate(SHOP);
    fails(stop);

    world.run(faults.remaining());

    poolConvergesOn(2, V1);
  }

  @Test
  void partitionedControllerLearnsThatItsMeshWasStopped() {
    deploy(Spec.pool(3).startFirst(), Spec.actors(SHOP).startFirst());
    faults.partition(world.machine("a"), Block.DROP, ofMinutes(3));
    world.run(ofSeconds(40));
    succeeds(operator.through(world.host("b")).terminate(SHOP));

    world.await("the merge", world.cluster::isWhole);
    world.run(ofSeconds(10));

    assertThat(world.instances.live(SHOP)).isEmpty();
    Convergence.await(world);
  }

  @Test
  void stoppedMeshStaysStoppedAlthoughOneDiskMissedTheStop() {
    deployPersistent("a", "b", "c");
    faults.powerOff(world.host("c"));
    succeeds(operator.terminate(SHOP));
    powerOffAll();

    world.start("c", "b", "a");

    convergesOn(POOL, 2, V1);
    assertThat(world.instances.live(SHOP)).isEmpty();
  }

  @Test
  void lostWriteIsSentAgain() {
    deployPersistent("a", "b");
    faults.loseNext(Action.STORE_MESH);

    succeeds(operator.scale(POOL, 3));
  }

  @Test
  void twoQueuedRollbacksDoNotCancelEachOtherOut() {
    deployPersistent("a", "b", "c");
    operator.roll(POOL, V2);
    world.run(ofMillis(300));

    List<Command> rollbacks = List.of(operator.rollBack(POOL), operator.rollBack(POOL));

    rollbacks.forEach(world::await);
    poolConvergesOn(2, V1);
  }

  /** Two hosts, so that each write needs both, and actors that nothing restarts. */
  private void deployWithoutRestarts() {
    world.start("a", "b");
    world.spawn("a", Spec.pool(2));
    world.spawn("a", Spec.actors(SHOP).without("restart"));
    world.run(ofSeconds(30));
  }

  private boolean isListedAsEnded() {
    return world.host("a").member.side.meshes.get(SHOP).orElseThrow().hasEnded();
  }

  @Test
  void stopWaitsUntilTheTerminationIsStored() {
    deployWithoutRestarts();
    faults.loseNext(Action.STORE_MESH);
    world.actors().forEach(faults::fail);
    world.await("the end", this::isListedAsEnded);

    succeeds(operator.terminate(SHOP));
  }

  @Test
  void queuedStopSucceedsIfTheMeshTerminatesFirst() {
    deployWithoutRestarts();
    faults.loseNext(Action.STORE_MESH);
    faults.fail(actor(0));
    world.run(ofMillis(500));
    Command stop = operator.terminate(SHOP);
    world.run(ofMillis(100));

    faults.fail(actor(1));

    world.await("the end", this::isListedAsEnded);
    assertThat(stop.isAnswered()).isFalse();
    succeeds(stop);
  }

  /** A roll is checked for some milliseconds, and one of these meets the hand-over. */
  @ParameterizedTest(name = "the roll follows after {0} ms")
  @ValueSource(ints = {30, 45, 60, 75, 90})
  void rollDuringAControllerHandoverIsNotRefusedAsOutdated(int delay) {
    deploy(Spec.pool(1));
    succeeds(operator.drain(world.host("a")));
    faults.shutDown(world.host("a"));
    world.run(ofMillis(delay));

    Command roll = world.await(operator.roll(POOL, V2));

    assertThat(roll.toString()).doesNotContain("is outdated", "is superseded");
  }

  @Test
  void actorsSurviveWhileTheRegistryLacksTheirProcMesh() {
    world.start("a", "b", "c");
    world.spawn("a", Spec.pool(3));
    world.spawn("c", Spec.actors(SHOP));
    world.run(ofMinutes(2));
    faults.powerOff(world.host("a"));
    faults.kill(instance(POOL, 1).proc);

    for (int step = 0; step < 4_000; step++) {
      world.host("c").member.side.meshes.removeIf(listing -> listing.name().equals(POOL));
      world.run(ofMillis(10));
    }

    poolConvergesOn(3, V1);
  }

  @Test
  void commandDoesNotWaitForTheRegistry() {
    deployPersistent("a", "b", "c");
    faults.partition(world.machine("a"), Block.DROP_MEMBERS, ofSeconds(10));

    Command stop = operator.stop(SHOP, 0);

    succeeds(stop);
    assertThat(stop.duration()).isLessThan(ofMillis(200));
  }

  @Test
  @DisplayName("a stop fails and warns that ranks may still run if its controller is partitioned")
  void stopWhoseControllerIsCutOffDoesNotReportThatAllRanksHaveStopped() {
    deploy(Spec.pool(3));
    Future<Void> request = actor(2).serve(ofSeconds(8));
    Command stop = operator.through(world.host("a")).terminate(SHOP);
    world.run(ofMillis(200));

    faults.partition(world.machine("a"), Block.REJECT, ofMinutes(1));

    fails(stop);
    assertThat(stop.toString()).contains("is stored, but its ranks on other hosts may still run");
    assertThat(request.isComplete()).isFalse();
    world.run(faults.remaining());
    assertThat(world.instances.live(SHOP)).isEmpty();
    Convergence.await(world);
  }
}
