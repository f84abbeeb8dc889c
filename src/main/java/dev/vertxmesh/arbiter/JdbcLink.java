package dev.vertxmesh.arbiter;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.vertx.core.Future;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection of a {@link DataSource}, with a thread of its own, so that one that hangs does not
 * hold up its replacement. A pool gets a sound connection back as it was, and any other one closed.
 */
final class JdbcLink extends SqlLink {

  private static final Logger LOG = LoggerFactory.getLogger(JdbcArbiter.class);

  private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(2);

  /** Selects the statement that undoes the {@link SqlDialect#settings} of MySQL. */
  private static final String MYSQL_RESET =
      "SELECT CONCAT('SET innodb_lock_wait_timeout = ', @@innodb_lock_wait_timeout,"
          + " ', lock_wait_timeout = ', @@lock_wait_timeout)";

  private final DataSource source;
  private final ExecutorService thread = Executors.newSingleThreadExecutor(JdbcLink::daemon);

  // Only that thread writes these fields.
  private volatile Connection connection;
  private boolean hadAutoCommit = true;
  private Optional<String> reset = Optional.empty();
  private String prefix = "";

  /**
   * Whether the latest call has cast doubt on the connection. Only the session's thread uses it.
   */
  private boolean failed;

  JdbcLink(DataSource source) {
    this.source = source;
  }

  private static Thread daemon(Runnable task) {
    Thread created = new Thread(task, "mesh-arbiter-jdbc");
    created.setDaemon(true);
    return created;
  }

  @Override
  Future<Login> logIn() {
    return call(this::connect);
  }

  private Login connect() throws SQLException {
    connection = source.getConnection();
    SqlDialect dialect = dialectOf(connection.getMetaData().getDatabaseProductName());
    hadAutoCommit = connection.getAutoCommit();
    connection.setAutoCommit(true);
    if (dialect == SqlDialect.MYSQL) {
      // Its drivers allow only one statement in a request.
      reset = Optional.of(execute(MYSQL_RESET).rows().get(0).get(0));
      execute(dialect.settings());
    } else {
      prefix = dialect.settings() + "; ";
    }
    return new Login(dialect, connection.getMetaData().getUserName());
  }

  private static SqlDialect dialectOf(String product) {
    return switch (product) {
      case "PostgreSQL" -> SqlDialect.POSTGRESQL;
      case "MySQL", "MariaDB" -> SqlDialect.MYSQL;
      default ->
          throw new ArbiterConfigurationException(
              "%s is not supported. Use PostgreSQL, MySQL or MariaDB; or Arbiter.alone() in a test"
                  .formatted(product));
    };
  }

  @Override
  Future<Result> send(String statement) {
    return call(() -> execute(statement));
  }

  private Result execute(String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      boolean hasRows = statement.execute(prefix + sql);
      if (!prefix.isEmpty()) {
        hasRows = statement.getMoreResults();
      }
      return hasRows
          ? new Result(0, rowsOf(statement.getResultSet()))
          : new Result(statement.getUpdateCount(), List.of());
    }
  }

  private static List<List<String>> rowsOf(ResultSet found) throws SQLException {
    List<List<String>> rows = new ArrayList<>();
    while (found.next()) {
      List<String> row = new ArrayList<>();
      for (int column = 1; column <= found.getMetaData().getColumnCount(); column++) {
        row.add(found.getString(column));
      }
      rows.add(row);
    }
    return rows;
  }

  private <T> Future<T> call(Callable<T> blocking) {
    CompletableFuture<T> result = new CompletableFuture<>();
    thread.execute(
        () -> {
          try {
            result.complete(blocking.call());
          } catch (Exception | LinkageError failure) {
            result.completeExceptionally(translate(failure));
          }
        });
    return Future.fromCompletionStage(result, context)
        .andThen(
            done -> failed = done.cause() instanceof SqlError error && error.blamesConnection());
  }

  /** A pool wraps the error of the driver, which is the innermost one that has a state. */
  private static Throwable translate(Throwable failure) {
    Throwable translated = failure;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof SQLException error && error.getSQLState() != null) {
        translated = new SqlError(error, error.getSQLState(), error.getErrorCode());
      }
    }
    return translated;
  }

  @Override
  public Future<?> stop() {
    CompletableFuture<Void> released =
        (failed ? abort() : CompletableFuture.completedFuture(null))
            .thenRunAsync(this::release, thread)
            .whenComplete((done, failure) -> thread.shutdown());
    // A login cannot be cancelled. Its connection is released when it arrives.
    if (connection == null) {
      return Future.succeededFuture();
    }
    return Future.fromCompletionStage(
        released
            .copy()
            .orTimeout(RELEASE_TIMEOUT.toMillis(), MILLISECONDS)
            .exceptionallyCompose(hung -> abort()),
        context);
  }

  /** Closes the socket on another thread, because this link's may be waiting for it. */
  private CompletableFuture<Void> abort() {
    Optional<Connection> unsound = Optional.ofNullable(connection);
    return CompletableFuture.runAsync(
        () -> unsound.ifPresent(JdbcLink::abort), task -> daemon(task).start());
  }

  private static void abort(Connection unsound) {
    try {
      unsound.abort(Runnable::run);
    } catch (SQLException | RuntimeException failure) {
      LOG.debug("cannot abort a connection of the arbiter", failure);
    }
  }

  /** A pool evicts an aborted connection only once it has seen a statement fail. */
  private void release() {
    try (Connection borrowed = connection) {
      if (borrowed != null) {
        execute(reset.orElse("SELECT 1"));
        borrowed.setAutoCommit(hadAutoCommit);
      }
    } catch (SQLException failure) {
      LOG.debug("the arbiter has released a broken connection", failure);
    }
  }
}
