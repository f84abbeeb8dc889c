package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.arbiter.Arbiter.Session;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnectOptions;
import io.vertx.sqlclient.SqlConnection;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What {@link SqlArbiter} and {@link JdbcArbiter} must do on every database. */
abstract class SqlContract extends ServerContract {

  static final String PASSWORD = "open-sesame";

  /** New options for a user who may create tables. */
  abstract SqlConnectOptions options();

  abstract String scheme();

  /** The arbiter under test, which logs in as the options say. */
  abstract Arbiter arbiter(SqlConnectOptions options, Duration deadline);

  abstract void sql(String statements);

  /** Creates a user with {@link #PASSWORD}, who may connect but not create tables. */
  abstract void createUser(String name);

  /** Applies at least to new connections. */
  abstract void setReadOnly(boolean readOnly);

  @Override
  final int serverPort() {
    return options().getPort();
  }

  @Override
  final Arbiter arbiter(int port, Duration deadline) {
    return arbiter(options().setPort(port), deadline);
  }

  final Session connect(SqlConnectOptions options) {
    return open(arbiter(options, PATIENT));
  }

  @Override
  final void deleteRecord() {
    sql("DELETE FROM vertx_mesh_arbiter");
  }

  @Override
  final Runnable backUp() {
    sql("CREATE TABLE saved AS SELECT * FROM vertx_mesh_arbiter");
    return () ->
        sql("DELETE FROM vertx_mesh_arbiter; INSERT INTO vertx_mesh_arbiter SELECT * FROM saved");
  }

  final void dropTable() {
    sql("DROP TABLE IF EXISTS vertx_mesh_arbiter");
  }

  @Test
  void racingJvmsCreateTheTable() {
    List<Session> jvms = Stream.generate(this::open).limit(5).toList();
    for (int round = 0; round < 5; round++) {
      dropTable();
      race(jvms, Optional.empty());
    }
  }

  @Test
  void thePrintedStatementsAreAllThatARestrictedUserNeeds() {
    dropTable();
    createUser("clerk");
    Session session = connect(options().setUser("clerk").setPassword(PASSWORD));
    String message =
        assertMisconfigured(session.read()).hasMessageNotContaining(PASSWORD).actual().getMessage();
    sql(message.substring(message.indexOf("CREATE TABLE")));
    assertThat(replace(session, create(session, "[1]"), "[2]")).isPresent();
  }

  @Test
  void aMissingPrivilegeFailsTheFirstWrite() {
    open().read().await();
    createUser("intern");
    sql("GRANT SELECT, INSERT ON vertx_mesh_arbiter TO intern");
    Session session = connect(options().setUser("intern").setPassword(PASSWORD));
    assertMisconfigured(session.compareAndSet(Optional.empty(), "{}"))
        .hasMessageContaining("GRANT SELECT, INSERT, UPDATE");
    assertThat(session.read().await()).isEmpty();
  }

  @Test
  void wrongCredentialsAreNamedWithoutRetries() {
    assertMisconfigured(connect(options().setPassword(PASSWORD).setReconnectAttempts(1_000)).read())
        .hasMessageContainingAll("password", arbiter().toString())
        .hasMessageNotContaining(PASSWORD);
    assertMisconfigured(connect(options().setDatabase("typo")).read()).hasMessageContaining("typo");
  }

  @Test
  void aNameThatDoesNotFitIsRefused() {
    assertMisconfigured(open(arbiter(), "é".repeat(513)).read()).hasMessageContaining("1024 bytes");
  }

  @Test
  void aTableWithOtherColumnsIsNamed() {
    dropTable();
    sql("CREATE TABLE vertx_mesh_arbiter (id INT)");
    try {
      assertMisconfigured(open().read()).hasMessageContaining("Replace the table with: CREATE");
    } finally {
      dropTable();
    }
  }

  @Test
  void aReadOnlyServerIsAnOutageOfWrites() {
    String version = create(open(), "[1]");
    Session session = open();
    setReadOnly(true);
    try {
      assertThat(session.read().await()).isPresent();
      assertOutage(session.compareAndSet(Optional.of(version), "[2]"))
          .hasMessageContaining("read-only");
    } finally {
      setReadOnly(false);
    }
    assertThat(replace(session, version, "[2]")).isPresent();
  }

  @Test
  void theServerEndsAWriteThatWaitsForALockAndTheConnectionStays() {
    Vertx vertx = Vertx.vertx();
    try (FaultyLink link = new FaultyLink("127.0.0.1", serverPort())) {
      Session session = open(arbiter(link.port(), PATIENT));
      String version = create(session, "[1]");
      link.setDown(true);
      Pool pool = Pool.pool(vertx, options(), new PoolOptions());
      SqlConnection person = pool.getConnection().await();
      person.query("BEGIN; SELECT version FROM vertx_mesh_arbiter FOR UPDATE").execute().await();
      assertOutage(session.compareAndSet(Optional.of(version), "[2]"))
          .hasMessageFindingMatch("[Ll]ock (wait )?timeout");
      person.query("ROLLBACK").execute().eventually(person::close).eventually(pool::close).await();
      assertThat(replace(session, version, "[2]")).isPresent();
    } finally {
      vertx.close().await();
    }
  }

