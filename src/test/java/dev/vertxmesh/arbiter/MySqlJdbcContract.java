package dev.vertxmesh.arbiter;

import static dev.vertxmesh.arbiter.SharedPool.running;
import static dev.vertxmesh.arbiter.SharedPool.use;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import dev.vertxmesh.arbiter.Arbiter.Session;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.arbiter.SharedPool.Use;
import io.vertx.sqlclient.SqlConnectOptions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@link JdbcArbiter} must do on MySQL and MariaDB, with any driver and pool. */
@Tag("full")
abstract class MySqlJdbcContract extends MySqlContract {

  private static final String STATE =
      "SELECT HEX(CONVERT(CONCAT_WS(' ', CONNECTION_ID(), DATABASE(), @@innodb_lock_wait_timeout,"
          + " @@lock_wait_timeout, @@autocommit, @@sql_mode, @@sql_select_limit,"
          + " @@sql_safe_updates, @@character_set_client) USING utf8mb4)) LIMIT 1";

  @RegisterExtension final Pools pools;
  final SharedPool shared;

  MySqlJdbcContract(Pools pools) {
    this.pools = pools;
    shared = new SharedPool(this, pools);
  }

  @Override
  Arbiter arbiter(SqlConnectOptions options, Duration deadline) {
    return pools.arbiter(options, deadline);
  }

  @Override
  void emptyPools() {
    pools.evictConnections();
  }

  @BeforeEach
  void createTenant() {
    sql("DROP DATABASE IF EXISTS tenant; CREATE DATABASE tenant; GRANT ALL ON tenant.* TO shop");
  }

  static List<String> databasesWithTable() {
    return server
        .sql(
            "SELECT table_schema FROM information_schema.tables"
                + " WHERE table_name = 'vertx_mesh_arbiter' ORDER BY 1")
        .lines()
        .toList();
  }

