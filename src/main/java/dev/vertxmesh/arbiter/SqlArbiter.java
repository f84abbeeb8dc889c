package dev.vertxmesh.arbiter;

import dev.vertxmesh.platform.sql.SqlNames;
import io.vertx.core.Future;
import io.vertx.sqlclient.SqlConnectOptions;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * An arbiter that keeps one row for each application in the table {@code vertx_mesh_arbiter} of
 * PostgreSQL, MySQL or MariaDB. The application must depend on {@code io.vertx:vertx-pg-client} or
 * {@code io.vertx:vertx-mysql-client}.
 *
 * <p>The arbiter finds the table in any schema, whatever the {@code search_path}. It creates the
 * table if no schema has one; if it may not, its error has the statement. On an existing table, it
 * needs {@code SELECT}, {@code INSERT} and {@code UPDATE}. Each JVM uses one connection and an
 * event loop of its own. No lock, transaction or prepared statement outlasts a request, so the
 * connection may go through a transaction pooler.
 *
 * @see JdbcArbiter
 */
public final class SqlArbiter implements Arbiter {

  private final Supplier<? extends Future<? extends SqlConnectOptions>> supplier;

  /** The options as JSON, or else their supplier. */
  private final Object source;

  private final Optional<String> schema;
  private final Duration deadline;

  /** The options of the latest login, if they are known. */
  private volatile Optional<SqlConnectOptions> latest;

  /**
   * Creates the arbiter, without connecting.
   *
   * @param options the address of the primary server, and the credentials. Plain {@code
   *     SqlConnectOptions} are enough if only one of the two drivers is on the class path
   */
  public SqlArbiter(SqlConnectOptions options) {
    this(options, SessionThread.DEADLINE);
  }

  /**
   * Creates an arbiter that asks for its options before each login, as a pool of Vert.x can. So it
   * follows a password that rotates, or a primary server that moves.
   *
   * @param options is called on the arbiter's own event loop, and must not block. Its failure
   *     counts as an outage, unless it is an {@link ArbiterConfigurationException}
   */
  public SqlArbiter(Supplier<? extends Future<? extends SqlConnectOptions>> options) {
    this(options, SessionThread.DEADLINE);
  }

  SqlArbiter(SqlConnectOptions options, Duration deadline) {
    SqlConnectOptions fixed = copy(Objects.requireNonNull(options, "options"));
    this.supplier = () -> Future.succeededFuture(fixed);
    this.source = fixed.toJson();
    this.schema = Optional.empty();
    this.deadline = deadline;
    this.latest = Optional.of(fixed);
  }

  SqlArbiter(Supplier<? extends Future<? extends SqlConnectOptions>> options, Duration deadline) {
    this.supplier = Objects.requireNonNull(options, "options");
    this.source = options;
    this.schema = Optional.empty();
    this.deadline = deadline;
    this.latest = Optional.empty();
  }

  private SqlArbiter(SqlArbiter other, Optional<String> schema) {
    this.supplier = other.supplier;
    this.source = other.source;
    this.schema = schema;
    this.deadline = other.deadline;
    this.latest = other.latest;
  }

  /**
   * Returns an arbiter that uses the table in the given schema, which in MySQL is a database, and
   * creates it there. This is needed only if a PostgreSQL database is to have several such tables.
   * <b>All JVMs of an application must name the same schema.</b>
   *
   * @param name the exact name, without quotes
   */
  public SqlArbiter schema(String name) {
    return new SqlArbiter(this, SqlNames.schema(name));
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
    boolean mayNameFiles = latest.map(options -> options.getSslOptions() != null).orElse(true);
    return new SqlSession(
        new SessionThread(deadline, mayNameFiles),
        () -> new VertxLink(this::nextOptions, deadline),
        this::toString,
        application,
        schema);
  }

  @Override
  public Session openBeside(Session first, String name) {
    return first instanceof SqlSession own ? own.beside(name) : open(name);
  }

  private Future<SqlConnectOptions> nextOptions() {
    return Future.succeededFuture()
        .compose(
            begun ->
                Objects.requireNonNullElse(supplier.get(), Future.succeededFuture())
                    .map(SqlConnectOptions.class::cast))
        .transform(
            given -> {
              if (given.cause() instanceof ArbiterConfigurationException wrong) {
                throw wrong;
              }
              if (given.failed()) {
                return Future.failedFuture("the supplier of options has failed: " + given.cause());
              }
              if (given.result() == null) {
                throw new ArbiterConfigurationException("the supplier of options has given null");
              }
              SqlConnectOptions options = copy(given.result());
              latest = Optional.of(options);
              return Future.succeededFuture(options);
            });
  }

  /** Whether the other has equal options or the same supplier, and the same schema. */
  @Override
  public boolean equals(Object other) {
    return other instanceof SqlArbiter same
        && source.equals(same.source)
        && schema.equals(same.schema);
  }

  @Override
  public int hashCode() {
    return Objects.hash(source, schema);
  }

  /** Names the database and its server, without credentials. */
  @Override
  public String toString() {
    return latest
        .map(
            options ->
                "the database '%s' at %s:%s"
                    .formatted(options.getDatabase(), options.getHost(), options.getPort()))
        .orElse("the database");
  }
}
