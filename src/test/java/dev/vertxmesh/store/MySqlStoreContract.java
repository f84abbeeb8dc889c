package dev.vertxmesh.store;

import static dev.vertxmesh.store.StoreSession.NONE;
import static dev.vertxmesh.store.StoreSession.Verdict.REFUSED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.arbiter.MySql;
import dev.vertxmesh.store.StoreSession.Row;
import io.vertx.mysqlclient.MySQLConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnectOptions;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract on MySQL and MariaDB, with defaults that do not suit the store. */
abstract class MySqlStoreContract extends SqlStoreContract {

  private MySql server;
  private int pools;

  abstract MySql start(Path directory) throws IOException;

  @BeforeAll
  void startServer(@TempDir Path directory) throws IOException {
    server = start(directory);
    sql(
        ("CREATE USER guest IDENTIFIED BY '%s'; ALTER DATABASE shop CHARACTER SET latin1;"
                + " SET GLOBAL init_connect = 'SET autocommit = 0, sql_select_limit = 1;"
                + " SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE'")
            .formatted(server.options().getPassword()));
  }

  @AfterAll
  void stopServer() {
    if (server != null) {
      server.close();
    }
  }

  @Override
  MySQLConnectOptions options() {
    pools++;
    return pools % 2 == 0
        ? server.options().setCharset("latin1").setCharacterEncoding("ISO-8859-1")
        : server.options().setUseAffectedRows(true).setPipeliningLimit(pools % 4);
  }

  @Override
  SqlConnectOptions guest() {
    return server.options().setUser("guest").setDatabase("");
  }

  @Override
  String sql(String statements) {
    return server.sql(statements);
  }

  @Override
  void createSchema(String name) {
    sql("CREATE DATABASE %1$s; GRANT ALL ON %1$s.* TO shop".formatted(name));
  }

  @Override
  String quotingIndex(String table) {
    return "CREATE UNIQUE INDEX once ON " + table + " (value(20))";
  }

  @Override
  String slowTrigger(String schema, String table) {
    return "CREATE TRIGGER %1$s.slow BEFORE INSERT ON %1$s.%2$s FOR EACH ROW DO SLEEP(4)"
        .formatted(schema, table);
  }

  @Override
  String series(int count) {
    return ("(WITH RECURSIVE s (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM s WHERE i < 499)"
            + " SELECT a.i * 500 + b.i + 1 AS n FROM s a, s b) series WHERE n <= ")
        + count;
  }

  @Override
  String freezeStatistics(String table) {
    return "ALTER TABLE %1$s STATS_AUTO_RECALC = 0; ANALYZE TABLE %1$s".formatted(table);
  }

  @Override
  long rowsRead() {
    return sql("SHOW GLOBAL STATUS WHERE Variable_name RLIKE '^Handler_(read|icp_attempts)'")
        .lines()
        .mapToLong(line -> Long.parseLong(line.substring(line.indexOf('\t') + 1)))
        .sum();
  }

  @Override
  String settings() {
    return "SELECT CONCAT_WS(' ', @@wait_timeout, @@net_read_timeout, @@net_write_timeout,"
        + " @@innodb_lock_wait_timeout, @@lock_wait_timeout, @@sql_select_limit, @@autocommit,"
        + " @vertx_mesh_wait_timeout)";
  }

  @Test
  void sqlCanQueryTheValueThroughAnyCharacterSet() {
    for (int pool = 1; pool <= 2; pool++) {
      session = open(store());
      String value = "{\"name\":\"é😀" + pool + "\"}";
      store(set(ANN, pool - 1, pool, value));
      assertThat(load(ANN)).containsEntry(ANN, new Row(pool, value));
      assertThat(
              sql(
                  "SELECT JSON_VALUE(value, '$.name') FROM vertx_mesh_state WHERE application = '%s'"
                      .formatted(application)))
          .isEqualTo("é😀" + pool);
    }
  }

  @Test
  void aDamagedRowIsLoadedAsItIs() {
    store(set(ANN, NONE, 1, "1"), set(BOB, NONE, 1, "1"));
    sql(
        "UPDATE vertx_mesh_state SET value = '{' WHERE application = '%s' AND id = 'ann'"
            .formatted(application));
    assertThat(load(ANN, BOB).values()).extracting(Row::value).containsOnly("{", "1");
  }

  @Test
  void aPacketThatIsTooLargeIsRefused() {
    sql("SET GLOBAL max_allowed_packet = 65536");
    try {
      session = open(store());
      assertThat(results(set(ANN, NONE, 1, "\"" + "x".repeat(65_500) + "\"")))
          .allMatch(one -> one.verdict() == REFUSED && one.cause().contains("max_allowed_packet"));
      store(set(ANN, NONE, 1, "\"" + "x".repeat(65_000) + "\""));
    } finally {
      sql("SET GLOBAL max_allowed_packet = DEFAULT");
    }
  }

  @Test
  void aReadOnlyServerIsRefused() {
    Pool pool = pool(options(), 1);
    sql("SET GLOBAL read_only = 1");
    try {
      assertThatThrownBy(() -> open(new SqlStore(pool)))
          .hasMessageContaining("Connect the pool to the primary");
    } finally {
      sql("SET GLOBAL read_only = 0");
    }
  }
}
