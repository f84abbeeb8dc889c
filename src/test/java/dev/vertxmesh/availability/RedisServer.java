package dev.vertxmesh.availability;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.vertxmesh.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A Redis server from Debian's package, on a loopback port. */
final class RedisServer implements AutoCloseable {

  private static final Path PROGRAM = Path.of("/usr/bin/redis-server");

  private final int port = FreePorts.one();
  private final Process process;

  /** Starts a server, and waits until it accepts connections. Skips the test if there is none. */
  RedisServer(Path directory, String... options) throws IOException {
    assumeTrue(Files.isExecutable(PROGRAM), "Redis is not installed");
    List<String> command =
        new ArrayList<>(
            List.of(PROGRAM.toString(), "--bind", Echo.HOST, "--port", "" + port, "--save", ""));
    command.addAll(List.of(options));
    Path log = directory.resolve("redis.log");
    process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectOutput(log.toFile())
            .start();
    await()
        .until(
            () ->
                process.isAlive() && Files.readString(log).contains("Ready to accept connections"));
  }

  /** Starts the only node of a cluster, which has no slots yet. */
  static RedisServer clustered(Path directory) throws IOException {
    return new RedisServer(
        directory,
        "--cluster-enabled",
        "yes",
        "--cluster-announce-ip",
        Echo.HOST,
        "--cluster-port",
        "" + FreePorts.one());
  }

  String url() {
    return "redis://" + Echo.HOST + ":" + port;
  }

  @Override
  public void close() {
    process.destroy();
    process.onExit().join();
  }
}
