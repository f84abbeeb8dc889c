package dev.vertxmesh.real;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.real.RealActors.Obedient;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("600 asks to a frozen proc are all answered, once and in order, when it resumes")
class FrozenProcIT {

  private static final int ASKS = 600;

  @Test
  void asksSurviveABriefFreeze() {
    freeze(SharedCluster.MESH, Duration.ofSeconds(2), 1);
  }

  @Test
  @Tag("endurance")
  void asksSurviveAFreezeOfFifteenSeconds() {
    try (RealCluster cluster = RealCluster.start(1, "mesh.hang-timeout", "60s")) {
      freeze(cluster.mesh(cluster.client().vertx()), Duration.ofSeconds(15), 4);
    }
  }

  private static void freeze(Mesh mesh, Duration time, int rounds) {
    ProcMesh procs = await(mesh.spawn(1, ProcSpec.named("thawing")));
    ActorMesh actors = await(procs.spawn(ActorSpec.of("thawed", Obedient.class)));
    long pid = ProcessList.of(mesh, "thawing").get(0).pid();
    for (int round = 0; round < rounds; round++) {
      int before = await(count(actors));
      List<Future<Integer>> asks = new ArrayList<>();
      ProcessList.signal("STOP", pid);
      try {
        while (asks.size() < ASKS) {
          asks.add(count(actors));
          LockSupport.parkNanos(time.toNanos() / ASKS);
        }
      } finally {
        ProcessList.signal("CONT", pid);
      }
      assertThat(await(Future.all(asks)).<Integer>list())
          .isEqualTo(IntStream.rangeClosed(before + 1, before + ASKS).boxed().toList());
    }
    await(procs.stop("the test is over"));
  }

  private static Future<Integer> count(ActorMesh actors) {
    return actors
        .ask(0, "count", JsonObject.class, Duration.ofSeconds(50))
        .map(reply -> reply.getInteger("heard"));
  }
}
