package dev.vertxmesh.store;

import dev.vertxmesh.availability.Postgres;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnectOptions;
import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** The contract on PostgreSQL, directly or through a pooler. */
abstract class PostgresStoreContract extends SqlStoreContract {

  Postgres server;

  @BeforeAll
  void startServer() throws IOException {
    server = Postgres.start();
    sql("CREATE USER guest PASSWORD '" + server.options().getPassword() + "'");
  }

  @AfterAll
  void stopServer() {
    if (server != null) {
      server.close();
    }
  }

  /** Other tests add tables in further schemas. */
  @Override
  SqlStore storeOn(Pool pool) {
    return new SqlStore(pool).schema("public");
  }

  @Override
  SqlConnectOptions guest() {
    return server.options().setUser("guest");
  }

  @Override
  String sql(String statements) {
    return server.sql(statements);
  }

  @Override
  void createSchema(String name) {
    sql("CREATE SCHEMA " + name);
  }

  @Override
  String quotingIndex(String table) {
    return "CREATE INDEX ON " + table + " (((value::text)::int)) WHERE id = 'eve'";
  }

  @Override
  String slowTrigger(String schema, String table) {
    return """
    CREATE FUNCTION %1$s.slow() RETURNS trigger LANGUAGE plpgsql
      AS 'BEGIN PERFORM pg_sleep(4); RETURN NEW; END';
    CREATE TRIGGER slow BEFORE INSERT ON %1$s.%2$s FOR EACH ROW EXECUTE FUNCTION %1$s.slow()
    """
        .formatted(schema, table);
  }

  @Override
  String series(int count) {
    return "generate_series(1, " + count + ") n";
  }

  @Override
  String freezeStatistics(String table) {
    return "ANALYZE %1$s; ALTER TABLE %1$s SET (autovacuum_enabled = off)".formatted(table);
  }

  /** A server process reports its counts when it ends. */
  @Override
  long rowsRead() {
    sql(
        "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity"
            + " WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()");
    return Long.parseLong(
        sql(
            "SELECT (SELECT sum(seq_tup_read) FROM pg_stat_user_tables)"
                + " + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes)"));
  }

  @Override
  String settings() {
    return "SELECT string_agg(setting, ' ' ORDER BY name) FROM pg_settings";
  }
}
