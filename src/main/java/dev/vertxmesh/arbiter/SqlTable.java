package dev.vertxmesh.arbiter;

import static dev.vertxmesh.arbiter.SqlDialect.TABLE;

import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.arbiter.SqlDialect.Problem;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClientOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.Row;
import io.vertx.sqlclient.RowSet;
import io.vertx.sqlclient.SqlConnectOptions;
import io.vertx.sqlclient.spi.Driver;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** The table of the records, through one connection. Only the session's thread uses it. */
final class SqlTable {

  private static final String INSERT = "INSERT INTO " + TABLE + " (application, version, record) ";

  private final SqlDialect dialect;
  private final String user;
  private final Pool pool;
  private boolean privilegesChecked;

  SqlTable(Vertx vertx, SqlConnectOptions options, Duration deadline) {
    dialect = SqlDialect.of(options);
    user = options.getUser();
    if (options.getHost() == null || options.getPort() == 0 || user == null) {
      throw new ArbiterConfigurationException("set the host, port and user in the connect options");
    }
    pool = pool(vertx, dialect.driver(options).orElseThrow(), options, (int) deadline.toMillis());
  }

  private static <C extends SqlConnectOptions> Pool pool(
      Vertx vertx, Driver<C> driver, SqlConnectOptions options, int deadlineMillis) {
    // A closing pool waits for its requests, so only the idle timeout closes a hung connection.
    NetClientOptions transport =
        new NetClientOptions()
            .setConnectTimeout(deadlineMillis)
            .setReadIdleTimeout(3 * deadlineMillis)
            .setIdleTimeoutUnit(TimeUnit.MILLISECONDS);
    Future<C> database = Future.succeededFuture(driver.downcast(options));
    return driver.createPool(
        vertx, () -> database, new PoolOptions().setMaxSize(1), transport, null);
  }

  Future<Optional<Versioned>> read(String application) {
    String select =
        "SELECT %s, %s FROM %s WHERE application = %s"
            .formatted(
                dialect.encoded("version"),
                dialect.encoded("record"),
                TABLE,
                dialect.literal(application));
    return execute(select).map(this::onlyRecord).recover(this::explain);
  }

  private Optional<Versioned> onlyRecord(RowSet<Row> rows) {
    if (rows.size() > 1) {
      throw new ArbiterConfigurationException(
          "the table has no primary key. Replace it with: " + dialect.createTable());
    }
    return rows.stream()
        .findFirst()
        .map(
            row ->
                new Versioned(
                    SqlDialect.decode(row.getValue(0)), SqlDialect.decode(row.getValue(1))));
  }

  Future<Optional<String>> compareAndSet(
      String application, Optional<String> expectedVersion, String text) {
    // A counter would repeat itself after a deletion or a restore.
    String next = UUID.randomUUID().toString();
    String key = dialect.literal(application);
    String version = dialect.literal(next);
    String record = dialect.literal(text);
    String write =
        expectedVersion.isEmpty()
            ? INSERT + "VALUES (%s, %s, %s)".formatted(key, version, record)
            : "UPDATE %s SET version = %s, record = %s WHERE application = %s AND version = %s"
                .formatted(TABLE, version, record, key, dialect.literal(expectedVersion.get()));
    return checkPrivileges()
        .compose(checked -> unlessConflict(execute(write)))
        .map(result -> result.filter(rows -> rows.rowCount() > 0).map(written -> next))
        .recover(this::explain);
  }

  /** Reports a missing privilege at the first write, not on the day that it is needed. */
  private Future<Void> checkPrivileges() {
    if (privilegesChecked) {
      return Future.succeededFuture();
    }
    return execute(INSERT + "SELECT application, version, record FROM " + TABLE + " WHERE 1 = 0")
        .compose(done -> execute("UPDATE " + TABLE + " SET version = '', record = '' WHERE 1 = 0"))
        .andThen(outcome -> privilegesChecked = outcome.succeeded())
        .mapEmpty();
  }

  /** Creates the table only if it is missing, as even {@code IF NOT EXISTS} needs the privilege. */
  private Future<RowSet<Row>> execute(String statement) {
    return send(statement)
        .recover(
            failure ->
                dialect.problem(failure) == Problem.NO_TABLE
                    ? unlessConflict(send(dialect.createTable())).compose(exists -> send(statement))
                    : Future.failedFuture(failure));
  }

  /** The first result is that of the request's settings, and the second that of the statement. */
  private Future<RowSet<Row>> send(String statement) {
    return pool.query(dialect.request(statement)).execute().map(RowSet::next);
  }

  private <T> Future<Optional<T>> unlessConflict(Future<T> result) {
    return result
        .map(Optional::of)
        .recover(
            failure ->
                dialect.problem(failure) == Problem.CONFLICT
                    ? Future.succeededFuture(Optional.empty())
                    : Future.failedFuture(failure));
  }

  private <T> Future<T> explain(Throwable failure) {
    // The drivers reject contradictory options only when they connect.
    if (failure instanceof IllegalArgumentException) {
      return misconfigured(failure, "Check the connect options");
    }
    return switch (dialect.problem(failure)) {
      case LOGIN ->
          misconfigured(failure, "Check the user, password and database in the connect options");
      case PRIVILEGE ->
          misconfigured(
              failure,
              "Let an administrator run what is missing of: %s; GRANT SELECT, INSERT, UPDATE ON %s TO %s;"
                  .formatted(dialect.createTable(), TABLE, user));
      case WRONG_TABLE ->
          misconfigured(failure, "Replace the table with: " + dialect.createTable());
      case NO_TABLE, CONFLICT, OUTAGE -> Future.failedFuture(failure);
    };
  }

  private static <T> Future<T> misconfigured(Throwable failure, String advice) {
    return Future.failedFuture(
        new ArbiterConfigurationException(failure.getMessage() + ". " + advice));
  }

  void close() {
    pool.close();
  }
}
