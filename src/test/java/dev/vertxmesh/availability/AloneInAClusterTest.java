package dev.vertxmesh.availability;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.node.TestCluster;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two members of one cluster, each with an arbiter that only it can see. */
@Tag("slow")
class AloneInAClusterTest {

  private final AtomicInteger starts = new AtomicInteger();

  private final class Counted extends VerticleBase {
    @Override
    public Future<?> start() {
      return Future.succeededFuture(starts.incrementAndGet());
    }
  }

  @Test
  void laterCallForANameFails() {
    try (TestCluster cluster = TestCluster.of(2)) {
      List<Mesh> meshes =
          cluster.nodes().stream()
              .map(node -> Mesh.create(node, new MeshOptions().arbiter(Arbiter.alone())))
              .toList();
      await(await(meshes.get(0).singleton("billing", Counted::new)).running());

      assertThatThrownBy(() -> await(meshes.get(1).singleton("billing", Counted::new)))
          .hasMessageContainingAll("'billing' would run twice", "Arbiter.alone()", "SqlArbiter");
      await(await(meshes.get(1).singleton("reports", Counted::new)).running());
      assertThat(starts).hasValue(2);

      var together = meshes.stream().map(mesh -> mesh.singleton("mail", Counted::new)).toList();
      await(Future.join(together).otherwiseEmpty());
      assertThat(together).filteredOn(Future::succeeded).hasSize(1);
    }
  }
}
