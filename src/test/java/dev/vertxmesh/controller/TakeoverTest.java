package dev.vertxmesh.controller;

import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.config.Config;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.Majority;
import dev.vertxmesh.registry.Majority.Voter;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.Completable;
import io.vertx.core.Vertx;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(60)
@DisplayName("controller failover")
@Tag("slow")
class TakeoverTest {

  @RegisterExtension final ControllerTestSupport mesh = new ControllerTestSupport();

  private Vertx first;
  private Voter voter;
  private FakeProc proc;
  private FakeSubscriber subscriber;

  /** The controller runs on a node that is to end, and another host can take over. */
  @BeforeEach
  void spawn() {
    first = mesh.guestHost();
    proc = mesh.procMesh("workers", "hosts=1,procs=1", mesh.host("alpha")).get(0);
    TestCluster.await(mesh.vertx().deployVerticle(new MeshSpawnService(mesh.settings(), "alpha")));
    Membership cluster = mesh.registry().membership();
    voter = new Voter("alpha", cluster.localNode(), cluster.localAddress(), Instant.now());
    TestCluster.await(Majority.of(mesh.vertx()).join(voter));
    Order order = Order.actors("scores", "workers").each("actors=3").put("restart", "on-failure");
    TestCluster.await(
        MeshSpawnService.spawn(first, order.spec(), mesh.settings(), Optional.empty()));
    subscriber = mesh.hub();
    subscriber.subscribesTo("scores");
  }

  @AfterEach
  void leave() {
    TestCluster.await(Majority.of(mesh.vertx()).leave(voter));
  }

  private MeshRecord record() {
    return TestCluster.await(mesh.registry().meshes().get("scores")).orElseThrow();
  }

  @Test
  @DisplayName("a graceful node shutdown hands the controller over without any event")
  void handedOver() {
    MeshRecord before = record();
    // On a busy machine the first controller repeats its request.
    int sent = proc.spawns().size();
    TestCluster.await(first.close());
    String here = ControllerTestSupport.nodeOf(mesh.vertx());
    ControllerTestSupport.await("the successor").until(() -> record().node().equals(here));
    ControllerTestSupport.await("its address")
        .ignoreExceptions()
        .until(() -> mesh.statuses("scores").size() == 3);
    assertThat(record().epoch()).isEqualTo(before.epoch());
    assertThat(mesh.statuses("scores"))
        .containsExactly(Status.RUNNING, Status.RUNNING, Status.RUNNING);
    assertThat(proc.spawns()).as("nothing is started anew").hasSize(sent);
    proc.fails("scores", 1, "a new fault");
    MeshEvent told = subscriber.awaits(Kind.FAILED);
    assertThat(told.ranks()).isEqualTo(Ranks.of(1));
    subscriber.awaits(Kind.RESTARTED);
    assertThat(subscriber.failures())
        .filteredOn(event -> !event.isMeshWide())
        .extracting(MeshEvent::kind)
        .containsExactly(Kind.FAILED, Kind.RESTARTING, Kind.RESTARTED);
  }

  @Test
  @DisplayName("a successor retries if registering its address fails")
  void notFoundAtFirst() {
    mesh.setting("mesh.registry.reconcile-interval", "200ms");
    mesh.undeployControllers();
    MeshRecord before = record();
    mesh.kill(first);
    mesh.awaitAddresses("scores", 0);
    String address = Addresses.controller("scores");
    Vertx successor = mesh.guestNode(config -> refusing(address, config));
    ControllerRecord left =
        TestCluster.await(mesh.registry().controllers().get("scores")).orElseThrow();

    mesh.failOver(successor, before, left);

    ControllerTestSupport.await("an answer")
        .ignoreExceptions()
        .until(() -> mesh.statuses("scores").size() == 3);
    mesh.stop("scores");
  }

  /** By which a node cannot register {@code refused} the first time. */
  private static ClusterManager refusing(String refused, Config config) {
    AtomicBoolean first = new AtomicBoolean(true);
    return new HazelcastClusterManager(config) {
      @Override
      public void addRegistration(
          String address, RegistrationInfo registration, Completable<Void> done) {
        if (address.equals(refused) && first.getAndSet(false)) {
          done.fail("no answer within 30 s");
        } else {
          super.addRegistration(address, registration, done);
        }
      }
    };
  }
}
