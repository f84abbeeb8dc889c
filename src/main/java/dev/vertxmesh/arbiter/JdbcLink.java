package dev.vertxmesh.arbiter;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.vertxmesh.platform.sql.SqlError;
import dev.vertxmesh.platform.sql.SqlError.Problem;
import io.vertx.core.Future;
import java.io.Closeable;
import java.io.IOException;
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
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection of a {@link DataSource}, with a thread of its own, so that one that hangs does not
 * hold up its replacement. A pool gets the connection back as it was, and is asked to drop one that
 * has failed.
 */
final class JdbcLink extends SqlLink {

  private static final Logger LOG = LoggerFactory.getLogger(JdbcArbiter.class);

  private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(2);

  /** The application may have left a connection with any values of these. */
  private static final String MYSQL_SETTINGS =
      SqlDialect.MYSQL.settings() + ", sql_safe_updates = 0, sql_select_limit = DEFAULT";

  /** Selects the statement that undoes those settings. */
  private static final String MYSQL_RESET =
      "SELECT CONCAT('SET autocommit = ', @@autocommit,"
          + " ', innodb_lock_wait_timeout = ', @@innodb_lock_wait_timeout,"
          + " ', lock_wait_timeout = ', @@lock_wait_timeout,"
          + " ', sql_safe_updates = ', @@sql_safe_updates,"
          + " ', sql_select_limit = ', @@sql_select_limit) LIMIT 1";

  private static final String MYSQL_READ_ONLY =
      " VARIABLES WHERE Value = 'ON'"
          + " AND Variable_name IN ('transaction_read_only', 'tx_read_only', 'innodb_read_only')";

  private final DataSource source;
  private final ExecutorService thread = Executors.newSingleThreadExecutor(JdbcLink::daemon);

  /** Set by the release or by the abort, so that no connection is aborted in another's hands. */
  private final AtomicBoolean ended = new AtomicBoolean();

  // Only that thread writes these fields.
  private volatile Connection connection;
  private volatile Optional<String> home = Optional.empty();
  private volatile List<String> serverNames = List.of();
  private Optional<DataSource> ownPool = Optional.empty();
  private SqlDialect dialect;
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
  Future<SqlDialect> connect() {
    return call(this::borrow);
  }

  /** A transaction that the application has left open would keep the arbiter's writes back. */
  private SqlDialect borrow() throws SQLException, ReflectiveOperationException {
    ownPool = KnownPools.copyIfExhausted(source);
    connection = ownPool.orElse(source).getConnection();
    hadAutoCommit = connection.getAutoCommit();
    dialect = dialectOf(connection.getMetaData().getDatabaseProductName());
    JdbcUrl url = JdbcUrl.parse(String.valueOf(connection.getMetaData().getURL()));
    serverNames = url.hosts();
    home = url.database();
    if (dialect == SqlDialect.MYSQL) {
      home = KnownPools.catalog(source).or(() -> home);
      execute("ROLLBACK AND NO CHAIN NO RELEASE");
      // Its drivers allow only one statement in a request.
      reset = Optional.of(execute(MYSQL_RESET).rows().get(0).get(0));
      execute(MYSQL_SETTINGS);
      // MariaDB's driver follows those statements, so only they need to be undone.
      hadAutoCommit = connection.getAutoCommit();
      // A standby does not write, and would otherwise learn of this only at a failover.
      if (isMeantToBeReadOnly() && isReadOnly("SESSION")) {
        throw readOnlyPool();
      }
    } else {
      connection.setAutoCommit(false);
      connection.rollback();
      prefix = dialect.settings() + "; ";
    }
    connection.setAutoCommit(true);
    return dialect;
  }

  @Override
  List<String> serverNames() {
    return serverNames;
  }

  @Override
  boolean isBorrowed() {
    return true;
  }

  @Override
  Optional<String> home() {
    return home;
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
            result.completeExceptionally(blameReadOnlyPool(translate(failure)));
          }
        });
    return Future.fromCompletionStage(result, context)
        .andThen(
            done ->
                failed =
                    done.cause() instanceof SqlError error
                        ? error.blamesConnection()
                        : done.failed());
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

  private Throwable blameReadOnlyPool(Throwable failure) {
    try {
      if (SqlError.problem(failure) == Problem.READ_ONLY
          && dialect != null
          && isMeantToBeReadOnly()) {
        return readOnlyPool();
      }
    } catch (SQLException | RuntimeException lost) {
      failure.addSuppressed(lost);
    }
    return failure;
  }

  /**
   * A read-only server is an outage. So is a read-only connection to one of several hosts, which a
   * driver makes when it fails over.
   */
  private boolean isMeantToBeReadOnly() throws SQLException {
    return serverNames.size() <= 1
        && connection.isReadOnly()
        && !(dialect == SqlDialect.MYSQL && isReadOnly("GLOBAL"));
  }

  private boolean isReadOnly(String scope) throws SQLException {
    return !execute("SHOW " + scope + MYSQL_READ_ONLY).rows().isEmpty();
  }

  private static RuntimeException readOnlyPool() {
    return new ArbiterConfigurationException(
        "its connection is read-only. Give the arbiter a data source that may write");
  }

  @Override
  public Future<?> stop() {
    boolean suspect = failed;
    CompletableFuture<Void> released = CompletableFuture.runAsync(() -> release(suspect), thread);
    thread.shutdown();
    // A login cannot be cancelled. Its connection is released when it arrives.
    if (connection == null) {
      return Future.succeededFuture();
    }
    return Future.fromCompletionStage(
        released
            .copy()
            .orTimeout(RELEASE_TIMEOUT.toMillis(), MILLISECONDS)
            .exceptionallyAsync(hung -> abort(), task -> daemon(task).start()),
        context);
  }

  /**
   * Closes the socket for which this link's thread waits. The pool's own method might return the
   * connection before it is evicted, or never.
   */
  private Void abort() {
    try {
      Connection physical = connection.unwrap(Connection.class);
      if (!ended.getAndSet(true)) {
        physical.abort(Runnable::run);
      }
    } catch (SQLException | RuntimeException failure) {
      LOG.debug("cannot abort a connection of the arbiter", failure);
    }
    return null;
  }

  /** Without an eviction, the pool would keep lending a connection to a demoted primary. */
  private void release(boolean suspect) {
    try (Closeable pool = (Closeable) ownPool.orElse(null);
        Connection borrowed = connection) {
      if (borrowed != null && pool == null && (!restore() || ended.getAndSet(true) || suspect)) {
        KnownPools.evict(source, borrowed);
      }
    } catch (SQLException | IOException failure) {
      LOG.debug("the arbiter has released a broken connection", failure);
    }
  }

  /** Undoes the arbiter's settings, and returns whether the connection works. */
  private boolean restore() {
    try {
      if (reset.isEmpty()) {
        // In PostgreSQL, this would begin a transaction once autocommit is off.
        execute("SELECT 1");
      }
      connection.setAutoCommit(hadAutoCommit);
      if (reset.isPresent()) {
        execute(reset.get());
      }
      return true;
    } catch (SQLException broken) {
      LOG.debug("cannot restore a connection of the arbiter", broken);
      return false;
    }
  }
}
