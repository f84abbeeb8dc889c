package dev.vertxmesh.availability;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.cluster.Cluster;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A singleton does not split the maps and locks of the application's own Hazelcast. */
@Tag("slow")
@Tag("full")
class OwnMapsTest {

  private static final Duration QUORUM_TIMEOUT = Duration.ofSeconds(5);

  /** The other voter. It exits with the JVM of the test, which closes its input. */
  public static final class OtherVoter {

    public static void main(String[] arguments) throws IOException {
      int first = Integer.parseInt(arguments[1]);
      vote(OwnVertx.join(OwnVertx.config(arguments[0], first + 1, first)));
      System.in.readAllBytes();
      Runtime.getRuntime().halt(0);
    }
  }

  private static void vote(Vertx vertx) {
    await(
        Mesh.create(vertx, new MeshOptions().quorumTimeout(QUORUM_TIMEOUT))
            .singleton("billing", () -> new VerticleBase() {}));
  }

  @Test
  void silentVoterStaysAMemberBeyondTheQuorumTimeout(@TempDir Path folder) throws Exception {
    String name = "own-" + UUID.randomUUID();
    int port = FreePorts.firstOf(2);
    Vertx vertx = OwnVertx.join(OwnVertx.config(name, port, port));
    Cluster cluster = Registry.hazelcast(vertx).getCluster();
    Process other =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                OtherVoter.class.getName(),
                name,
                String.valueOf(port))
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("voter.log").toFile())
            .start();
    try {
      vote(vertx);
      Awaitility.await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> NodeQuorum.of(vertx).voters().size() == 2);

      Process freeze = new ProcessBuilder("kill", "-STOP", String.valueOf(other.pid())).start();
      assertThat(freeze.waitFor()).isZero();

      Awaitility.await()
          .during(QUORUM_TIMEOUT.multipliedBy(3))
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> assertThat(cluster.getMembers()).hasSize(2));
    } finally {
      other.destroyForcibly().onExit().join();
      await(vertx.close());
    }
  }
}
