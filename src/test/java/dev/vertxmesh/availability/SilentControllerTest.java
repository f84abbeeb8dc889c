package dev.vertxmesh.availability;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Asks while the controller of their mesh does not answer, as during its failover. */
@Tag("full")
class SilentControllerTest {

  private static final class Billing extends VerticleBase {
    private final int jvm;

    Billing(int jvm) {
      this.jvm = jvm;
    }

    @Override
    public Future<?> start() {
      return vertx
          .eventBus()
          .localConsumer(MeshContext.of(context).inbox(), ask -> ask.reply(jvm))
          .completion();
    }
  }

  @Test
  void askFindsAMovedRankInTheReplicaOfItsJvm() {
    CompletableFuture<Void> released = new CompletableFuture<>();
    try (TestCluster cluster = TestCluster.of(2)) {
      List<Mesh> jvms = cluster.nodes().stream().map(Mesh::create).toList();
      await(await(jvms.get(0).spread("billing", 2, () -> new Billing(0))).running());
      ActorMesh billing = await(jvms.get(1).spread("billing", 2, () -> new Billing(1)));
      assertThat(await(billing.ask(0, "where?"))).isEqualTo(0);
      // The first rank moves to the new JVM. Its sender has no route until it asks again.
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> hasMoved(cluster.node(1)));

      ((VertxInternal) cluster.node(0))
          .nettyEventLoopGroup()
          .forEach(loop -> loop.execute(released::join));
      try {
        assertThat(await(billing.ask(0, "where?"))).isEqualTo(1);
      } finally {
        released.complete(null);
      }
    }
  }

  private static boolean hasMoved(Vertx node) {
    Registry registry = Registry.of(node);
    return await(registry.controllers().replicated("billing")).stream()
        .map(record -> SavedMesh.of(record).state().plan().assignments())
        .anyMatch(
            stored ->
                stored
                    .slots()
                    .anyMatch(
                        slot ->
                            slot.isSteady()
                                && slot.current()
                                    .member()
                                    .node()
                                    .equals(registry.membership().localNode())));
  }
}
