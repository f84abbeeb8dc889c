package dev.vertxmesh.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(180)
@DisplayName("the node of a controller crashes at a bad moment")
@Tag("slow")
class LostControllerTest {

  private static final String TYPE = "com.acme.Next";

  @RegisterExtension final ControllerTestSupport mesh = new ControllerTestSupport();

  private Vertx first;
  private FakeProc proc;

  @BeforeEach
  void begin() {
    first = mesh.guestHost();
    proc = mesh.procMesh("workers", "hosts=1,procs=1", mesh.host("alpha")).get(0);
  }

  private Future<?> spawn(String name) {
    Order order = Order.actors(name, "workers").each("actors=3").put("restart", "on-failure");
    return MeshSpawnService.spawn(first, order.spec(), mesh.settings(), Optional.empty());
  }

  private MeshRecord record() {
    return TestCluster.await(mesh.registry().meshes().get("scores")).orElseThrow();
  }

  private ControllerRecord left() {
    return TestCluster.await(mesh.registry().controllers().get("scores")).orElseThrow();
  }

  private void awaitSaved(Predicate<SavedMesh> wanted) {
    ControllerTestSupport.await("what a successor needs")
        .until(() -> wanted.test(SavedMesh.of(left())));
  }

  private void goOn(Vertx node, Vertx successor) {
    goOn(node, successor, left());
  }

  private void goOn(Vertx node, Vertx successor, ControllerRecord left) {
    mesh.kill(node);
    mesh.failOver(successor, record(), left);
  }

  @Test
  @DisplayName(
      "across three controller crashes, a JSON subscriber receives each termination once and in"
          + " order")
  void successorsCrash() {
    TestCluster.await(spawn("scores"));
    FakeSubscriber subscriber = mesh.plain();
    subscriber.subscribesTo("scores");
    Vertx node = first;
    for (int round = 0; round < 3; round++) {
      String fault = "fault " + round;
      proc.fails("scores", round, fault);
      subscriber.awaits(event -> event.cause().message().equals(fault));
      Vertx successor = round < 2 ? mesh.guestHost() : mesh.vertx();
      goOn(node, successor);
      node = successor;
    }
    proc.fails("scores", 0, "the last");
    subscriber.awaits(event -> event.cause().message().equals("the last"));

    assertThat(subscriber.failures(Kind.FAILED))
        .extracting(event -> event.cause().message())
        .containsExactly("fault 0", "fault 1", "fault 2", "the last");
  }

  @Test
  void restartThatHasNotReachedItsProcIsNoFailure() {
    TestCluster.await(spawn("scores"));
    FakeSubscriber subscriber = mesh.plain();
    subscriber.subscribesTo("scores");
    proc.goesMute();
    proc.fails("scores", 0, "the only fault");
    subscriber.awaits(Kind.FAILED);
    awaitSaved(
        saved ->
            saved.state().plan().assignments().slots().anyMatch(one -> one.starting().isPresent()));
    ControllerRecord planned = left();

    mesh.kill(first);
    proc.speaks();
    mesh.failOver(mesh.vertx(), record(), planned);

    subscriber.awaits(Kind.RESTARTED);
    assertThat(subscriber.failures(Kind.FAILED))
        .extracting(event -> event.cause().message())
        .containsExactly("the only fault");
  }

  @Test
  @DisplayName(
      "if the controller is lost during a spawn, its successor stops the mesh and frees the name")
  void spawning() {
    proc.startsNothing();
    Future<?> spawned = spawn("scores");
    ControllerTestSupport.await("the order").until(() -> !proc.spawns().isEmpty());
    proc.startsRanks();

    goOn(first, mesh.vertx());

    ControllerTestSupport.await("the end").until(() -> mesh.registered("scores").equals("ended"));
    assertThat(proc.stops()).isNotEmpty();
    assertThat(spawned.succeeded()).isFalse();
    mesh.awaitAddresses("scores", 1);
    mesh.spawn(Order.actors("scores", "workers"));
    assertThat(mesh.registered("scores")).isEqualTo("running");
  }

  @Test
  @DisplayName("if the controller is lost during a stop, its successor stops the remaining ranks")
  void stopping() {
    TestCluster.await(spawn("scores"));
    proc.stopsNothing();
    Future<MeshState> stopped = mesh.stopping("scores", Duration.ofMinutes(1));
    awaitSaved(saved -> saved.state().plan().desired().terminating());
    proc.behaves();

    goOn(first, mesh.vertx());

    ControllerTestSupport.await("the end").until(() -> mesh.registered("scores").equals("ended"));
    assertThat(proc.stops()).extracting(stop -> stop.ranks()).contains(Ranks.range(0, 3));
    assertThat(stopped.succeeded()).isFalse();
  }

  @Test
  @DisplayName(
      "if the controller is lost just after a restart, the rank runs and is reported as restarted")
  void restarting() {
    TestCluster.await(spawn("scores"));
    FakeSubscriber hub = mesh.hub();
    hub.subscribesTo("scores");
    proc.fails("scores", 0, "the first fault");
    hub.awaits(Kind.RESTARTED);
    proc.fails("scores", 0, "the second fault");
    awaitSaved(
        saved ->
            saved
                .state()
                .plan()
                .assignments()
                .slots()
                .anyMatch(slot -> slot.isPending() && slot.failures() == 2));
    ControllerRecord early = left();
    ControllerTestSupport.await("its third life").until(() -> proc.spawns().size() == 3);

    mesh.kill(first);
    // The first controller may have announced the return too, if it had the time.
    int announced = hub.failures(Kind.RESTARTED).size();
    mesh.failOver(mesh.vertx(), record(), early);

    ControllerTestSupport.await("its return")
        .until(() -> hub.failures(Kind.RESTARTED).size() > announced);
    assertThat(hub.failures(Kind.RESTARTED))
        .as("at most once by each controller")
        .hasSizeBetween(2, 3);
    assertThat(mesh.state("scores").restarts().orElseThrow().pending()).isEqualTo(Ranks.none());
    assertThat(mesh.statuses("scores")).containsOnly(Status.RUNNING);
  }

  @Test
  @DisplayName(
      "if the controller is lost during a rolling update, its successor completes it and starts"
          + " nothing twice")
  void rolling() {
    TestCluster.await(spawn("scores"));
    FakeSubscriber hub = mesh.hub();
    hub.subscribesTo("scores");
    proc.startsNothing();
    mesh.caller()
        .ask(
            Addresses.controller("scores"),
            Action.ROLL,
            new JsonObject().put("mesh", "scores").put("type", TYPE),
            MeshState.class,
            Duration.ofMinutes(1));
    ControllerTestSupport.await("the order").until(() -> proc.spawns().size() == 2);
    awaitSaved(
        saved ->
            saved
                .state()
                .plan()
                .assignments()
                .slots()
                .anyMatch(slot -> slot.current().isStarting()));

    goOn(first, mesh.vertx());

    proc.startsRanks();
    proc.says("scores", Ranks.of(0), Status.RUNNING);
    MeshEvent moved = hub.awaits(Kind.MOVED);
    assertThat(moved.ranks()).isEqualTo(Ranks.of(0));
    ControllerTestSupport.await("the update").until(() -> mesh.state("scores").roll().isEmpty());
    assertThat(proc.spawns())
        .extracting(SpawnActors::type)
        .containsExactly("com.example.Scorer", TYPE, TYPE, TYPE);
  }
}
