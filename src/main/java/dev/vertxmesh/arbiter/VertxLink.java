package dev.vertxmesh.arbiter;

import dev.vertxmesh.platform.sql.SqlError;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.net.NetClientOptions;
import io.vertx.sqlclient.DatabaseException;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.Row;
import io.vertx.sqlclient.RowSet;
import io.vertx.sqlclient.SqlConnectOptions;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.spi.Driver;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A connection through one of the SQL clients of Vert.x. */
final class VertxLink extends SqlLink {

  private final Supplier<Future<SqlConnectOptions>> supplier;
  private final Duration connectTimeout;
  private SqlDialect dialect;
  private SqlConnection connection;
  private Optional<Throwable> lost = Optional.empty();
  private Optional<String> serverName = Optional.empty();
  private boolean stopped;

  VertxLink(Supplier<Future<SqlConnectOptions>> supplier, Duration connectTimeout) {
    this.supplier = supplier;
    this.connectTimeout = connectTimeout;
  }

  @Override
  Future<SqlDialect> connect() {
    // On the context of this verticle, the driver's sockets belong to its deployment.
    Promise<SqlConnectOptions> options = Promise.promise();
    supplier.get().onComplete(given -> context.runOnContext(own -> options.handle(given)));
    return options.future().compose(this::connect);
  }

  private Future<SqlDialect> connect(SqlConnectOptions options) {
    dialect = dialectOf(options);
    if (options.getHost() == null || options.getPort() == 0 || options.getUser() == null) {
      throw new ArbiterConfigurationException("set the host, port and user in the connect options");
    }
    serverName = Optional.of(options.isUsingDomainSocket() ? "localhost" : options.getHost());
    TlsCheck tls = new TlsCheck(vertx, options);
    return tls.beforeLogin()
        .compose(checked -> connect(driver(dialect, options).orElseThrow(), options))
        .recover(tls::afterFailure)
        .recover(failure -> Future.failedFuture(translate(failure)))
        .map(
            opened -> {
              connection = opened.exceptionHandler(cause -> lost = Optional.of(cause));
              return dialect;
            });
  }

  @Override
  List<String> serverNames() {
    return serverName.stream().toList();
  }

  /** Only a pool opens a connection for any driver. Its queries would reconnect unnoticed. */
  private <C extends SqlConnectOptions> Future<SqlConnection> connect(
      Driver<C> driver, SqlConnectOptions options) {
    if (stopped) {
      return Future.failedFuture("the login has taken too long");
    }
    NetClientOptions transport =
        new NetClientOptions().setConnectTimeout((int) connectTimeout.toMillis());
    Future<C> database = Future.succeededFuture(driver.downcast(options));
    return driver
        .createPool(vertx, () -> database, new PoolOptions().setMaxSize(1), transport, null)
        .getConnection();
  }

  private static SqlDialect dialectOf(SqlConnectOptions options) {
    List<SqlDialect> candidates =
        Stream.of(SqlDialect.values()).filter(one -> driver(one, options).isPresent()).toList();
    if (candidates.isEmpty()) {
      throw new ArbiterConfigurationException(
          ("no driver for PostgreSQL, MySQL or MariaDB accepts %s. Add the dependency"
                  + " io.vertx:vertx-pg-client or io.vertx:vertx-mysql-client, and pass its options")
              .formatted(options.getClass().getName()));
    }
    if (candidates.size() > 1) {
      throw new ArbiterConfigurationException(
          "the drivers of both PostgreSQL and MySQL are present. Choose one by passing"
              + " PgConnectOptions, MySQLConnectOptions or SqlConnectOptions.fromUri(uri)");
    }
    return candidates.get(0);
  }

  /** Loads the driver by name, because a fat jar may have lost its service file. */
  private static Optional<Driver<?>> driver(SqlDialect dialect, SqlConnectOptions options) {
    String name =
        switch (dialect) {
          case POSTGRESQL -> "io.vertx.pgclient.spi.PgDriver";
          case MYSQL -> "io.vertx.mysqlclient.spi.MySQLDriver";
        };
    try {
      Class<?> type = Class.forName(name, true, options.getClass().getClassLoader());
      Driver<?> driver = (Driver<?>) type.getField("INSTANCE").get(null);
      return driver.acceptsOptions(options) ? Optional.of(driver) : Optional.empty();
    } catch (ReflectiveOperationException absent) {
      return Optional.empty();
    }
  }

  /** The first result is that of the settings, and the second that of the statement. */
  @Override
  Future<Result> send(String statement) {
    return connection
        .query(dialect.settings() + "; " + statement)
        .execute()
        .map(results -> resultOf(results.next()))
        .recover(failure -> Future.failedFuture(translate(lost.orElse(failure))));
  }

  private static Result resultOf(RowSet<Row> rows) {
    return new Result(rows.rowCount(), rows.stream().map(VertxLink::columns).toList());
  }

  private static List<String> columns(Row row) {
    return IntStream.range(0, row.size())
        .mapToObj(column -> Objects.toString(row.getValue(column), null))
        .toList();
  }

  private static Throwable translate(Throwable failure) {
    return failure instanceof DatabaseException error
        ? new SqlError(error, error.getSqlState(), error.getErrorCode())
        : failure;
  }

  @Override
  public Future<?> stop() {
    stopped = true;
    return Future.succeededFuture();
  }
}
