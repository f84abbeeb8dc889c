package dev.vertxmesh.controller;

import static dev.vertxmesh.controller.ControllerTestSupport.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.MeshState.Unconfirmed;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(60)
@Tag("slow")
@DisplayName("a host mesh that owns its hosts")
class OwnedHostsTest {

  private static final String FARM = "farm";
  private static final Unconfirmed ALPHA_UNCONFIRMED = new Unconfirmed("alpha", Ranks.of(0));

  @RegisterExtension final ControllerTestSupport mesh = new ControllerTestSupport();

  private FakeHost alpha;
  private FakeHost beta;

  @BeforeEach
  void hosts() {
    alpha = mesh.host("alpha");
    beta = mesh.host("beta");
  }

  private static Order owned() {
    return Order.hosts(FARM).members("alpha", "beta").put("owned", true);
  }

  private List<Integer> shutdowns() {
    return List.of(alpha.shutdowns(), beta.shutdowns());
  }

  @Test
  void stopShutsItsHostsDownAndNoOther() {
    FakeHost gamma = mesh.host("gamma");
    mesh.spawn(owned());

    MeshState stopped = mesh.stop(FARM);

    assertThat(stopped.byRank().values()).containsExactly(Status.STOPPED, Status.STOPPED);
    assertThat(stopped.unconfirmed()).isEmpty();
    assertThat(shutdowns()).containsExactly(1, 1);
    assertThat(gamma.ends()).isZero();
  }

  @Test
  void stopOfOneRankShutsOnlyThatHostDown() {
    mesh.spawn(owned());

    TestCluster.await(mesh.stopping(FARM, Ranks.of(1), "fewer", true));

    assertThat(shutdowns()).containsExactly(0, 1);
    assertThat(mesh.statuses(FARM)).containsExactly(Status.RUNNING, Status.STOPPED);
  }

  @Test
  void undeployingItsControllerShutsItsHostsDown() {
    DeploymentOptions options =
        new DeploymentOptions().setConfig(JsonObject.of("mesh", FARM, "owned", true));
    String controller =
        TestCluster.await(mesh.vertx().deployVerticle(new MeshController(MeshKind.HOSTS), options));

    TestCluster.await(mesh.vertx().undeploy(controller));

    assertThat(shutdowns()).containsExactly(1, 1);
  }

  @Test
  void hostsAreNotOwnedByDefault() {
    mesh.spawn(Order.hosts(FARM));

    mesh.stop(FARM);

    assertThat(List.of(alpha.ends(), beta.ends())).containsOnly(0);
  }

  @Test
  void subscribesToAHostEvenIfAPollPrecedesTheStart() {
    mesh.setting("mesh.supervision.poll-frequency", "1ms");

    for (int round = 0; round < 10; round++) {
      String name = FARM + round;
      mesh.spawn(Order.hosts(name).members("alpha"));

      assertThat(alpha.receivers(alpha.itself())).contains(Addresses.controller(name));
      mesh.stop(name);
    }
  }

  @Test
  void slowHostDelaysNoOther() {
    mesh.spawn(owned());
    alpha.goesMute();

    Future<MeshState> stopping = mesh.stopping(FARM, Duration.ofMinutes(1));

    await("the second host").until(() -> mesh.statuses(FARM).get(1) == Status.STOPPED);
    assertThat(stopping.isComplete()).isFalse();
    alpha.says(alpha.itself(), Ranks.of(0), Status.STOPPED);
    assertThat(TestCluster.await(stopping).byRank().values()).containsOnly(Status.STOPPED);
  }

  @Test
  void hostThatDoesNotAnswerIsReported() {
    mesh.spawn(owned());
    alpha.goesMute();

    assertThatThrownBy(() -> TestCluster.await(mesh.stopping(FARM, Ranks.of(0), "fewer", true)))
        .hasMessageContaining("host alpha has not confirmed its shutdown");

    await("its failure").until(() -> mesh.statuses(FARM).get(0) == Status.FAILED);
    assertThat(mesh.state(FARM).failures())
        .singleElement()
        .asString()
        .contains("host alpha", "has not confirmed its shutdown");
    assertThat(mesh.state(FARM).unconfirmed()).containsExactly(ALPHA_UNCONFIRMED);
  }

