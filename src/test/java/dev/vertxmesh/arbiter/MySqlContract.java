package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.arbiter.Arbiter.Session;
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
    // Only MySQL has super_read_only, and MariaDB skips this comment.
    sql(
        "/*!80000 SET GLOBAL super_read_only = %1$s */; SET GLOBAL read_only = %1$s"
            .formatted(readOnly));
  }

  @Test
  void thePrintedStatementsNameTheAccountAndTheDatabase() {
    dropTable();
    String account = "'a@b'@'127.0.0.%'";
    sql(
        "CREATE USER %1$s IDENTIFIED BY '%2$s'; GRANT SHOW VIEW ON shop.* TO %1$s"
            .formatted(account, PASSWORD));
    Session session = connect(options().setUser("a@b").setPassword(PASSWORD));
    String message = assertMisconfigured(session.read()).actual().getMessage();
    sql("USE mysql; " + message.substring(message.indexOf("CREATE TABLE")));
    assertThat(replace(session, create(session, "[1]"), "[2]")).isPresent();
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
