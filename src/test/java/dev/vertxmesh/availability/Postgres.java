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
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** A PostgreSQL server from Debian's package, with its own directory and loopback port. */
public final class Postgres implements AutoCloseable {

  private static final File VERSIONS = new File("/usr/lib/postgresql");
  private static final String PGBOUNCER = "/usr/sbin/pgbouncer";
  private static final String HOST = "127.0.0.1";

  /** The name of the database, of its user, and of the package's system account. */
  private static final String NAME = "postgres";

  /** PostgreSQL refuses to run as root. */
  private static final boolean ROOT = System.getProperty("user.name").equals("root");

  private final Path programs;
  private final Path directory;
  private final int port = FreePorts.one();
  private final String password;
  private final List<Pooler> poolers = new CopyOnWriteArrayList<>();
  private final Thread atExit = new Thread(this::destroy);
  private boolean durable;

  private Postgres(Path programs, String password) throws IOException {
    this.programs = programs;
    this.password = password;
    // The system account may be unable to enter the temporary directory of the build.
    this.directory = Files.createTempDirectory(Path.of("/tmp"), "vertx-mesh-postgres");
    handOver(directory);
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
      Postgres server = new Postgres(programs.orElseThrow(), UUID.randomUUID().toString());
      server.write("password", server.password);
      server.run(
          "initdb", "-U", NAME, "--pwfile=password", "--auth=password", "-EUTF8", "--no-sync");
      server.launch();
      return server;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Starts an asynchronous streaming replica of this server. */
  public Postgres startReplica() throws IOException {
    Postgres replica = new Postgres(programs, password);
    replica.run(
        "pg_basebackup", "-h", HOST, "-p" + port, "-U", NAME, "-Ddata", "-RN", "--checkpoint=fast");
    replica.launch();
    return replica;
  }

  /** Starts the server, also after a crash. */
  public void launch() {
    run(
        "pg_ctl",
        "start",
        "--wait",
        "--log=log",
        "-o",
        (durable ? "" : "-F ") + "-k '' -h " + HOST);
  }

  private Path write(String name, String content) throws IOException {
    return handOver(Files.writeString(directory.resolve(name), content));
  }

  private static Path handOver(Path path) throws IOException {
    return ROOT
        ? Files.setOwner(
            path, path.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(NAME))
        : path;
  }

  /** Stops the server at once, without a checkpoint and without waiting for a replica. */
  public void crash() {
    run("pg_ctl", "stop", "--wait", "--mode=immediate");
  }

  /** Crashes the server, and starts it again. */
  public void restart() {
    crash();
    launch();
  }

  /** Restarts the server with {@code fsync}, which tests do without. */
  public Postgres withFsync() {
    durable = true;
    restart();
    return this;
  }

  /** Makes this replica receive no more writes. */
  public void stopReplication() {
    sql("ALTER SYSTEM SET primary_conninfo = ''");
    sql("SELECT pg_reload_conf()");
  }

  /** Makes this replica a primary, with the writes that it has received. */
  public void promote() {
    run("pg_ctl", "promote", "--wait");
  }

  /** Restarts the server with TLS, and returns its self-signed certificate. */
  public Path enableTls() {
    String request =
        "req -x509 -newkey rsa:2048 -nodes -keyout data/server.key -out data/server.crt"
            + " -subj /CN=database -addext subjectAltName=IP:"
            + HOST;
    run("/usr/bin/openssl", request.split(" ", -1));
    sql("ALTER SYSTEM SET ssl = on");
    restart();
    return directory.resolve("data/server.crt");
  }

  /**
   * Starts a PgBouncer in front of this server. Skips the test if there is none.
   *
   * @param settings the lines of {@code pgbouncer.ini} that differ from the defaults
   */
  public Pooler startPooler(String... settings) throws IOException {
    assumeTrue(Files.isExecutable(Path.of(PGBOUNCER)), "needs " + PGBOUNCER);
    int listening = FreePorts.one();
    write("users", "\"%s\" \"%s\"".formatted(NAME, password));
    write(
        "pgbouncer.ini",
        """
        [databases]
        %s = host=%s port=%s
        [pgbouncer]
        listen_addr = %2$s
        listen_port = %4$s
        unix_socket_dir =
        auth_file = users
        %5$s
        """
            .formatted(NAME, HOST, port, listening, String.join("\n", settings)));
    Path log = directory.resolve("pgbouncer-" + listening + ".log");
    Pooler pooler =
        new Pooler(
            builder(PGBOUNCER, "pgbouncer.ini").redirectOutput(log.toFile()).start(), listening);
    poolers.add(pooler);
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> Files.readString(log).contains("process up"));
    return pooler;
  }

  /** A running PgBouncer. */
  public record Pooler(Process process, int port) implements AutoCloseable {
    @Override
    public void close() {
      process.destroyForcibly().onExit().join();
    }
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
    return sql(NAME, statements);
  }

  /** As {@link #sql(String)}, in another database. */
  public String sql(String database, String statements) {
    return run("psql", "-XqAt", "-h", HOST, "-U", NAME, "-c", statements, database).strip();
  }

  /** What the server has logged. */
  public String log() {
    return run("/bin/cat", "log");
  }

  /** Creates a database from a {@code pg_dump} of the usual one. */
  public void copyTo(String database) {
    run("pg_dump", "-h", HOST, "-U", NAME, "--file=dump.sql");
    sql("CREATE DATABASE " + database);
    run("psql", "-Xq", "-h", HOST, "-U", NAME, "--file=dump.sql", database);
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

  private ProcessBuilder builder(String program, String... arguments) {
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
    return builder;
  }

  private String run(String program, String... arguments) {
    ProcessBuilder builder = builder(program, arguments);
    try {
      Process process = builder.start();
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (process.onExit().join().exitValue() != 0) {
        throw new IllegalStateException(builder.command() + " failed: " + output);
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
    poolers.forEach(Pooler::close);
    if (Files.exists(directory.resolve("data/postmaster.pid"))) {
      crash();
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
