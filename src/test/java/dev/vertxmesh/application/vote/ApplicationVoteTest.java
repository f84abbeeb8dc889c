package dev.vertxmesh.application.vote;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.runtime.quorum.Rosters;
import dev.vertxmesh.runtime.storage.StoreVerticle;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Application hosts on real Hazelcast members. */
@Tag("slow")
class ApplicationVoteTest {

  private static final Settings SETTINGS = Settings.of(SettingsLayer.commandLine(Map.of()));

  private static QuorumFence join(Vertx vertx, String name) {
    QuorumFence fence = new QuorumFence(Ticker.system());
    await(
        new Votes(SETTINGS, Optional.of(() -> Future.succeededFuture(Set.of("a", "b"))), fence)
            .join(vertx, name, () -> false));
    await(
        vertx.deployVerticle(StoreVerticle.inMemory(vertx, SETTINGS, name, NodeQuorum.of(vertx))));
    return fence;
  }

  private static Duration deadlineOf(Vertx vertx) {
    return Rosters.voting(NodeQuorum.of(vertx)).lease(List::of).deadline();
  }

  @Test
  void votesWhileAllEventLoopsAreBlockedAndUntilHazelcastShutsDown() {
    try (TestCluster cluster = TestCluster.of(2)) {
      QuorumFence first = join(cluster.node(0), "a");
      assertThat(first.tenure()).isEmpty();
      QuorumFence second = join(cluster.node(1), "b");
      Awaitility.await().until(() -> first.tenure().isPresent() && second.tenure().isPresent());

      CompletableFuture<Void> released = new CompletableFuture<>();
      try {
        cluster
            .nodes()
            .forEach(
                vertx ->
                    ((VertxInternal) vertx)
                        .nettyEventLoopGroup()
                        .forEach(loop -> loop.execute(released::join)));
        Duration later = deadlineOf(cluster.node(1)).plusSeconds(2);
        Awaitility.await().until(() -> deadlineOf(cluster.node(1)).compareTo(later) > 0);
      } finally {
        released.complete(null);
      }

      await(NodeQuorum.of(cluster.node(0)).leave());
      assertThat(first.tenure()).isEmpty();
      String left = Registry.of(cluster.node(0)).membership().localNode();
      Awaitility.await().until(() -> NodeQuorum.of(cluster.node(1)).fencedFor(left).isPresent());
      assertThat(second.tenure()).isPresent();

      cluster.close(cluster.node(1));
      Awaitility.await().until(() -> second.tenure().isEmpty());
    }
  }
}
