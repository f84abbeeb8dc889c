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
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** A server of MySQL or MariaDB, with its own directory and loopback port. */
public final class MySql implements AutoCloseable {

  private static final Path PROGRAMS =
      Path.of(
          System.getenv()
              .getOrDefault(
                  "MYSQL_HOME", System.getProperty("user.home") + "/.cache/vertx-mesh-mysql"),
          "bin");
  private static final String HOST = "127.0.0.1";

  private final Path directory;
  private final String client;
  private final int port = FreePorts.one();
  private final String password = UUID.randomUUID().toString();
  private final Process server;
  private final Thread atExit;

  /** Starts MySQL, whose binary log has its defaults. Skips the test if it is not installed. */
  public static MySql start(Path directory, String... more) throws IOException {
    String server = PROGRAMS.resolve("mysqld").toString();
    List<String> settings =
        List.of(
            "--innodb-redo-log-capacity=8M",
            "--innodb-flush-method=nosync",
            "--performance-schema=OFF",
            "--loose-mysqlx=OFF");
    return new MySql(
        directory,
        List.of(server, "--no-defaults", "--initialize-insecure"),
        server,
        PROGRAMS.resolve("mysql").toString(),
        settings,
        more);
  }

  /** Starts MariaDB from Debian's package. Skips the test if it is not installed. */
  public static MySql startMariaDb(Path directory, String... more) throws IOException {
    return new MySql(
        directory,
        List.of("mariadb-install-db", "--no-defaults", "--skip-test-db"),
        "/usr/sbin/mariadbd",
        "mariadb",
        List.of("--innodb-log-file-size=8M"),
        more);
  }

  private MySql(
      Path directory,
      List<String> installer,
      String program,
      String client,
      List<String> settings,
      String... more)
      throws IOException {
    assumeTrue(Files.isExecutable(Path.of(program)), "needs " + program);
    this.directory = directory;
    this.client = client;
    List<String> common = new ArrayList<>(settings);
    common.addAll(List.of("--datadir=" + directory.resolve("data"), "--skip-name-resolve"));
    run(builder(installer, common));
    common.addAll(List.of(more));
    Path init =
        Files.writeString(
            directory.resolve("init.sql"),
            """
            CREATE DATABASE shop;
            CREATE USER admin IDENTIFIED BY '%1$s', shop IDENTIFIED BY '%1$s';
            GRANT ALL ON *.* TO admin WITH GRANT OPTION;
            GRANT ALL ON shop.* TO shop;
            """
                .formatted(password));
    List<String> command =
        List.of(
            program,
            "--no-defaults",
            "--user=" + System.getProperty("user.name"),
            "--bind-address=" + HOST,
            "--port=" + port,
            "--socket=socket",
            "--innodb-flush-log-at-trx-commit=0",
            "--sync-binlog=0",
            "--init-file=" + init);
    server = builder(command, common).redirectOutput(directory.resolve("log").toFile()).start();
    atExit = new Thread(server::destroyForcibly);
    Runtime.getRuntime().addShutdownHook(atExit);
    await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(200))
        .failFast("the server has exited: see " + directory, () -> !server.isAlive())
        .ignoreException(IllegalStateException.class)
        .until(() -> sql("SELECT 1").equals("1"));
  }

  /** New options for the owner of the database. */
  public MySQLConnectOptions options() {
    return new MySQLConnectOptions()
        .setHost(HOST)
        .setPort(port)
        .setDatabase("shop")
        .setUser("shop")
        .setPassword(password);
  }

  /** Runs statements as the administrator, and returns a line for each row. Blocks. */
  public String sql(String statements) {
    ProcessBuilder builder =
        builder(
            List.of(client, "--no-defaults", "-BN", "-h" + HOST, "-P" + port, "-uadmin"),
            List.of("--default-character-set=utf8mb4", "-e", statements, "shop"));
    // MySQL's client prints a warning about a password among its arguments.
    builder.environment().put("MYSQL_PWD", password);
    return run(builder);
  }

  private static String run(ProcessBuilder builder) {
    try {
      Process process = builder.start();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      if (process.onExit().join().exitValue() != 0) {
        throw new IllegalStateException(builder.command() + " failed: " + output);
      }
      return output.strip();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private ProcessBuilder builder(List<String> command, List<String> arguments) {
    ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(command));
    builder.command().addAll(arguments);
    return builder.directory(directory.toFile()).redirectErrorStream(true);
  }

  @Override
  public void close() {
    server.destroyForcibly().onExit().join();
    Runtime.getRuntime().removeShutdownHook(atExit);
  }
}
