package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.arbiter.Arbiter.Versioned;
import io.vertx.sqlclient.SqlConnectOptions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** What both SQL arbiters must do on MySQL and MariaDB. */
abstract class MySqlContract extends SqlContract {

  /** Each subclass starts it. */
  static MySql server;

  @AfterAll
  static void stopServer() {
    if (server != null) {
      server.close();
      server = null;
    }
  }

  @Override
  SqlConnectOptions options() {
    return server.options();
  }

  @Override
  String scheme() {
    return "mysql";
  }

  @Override
  void sql(String statements) {
    server.sql(statements);
  }

  /** Without any privilege in the database, a user cannot connect to it. */
  @Override
  void createUser(String name) {
    sql(
        "CREATE USER %1$s IDENTIFIED BY '%2$s'; GRANT SHOW VIEW ON shop.* TO %1$s"
            .formatted(name, PASSWORD));
  }

  @Override
  void setReadOnly(boolean readOnly) {
    sql("SET GLOBAL read_only = " + readOnly);
  }

  @Test
  void writesCommitOnAServerWithoutAutocommit() {
    sql("SET GLOBAL autocommit = 0");
    try {
      String version = create(open(), "{}");
      assertThat(open().read().await()).contains(new Versioned(version, "{}"));
    } finally {
      sql("SET GLOBAL autocommit = 1");
    }
  }
}
