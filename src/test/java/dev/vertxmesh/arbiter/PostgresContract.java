package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.arbiter.Arbiter.Session;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.availability.Postgres.Pooler;
import io.vertx.core.Future;
import io.vertx.sqlclient.SqlConnectOptions;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** What both SQL arbiters must do on PostgreSQL. */
abstract class PostgresContract extends SqlContract {

  static Postgres server;

  @BeforeAll
  static void startServer() {
    server = Postgres.start();
    server.sql("REVOKE CREATE ON SCHEMA public FROM PUBLIC");
  }

  @AfterAll
  static void stopServer() {
    if (server != null) {
      server.close();
    }
  }

  @Override
  SqlConnectOptions options() {
    return server.options();
  }

  @Override
  String scheme() {
    return "postgresql";
  }

  @Override
  void sql(String statements) {
    server.sql(statements);
  }

  @Override
  void createUser(String name) {
    sql("CREATE USER " + name + " PASSWORD '" + PASSWORD + "'");
  }

  /** A connection keeps this setting, as one to a demoted primary stays read-only. */
  @Override
  void setReadOnly(boolean readOnly) {
    sql(
        "BEGIN READ WRITE; ALTER DATABASE postgres SET default_transaction_read_only = "
            + readOnly
            + "; COMMIT");
  }

  @Test
  void aSerializationFailureIsAConflict() {
    SqlConnectOptions strict =
        options().addProperty("default_transaction_isolation", "serializable");
    List<Session> writers = Stream.generate(() -> connect(strict)).limit(4).toList();
    String version = create(writers.get(0), "{}");
    for (int round = 0; round < 20; round++) {
      version = race(writers, Optional.of(version));
    }
  }

  /** The arbiter under test, with the table in the given schema. */
  abstract Arbiter arbiter(SqlConnectOptions options, String schema);

  @AfterEach
  void dropSchemas() {
    sql(
        "DROP SCHEMA IF EXISTS red, blue, \"It's \"\"$$%s\" CASCADE; DROP USER IF EXISTS red, blue");
  }

  /** Creates a user with a private schema, which the default search path begins with. */
  final SqlConnectOptions tenant(String name) {
    sql(
        "CREATE USER %1$s PASSWORD '%2$s'; CREATE SCHEMA AUTHORIZATION %1$s"
            .formatted(name, PASSWORD));
    return options().setUser(name).setPassword(PASSWORD);
  }

  static List<String> schemasWithTable() {
    return select("schemaname", "pg_tables WHERE tablename = 'vertx_mesh_arbiter' ORDER BY 1");
  }

  private static List<String> select(String column, String from) {
    return server.sql("SELECT " + column + " FROM " + from).lines().toList();
  }

  @Test
  void aSecondUserIsRefusedUntilItMayUseTheTableOfTheFirst() {
    dropTable();
    String version = create(connect(tenant("red")), "{}");
    Session blue = connect(tenant("blue"));

    String message =
        assertMisconfigured(blue.read()).hasMessageContaining("schema(..)").actual().getMessage();
    sql(message.substring(message.indexOf("GRANT USAGE")));

    assertThat(replace(blue, version, "[]")).isPresent();
    assertThat(schemasWithTable()).containsExactly("red");
  }

  @Test
  void usersWhoStartTogetherCreateOneTable() {
    dropTable();
    List<Session> jvms = List.of(connect(tenant("red")), connect(tenant("blue")));
    for (int round = 0; round < 5; round++) {
      List<Future<Boolean>> reads =
          jvms.stream().map(jvm -> jvm.read().map(true).otherwise(false)).toList();
      assertThat(reads).map(read -> read.await()).containsExactlyInAnyOrder(true, false);
      assertThat(schemasWithTable()).hasSize(1);
      String schema = schemasWithTable().get(0);
      sql(
          "GRANT USAGE ON SCHEMA %1$s TO red, blue; DROP TABLE %1$s.vertx_mesh_arbiter"
              .formatted(schema));
    }
  }

  @Test
  void theTableIsFoundOutsideTheSearchPathAndAfterAMove() {
    dropTable();
    SqlConnectOptions red = tenant("red");
    Session first = connect(red);
    Versioned record = new Versioned(create(first, "{}"), "{}");
    sql("CREATE SCHEMA blue AUTHORIZATION red; ALTER ROLE red SET search_path = blue");

    assertThat(connect(red).read().await()).contains(record);
    assertThat(schemasWithTable()).containsExactly("red");

    sql("ALTER TABLE red.vertx_mesh_arbiter SET SCHEMA blue");
    assertThat(first.read().await()).contains(record);
    assertThat(schemasWithTable()).containsExactly("blue");
  }

  @Test
  void amongSeveralTablesOnlyTheRecordOrTheApplicationDecides() {
    dropTable();
    SqlConnectOptions red = tenant("red");
    open(arbiter(tenant("blue"), "blue")).read().await();
    Session named = open(arbiter(red, "red"));
    named.read().await();
    assertMisconfigured(connect(red).read())
        .hasMessageContainingAll("[blue, red]", "is in none", "schema(..)");

    Versioned record = new Versioned(create(named, "{}"), "{}");
    Session running = open();
    assertThat(running.read().await()).contains(record);
    assertThat(connect(red).read().await()).contains(record);
    Session addresses = open(arbiter(red, PATIENT), application + "\taddresses");
    assertThat(addresses.read().await()).as("a further record, in the same table").isEmpty();

    sql("INSERT INTO blue.vertx_mesh_arbiter TABLE red.vertx_mesh_arbiter");
    assertMisconfigured(open().read()).hasMessageContaining("is in [blue, red]");
    server.killConnections();
    assertOutage(running.read());
    assertThat(replace(running, record.version(), "[]")).isPresent();
    assertThat(select("record", "red.vertx_mesh_arbiter")).containsExactly("[]");
  }

  @Test
  void aSchemaMayHaveAnyName() {
    dropTable();
    Session named = open(arbiter(options(), "It's \"$$%s"));
    assertMisconfigured(named.read()).hasMessageContaining("does not exist");
    sql("CREATE SCHEMA \"It's \"\"$$%s\"");
    String version = create(named, "{}");
    assertThat(open().read().await()).contains(new Versioned(version, "{}"));
  }

  @Test
  void aTransactionPoolerWorksAndDoesNotHideANewServer() throws IOException {
    try (Pooler pooler =
        server.startPooler(
            "pool_mode = transaction",
            "default_pool_size = 2",
            "server_login_retry = 0",
            "ignore_startup_parameters = extra_float_digits")) {
      List<Session> jvms =
          Stream.generate(() -> connect(options().setPort(pooler.port()))).limit(4).toList();
      Optional<String> version = Optional.empty();
      for (int round = 0; round < 10; round++) {
        version = Optional.of(race(jvms, version));
      }

      server.restart();
      awaitRecord(jvms.get(1));

      assertOutage(jvms.get(0).read()).hasMessageContaining("restarted, promoted or replaced");
      assertThat(jvms.get(0).read().await()).map(Versioned::version).isEqualTo(version);
    }
  }
}
