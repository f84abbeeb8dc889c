package dev.vertxmesh.arbiter;

import dev.vertxmesh.arbiter.Arbiter.Session;
import dev.vertxmesh.availability.Postgres;
import io.vertx.sqlclient.SqlConnectOptions;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class PostgresArbiterTest extends SqlContract {

  private static Postgres server;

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
  String otherDriver() {
    return "vertx-mysql-client";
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
}
