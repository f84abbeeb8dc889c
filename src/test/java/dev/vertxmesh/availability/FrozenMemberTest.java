package dev.vertxmesh.availability;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastInstance;
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.availability.WithoutClusterTest.Counter;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verticles of one JVM do not wait for the cluster, which learns of them in the background. */
@Tag("slow")
@Tag("demotion")
class FrozenMemberTest {

  /** The other member. It exits with the JVM of the test, which closes its input. */
  public static final class OtherMember {

    public static void main(String[] arguments) throws IOException {
      int first = Integer.parseInt(arguments[1]);
      OwnVertx.join(config(arguments[0], first + 1, first));
      System.in.readAllBytes();
      Runtime.getRuntime().halt(0);
    }
  }

  /** Registers a clustered consumer, and does not wait for the cluster. */
  private static final class Prices extends VerticleBase {

    @Override
    public Future<?> start() {
      vertx.eventBus().consumer("prices", message -> message.reply(42));
      return Future.succeededFuture();
    }
  }

  private static Config config(String cluster, int port, int first) {
    return OwnVertx.config(cluster, port, first)
        .setProperty("hazelcast.max.no.heartbeat.seconds", "600");
  }

  @Test
  void verticlesStartAndAnswerWhileTheOwnerOfAllDataIsFrozen(@TempDir Path folder)
      throws Exception {
    String cluster = "frozen-" + UUID.randomUUID();
    int port = FreePorts.firstOf(2);
    Vertx vertx = OwnVertx.join(config(cluster, port, port));
    HazelcastInstance member = Registry.hazelcast(vertx);
    Process other =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                OtherMember.class.getName(),
                cluster,
                String.valueOf(port))
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("member.log").toFile())
            .start();
    try {
      Awaitility.await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> member.getMap("__vertx.nodeInfo").size() == 2);
      member.getCluster().demoteLocalDataMember();
      signal("-STOP", other);
      Future<Void> clusterAnswers = vertx.eventBus().consumer("probe", message -> {}).completion();

      await(vertx.deployVerticle(new Prices()));
      Mesh mesh = Mesh.create(vertx);
      await(mesh.deployVerticle(Prices::new));
      ActorMesh orders = await(mesh.supervise("orders", Counter::new));
      Promise<MeshEvent> failure = Promise.promise();
      await(orders.onFailure(failure::tryComplete));
      assertThat(await(await(mesh.findActors("orders")).ask(0, "count"))).isEqualTo(1);
      await(Future.future(mesh.readiness()));
      ActorMesh prices = await(mesh.findActors("Prices"));
      assertThatThrownBy(() -> await(orders.ask(0, "boom"))).hasMessageContaining("boom");
      await(failure.future());
      assertThat(clusterAnswers.isComplete()).as("the cluster has answered").isFalse();

      signal("-CONT", other);
      Awaitility.await()
          .untilAsserted(
              () -> assertThat(meshes(vertx)).containsOnlyKeys(orders.name(), prices.name()));
      assertThat(await(orders.ask(0, "count"))).isEqualTo(1);
    } finally {
      signal("-CONT", other);
      try {
        await(vertx.close());
      } finally {
        other.destroyForcibly();
      }
    }
  }

  @Test
  void recordsAreCopiedRestoredAndRemoved() {
    List<Vertx> nodes = OwnVertx.cluster(2);
    Vertx observer = nodes.get(0);
    try {
      Mesh mesh =
          Mesh.create(
              nodes.get(1), new MeshOptions().set("mesh.registry.reconcile-interval", "200ms"));
      await(mesh.deployVerticle(Prices::new));
      String orders = await(mesh.supervise("orders", Counter::new)).name();
      Awaitility.await().until(() -> meshes(observer).size() == 2);

      meshes(observer).clear();

      Awaitility.await().until(() -> meshes(observer).size() == 2);
      Awaitility.await()
          .ignoreExceptions()
          .until(() -> await(await(Mesh.create(observer).findActors(orders)).state()) != null);
      assertThat(await(await(Mesh.create(observer).findActors("orders")).ask(0, "count")))
          .isEqualTo(1);

      await(nodes.get(1).close());

      Awaitility.await()
          .untilAsserted(
              () -> {
                assertThat(meshes(observer)).isEmpty();
                assertThat(await(Mesh.create(observer).procList())).isEmpty();
              });
    } finally {
      nodes.forEach(node -> await(node.close()));
    }
  }

  private static Map<String, Object> meshes(Vertx vertx) {
    return Registry.hazelcast(vertx).getMap("mesh.meshes");
  }

  private static void signal(String signal, Process process) throws Exception {
    new ProcessBuilder("kill", signal, String.valueOf(process.pid())).start().waitFor();
  }
}
