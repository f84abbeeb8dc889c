package dev.vertxmesh.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** How controllers give actors another version, among agents that do as the test says. */
@Timeout(180)
@Tag("slow")
class RollerTest {

  private static final String TYPE = "com.acme.Next";

  @RegisterExtension final ControllerTestSupport mesh = new ControllerTestSupport();

  private FakeHost host;
  private FakeProc proc;
  private FakeSubscriber hub;

  @BeforeEach
  void spawn() {
    host = mesh.host("alpha");
    proc = mesh.procMesh("workers", "hosts=1,procs=1", host).get(0);
    mesh.spawn(Order.actors("scores", "workers").each("actors=4"));
    hub = mesh.hub();
    hub.subscribesTo("scores");
  }

  private Future<MeshState> roll(JsonObject change) {
    return roll("scores", change);
  }

  private Future<MeshState> roll(String name, JsonObject change) {
    return new EventBusClient(mesh.vertx())
        .ask(
            Addresses.controller(name),
            Action.ROLL,
            change.put("mesh", name),
            MeshState.class,
            Duration.ofMinutes(1));
  }

  private static Throwable failure(Future<?> future) {
    return TestCluster.await(
        future.transform(done -> Future.succeededFuture(done.cause())).map(cause -> cause));
  }

  private List<SpawnActors> later() {
    return proc.spawns().subList(1, proc.spawns().size());
  }

  @Test
  @DisplayName("so many at a time as the order says, each by the new order, without a policy")
  void allMove() {
    MeshState state = TestCluster.await(roll(new JsonObject().put("type", TYPE).put("at-most", 3)));

    assertThat(state.roll()).isEmpty();
    assertThat(later()).extracting(SpawnActors::type).containsOnly(TYPE);
    assertThat(later())
        .extracting(SpawnActors::ranks)
        .containsExactly(Ranks.parse("0-2"), Ranks.of(3));
    hub.awaits(event -> event.kind() == Kind.MOVED && event.ranks().equals(Ranks.of(3)));
    assertThat(hub.failures())
        .extracting(MeshEvent::kind)
        .filteredOn(kind -> kind != Kind.STOPPED)
        .containsExactly(Kind.MOVING, Kind.MOVED, Kind.MOVING, Kind.MOVED);
  }

  @Test
  @DisplayName("one does not start: it is back, the next never left, and back returns the first")
  void halfway() {
    proc.startsNothing();
    Future<MeshState> rolled = roll(new JsonObject().put("type", TYPE));
    ControllerTestSupport.await("the first").until(() -> later().size() == 1);
    proc.startsRanks();
    proc.refusesType(TYPE, "no model");
    proc.says("scores", Ranks.of(0), Status.RUNNING);
    assertThat(failure(rolled))
        .hasMessageContainingAll("half rolled: rank 0 has com.acme.Next", "ranks 1-3", "no model");
    assertThat(mesh.statuses("scores")).containsOnly(Status.RUNNING);
    assertThat(mesh.state("scores").roll().orElseThrow().left()).isEqualTo(Ranks.parse("1-3"));
    assertThat(hub.failures())
        .filteredOn(MeshEvent::isFailure)
        .as("the proc lives on: asks to its ranks are not to fail")
        .extracting(event -> event.subject().kind())
        .containsOnly(MeshEvent.Subject.Kind.ACTOR);

    assertThat(TestCluster.await(roll(new JsonObject().put("back", true))).roll()).isEmpty();

    SpawnActors last = later().get(later().size() - 1);
    assertThat(last.ranks()).isEqualTo(Ranks.of(0));
    assertThat(last.type()).isNotEqualTo(TYPE);
  }

  @Test
  @DisplayName(
      "a proc that crashes while an older host replaces it fails the update, and is restarted")
  void crash() {
    mesh.spawn(Order.procs("crew").put("restart", "on-failure"));
    Future<MeshState> rolled = roll("crew", new JsonObject().put("jvm-options", "big"));
    ControllerTestSupport.await("the order").until(() -> host.spawns().size() == 2);
    assertThat(mesh.state("crew").roll().orElseThrow().message())
        .isEqualTo("rolling: 0 of 1 ranks have JVM options big; updating rank 0");

    host.sawExit("crew", 0, mesh.worker(0).name(), 137);
    host.failsReplacement("it ended while its successor started");

    assertThat(failure(rolled)).hasMessageContaining("ended while its successor started");
    ControllerTestSupport.await("its next life").until(() -> host.spawns().size() == 3);
    assertThat(host.spawns().get(1).jvmOptions()).isEqualTo("big");
    assertThat(host.spawns().get(2).jvmOptions()).isEmpty();
  }

  @Test
  @DisplayName("what a roll cannot do is refused, and changes nothing")
  void refused() {
    assertThat(failure(roll(new JsonObject().put("back", true))))
        .hasMessageContaining("nothing to go back to");
    assertThat(failure(roll(new JsonObject().put("jvm-options", "big"))))
        .hasMessageContaining("roll 'workers'")
        .extracting(ErrorCode::of)
        .hasToString("Optional[BAD_REQUEST]");
    mesh.spawn(Order.hosts("machines"));
    assertThat(failure(roll("machines", new JsonObject())))
        .hasMessageContaining("did not start its ranks");
    assertThat(later()).isEmpty();
  }
}
