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
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** How controllers give a mesh more or fewer ranks, among agents that do as the test says. */
@Timeout(180)
@Tag("slow")
class ResizerTest {

  @RegisterExtension final ControllerTestSupport mesh = new ControllerTestSupport();

  private Future<MeshState> scale(String name, int size) {
    return scale(name, new JsonObject().put("size", size));
  }

  private Future<MeshState> scale(String name, JsonObject request) {
    return new EventBusClient(mesh.vertx())
        .ask(
            Addresses.controller(name),
            Action.SCALE,
            request.put("mesh", name),
            MeshState.class,
            Duration.ofMinutes(1));
  }

  @Test
  @DisplayName("3, then 12, then 3, then 4: each rank keeps its number, new lives have new numbers")
  void upAndDown() {
    FakeProc proc = mesh.procMesh("workers", "hosts=1,procs=1", mesh.host("alpha")).get(0);
    mesh.spawn(Order.actors("scores", "workers").each("actors=3"));
    FakeSubscriber hub = mesh.hub();
    hub.subscribesTo("scores");

    MeshState twelve = TestCluster.await(scale("scores", 12));
    assertThat(twelve.extent()).hasToString("hosts=1,procs=1,actors=12");
    assertThat(mesh.statuses("scores")).hasSize(12).containsOnly(Status.RUNNING);
    SpawnActors more = proc.spawns().get(1);
    assertThat(more.ranks()).isEqualTo(Ranks.range(3, 12));
    assertThat(TestCluster.await(mesh.registry().meshes().get("scores")).orElseThrow().perMember())
        .isEqualTo(12);

    assertThat(TestCluster.await(scale("scores", 3)).byRank().values())
        .hasSize(3)
        .containsOnly(Status.RUNNING);
    assertThat(proc.stops().get(0).ranks()).isEqualTo(Ranks.range(3, 12));
    // News of ranks that are gone is no fault of their agent.
    proc.says("scores", Ranks.range(3, 12), Status.STOPPED);
    TestCluster.await(scale("scores", 4));
    assertThat(proc.spawns().get(2).incarnation()).isGreaterThan(more.incarnation());
    hub.awaits(event -> event.kind() == Kind.RESIZED && event.ranks().size() == 4);
    assertThat(hub.failures(Kind.RESIZED))
        .extracting(MeshEvent::ranks)
        .extracting(Ranks::size)
        .containsExactly(12, 3, 4);
  }

  @Test
  @DisplayName("new ranks that do not start are taken back")
  void takenBack() {
    FakeProc proc = mesh.procMesh("workers", "hosts=1,procs=1", mesh.host("alpha")).get(0);
    mesh.spawn(Order.actors("scores", "workers").each("actors=3"));
    proc.refusesSpawns(ErrorCode.FAILED, "no memory");

    Throwable refused = TestCluster.await(scale("scores", 5).transform(ResizerTest::cause));

    assertThat(refused).hasMessageContaining("no memory");
    assertThat(mesh.state("scores").extent()).hasToString("hosts=1,procs=1,actors=3");
    assertThat(mesh.statuses("scores")).hasSize(3).containsOnly(Status.RUNNING);
  }

  private static Future<Throwable> cause(io.vertx.core.AsyncResult<?> done) {
    return Future.succeededFuture(done.cause());
  }

  @Test
  @DisplayName("actors get the further procs of the mesh below, and say so if there are none")
  void moreProcs() {
    FakeHost alpha = mesh.host("alpha");
    mesh.procMesh("workers", "hosts=1,procs=2", alpha);
    mesh.spawn(Order.actors("scores", "workers").each("actors=2"));

    assertThat(TestCluster.await(scale("scores", 3).transform(ResizerTest::cause)))
        .hasMessageContainingAll("1 more procs", "'workers' has 2", "scale that first");
    assertThat(TestCluster.await(scale("scores", 1)).agents()).hasSize(1);
    JsonObject two = new JsonObject().put("size", 2);
    assertThat(
            TestCluster.await(
                scale("scores", two.copy().put("dimension", "rows")).transform(ResizerTest::cause)))
        .hasMessageContaining("no dimension 'rows'");
    MeshState both = TestCluster.await(scale("scores", two.put("dimension", "procs")));
    assertThat(both.agents())
        .extracting(MeshState.Place::ranks)
        .containsExactly(Ranks.parse("0-1"), Ranks.parse("2-3"));
  }
}
