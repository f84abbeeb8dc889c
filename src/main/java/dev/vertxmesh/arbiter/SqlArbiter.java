package dev.vertxmesh.arbiter;

import io.vertx.sqlclient.SqlConnectOptions;
import java.time.Duration;
import java.util.Objects;

/**
 * An arbiter that keeps one row for each application in the table {@code vertx_mesh_arbiter} of
 * PostgreSQL, MySQL or MariaDB. The application must depend on {@code io.vertx:vertx-pg-client} or
 * {@code io.vertx:vertx-mysql-client}.
 *
 * <p>The arbiter creates the table if it is missing; if it may not, its error has the statement. On
 * an existing table, it needs {@code SELECT}, {@code INSERT} and {@code UPDATE}. Each JVM uses one
 * connection and an event loop of its own. No lock, transaction or prepared statement outlasts a
 * request, so the connection may go through a transaction pooler.
 */
public final class SqlArbiter implements Arbiter {

  private final SqlConnectOptions options;
  private final Duration deadline;

  /**
   * Creates the arbiter, without connecting.
   *
   * @param options the address of the primary server, and the credentials. Plain {@code
   *     SqlConnectOptions} are enough if only one of the two drivers is on the class path
   */
  public SqlArbiter(SqlConnectOptions options) {
    this(options, SessionThread.DEADLINE);
  }

  SqlArbiter(SqlConnectOptions options, Duration deadline) {
    this.options = copy(Objects.requireNonNull(options, "options"));
    this.deadline = deadline;
  }

  /** The application may change its options later. The session reconnects by itself. */
  private static SqlConnectOptions copy(SqlConnectOptions options) {
    try {
      return options
          .getClass()
          .getConstructor(SqlConnectOptions.class)
          .newInstance(options)
          .setReconnectAttempts(0);
    } catch (ReflectiveOperationException subclassOfTheApplication) {
      return options;
    }
  }

  @Override
  public Session open(String application) {
    Objects.requireNonNull(application, "application");
    return new SqlSession(options, toString(), application, deadline);
  }

  /** Names the database and its server, without credentials. */
  @Override
  public String toString() {
    return "the database '%s' at %s:%s"
        .formatted(options.getDatabase(), options.getHost(), options.getPort());
  }
}
