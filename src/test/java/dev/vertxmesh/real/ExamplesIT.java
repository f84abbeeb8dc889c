package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.SharedCluster.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Answer;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.model.Ranks;
import examples.GuestProc;
import examples.Slices;
import examples.SpawnAndAsk;
import examples.SubscribeAndOwn;
import io.vertx.core.Vertx;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ExamplesIT {

  @Test
  @DisplayName("the documented examples run on a real cluster")
  void readme() {
    Vertx vertx = CLUSTER.client().vertx();
    ActorMesh scores = await(SpawnAndAsk.spawn(vertx));
    assertThat(await(SpawnAndAsk.ask(scores)).ranksOf(Answer::succeeded))
        .isEqualTo(Ranks.range(0, 4));
    await(SubscribeAndOwn.subscribe(scores));
    assertThat(await(Slices.castToOneHost(vertx)).accepted()).isEqualTo(Ranks.range(0, 2));
    await(scores.stop("seen"));

    ProcMesh workers = await(CLUSTER.mesh(vertx).findProcs("pool"));
    ActorMesh owned = await(SubscribeAndOwn.own(workers));
    assertThat(owned.ranks()).isEqualTo(4);

    guest(vertx);
    await(workers.stop("seen"));
  }

  private static void guest(Vertx vertx) {
    await(GuestProc.open(CLUSTER.client().vertx()));
    Mesh mesh = CLUSTER.mesh(vertx);
    ActorMesh visitors = await(GuestProc.visit(mesh));
    assertThat(await(SpawnAndAsk.ask(visitors)).get(0).succeeded()).isTrue();
  }
}
