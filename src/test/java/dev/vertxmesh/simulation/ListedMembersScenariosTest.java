package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.BILLING;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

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
