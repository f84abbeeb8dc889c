package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.simulation.Network.Block;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hosts with empty disks form a cluster of their own, and meet the records of another. */
@Tag("computing")
class SeparateClustersTest extends Scenario {

  private static final Duration PARTITION = ofMinutes(6);

  private List<Machine> machines(String... names) {
    return Stream.of(names).map(world::machine).toList();
  }

  private void deploySingleton(String controllers) {
    world.spawn(controllers, Spec.pool(1).fastFailover());
    world.spawn(controllers, Spec.actors(SHOP));
    world.run(ofSeconds(30));
  }

  /** Starts these hosts in isolation, and later puts {@code visitor} on their side. */
  private void mergeWithNewCluster(Machine visitor, String... hosts) {
    List<Machine> empty = machines(hosts);
    List<Machine> side = Stream.concat(empty.stream(), Stream.of(visitor)).toList();
    faults.partition(empty, Block.DROP, PARTITION);
    world.start(hosts);
    faults.partition(side, Block.DROP, PARTITION);
    world.run(ofSeconds(25));
    faults.connect(side);
    world.run(ofMinutes(4));
  }

  private void assertRunsOnceUntilHealed(String newHost) {
    assertThat(world.host(newHost).quorum().holds()).isTrue();
    assertThat(world.host(newHost).foreignClusters()).hasSize(1);
    assertThat(hostsOf(SHOP)).singleElement().isIn("a", "b", "c");
    world.run(faults.remaining());
    poolConvergesOn(1, V1);
    assertThat(world.hosts()).allMatch(host -> host.foreignClusters().isEmpty());
  }

  @ParameterizedTest
  @ValueSource(strings = {"d", "d e"})
  @DisplayName(
      "a new cluster does not resume another cluster's meshes found on an application node")
  void newClusterResumesNothingFromAnApplication(String hosts) {
    world.start("a", "b", "c");
    Machine application = world.startApplication();
    deploySingleton("a");

    mergeWithNewCluster(application, hosts.split(" "));

    assertRunsOnceUntilHealed("d");
  }

  @Test
  @DisplayName("a new cluster does not resume another cluster's meshes found on an exiting host")
  void newClusterResumesNothingFromAnExitingHost() {
    world.start("a", "b", "c");
    deploySingleton("a");
    faults.partition(machines("c", "d"), Block.DROP, PARTITION);
    world.run(ofSeconds(40));

    world.launch("d");
    faults.crash(world.host("c"));
    world.run(ofMinutes(4));

    assertRunsOnceUntilHealed("d");
  }

