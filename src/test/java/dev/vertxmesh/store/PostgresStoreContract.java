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
  String settings() {
    return "SELECT (SELECT string_agg(setting, ' ' ORDER BY name) FROM pg_settings)"
        + " || (SELECT count(*) FROM pg_prepared_statements)";
  }
}
