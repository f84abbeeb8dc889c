package dev.vertxmesh.arbiter;

import static dev.vertxmesh.arbiter.SharedPool.running;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import dev.vertxmesh.arbiter.SharedPool.Use;
import io.vertx.sqlclient.SqlConnectOptions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@link JdbcArbiter} must do on PostgreSQL, with any pool. */
abstract class PostgresJdbcContract extends PostgresContract {

  private static final String STATE =
      "SELECT concat_ws(' ', pg_backend_pid(), current_user, current_setting('search_path'),"
          + " current_setting('lock_timeout'), current_setting('transaction_isolation'))";

  @RegisterExtension final Pools pools;
  final SharedPool shared;

  PostgresJdbcContract(Pools.Kind kind) {
    pools = new Pools("postgresql", kind);
    shared = new SharedPool(this, pools);
  }

  @Override
  Arbiter arbiter(SqlConnectOptions options, Duration deadline) {
    return pools.arbiter(options, deadline);
  }

  @Override
  Arbiter arbiter(SqlConnectOptions options, String schema) {
    return pools.arbiter(options, PATIENT).schema(schema);
  }

  @Override
  void emptyPools() {
    pools.evictConnections();
  }

  static Stream<Named<Use>> uses() {
    return Stream.concat(
        Stream.of(
            named("setSchema", connection -> connection.setSchema("red")),
            named("setAutoCommit", connection -> connection.setAutoCommit(false)),
            named("setReadOnly", connection -> connection.setReadOnly(true)),
            named(
                "setTransactionIsolation",
                connection ->
                    connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE))),
        Stream.of(
                "SET search_path = red",
                "SET ROLE red",
                "SET lock_timeout = 77",
                "SET standard_conforming_strings = off",
                "BEGIN",
                "BEGIN READ ONLY",
                "CREATE TEMPORARY TABLE vertx_mesh_arbiter (id INT)")
            .map(sql -> named(sql, running(sql))));
  }

  @Tag("full")
  @ParameterizedTest
  @MethodSource("uses")
  void aUsedConnectionLeadsToOneTableAndIsReturnedAsItWas(Use use) throws SQLException {
    tenant("red");
    shared.assertHarmless(use, STATE);
    assertThat(schemasWithTable()).filteredOn(name -> !name.startsWith("pg_temp")).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY", "SET ROLE red"})
  void aConnectionThatCannotWriteIsReplaced(String statement) throws SQLException {
    tenant("red");
    shared.assertReplaced(running(statement));
  }

  @Test
  void anAbandonedTransactionIsNotCommitted() throws SQLException {
    DataSource pool = shared.after(running("BEGIN", "CREATE SCHEMA red"));
    create(shared.open(pool), "{}");
    assertThat(server.sql("SELECT count(*) FROM pg_namespace WHERE nspname = 'red'"))
        .isEqualTo("0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"pg_temp, public", "''"})
  void aSearchPathWithoutAPlaceForTheTableIsNamed(String path) throws SQLException {
    dropTable();
    assertMisconfigured(shared.open(shared.after(running("SET search_path = " + path))).read())
        .hasMessageContaining("CREATE TABLE");
  }

  @Test
  void theApplicationReadsWhileTheServerIsReadOnly() throws SQLException {
    shared.assertApplicationReadsWhileWritesFail(
        pools.create(options(), 4), () -> setReadOnly(true), () -> setReadOnly(false));
  }

  @Tag("full")
  @Test
  void aHungConnectionIsNotLentToTheApplication() throws SQLException {
    shared.assertHungConnectionIsNotLent();
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(strings = {"sslmode=typo", "connectTimeout=typo", "options=-c%20typo=1"})
  void wrongOptionsOfTheDriverAreNamed(String option) {
    assertMisconfigured(shared.open(pools.create(options(), 1, option, "")).read())
        .hasMessageContainingAll("typo", "Check the URL");
  }
}
