package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.BILLING;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An application without options, whose list of nodes is that of Hazelcast. */
class ListedMembersScenariosTest extends Scenario {

  private final Application application = new Application(world);
  private final ApplicationCheck check = application.check;

  @BeforeEach
  void setNoOption() {
    application.hasNodeList = false;
    application.namesEachRun = true;
  }

  private List<ApplicationJvm> start(int count) {
    application.start(count);
    check.awaitConvergence();
    world.run(ofSeconds(20));
    return application.up();
  }

  private ApplicationJvm holder() {
    return check.serving(BILLING).get(0).owner;
  }

  @Test
  void frontEndThatHasJoinedDelaysNothing() {
    application.frontEnds.add(world.startApplication().name);
    application.launch();

    world.run(ofMillis(500));

    assertThat(check.serving(BILLING)).hasSize(1);
  }

  @Test
  void newClusterWaitsForAFrontEndAndNamesIt() {
    application.frontEnds.add("application");
    ApplicationJvm jvm = application.launch();
    world.run(ofMinutes(3));
    assertThat(check.instances(BILLING)).isEmpty();
    assertThat(jvm.quorum().reason()).contains("waiting for the listed nodes application:");

    world.startApplication();
    world.run(ofSeconds(3));

    assertThat(check.serving(BILLING)).hasSize(1);
  }

  @Test
  void runningClusterFailsOverAndGrowsWhileMostListedMachinesAreDown() {
    start(3);
    application.frontEnds.addAll(List.of("down1", "down2", "down3", "down4"));

    holder().kill();
    world.run(ofSeconds(22));
    assertThat(check.serving(BILLING)).hasSize(1);

    application.start(1);
    check.awaitConvergence();
  }

  @Test
  void jvmThatRestartsBehindAPartitionRunsNothing() {
    ApplicationJvm cutOff =
        start(3).stream().filter(jvm -> jvm != holder()).findAny().orElseThrow();
    faults.separate(List.of(cutOff.member.machine), Network.Block.DROP);

    ApplicationJvm next = application.restartAtOnce(cutOff);
    world.run(ofMinutes(3));

    assertThat(next.tenure()).isZero();
    assertThat(check.instances(BILLING)).hasSize(1);
    world.network.heal();
    check.awaitConvergence();
  }

  @Test
  void quorumReturnsOnceTheKilledMajorityHasRestarted() {
    List<ApplicationJvm> killed = start(3).subList(0, 2);
    killed.forEach(ApplicationJvm::kill);
    world.run(ofMinutes(1));
    assertThat(check.serving(BILLING)).isEmpty();

    killed.forEach(jvm -> application.launch(jvm.pod));
    world.run(ofSeconds(45));

    assertThat(check.serving(BILLING)).hasSize(1);
  }

  @Test
  void votersThatAreAllKilledBesideAFrontEndNeedNoOperator() {
    application.frontEnds.add(world.startApplication().name);

    start(3).forEach(application::restartAtOnce);

    check.awaitConvergence();
    assertThat(check.serving(BILLING)).hasSize(1);
  }

  @Test
  void jvmWhoseListLagsWaitsForAVoterThatItHasMet() {
    application.listLag = () -> ofSeconds(60);
    ApplicationJvm lagging = application.launch();
    world.run(ofSeconds(50));
    application.listLag = () -> ofSeconds(0);
    ApplicationJvm founder = application.launch();
    world.run(ofSeconds(3));
    assertThat(holder()).isSameAs(founder);

    faults.separate(List.of(lagging.member.machine), Network.Block.REJECT);
    world.run(ofMinutes(3));

    assertThat(check.instances(BILLING)).hasSize(1);
    world.network.heal();
    check.awaitConvergence();
  }

  /** Each JVM starts after the one before it, so the oldest have cached the shortest lists. */
  @ParameterizedTest
  @CsvSource({
    "REACHABLE, 2, 1",
    "REACHABLE, 3, 1",
    "REACHABLE, 3, 2",
    "REACHABLE, 4, 2",
    "REACHABLE, 5, 2",
    "CACHED, 3, 1",
    "CACHED, 5, 2"
  })
  void onlyOneSideRunsAlthoughEachSeesItsWholeList(ListedMembers.Kind kind, int size, int cutOff) {
    application.memberList = kind;
    application.name = "shop";
    IntStream.range(0, size).forEach(index -> start(1));

    separate(application.up().subList(0, cutOff));
    world.run(ofMinutes(4));

    assertThat(check.serving(BILLING)).hasSize(1);
    assertThat(application.up())
        .filteredOn(jvm -> !jvm.quorum().holds())
        .isNotEmpty()
        .allMatch(jvm -> jvm.quorum().reason().contains("a DNS name may omit JVMs that still run"));
    world.network.heal();
    check.awaitConvergence();
  }

