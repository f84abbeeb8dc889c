package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.service.artifact.Jars;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** What the checks do with a real replica whose traffic they cannot read. */
final class ReplicaChecksIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @AutoClose private final LocalCluster cluster = new LocalCluster();
  private final int port = FreePorts.one();

  /** Answers one byte with its pid. */
  static final class Server {
    private Server() {}

    public static void main(String[] arguments) throws IOException {
      byte[] pid = Long.toString(ProcessHandle.current().pid()).getBytes(StandardCharsets.UTF_8);
      int port = Integer.parseInt(System.getenv("PORT"));
      try (ServerSocket server = new ServerSocket(port, 0, InetAddress.getLoopbackAddress())) {
        while (true) {
          try (Socket client = server.accept()) {
            if (client.getInputStream().read() >= 0) {
              client.getOutputStream().write(pid);
            }
          }
        }
      }
    }
  }

  @Test
  void anUpdateWarnsThatItIsNotMeasured() throws IOException {
    cluster.useSharedHost();
    Path jar = deploy("--min-healthy=3s");

    MeshProcess update = cluster.launch("deploy", jar.toString(), "--env=VERSION=2");
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(10))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> !pid().isEmpty() && !update.handle().isAlive());

    assertThat(update.exitCode()).as(update::remarks).isZero();
    assertThat(update.remarks())
        .contains("the new version was not measured", "its server or protocol cannot be read");
    assertThat(cluster.mesh(0, "describe", "opaque")).contains("not measured");
  }

  @Test
  void aFrozenReplicaIsKilledAtTheHangTimeoutOfItsService() throws Exception {
    cluster.up("alpha", "mesh.hang-timeout=1h");
    deploy("--hang-timeout=3s");
    String frozen = pid();

    assertThat(new ProcessBuilder("sh", "-c", "kill -STOP " + frozen).start().waitFor()).isZero();

    await().atMost(TIMEOUT).until(() -> ProcessHandle.of(Long.parseLong(frozen)).isEmpty());
    await()
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> !pid().isEmpty());
    assertThat(cluster.mesh(0, "events", "opaque", "--full")).contains("the 3000 ms allowed");
  }

  private Path deploy(String option) throws IOException {
    Path jar =
        Jars.write(
            cluster.folder().resolve("opaque.jar"),
            Jars.manifest("Main-Class: " + Server.class.getName()),
            Jars.entry(Server.class));
    cluster.mesh(0, "deploy", jar.toString(), "--env=PORT=" + port, option);
    return jar;
  }

  private String pid() throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      socket.getOutputStream().write(0);
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
