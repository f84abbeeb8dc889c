package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.BILLING;
import static dev.vertxmesh.simulation.Application.FEEDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.settings.MeshSettings;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Plants a fault for each invariant of offered meshes, and expects its check to find it. */
class ApplicationCheckTest extends Scenario {

  private final Application application = new Application(world);
  private final ApplicationCheck check = application.check;

  private void start(int jvms) {
    application.start(jvms);
    check.awaitConvergence();
  }

  private void assertFinds(String summary) {
    assertThatThrownBy(
            () -> {
              world.run(Duration.ofMinutes(1));
              check.awaitConvergence();
            })
        .isInstanceOfSatisfying(
            Violation.class, found -> assertThat(found.summary).isEqualTo(summary));
  }

  @Test
  void findsAnAgentThatIgnoresItsFence() {
    application.agentsFence = false;
    start(3);
    faults.partition(
        application.up().get(0).member.machine, Network.Block.DROP, Duration.ofMinutes(1));
    assertFinds("two verticles admit work");
  }

  @Test
  void findsAResignationBeforeTheVerticlesHaveStopped() {
    start(3);
    OfferedActor singleton = check.serving(BILLING).get(0);
    singleton.occupy(Duration.ofSeconds(10));
    singleton.owner.jvm.main.call(singleton.owner.quorum()::leave);
    assertFinds("two verticles admit work");
  }

  @Test
  void findsARankWhereItIsNotOffered() {
    start(1);
    application.launch().agent.offered.remove(FEEDS);
    assertFinds("a JVM gets a rank that it does not offer");
  }

  @Test
  void findsAShutdownWithoutHandover() {
    start(3);
    check.expectGraceful();
    application.delete(check.serving(BILLING).get(0).owner);
    assertFinds("an ask fails");
  }

  @Test
  void findsShutdownsThatKeepTheirVotes() {
    start(1);
    application.version.clear();
    start(2);
    application.up().stream().skip(1).forEach(application::delete);
    check.expectGraceful();
    assertFinds("a JVM loses quorum");
  }

  @Test
  void findsAnUnevenSpread() {
    world.settings = world.settingsWith(Map.of(MeshSettings.REBALANCE.name(), "false"));
    start(1);
    application.launch();
    assertFinds("the ranks are spread unevenly");
  }

  @Test
  void detectsARankThatMovesInAStableCluster() {
    start(2);
    application.drain(application.up().get(0));
    assertThatThrownBy(check::requireRest).hasMessageStartingWith("ranks move at rest");
  }

  @Test
  void findsAnAskThatIsNotAnsweredDuringFaults() {
    start(2);
    faults.delayReplies(Action.FIND_RANKS, Duration.ofMinutes(1));
    AskCheck asks = new AskCheck(application);
    asks.usesReplica = false;
    asks.start();
    assertFinds("an ask times out");
  }

  @Test
  void findsAFalseProofOfDeathAmongJvmsWithoutACluster() {
    application.name = SHOP;
    application.hasArbiter = true;
    application.isClustered = false;
    application.arbiter.provesDeath = true;
    start(2);
    ApplicationJvm holder = application.active().get(0);
    faults.freeze(holder.jvm, Duration.ofMinutes(1));
    application.arbiter.onExit(holder);
    assertFinds("two verticles admit work");
  }

  @Test
  void findsAListThatKeepsDeadNodes() {
    start(3);
    application.up().stream().skip(1).forEach(ApplicationJvm::kill);
    assertFinds("the JVMs do not form one cluster");
  }
}