  private void separate(List<ApplicationJvm> side) {
    faults.separate(side.stream().map(jvm -> jvm.member.machine).toList(), Network.Block.DROP);
  }

  @Test
  void jvmThatAnUpdateAddsToAMinorityGivesItNoQuorum() {
    application.memberList = ListedMembers.Kind.REACHABLE;
    ApplicationJvm cutOff = start(3).get(0);
    faults.separate(
        List.of(cutOff.member.machine, world.machine(application.nextName())), Network.Block.DROP);

    ApplicationJvm added = application.launch();
    world.run(ofMinutes(4));

    assertThat(List.of(cutOff, added)).noneMatch(jvm -> jvm.quorum().holds());
    assertThat(check.serving(BILLING)).hasSize(1);
    world.network.heal();
    check.awaitConvergence();
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 5})
  void jvmThatRestartsInAMinorityLearnsWhomItsNameOmits(int size) {
    application.memberList = ListedMembers.Kind.REACHABLE;
    IntStream.range(0, size).forEach(index -> start(1));
    List<ApplicationJvm> minority = application.up().subList(size - 2, size);
    separate(minority);

    for (ApplicationJvm jvm : minority) {
      world.run(ofMinutes(1));
      application.restartAtOnce(jvm);
    }
    world.run(ofMinutes(3));

    assertThat(check.serving(BILLING)).hasSize(1);
    world.network.heal();
    check.awaitConvergence();
  }

  @Test
  void newJvmFoundsNoClusterOnceItsNameHasLostMostAddresses() {
    application.memberList = ListedMembers.Kind.REACHABLE;
    application.frontEnds.addAll(List.of("second", "third"));
    ApplicationJvm jvm = application.launch();
    world.run(ofSeconds(10));

    application.frontEnds.clear();
    world.run(ofMinutes(3));

    assertThat(check.instances(BILLING)).isEmpty();
    assertThat(jvm.quorum().reason()).contains("lacks most of its 3 addresses", "start them again");
  }

  @Test
  void newJvmFoundsAClusterOnceTheOneThatItReplacesHasLeftItsName() {
    application.memberList = ListedMembers.Kind.REACHABLE;
    application.frontEnds.add("old");
    application.launch();
    world.run(ofSeconds(10));

    application.frontEnds.clear();
    world.run(ofSeconds(10));

    assertThat(check.serving(BILLING)).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"3, 2, 0", "3, 2, 3", "3, 3, 3", "3, 3, 12", "2, 2, 5", "5, 5, 3"})
  void killedContainersThatAreReplacedAtOtherAddressesNeedNoOperator(
      int size, int count, int seconds) {
    application.memberList = ListedMembers.Kind.REACHABLE;

    for (ApplicationJvm old : start(size).subList(0, count)) {
      application.delete(old);
      application.launch();
      world.run(ofSeconds(seconds));
    }
    world.run(ofMinutes(3));

    assertThat(check.serving(BILLING)).hasSize(1);
    check.awaitConvergence();
  }

  @Test
  void gracefulScalingBehindANameNeedsNoOperator() {
    application.memberList = ListedMembers.Kind.REACHABLE;

    start(5).subList(0, 4).forEach(application::shutDown);
    world.run(ofMinutes(1));

    assertThat(application.up()).hasSize(1);
    check.awaitConvergence();
  }

  @Test
  void killedMajorityThatACompleteListDropsNeedsNoOperator() {
    start(3).subList(0, 2).forEach(application::delete);
    world.run(ofMinutes(1));

    assertThat(check.serving(BILLING)).hasSize(1);
  }

  /** JVMs that find each other by multicast have no list. */
  @Test
  void rollingUpdateFromJvmsWithoutAListLosesNothing() {
    world.usesMulticast = true;
    List<ApplicationJvm> old = start(3);
    world.usesMulticast = false;
    application.frontEnds.addAll(List.of("spare1", "spare2", "spare3", "spare4"));
    check.expectGraceful();

    application.replace(old, true);

    check.awaitConvergence();
    assertThat(application.up()).hasSize(3).doesNotContainAnyElementsOf(old);
  }
}