  @Test
  void hostThatHasFailedEarlierIsLeftAlone() {
    mesh.spawn(owned());
    alpha.says(alpha.itself(), Ranks.of(0), Status.FAILED);
    await("its failure").until(() -> mesh.statuses(FARM).get(0) == Status.FAILED);

    MeshState stopped = mesh.stop(FARM);

    assertThat(stopped.unconfirmed()).isEmpty();
    assertThat(shutdowns()).containsExactly(0, 1);
  }

  @Test
  void lateReportConfirmsTheShutdown() {
    mesh.spawn(owned());
    alpha.refusesToStop("it is reloading");
    assertThatThrownBy(() -> TestCluster.await(mesh.stopping(FARM, Ranks.of(0), "fewer", true)))
        .hasMessageContaining("host alpha has not confirmed its shutdown");

    alpha.says(alpha.itself(), Ranks.of(0), Status.STOPPED);

    await("the confirmation").until(() -> mesh.state(FARM).unconfirmed().isEmpty());
    TestCluster.await(mesh.stopping(FARM, Ranks.of(0), "fewer", true));
  }

  @Test
  void unconfirmedShutdownOutlastsItsEvidence() {
    mesh.setting("mesh.evidence.max", "1");
    mesh.spawn(owned());
    alpha.refusesToStop("it is reloading");
    beta.refusesToStop("it is reloading too");

    assertThatThrownBy(() -> mesh.stop(FARM)).hasMessageContainingAll("host alpha", "host beta");

    MeshState stopped = mesh.state(FARM);
    assertThat(stopped.forgotten()).isPositive();
    assertThat(stopped.unconfirmed())
        .containsExactly(ALPHA_UNCONFIRMED, new Unconfirmed("beta", Ranks.of(1)));
  }

  @Test
  void refusalIsReportedInTheReplyAndToSubscribers() {
    mesh.spawn(owned());
    FakeSubscriber subscriber = mesh.hub();
    subscriber.subscribesTo(FARM);
    alpha.refusesToStop("it is reloading");

    assertThatThrownBy(() -> mesh.stop(FARM)).hasMessageContaining("host alpha has not confirmed");

    MeshState stopped = mesh.state(FARM);
    assertThat(stopped.byRank().values()).containsExactly(Status.FAILED, Status.STOPPED);
    assertThat(stopped.unconfirmed()).containsExactly(ALPHA_UNCONFIRMED);
    assertThat(subscriber.awaits(Kind.FAILED).cause().message())
        .contains("has not confirmed its shutdown", "it is reloading");
  }

  @Test
  void lossOfTheOwnerShutsNoHostDown() {
    mesh.spawn(owned().ownedBy(mesh.owner(), 200));

    await("the stop of the mesh").until(() -> mesh.state(FARM).left().isEmpty());
    mesh.stop(FARM);
    mesh.undeployControllers();

    assertThat(shutdowns()).containsExactly(0, 0);
  }

  @Test
  void shutdownOfTheNodeThatRunsItsControllerForOthersShutsNoHostDown() {
    mesh.spawn(owned().ownedBy(mesh.owner()));

    mesh.undeployControllers();

    assertThat(mesh.registered(FARM)).isEmpty();
    assertThat(shutdowns()).containsExactly(0, 0);
  }

  @Test
  void failoverShutsNoHostDownAndKeepsTheOwnership() {
    Vertx first = mesh.guestNode();
    MeshRecord record =
        TestCluster.await(
                MeshSpawnService.spawn(first, owned().spec(), mesh.settings(), Optional.empty()))
            .record();
    ControllerRecord stored =
        TestCluster.await(mesh.registry().controllers().get(FARM)).orElseThrow();

    mesh.kill(first);
    mesh.failOver(mesh.vertx(), record, stored);
    mesh.awaitAddresses(FARM, 1);

    assertThat(mesh.statuses(FARM)).containsExactly(Status.RUNNING, Status.RUNNING);
    assertThat(shutdowns()).containsExactly(0, 0);
    mesh.stop(FARM);
    assertThat(shutdowns()).containsExactly(1, 1);
  }

  @Test
  void onlyAHostMeshCanOwnHosts() {
    assertThatThrownBy(() -> Order.procs("pool").put("owned", true).spec())
        .hasMessageContaining("'owned' would have no effect: only for hosts");
  }
}
