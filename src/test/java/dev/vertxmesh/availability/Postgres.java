package dev.vertxmesh.availability;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.vertxmesh.FreePorts;
import io.vertx.pgclient.PgConnectOptions;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** A PostgreSQL server from Debian's package, with its own directory and loopback port. */
public final class Postgres implements AutoCloseable {

  private static final File VERSIONS = new File("/usr/lib/postgresql");
  private static final String HOST = "127.0.0.1";

  /** The name of the database, of its user, and of the package's system account. */
  private static final String NAME = "postgres";

  /** PostgreSQL refuses to run as root. */
  private static final boolean ROOT = System.getProperty("user.name").equals("root");

  private final Path programs;
  private final Path directory;
  private final int port = FreePorts.one();
  private final String password = UUID.randomUUID().toString();
  private final Thread atExit = new Thread(this::destroy);

  private Postgres(Path programs) throws IOException {
    this.programs = programs;
    // The system account may be unable to enter the temporary directory of the build.
    this.directory = Files.createTempDirectory(Path.of("/tmp"), "vertx-mesh-postgres");
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  /** Starts a server, and waits until it accepts connections. Skips the test if there is none. */
  public static Postgres start() {
    Optional<Path> programs =
        Stream.ofNullable(VERSIONS.listFiles())
            .flatMap(Stream::of)
            .map(version -> version.toPath().resolve("bin"))
            .filter(bin -> Files.isExecutable(bin.resolve("initdb")))
            .max(Comparator.naturalOrder());
    assumeTrue(programs.isPresent(), "needs a PostgreSQL server in " + VERSIONS);
    try {
      Postgres server = new Postgres(programs.orElseThrow());
      server.launch();
      return server;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private void launch() throws IOException {
    Path passwordFile = Files.writeString(directory.resolve("password"), password);
    if (ROOT) {
      for (Path path : List.of(directory, passwordFile)) {
        Files.setOwner(
            path, path.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(NAME));
      }
    }
    run("initdb", "-U", NAME, "--pwfile=password", "--auth=password", "-EUTF8", "--no-sync");
    run("pg_ctl", "start", "--wait", "--log=log", "-o", "-F -k '' -h " + HOST);
  }

  /** New options for a client of this server. */
  public PgConnectOptions options() {
    return new PgConnectOptions()
        .setHost(HOST)
        .setPort(port)
        .setDatabase(NAME)
        .setUser(NAME)
        .setPassword(password);
  }

  /** Runs statements on a connection of their own, and returns a line for each row. Blocks. */
  public String sql(String statements) {
    return run("psql", "-XqAt", "-h", HOST, "-U", NAME, "-c", statements).strip();
  }

  /** The state of each client's connection, such as "idle" or "idle in transaction". */
  public List<String> connections() {
    return selectFromClients("state");
  }

  /** Terminates the connections of all clients, and returns their number. */
  public int killConnections() {
    return selectFromClients("pg_terminate_backend(pid)").size();
  }

  private List<String> selectFromClients(String column) {
    String clients = "backend_type = 'client backend' AND application_name <> 'psql'";
    return sql("SELECT " + column + " FROM pg_stat_activity WHERE " + clients).lines().toList();
  }

  private String run(String program, String... arguments) {
    List<String> command = new ArrayList<>();
    if (ROOT) {
      command.addAll(List.of("setpriv", "--reuid", NAME, "--regid", NAME, "--clear-groups"));
    }
    command.add(programs.resolve(program).toString());
    command.addAll(List.of(arguments));
    ProcessBuilder builder =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true);
    builder.environment().keySet().retainAll(List.of("PATH"));
    builder.environment().put("PGDATA", "data");
    builder.environment().put("PGPORT", String.valueOf(port));
    builder.environment().put("PGPASSWORD", password);
    try {
      Process process = builder.start();
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (process.onExit().join().exitValue() != 0) {
        throw new IllegalStateException(command + " failed: " + output);
      }
      return output;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Stops the server, and deletes its files. */
  @Override
  public void close() {
    if (Runtime.getRuntime().removeShutdownHook(atExit)) {
      destroy();
    }
  }

  private void destroy() {
    if (Files.exists(directory.resolve("data/postmaster.pid"))) {
      run("pg_ctl", "stop", "--wait", "--mode=immediate");
    }
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