  static Stream<Named<Use>> uses() {
    return Stream.concat(
        Stream.of(
            named("setCatalog", connection -> connection.setCatalog("tenant")),
            named("setSchema", connection -> connection.setSchema("tenant")),
            named("setAutoCommit", connection -> connection.setAutoCommit(false)),
            named(
                "setTransactionIsolation",
                connection ->
                    connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE))),
        Stream.of(
                "USE tenant",
                "USE information_schema",
                "SET autocommit = 0",
                "BEGIN",
                "START TRANSACTION READ ONLY",
                "SET completion_type = 'RELEASE'",
                "SET innodb_lock_wait_timeout = 77",
                "SET sql_mode = 'ANSI,NO_BACKSLASH_ESCAPES,TRADITIONAL,PAD_CHAR_TO_FULL_LENGTH'",
                "SET sql_safe_updates = 1",
                "SET sql_select_limit = 0",
                "SET NAMES latin1",
                "SET character_set_results = binary",
                "CREATE TEMPORARY TABLE basket (id INT)")
            .map(sql -> named(sql, running(sql))));
  }

  @ParameterizedTest
  @MethodSource("uses")
  void aUsedConnectionLeadsToTheSameTableAndIsReturnedAsItWas(Use use) throws SQLException {
    dropTable();
    shared.assertHarmless(use, STATE, session -> create(open(), "[1]"));
    assertThat(databasesWithTable()).containsExactly("shop");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET SESSION TRANSACTION READ ONLY",
        "XA START 'order'",
        "LOCK TABLES tenant.orders READ"
      })
  void aConnectionThatCannotWriteIsReplaced(String statement) throws SQLException {
    shared.assertReplaced(running("CREATE TABLE tenant.orders (id INT)", statement));
  }

  @Test
  void anAbandonedTransactionIsNotCommitted() throws SQLException {
    sql("CREATE TABLE tenant.orders (id INT)");
    DataSource pool = shared.after(running("BEGIN", "INSERT INTO tenant.orders VALUES (1)"));
    create(shared.open(pool), "{}");
    assertThat(server.sql("SELECT COUNT(*) FROM tenant.orders")).isEqualTo("0");
  }

  @Test
  void aTemporaryTableOfTheSameNameIsRefused() throws SQLException {
    String create = SqlDialect.MYSQL.createTable("vertx_mesh_arbiter");
    DataSource pool = shared.after(running(create.replace("TABLE", "TEMPORARY TABLE")));
    assertMisconfigured(shared.open(pool).read()).hasMessageContaining("temporary table");
  }

  @Test
  void theTableStaysWhenTheArbiterReconnectsToAnotherDatabase() throws SQLException {
    DataSource pool = pools.create(options(), 2);
    Session session = shared.open(pool);
    String version = create(session, "[1]");
    use(pool, connection -> connection.setCatalog("tenant"));

    sql(
        server.sql(
            "SELECT CONCAT('KILL ', id, ';') FROM information_schema.processlist"
                + " WHERE user = 'shop' AND db = 'shop'"));

    assertOutage(session.read());
    assertThat(replace(session, version, "[2]")).isPresent();
    dropTable();
    assertThat(session.read().await()).isEmpty();
    assertThat(databasesWithTable()).containsExactly("shop");
  }

  @Test
  void eachDatabaseOfAServerMayHaveItsOwnRecord() throws SQLException {
    Versioned shop = new Versioned(create(open(), "[1]"), "[1]");
    SqlConnectOptions staging = options().setDatabase("tenant");
    Versioned tenant = new Versioned(create(connect(staging), "[2]"), "[2]");

    assertThat(open().read().await()).contains(shop);
    assertThat(connect(staging).read().await()).contains(tenant);
    DataSource switched = shared.after(running("USE tenant"));
    assertMisconfigured(shared.open(switched).read())
        .hasMessageContainingAll("[shop, tenant]", "schema(..)");
    JdbcArbiter named = pools.arbiter(shared.after(running("USE tenant")), PATIENT).schema("shop");
    assertThat(open(named).read().await()).contains(shop);
  }

  @Test
  void aPoolThatSwitchesEachConnectionKeepsItsRecord() throws SQLException {
    dropTable();
    Versioned record = new Versioned(create(connect(options().setDatabase("tenant")), "{}"), "{}");
    for (String named : List.of("shop", "")) {
      SqlConnectOptions options = options().setDatabase(named);
      assertThat(shared.open(pools.create(options, 1, "", "USE tenant")).read().await())
          .contains(record);

      DataSource used = pools.create(options, 1, "", "USE tenant");
      use(used, running("USE information_schema"));
      assertMisconfigured(shared.open(used).read())
          .hasMessageContainingAll("[tenant]", "schema(..)");
    }
    assertThat(databasesWithTable()).containsExactly("tenant");
  }

  @Test
  void withoutARecordASwitchedConnectionIsRefused() {
    dropTable();
    SqlConnectOptions nowhere = options().setDatabase("");
    assertMisconfigured(connect(nowhere).read()).hasMessageContaining("has no database");
    for (SqlConnectOptions options : List.of(nowhere, options())) {
      assertMisconfigured(shared.open(pools.create(options, 1, "", "USE tenant")).read())
          .hasMessageContainingAll("'tenant'", "is in none", "schema(..)");
    }
    assertThat(databasesWithTable()).isEmpty();
  }

  @Test
  void theApplicationReadsWhileTheServerIsReadOnly() throws SQLException {
    shared.assertApplicationReadsWhileWritesFail(
        pools.create(options(), 4), () -> setReadOnly(true), () -> setReadOnly(false));
  }

  @Test
  void theApplicationReadsWhileTheArbiterLacksAPrivilege() throws SQLException {
    createUser("guest");
    shared.assertApplicationReadsWhileWritesFail(
        pools.create(options().setUser("guest").setPassword(PASSWORD), 4),
        () -> sql("GRANT SELECT ON vertx_mesh_arbiter TO guest"),
        () -> sql("GRANT INSERT, UPDATE ON vertx_mesh_arbiter TO guest"));
  }

  @Test
  void aHungConnectionIsNotLentToTheApplication() throws SQLException {
    shared.assertHungConnectionIsNotLent();
  }

  @Test
  void wrongOptionsOfTheDriverAreNamed() {
    for (String option :
        List.of("sslMode=typo", "connectTimeout=typo", "sessionVariables=typo=1")) {
      assertMisconfigured(shared.open(pools.create(options(), 1, option, "")).read())
          .hasMessageContainingAll("typo", "Check the URL");
    }
  }
}
