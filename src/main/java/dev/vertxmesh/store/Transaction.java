package dev.vertxmesh.store;

import static dev.vertxmesh.store.StoreSession.WRITE_LIMIT;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.vertxmesh.platform.sql.LoginFailures;
import dev.vertxmesh.platform.sql.SqlError;
import dev.vertxmesh.platform.sql.SqlError.Problem;
import dev.vertxmesh.platform.sql.SqlSockets;
import dev.vertxmesh.store.StoreSession.Verdict;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.buffer.Buffer;
import io.vertx.sqlclient.DatabaseException;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PreparedStatement;
import io.vertx.sqlclient.Row;
import io.vertx.sqlclient.RowSet;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Tuple;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * One transaction on a connection of the application's pool, used by one event loop.
 *
 * <p>Two rules keep {@link StoreSession#WRITE_LIMIT}. A write sends nothing after the first half of
 * that time. And the server rolls back if it waits for the other half, whatever this JVM does. The
 * first rule waits for the answer to the begin, unless the commit can name its deadline instead.
 *
 * <p>Statements are prepared and closed within the transaction, because a pooler may give the next
 * one to another server. Only a {@link DirectConnection} keeps them. The pool's cache is not used.
 */
final class Transaction {

  /** The time limits of a transaction, in seconds. */
  enum Limits {
    WRITE(WRITE_LIMIT.toSeconds() / 2, WRITE_LIMIT.toSeconds() / 2),
    OTHER(10, 4),
    /** A JVM that starts is slow. */
    SETUP(30, 15);

    /** For how long it may wait for the pool, and send statements. */
    private final long sending;

    /** For how long the server waits. After twice that time, a connection counts as dead. */
    private final long patience;

    Limits(long sending, long patience) {
      this.sending = sending;
      this.patience = patience;
    }
  }

  /** An upper bound for what a parameter adds to a packet of MySQL, besides its own bytes. */
  private static final int PARAMETER_BYTES = 16;

  /** Where transactions run. Without a schema, the tables have unqualified names. */
  record Database(Vertx vertx, Pool pool, Optional<String> schema) {}

  /** Why a transaction has failed. It shows no value, and so has no cause. */
  static class Failure extends VertxException {
    private static final long serialVersionUID = 1;

    final Verdict verdict;
    final Problem problem;

    Failure(Verdict verdict, Problem problem, String message) {
      super(message, true);
      this.verdict = verdict;
      this.problem = problem;
    }

    Failure(Verdict verdict, String message) {
      this(verdict, Problem.OUTAGE, message);
    }

    static Failure of(Throwable cause) {
      if (cause instanceof Failure own) {
        return own;
      }
      if (cause instanceof DatabaseException reported) {
        SqlError error = new SqlError(reported, reported.getSqlState(), reported.getErrorCode());
        Verdict verdict = error.blamesStatement() ? Verdict.REFUSED : Verdict.UNAVAILABLE;
        if (error.isDuplicateIn(Dialect.OWN_KEYS)) {
          verdict = Verdict.CONFLICT;
        }
        Problem problem = error.refusesWrites() ? Problem.READ_ONLY : SqlError.problem(error);
        return new Failure(
            verdict, problem, LoginFailures.explain(error).orElseGet(error::withoutValues));
      }
      String message = Objects.requireNonNullElse(cause.getMessage(), cause.toString());
      return new Failure(Verdict.UNAVAILABLE, LoginFailures.explain(cause).orElse(message));
    }
  }

  /** A kept statement no longer works. Nothing has happened, and the next attempt prepares it. */
  static final class LostStatement extends Failure {
    private static final long serialVersionUID = 1;

    LostStatement() {
      super(Verdict.EXPIRED, "a prepared statement is gone");
    }
  }

  private final Database database;
  private final Limits limits;
  private final long createdAt = System.nanoTime();
  private SqlConnection connection;
  private Dialect dialect;
  private Future<RowSet<Row>> begun;

  /** Null unless the database is PostgreSQL. */
  private DirectConnection direct;

  /** The server's time for the commit, if the statement has not waited for the begin. */
  private OptionalLong deadline = OptionalLong.empty();

  /** Null until the commit is sent. */
  private Future<?> commit;

  /** Whether the server is known to have refused the commit, or a statement before it. */
  private boolean rolledBack;

  /** Whether a statement with parameters has been sent. */
  private boolean underWay;

  private boolean lost;
  private boolean released;

  private Transaction(Database database, Limits limits) {
    this.database = database;
    this.limits = limits;
  }

  /** Runs the work, and commits unless it has failed. A failure is a {@link Failure}. */
  static <T> Future<T> run(
      Database database, Limits limits, Function<Transaction, Future<T>> work) {
    return new Transaction(database, limits).run(work);
  }

  private <T> Future<T> run(Function<Transaction, Future<T>> work) {
    Promise<T> result = Promise.promise();
    Vertx vertx = database.vertx();
    long waiting =
        vertx.setTimer(SECONDS.toMillis(limits.sending), late -> result.tryFail(expired()));
    Future.succeededFuture(database.pool())
        .compose(Pool::getConnection)
        .onComplete(
            borrowed -> {
              vertx.cancelTimer(waiting);
              if (borrowed.failed()) {
                Failure failure = Failure.of(borrowed.cause());
                result.tryFail(
                    new Failure(Verdict.UNAVAILABLE, failure.problem, failure.getMessage()));
              } else if (result.future().isComplete()) {
                borrowed.result().close();
              } else {
                use(borrowed.result(), work, result);
              }
            });
    return result.future();
  }

  private <T> void use(
      SqlConnection borrowed, Function<Transaction, Future<T>> work, Promise<T> result) {
    connection = borrowed.exceptionHandler(cause -> lost = true).closeHandler(end -> lost = true);
    long silence =
        database
            .vertx()
            .setTimer(
                SECONDS.toMillis(2 * limits.patience),
                late -> {
                  Failure failure =
                      judge(new Failure(Verdict.UNAVAILABLE, "the database is silent"));
                  discard().onComplete(gone -> result.tryFail(failure));
                });
    Future.succeededFuture()
        .compose(ready -> begin(work))
        .compose(value -> commit().map(value))
        .transform(this::end)
        .onComplete(
            outcome -> {
              database.vertx().cancelTimer(silence);
              if (outcome.succeeded()) {
                result.tryComplete(outcome.result());
              } else {
                result.tryFail(outcome.cause());
              }
            });
  }

  private <T> Future<T> begin(Function<Transaction, Future<T>> work) {
    dialect = Dialect.of(connection);
    direct = dialect == Dialect.POSTGRESQL ? DirectConnection.of(connection, database) : null;
    checkTime();
    begun = connection.query(dialect.begin(limits.patience)).execute();
    return work.apply(this);
  }

  Dialect dialect() {
    return dialect;
  }

  /** Runs statements without parameters. */
  Future<RowSet<Row>> script(String template) {
    return begun.compose(
        ready -> {
          checkTime();
          return connection.query(dialect.render(template, database.schema())).execute();
        });
  }

  Future<RowSet<Row>> query(Sql statement) {
    return send(statement, false);
  }

  /** Runs the last statement. In PostgreSQL, the commit shares its round trip. */
  Future<RowSet<Row>> last(Sql statement) {
    return send(statement, dialect == Dialect.POSTGRESQL);
  }

  private Future<RowSet<Row>> send(Sql statement, boolean andCommit) {
    String text = dialect.render(statement.template(), database.schema());
    Tuple values = Tuple.tuple();
    statement.parameters().forEach(value -> values.addValue(dialect.parameter(value)));
    if (dialect != Dialect.POSTGRESQL) {
      return begun.compose(
          packets -> prepare(checkSize(text, values, packets), values, false, false));
    }
    PreparedStatement kept = direct.statements.get(text);
    if (kept == null) {
      return prepare(text, values, statement.isRecurring() && direct.isProven(), andCommit);
    }
    if (andCommit) {
      deadline =
          direct.serverMillisAt(createdAt + SECONDS.toNanos(limits.sending + limits.patience));
    }
    return (deadline.isPresent()
            ? execute(kept, values, true, true)
            : begun.compose(ready -> execute(kept, values, true, andCommit)))
        .recover(this::forget);
  }

  /** The application may have deallocated the statement, or an administrator altered its table. */
  private <T> Future<T> forget(Throwable failure) {
    if (!stateOf(failure).matches("26000|0A000")) {
      return Future.failedFuture(failure);
    }
    direct.statements.values().forEach(PreparedStatement::close);
    direct.statements.clear();
    return Future.failedFuture(new LostStatement());
  }

  /** MySQL would close the connection, often before its error has been read. */
  private static String checkSize(String text, Tuple values, RowSet<Row> packets) {
    long size = 0;
    for (int i = 0; i < values.size(); i++) {
      size += PARAMETER_BYTES + (values.getValue(i) instanceof Buffer bytes ? bytes.length() : 0);
    }
    size = Math.max(size, text.length()) + PARAMETER_BYTES;
    long allowed = packets.iterator().next().getLong(0);
    if (size >= allowed) {
      throw new Failure(
          Verdict.REFUSED,
          "a statement has %s bytes, and the server's max_allowed_packet is %s"
              .formatted(size, allowed));
    }
    return text;
  }

  private Future<RowSet<Row>> prepare(String text, Tuple values, boolean keep, boolean andCommit) {
    checkTime();
    Future<PreparedStatement> prepared = connection.prepare(text);
    return Future.join(begun, prepared)
        .transform(
            both -> {
              if (prepared.failed()) {
                return Future.failedFuture(begun.failed() ? begun.cause() : prepared.cause());
              }
              if (keep) {
                direct.statements.put(text, prepared.result());
              }
              return execute(prepared.result(), values, keep, andCommit);
            });
  }

  private Future<RowSet<Row>> execute(
      PreparedStatement prepared, Tuple values, boolean keep, boolean andCommit) {
    Future<RowSet<Row>> rows;
    try {
      if (begun.failed()) {
        return begun;
      }
      checkTime();
      underWay = true;
      rows = prepared.query().execute(values);
    } finally {
      if (!keep) {
        prepared.close();
      }
    }
    if (andCommit) {
      sendCommit();
    }
    return rows.recover(
        failure -> {
          rolledBack |= isRefusal(failure);
          return Future.failedFuture(begun.failed() ? begun.cause() : failure);
        });
  }

  private Future<?> commit() {
    if (commit == null) {
      checkTime();
      sendCommit();
    }
    return commit;
  }

  /** Besides the check of the time, a deferred constraint or trigger may refuse a commit. */
  private void sendCommit() {
    long sentAt = System.nanoTime();
    commit =
        connection
            .query(dialect.commit(deadline, limits.patience))
            .execute()
            .andThen(
                answer -> {
                  if (answer.succeeded() && direct != null) {
                    direct.onCommitted(connection, answer.result().iterator().next(), sentAt);
                  }
                })
            .recover(
                failure -> {
                  rolledBack |= begun.succeeded() && stateOf(failure).matches("(22|23|P0)...");
                  return Future.failedFuture(
                      stateOf(failure).equals(Dialect.LATE_COMMIT) ? expired() : failure);
                });
  }

  private static String stateOf(Throwable failure) {
    return failure instanceof DatabaseException error ? String.valueOf(error.getSqlState()) : "";
  }

  /** A pooler reports its own failures with the state 08, and its server may have gone on. */
  private static boolean isRefusal(Throwable failure) {
    return failure instanceof DatabaseException && !stateOf(failure).startsWith("08");
  }

  private boolean isLate() {
    return System.nanoTime() - createdAt > SECONDS.toNanos(limits.sending);
  }

  private void checkTime() {
    if (isLate()) {
      throw expired();
    }
    if (lost) {
      throw new Failure(Verdict.UNAVAILABLE, "the connection to the database is closed");
    }
  }

  /** Statements that are too slow would be so again, so only a late beginning is repeated. */
  private Failure expired() {
    String what = connection == null ? "the pool has given no connection" : "it has not ended";
    return new Failure(
        underWay ? Verdict.REFUSED : Verdict.EXPIRED,
        "a transaction is given up: " + what + " within " + limits.sending + " s");
  }

  private Failure judge(Throwable cause) {
    Failure failure = Failure.of(cause);
    if (commit != null && !rolledBack) {
      return new Failure(Verdict.UNCERTAIN, failure.getMessage());
    }
    // The server closes the connection of a JVM that has paused for too long.
    return failure.verdict == Verdict.UNAVAILABLE && isLate() && !underWay ? expired() : failure;
  }

  /** A connection returns to the pool only if the server has confirmed the end. */
  private <T> Future<T> end(AsyncResult<T> outcome) {
    if (outcome.succeeded()) {
      return release().transform(done -> Future.succeededFuture(outcome.result()));
    }
    Failure failure = judge(outcome.cause());
    Future<?> ended;
    if (begun == null || released) {
      ended = release();
    } else if (failure.problem == Problem.READ_ONLY) {
      // A new connection may lead to the new primary.
      ended = rollBack().transform(any -> discard().transform(gone -> release()));
    } else {
      ended = rollBack().recover(unsound -> discard()).transform(any -> release());
    }
    return ended.transform(done -> Future.failedFuture(failure));
  }

  /** It waits for the commit, after whose success a pooler would pass it to another server. */
  private Future<Void> rollBack() {
    return (commit == null ? begun : commit)
        .transform(any -> connection.query(dialect.rollback()).execute())
        .mapEmpty();
  }

  /** If the socket cannot be closed, the connection stays borrowed until it answers or breaks. */
  private Future<Void> discard() {
    lost = true;
    Promise<Void> gone = Promise.promise();
    Context context = database.vertx().getOrCreateContext();
    SqlSockets.abort(connection)
        .onComplete(closed -> context.runOnContext(own -> gone.handle(closed)));
    return gone.future().compose(closed -> release());
  }

  private Future<Void> release() {
    if (released) {
      return Future.succeededFuture();
    }
    released = true;
    return connection.close();
  }
}
