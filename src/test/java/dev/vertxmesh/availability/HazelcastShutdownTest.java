package dev.vertxmesh.availability;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.core.HazelcastInstance;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hazelcast shuts down before Vert.x, as when a framework closes its beans in that order. */
@Tag("slow")
class HazelcastShutdownTest {

  private final List<String> ledger = new CopyOnWriteArrayList<>();
  private volatile Vertx holder;

  /** Only its first instance is slow to stop. */
  private final class Billing extends VerticleBase {
    private final Vertx node;

    Billing(Vertx node) {
      this.node = node;
    }

    @Override
    public Future<?> start() {
      holder = node;
      ledger.add("started");
      return Future.succeededFuture();
    }

    @Override
    public Future<?> stop() {
      return vertx.timer(ledger.size() == 1 ? 5_000 : 1).onSuccess(due -> ledger.add("stopped"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void successorStartsOnceTheSingletonHasStopped(boolean withArbiter) {
    Arbiter arbiter = Arbiter.alone();
    try (TestCluster cluster = TestCluster.of(2)) {
      for (Vertx node : cluster.nodes()) {
        MeshOptions options = new MeshOptions().application("shop");
        Mesh mesh = Mesh.create(node, withArbiter ? options.arbiter(arbiter) : options);
        await(await(mesh.singleton("billing", () -> new Billing(node))).running());
      }
      HazelcastInstance member = Registry.hazelcast(holder);

      member.shutdown();

      Awaitility.await().atMost(Duration.ofSeconds(15)).until(() -> ledger.size() >= 3);
      assertThat(ledger).containsExactly("started", "stopped", "started");
    }
  }
}
