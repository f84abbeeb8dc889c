package dev.vertxmesh.cli;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.node.HostNode;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Starts a host on the state and the voter list that commit c8a465ea wrote for these commands.
 * Never regenerate those files.
 *
 * <pre>
 * mesh deploy shop-1.1.jar --replicas 2 --instances 2 --env REGION=eu --memory 128m \
 *   --min-healthy 1s --conf '{"address":"shop.greet","greeting":"größer"}'
 * mesh deploy shop-1.2.jar --env REGION=us
 * mesh spawn procs pool --persistent --restart on-failure
 * mesh roll pool --jar shop-1.1.jar
 * mesh spawn actors scores com.acme.Shop --on pool --actors 3 --persistent --restart on-failure \
 *   --conf '{"address":"scores.greet","greeting":"hello"}'
 * mesh stop scores/2
 * mesh spawn procs gone --persistent
 * mesh stop gone
 * </pre>
 *
 * <p>The verticle answers at its address with its version, its greeting and {@code $REGION}.
 */
final class StoredStateIT {

  private static final Path GOLDEN = Path.of("src/test/resources/golden/state-c8a465ea");
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @AutoClose private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();

  private HostNode host;

  @BeforeEach
  void startHost() throws IOException {
    Path directory = folder.resolve("host");
    try (Stream<Path> files = Files.walk(GOLDEN)) {
      for (Path file : files.toList()) {
        Files.copy(file, directory.resolve(GOLDEN.relativize(file)));
      }
    }
    Files.move(
        directory.resolve("state/golden"), directory.resolve("state").resolve(cluster.name()));
    Path voters = directory.resolve("voters/alpha/voters.json");
    Files.writeString(
        voters, Files.readString(voters).replace("HOST_DIRECTORY", directory.toString()));
    Map<String, String> settings =
        Map.of(
            "mesh.cluster.name",
            cluster.name(),
            "mesh.host.name",
            "alpha",
            "mesh.host.directory",
            directory.toString(),
            "mesh.admin.enabled",
            "false");
    host = await(HostNode.start(Settings.of(SettingsLayer.commandLine(settings)), List.of()));
  }

  @AfterEach
  void stopHost() {
    await(host.stop("the test is over"));
  }

  @Test
  void serviceAndActorMeshResumeAndCanBeChanged() {
    awaitAnswer("shop.greet", "v2 größer us");
    awaitAnswer("scores.greet", "v1 hello null");
    awaitDescription("scores", "2 of 3 actors running, 1 stopped");
    awaitDescription("shop", "(?s)2 \\w+ running.*instances +2.*memory +128m");
    cluster.mesh(4, "describe", "gone");

    cluster.mesh(0, "roll", "shop", "--back");
    awaitAnswer("shop.greet", "v1 größer eu");

    cluster.mesh(0, "stop", "shop");
    assertThat(cluster.mesh(0, "procs", "--names").lines())
        .singleElement()
        .asString()
        .startsWith("pool.");
  }

  private void awaitAnswer(String address, String answer) {
    Awaitility.await(address)
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(
            () ->
                assertThat(await(host.vertx().eventBus().request(address, "")).body())
                    .isEqualTo(answer));
  }

  private void awaitDescription(String mesh, String pattern) {
    Awaitility.await(mesh)
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> assertThat(cluster.mesh(0, "describe", mesh)).containsPattern(pattern));
  }
}