  @Test
  void aConnectionThatAnswersLateStaysIfThereIsNoOther() {
    create(open(), "{}");
    try (FaultyLink link = new FaultyLink("127.0.0.1", serverPort())) {
      Session session = open(arbiter(link.port(), Duration.ofSeconds(1)));
      awaitRecord(session);
      link.setDown(true);
      link.holdAnswers();
      assertOutage(session.read()).hasMessageContaining("no answer");
      link.deliverAnswers();
      awaitRecord(session);
    }
  }

  @Test
  void aLoginMayTakeLongerThanACall() {
    create(open(), "{}");
    try (FaultyLink link = new FaultyLink("127.0.0.1", serverPort())) {
      link.delayLogins(Duration.ofMillis(1_250));
      Session session = open(arbiter(link.port(), Duration.ofSeconds(1)));
      assertOutage(session.read()).hasMessageContaining("no answer");
      awaitRecord(session);
    }
  }

  @Test
  void aConnectionThatIsLostBetweenCallsFailsTheNextCall() {
    try (FaultyLink link = new FaultyLink("127.0.0.1", serverPort())) {
      Session session = open(arbiter(link.port(), PATIENT));
      String version = create(session, "[1]");
      link.closeConnections();
      // A call on another connection gives the client the time to notice.
      open().read().await();
      assertOutage(session.compareAndSet(Optional.of(version), "[2]"));
      assertThat(session.read().await()).contains(new Versioned(version, "[1]"));
    }
  }

  @Test
  void sharesTheRecordWithASqlArbiterWhoseOptionsComeFromAUriAndChangeLater() {
    SqlConnectOptions owner = options();
    SqlConnectOptions parsed =
        SqlConnectOptions.fromUri(
            "%s://%s:%s@127.0.0.1:%s/%s"
                .formatted(
                    scheme(),
                    owner.getUser(),
                    owner.getPassword(),
                    owner.getPort(),
                    owner.getDatabase()));
    Arbiter arbiter = new SqlArbiter(parsed, PATIENT);
    parsed.setDatabase("another");
    assertThat(arbiter.toString()).endsWith("127.0.0.1:" + serverPort());
    String version = create(open(arbiter), "{}");
    assertThat(open().read().await()).contains(new Versioned(version, "{}"));
  }

  /** Checks {@link SqlArbiter}, with a part of the name of the other database's driver jar. */
  final void assertGenericOptionsNeedExactlyOneDriver(String otherDriver) throws Exception {
    assertMisconfigured(connect(new SqlConnectOptions(options())).read())
        .hasMessageContaining("both PostgreSQL and MySQL");
    assertThat(writeWithout("vertx-(pg|mysql)-client"))
        .contains("ArbiterConfigurationException", "Add the dependency io.vertx:vertx-pg-client");
    assertThat(writeWithout(otherDriver)).isEqualTo(open().read().await().orElseThrow().version());
  }

  /** Runs {@link GenericWriter} in a JVM that lacks some jars, and returns its last line. */
  private String writeWithout(String jars) throws Exception {
    JsonObject generic = options().toJson();
    generic.fieldNames().retainAll(Set.of("host", "port", "user", "password", "database"));
    return runWithout(jars, GenericWriter.class, generic.encode());
  }

  /** Runs a program with an argument and the application's name, and returns its last line. */
  final String runWithout(String jars, Class<?> program, String argument) throws Exception {
    List<String> classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
            .filter(entry -> !entry.matches(".*/[^/]*(hazelcast|logback|" + jars + ")[^/]*"))
            .toList();
    Process jvm =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                String.join(File.pathSeparator, classPath),
                program.getName(),
                argument,
                application)
            .redirectErrorStream(true)
            .start();
    List<String> lines = jvm.inputReader().lines().toList();
    assertThat(jvm.waitFor()).as(String.join("\n", lines)).isZero();
    return lines.get(lines.size() - 1);
  }

  /** Creates a record, and prints its version or the failure. Its session stays open. */
  static final class GenericWriter {

    private GenericWriter() {}

    public static void main(String[] arguments) {
      Arbiter arbiter =
          new SqlArbiter(new SqlConnectOptions(new JsonObject(arguments[0])), PATIENT);
      Future<Optional<String>> write =
          arbiter.open(arguments[1]).compareAndSet(Optional.empty(), "{}");
      System.out.println(write.map(Optional::get).otherwise(Throwable::toString).await());
    }
  }
}
