package dev.vertxmesh.arbiter;

import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.arbiter.SqlLink.Login;
import dev.vertxmesh.arbiter.SqlLink.Result;
import dev.vertxmesh.platform.sql.LoginFailures;
import dev.vertxmesh.platform.sql.SqlError;
import dev.vertxmesh.platform.sql.SqlError.Problem;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.UnaryOperator;

/** The table of the records, through one connection. Only the session's thread uses it. */
final class SqlTable {

  private static final String COLUMNS = "application, version, record";

  private final SqlLink link;
  private final Login login;
  private final SqlDialect dialect;
  private final TableLocation location;
  private Optional<String> server = Optional.empty();
  private boolean privilegesChecked;
  private boolean shadowChecked;

  SqlTable(SqlLink link, Login login, TableLocation location) {
    this.link = link;
    this.login = login;
    this.dialect = login.dialect();
    this.location = location;
  }

  /** The outer join yields a row that names the server, even if there is no record. */
  Future<Optional<Versioned>> read(String application) {
    return execute(
            table ->
                "SELECT %s, %s, %s FROM (SELECT 1 AS one) one LEFT JOIN %s ON application = %s"
                    .formatted(
                        dialect.server(),
                        dialect.encoded("version"),
                        dialect.encoded("record"),
                        table,
                        dialect.literal(application)))
        .map(this::onlyRecord)
        .recover(this::explain);
  }

  private Optional<Versioned> onlyRecord(Result result) {
    if (result.rows().size() > 1) {
      throw new ArbiterConfigurationException(
          "the table has no primary key. Replace it with: " + createTable());
    }
    List<String> row = result.rows().get(0);
    requireSameServer(row.get(0));
    return Optional.ofNullable(row.get(1))
        .map(version -> new Versioned(SqlDialect.decode(version), SqlDialect.decode(row.get(2))));
  }

  /** A pooler keeps its clients connected through a failover, which may have lost writes. */
  private void requireSameServer(String answering) {
    boolean changed = server.filter(known -> !known.equals(answering)).isPresent();
    server = Optional.of(answering);
    if (changed) {
      throw new TryLater("the server has been restarted, promoted or replaced", Duration.ZERO);
    }
  }

  Future<Optional<String>> compareAndSet(
      String application, Optional<String> expectedVersion, String text) {
    // A counter would repeat itself after a deletion or a restore.
    String next = UUID.randomUUID().toString();
    String key = dialect.literal(application);
    String version = dialect.literal(next);
    String record = dialect.literal(text);
    UnaryOperator<String> write =
        table ->
            expectedVersion.isEmpty()
                ? "INSERT INTO %s (%s) VALUES (%s, %s, %s)"
                    .formatted(table, COLUMNS, key, version, record)
                : "UPDATE %s SET version = %s, record = %s WHERE application = %s AND version = %s"
                    .formatted(table, version, record, key, dialect.literal(expectedVersion.get()));
    return checkPrivileges()
        .compose(checked -> SqlError.unlessConflict(execute(write)))
        .map(result -> result.filter(rows -> rows.changed() > 0).map(written -> next))
        .recover(this::explain);
  }

  /** Reports a missing privilege at the first write, not on the day that it is needed. */
  private Future<Void> checkPrivileges() {
    if (privilegesChecked) {
      return Future.succeededFuture();
    }
    return execute(
            table ->
                "INSERT INTO %1$s (%2$s) SELECT %2$s FROM %1$s WHERE 1 = 0"
                    .formatted(table, COLUMNS))
        .compose(
            done ->
                execute(table -> "UPDATE " + table + " SET version = '', record = '' WHERE 1 = 0"))
        .andThen(outcome -> privilegesChecked = outcome.succeeded())
        .mapEmpty();
  }

  /** Runs the statement for the table's name, which is looked for again if the table is missing. */
  private Future<Result> execute(UnaryOperator<String> statement) {
    return location
        .find(link, login)
        .compose(this::checkShadow)
        .map(statement)
        .compose(link::send)
        .recover(
            failure ->
                SqlError.problem(failure) == Problem.NO_TABLE
                    ? location.replace(link, login).map(statement).compose(link::send)
                    : Future.failedFuture(failure));
  }

  /** In MySQL, a temporary table hides even a qualified name. A missing table is no error here. */
  private Future<String> checkShadow(String table) {
    if (shadowChecked || dialect != SqlDialect.MYSQL || !link.isBorrowed()) {
      return Future.succeededFuture(table);
    }
    return link.send("SHOW CREATE TABLE " + table)
        .map(shown -> shown.rows().get(0).get(1).startsWith("CREATE TEMPORARY"))
        .otherwise(false)
        .map(
            temporary -> {
              if (temporary) {
                throw new ArbiterConfigurationException(
                    "a temporary table of the connection hides %s. Give that one another name"
                        .formatted(table));
              }
              shadowChecked = true;
              return table;
            });
  }

  private String createTable() {
    return dialect.createTable(location.name(dialect));
  }

  private <T> Future<T> explain(Throwable failure) {
    return Future.failedFuture(
        switch (SqlError.problem(failure)) {
          case BUSY -> new TryLater(failure.getMessage(), Duration.ZERO);
          case PRIVILEGE -> misconfigured(failure, location.privilegeAdvice(login));
          case WRONG_TABLE -> misconfigured(failure, "Replace the table with: " + createTable());
          // A pooler logs in to the server only for the first statement.
          case LOGIN, STARTUP_PARAMETER, SETTING -> explainLogin(failure);
          case NO_TABLE, CONFLICT, READ_ONLY, OUTAGE -> failure;
        });
  }

  /** Returns an {@link ArbiterConfigurationException} with the remedy, or else the failure. */
  static Throwable explainLogin(Throwable failure) {
    String rotation =
        SqlError.problem(failure) == Problem.LOGIN
            ? ". If the password rotates, give SqlArbiter a supplier of options"
            : "";
    return LoginFailures.explain(failure)
        .<Throwable>map(text -> new ArbiterConfigurationException(text + rotation))
        .orElse(failure);
  }

  private static Throwable misconfigured(Throwable failure, String advice) {
    return new ArbiterConfigurationException(failure.getMessage() + ". " + advice);
  }

  SqlLink link() {
    return link;
  }
}
