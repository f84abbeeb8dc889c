package dev.vertxmesh.arbiter;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.vertxmesh.arbiter.Arbiter.Versioned;
import io.vertx.core.Future;
import io.vertx.sqlclient.SqlConnectOptions;
import java.time.Duration;
import java.util.Optional;

/** A session of {@link SqlArbiter}. */
final class SqlSession implements Arbiter.Session {

  private final String application;
  private final SessionThread thread;
  private final Reconnecting<SqlTable> table;

  SqlSession(SqlConnectOptions options, String store, String application, Duration deadline) {
    this.application = application;
    thread = new SessionThread(deadline, options.getSslOptions() != null);
    table =
        new Reconnecting<>(
            thread,
            store,
            vertx -> checkName().map(valid -> new SqlTable(vertx, options, deadline)),
            SqlTable::close);
  }

  /** MySQL might truncate a longer name, and PostgreSQL cannot store a NUL. */
  private Future<Void> checkName() {
    if (application.getBytes(UTF_8).length > SqlDialect.MAX_NAME_BYTES
        || application.indexOf('\0') >= 0) {
      return Future.failedFuture(
          new ArbiterConfigurationException(
              "the application's name must have at most %s bytes, and no NUL character"
                  .formatted(SqlDialect.MAX_NAME_BYTES)));
    }
    return Future.succeededFuture();
  }

  @Override
  public Future<Optional<Versioned>> read() {
    return table.call(rows -> rows.read(application));
  }

  @Override
  public Future<Optional<String>> compareAndSet(Optional<String> expectedVersion, String text) {
    return table.call(rows -> rows.compareAndSet(application, expectedVersion, text));
  }

  @Override
  public Future<Void> close() {
    return thread.close();
  }
}
