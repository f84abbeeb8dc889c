package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.real.RealCluster;
import dev.vertxmesh.runtime.process.Jdks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("full")
final class ReplicaArchiveIT {

  private static final String JAR = "target/it-standalone/applications/jetty/target/jetty-fat.jar";

  @ParameterizedTest
  @CsvSource({"17, 0", "25, 1m"})
  @DisplayName("a restarted replica uses its class archive, and the agent still observes it")
  void restart(int java, String detachedTimeout) throws IOException {
    try (LocalCluster cluster = new LocalCluster()) {
      cluster.up(
          "alpha",
          "mesh.host.archive-idle=100ms",
          "mesh.host.java=" + Jdks.java(java),
          "mesh.host.detached-timeout=" + detachedTimeout);
      int port = FreePorts.one();
      // The options of the build name an archive, which would take precedence.
      cluster.mesh(
          0,
          "deploy",
          JAR,
          "--name=shop",
          "--start-timeout=100s",
          "--env=JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1",
          "--jvm-option=-Dserver.port=" + port,
          "--jvm-option=--add-opens=java.base/java.util=ALL-UNNAMED",
          "--jvm-option=-Xlog:class+load:file=" + cluster.folder().resolve("loaded-%p"));
      await()
          .atMost(RealCluster.GENEROUS)
          .until(cluster::logs, log -> log.contains("class archive"));
      assertThat(cluster.logs()).contains("now start from the class archive");

      long first = pid(port);
      ProcessHandle.of(first).orElseThrow().destroyForcibly();
      long second =
          await()
              .atMost(RealCluster.GENEROUS)
              .ignoreException(NumberFormatException.class)
              .until(() -> pid(port), pid -> pid != first);

      assertThat(Files.readString(cluster.folder().resolve("loaded-" + second)))
          .contains("shop.Main source: shared", ".HttpServlet source: file:");
      assertThat(Path.of("/proc/" + second + "/fd/1")).isEmptyFile();
      await()
          .atMost(RealCluster.GENEROUS)
          .untilAsserted(
              () -> {
                assertThat(HttpLoad.once(port, "/throw")).startsWith("500");
                assertThat(cluster.mesh(0, "describe", "shop")).contains("thrown by a route");
              });
      assertThat(cluster.logs()).doesNotContain("the control socket is not open");
    }
  }

  private static long pid(int port) {
    return Long.parseLong(HttpLoad.once(port, "/").replace("200 1 ", ""));
  }
}
