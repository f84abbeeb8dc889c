package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static dev.vertxmesh.real.SharedCluster.HOSTS;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static dev.vertxmesh.real.SharedCluster.PROCS;
import static dev.vertxmesh.real.SharedCluster.VERTX;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Answer;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.real.RealActors.Gated;
import dev.vertxmesh.real.RealActors.Obedient;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("Graceful stops of ranks and procs, including blocked and frozen ones")
class DrainIT {

  private static final Duration LONG = RealCluster.GENEROUS.multipliedBy(10);

  @Test
  @DisplayName(
      "stopping ranks answer pending asks and refuse new ones, while the others keep running")
  void ranksAnswerFirst() {
    RequestBarrier gate = RequestBarrier.at(VERTX, "test.answers");
    ActorMesh actors =
        await(
            PROCS.spawn(
                ActorSpec.of("slow", Gated.class)
                    .config(new JsonObject().put(RealActors.ANSWER_GATE, gate.address()))));
    Future<ValueMesh<Answer>> pending = actors.ask("gated", LONG);
    gate.awaitWaiting(2);
    ActorMesh stopping = actors.at("hosts", 1);
    Future<MeshState> stop = stopping.stop("scaled down", LONG);
    awaitStatus(actors, 1, Status.STOPPING);

    ValueMesh<Answer> refused = await(stopping.ask("who"));
    assertThat(refused.get(0).problem()).isEqualTo("rank 1 of slow is stopping");
    assertThat(await(actors.cast("silent")).accepted()).isEqualTo(Ranks.of(0));
    assertThat(pending.isComplete()).isFalse();
    gate.open();

    assertThat(await(pending).values()).allMatch(Answer::succeeded);
    MeshState after = await(stop);
    assertThat(after.byRank().values()).containsExactly(Status.RUNNING, Status.STOPPED);
    assertThat(after.forced()).isEqualTo(Ranks.none());

    Future<ValueMesh<Answer>> last = actors.at("hosts", 0).ask("gated", LONG);
    gate.awaitWaiting(1);
    Future<MeshState> whole = actors.stop("enough", LONG);
    awaitStatus(actors, 0, Status.STOPPING);
    gate.open();
    assertThat(await(last).get(0).succeeded()).isTrue();
    assertThat(await(whole).left()).isEqualTo(Ranks.none());
  }

  private static void awaitStatus(ActorMesh actors, int rank, Status status) {
    eventually(() -> assertThat(await(actors.states()).get(rank)).isEqualTo(status));
  }

  @Test
  @DisplayName("a blocked actor fails its stop, and a frozen proc is stopped by force")
  void forced() {
    ProcMesh procs = await(HOSTS.spawn(ProcSpec.named("stuck-procs")));
    ActorMesh actors =
        await(procs.spawn(ActorSpec.of("stuck", Obedient.class).perProc(Extent.of("actors", 2))));
    await(actors.at("hosts", 0).at("actors", 0).cast("block"));
    assertThatThrownBy(() -> await(actors.stop("enough", Duration.ofSeconds(3))))
        .hasMessageContainingAll("has not completed", "may still run");
    MeshState ofActors = await(actors.state());
    assertThat(ofActors.left()).isEqualTo(Ranks.none());
    assertThat(ofActors.forced().contains(0)).isTrue();
    assertThat(ofActors.forced().intersects(Ranks.range(2, 4))).isFalse();

    ProcessList.signal("STOP", ProcessList.of(MESH, "stuck-procs").get(1).pid());
    MeshState ofProcs = await(procs.stop("enough", RealCluster.GENEROUS.dividedBy(2)));
    assertThat(ofProcs.left()).isEqualTo(Ranks.none());
    assertThat(ofProcs.forced().contains(1)).isTrue();
  }
}
