package dev.vertxmesh.arbiter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.vertxmesh.FreePorts;
import io.vertx.mysqlclient.MySQLConnectOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;

/** A MariaDB server from Debian's package, with its own directory and loopback port. */
final class MariaDb implements AutoCloseable {

  private static final String SERVER = "/usr/sbin/mariadbd";
  private static final String HOST = "127.0.0.1";

  private final Path directory;
  private final int port = FreePorts.one();
  private final String password = UUID.randomUUID().toString();
  private final Process server;
  private final Thread atExit;

  /** Starts a server, and waits until it accepts connections. Skips the test if there is none. */
  MariaDb(Path directory) throws IOException {
    assumeTrue(Files.isExecutable(Path.of(SERVER)), "needs " + SERVER);
    this.directory = directory;
    String data = "--datadir=" + directory.resolve("data");
    String smallLog = "--innodb-log-file-size=8M";
    run(
        "mariadb-install-db",
        "--no-defaults",
        data,
        smallLog,
        "--skip-test-db",
        "--skip-name-resolve");
    Path init =
        Files.writeString(
            directory.resolve("init.sql"),
            """
            CREATE DATABASE shop;
            GRANT ALL ON *.* TO admin IDENTIFIED BY '%1$s' WITH GRANT OPTION;
            GRANT ALL ON shop.* TO shop IDENTIFIED BY '%1$s';
            """
                .formatted(password));
    server =
        builder(
                SERVER,
                "--no-defaults",
                data,
                smallLog,
                "--user=" + System.getProperty("user.name"),
                "--bind-address=" + HOST,
                "--port=" + port,
                "--socket=socket",
                "--skip-name-resolve",
                "--innodb-flush-log-at-trx-commit=0",
                "--init-file=" + init)
            .redirectOutput(directory.resolve("log").toFile())
            .start();
    atExit = new Thread(server::destroyForcibly);
    Runtime.getRuntime().addShutdownHook(atExit);
    await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(200))
        .failFast("MariaDB has exited: see " + directory, () -> !server.isAlive())
        .ignoreException(IllegalStateException.class)
        .until(() -> sql("SELECT 1").equals("1"));
  }

  /** New options for the owner of the database. */
  MySQLConnectOptions options() {
    return new MySQLConnectOptions()
        .setHost(HOST)
        .setPort(port)
        .setDatabase("shop")
        .setUser("shop")
        .setPassword(password);
  }

  /** Runs statements as the administrator, and returns a line for each row. Blocks. */
  String sql(String statements) {
    return run(
        "mariadb",
        "--no-defaults",
        "-BN",
        "-h" + HOST,
        "-P" + port,
        "-uadmin",
        "-p" + password,
        "-e",
        statements,
        "shop");
  }

  private String run(String... command) {
    try {
      Process process = builder(command).start();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      if (process.onExit().join().exitValue() != 0) {
        throw new IllegalStateException(command[0] + " failed: " + output);
      }
      return output.strip();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private ProcessBuilder builder(String... command) {
    return new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true);
  }

  @Override
  public void close() {
    server.destroyForcibly().onExit().join();
    Runtime.getRuntime().removeShutdownHook(atExit);
  }
}