  @Test
  void controllerThatJoinsANewClusterAloneStartsNothing() {
    world.start("a", "b", "c");
    deploySingleton("a");

    mergeWithNewCluster(world.machine("a"), "d", "e");

    assertThat(world.host("a").quorum().holds()).isTrue();
    assertRunsOnceUntilHealed("d");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName(
      "a host that returns from another cluster cannot form a quorum with an outdated voter list")
  void hostThatReturnsFromANewClusterRevivesNoOldVoterList(boolean restarts) {
    world.start("a", "b", "c");
    faults.partition(machines("a"), Block.DROP, ofMinutes(20));
    world.run(ofMinutes(1));
    faults.partition(machines("d", "e"), Block.DROP, ofMinutes(20));
    world.start("d", "e");
    faults.partition(machines("c", "d", "e"), Block.DROP, ofMinutes(20));
    faults.connect(machines("c", "d", "e"));
    world.run(ofMinutes(2));
    assertThat(world.host("c").isInFirstCluster()).isFalse();
    if (restarts) {
      faults.crash(world.host("c"));
      world.start("c");
    }
    faults.partition(machines("c"), Block.DROP, ofMinutes(20));
    world.run(ofMinutes(1));

    faults.connect(machines("a", "c"));
    world.run(ofMinutes(2));

    assertThat(world.host("c").isInFirstCluster()).isTrue();
    assertThat(Stream.of("a", "b", "c").filter(host -> world.host(host).quorum().holds()))
        .containsExactly("b");
  }

  @Test
  @DisplayName(
      "a host that joins another cluster while partitioned from its own majority is fenced")
  void hostThatJoinsAsItsMajorityIsCutOffIsFenced() {
    world.start("a", "b", "c");
    faults.partition(machines("d", "e", "f"), Block.DROP, ofMinutes(1));
    world.start("d", "e", "f");
    deploySingleton("d");
    assertThat(hostsOf(SHOP)).containsExactly("d");
    world.await("the merge", () -> !world.cluster.isSplit());

    faults.partition(machines("e", "f"), Block.DROP, PARTITION);
    world.run(ofMinutes(4));

    assertThat(world.host("a").quorum().voters()).contains(world.host("d").member.localNode());
    assertThat(hostsOf(SHOP)).singleElement().isIn("e", "f");
    world.run(faults.remaining());
    poolConvergesOn(1, V1);
  }

  @Test
  void meshesResumeOnceTheirClusterIsForgotten() {
    world.start("a");
    world.startApplication();
    deploySingleton("a");
    Instance first = instance(SHOP, 0);
    faults.powerOff(world.host("a"));
    world.run(ofSeconds(30));
    world.start("b");
    world.run(ofMinutes(4));
    assertThat(running(SHOP)).isEmpty();

    world.host("b").forgetForeignClusters();
    world.run(ofSeconds(5));

    assertThat(hostsOf(SHOP)).containsExactly("b");
    poolConvergesOn(1, V1);
    assertThat(instance(SHOP, 0).token).isGreaterThan(first.token);
  }

  @ParameterizedTest
  @ValueSource(strings = {"d", "d e"})
  void meshesOfAClusterThatJoinsAsAWholeStillFailOver(String hosts) {
    world.start("a", "b", "c");
    faults.partition(machines(hosts.split(" ")), Block.DROP, ofMinutes(1));
    world.start(hosts.split(" "));
    deploySingleton("d");
    world.run(faults.remaining().plusSeconds(30));
    assertThat(hostsOf(SHOP)).containsExactly("d");
    Host oldest = world.host("a");
    assertThat(oldest.member.side.meshes.list())
        .extracting(mesh -> mesh.clusterId().orElseThrow())
        .containsOnly(oldest.quorum().clusterIds().get(0));

    faults.powerOff(world.host("d"));
    world.run(ofSeconds(30));

    assertThat(hostsOf(SHOP)).singleElement().isNotEqualTo("d");
    poolConvergesOn(1, V1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"d", "d e"})
  @DisplayName("a service replaced by a new cluster is backed up and can be restored")
  void serviceThatANewClusterReplacesIsKeptAndCanBeRestored(String hosts) {
    world.start("a", "b", "c");
    Deployments service = new Deployments(world);
    world.await(
        "a deployment", service.deploy(world.host("a"), Optional.of(V1), Optional.of(3))::isOver);
    faults.partition(machines(hosts.split(" ")), Block.DROP, ofMinutes(1));
    world.start(hosts.split(" "));
    Deployments.Deployment second =
        service.deploy(world.host("d"), Optional.of(V2), Optional.of(1));

    world.run(faults.remaining().plusMinutes(3));

    assertThat(second.result()).isEqualTo("created");
    assertThat(running(Deployments.PROCS)).extracting(proc -> proc.version).containsExactly(V2);
    assertThat(running(Deployments.SERVICE)).hasSize(1);
    assertThat(machines("a", "b", "c")).allMatch(machine -> machine.disk.has(Deployments.SECRET));

    Map<Path, byte[]> kept = world.machine("b").disk.replaced();
    world.hostsUp().forEach(this::shutDown);
    world.hosts().forEach(host -> host.machine.disk.copyTo(host.stateDirectory(), kept));
    world.machines().forEach(machine -> world.launch(machine.name));
    world.run(ofMinutes(2));

    assertThat(running(Deployments.PROCS))
        .hasSize(3)
        .allMatch(proc -> proc.version.equals(V1))
        .allMatch(
            proc ->
                proc.proc.request.service().orElseThrow().env().containsKey(Deployments.SECRET));
    assertThat(running(Deployments.SERVICE)).hasSize(3);
  }

  @Test
  void replacedServiceIsKeptEvenByAHostWithoutQuorum() {
    world.start("a", "b", "c");
    Deployments service = new Deployments(world);
    world.await(
        "a deployment", service.deploy(world.host("a"), Optional.of(V1), Optional.of(3))::isOver);
    faults.partition(machines("d", "e"), Block.DROP, ofMinutes(1));
    world.start("d", "e");
    world.run(ofSeconds(10));
    Version failing = new Version(2, Version.Defect.PROC_FAILS_AT_START);
    world.await(
        "a deployment",
        service.deploy(world.host("d"), Optional.of(failing), Optional.of(1))::isOver);
    faults.powerOff(world.host("d"));
    faults.powerOff(world.host("e"));
    world.run(faults.remaining().plusMinutes(1));

    world.launch("e");
    world.run(ofMinutes(3));

    assertThat(machines("a", "b", "c")).allMatch(machine -> machine.disk.has(Deployments.SECRET));
  }

  @Test
  @DisplayName(
      "a new cluster that knows only a service's actor mesh refuses to redeploy it,"
          + " and leaves it running")
  void newClusterThatListsHalfOfAServiceDoesNotStopIt() {
    world.start("a", "b", "c");
    Deployments service = new Deployments(world);
    world.await(
        "a deployment", service.deploy(world.host("a"), Optional.of(V1), Optional.of(3))::isOver);
    faults.partition(machines("d"), Block.DROP, ofSeconds(20));
    world.start("d");
    world
        .host("a")
        .member
        .side
        .meshes
        .get(Deployments.SERVICE)
        .ifPresent(world.host("d").member.side.meshes::put);

    Deployments.Deployment second =
        service.deploy(world.host("d"), Optional.of(V2), Optional.empty());
    world.run(faults.remaining().plusMinutes(1));

    assertThat(second.result()).contains("its controller is unreachable", "Nothing has changed");
    assertThat(running(Deployments.PROCS))
        .extracting(proc -> proc.version)
        .containsExactly(V1, V1, V1);
    service.awaitConvergence();
  }
}
