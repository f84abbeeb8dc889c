package dev.vertxmesh.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import com.hazelcast.map.IMap;
import com.hazelcast.map.MapInterceptor;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class HostAgentClusterTest {

  private static final Duration LIMIT = Duration.ofSeconds(40);

  @TempDir Path home;

  @Test
  @DisplayName("A host configured only by JSON is registered in the cluster until it shuts down")
  void isKnown() {
    try (TestCluster cluster = TestCluster.of(2)) {
      Vertx here = cluster.node(0);
      Vertx there = cluster.node(1);
      DeploymentOptions options =
          new DeploymentOptions()
              .setConfig(
                  new JsonObject()
                      .put("mesh.host.name", "alpha")
                      .put("mesh.host.directory", home.toString()));

      String deployment =
          TestCluster.await(here.deployVerticle(new HostAgent(Settings.defaults(), 0), options));

      HostState state =
          TestCluster.await(
              new EventBusClient(there)
                  .ask(
                      Addresses.host("alpha"),
                      Action.DESCRIBE_HOST,
                      Map.of(),
                      HostState.class,
                      Duration.ofSeconds(30)));
      assertThat(state.node()).isEqualTo(Registry.of(here).membership().localNode());
      assertThat(TestCluster.await(Registry.of(there).hosts().list()))
          .extracting(HostRecord::name)
          .containsExactly("alpha");
      assertThatIllegalStateException()
          .isThrownBy(
              () ->
                  TestCluster.await(
                      there.deployVerticle(new HostAgent(Settings.defaults(), 0), options)))
          .withMessageContaining("taken");

      TestCluster.await(here.undeploy(deployment));
      assertThat(TestCluster.await(Registry.of(there).hosts().list())).isEmpty();
    }
  }

  @Test
  @DisplayName("A host restores its lost record when a member leaves, even if reads are slow")
  void restoresItsRecord() {
    try (TestCluster cluster = TestCluster.of(2)) {
      Vertx here = cluster.node(0);
      JsonObject config =
          new JsonObject()
              .put("mesh.host.name", "alpha")
              .put("mesh.host.directory", home.toString())
              .put("mesh.registry.reconcile-interval", "1h");
      TestCluster.await(
          here.deployVerticle(
              new HostAgent(Settings.defaults(), 0), new DeploymentOptions().setConfig(config)));
      TestCluster.await(Registry.of(here).hosts().listen());
      IMap<String, Object> hosts = cluster.stranger(true).getMap("mesh.hosts");
      await().atMost(LIMIT).until(() -> !Registry.of(here).hosts().cached().isEmpty());

      // Like the loss of a partition, this sends no event that would update the node's cache.
      hosts.clear();
      hosts.addInterceptor(new SlowReads());
      cluster.close(cluster.node(1));

      await().atMost(LIMIT).until(() -> hosts.containsKey("alpha"));
    }
  }

  /** Delays reads, as Hazelcast does while it assigns lost partitions again. */
  private static final class SlowReads implements MapInterceptor {
    private static final long serialVersionUID = 1;

    @Override
    public Object interceptGet(Object value) {
      long end = System.nanoTime() + Duration.ofSeconds(2).toNanos();
      while (end - System.nanoTime() > 0) {
        LockSupport.parkNanos(end - System.nanoTime());
      }
      return value;
    }

    @Override
    public void afterGet(Object value) {}

    @Override
    public Object interceptPut(Object old, Object value) {
      return value;
    }

    @Override
    public void afterPut(Object value) {}

    @Override
    public Object interceptRemove(Object value) {
      return value;
    }

    @Override
    public void afterRemove(Object value) {}
  }
}
