package dev.vertxmesh.store;

import static dev.vertxmesh.store.Dialect.POSTGRESQL;
import static dev.vertxmesh.store.Sql.text;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.vertxmesh.platform.sql.SqlError.Problem;
import dev.vertxmesh.store.Transaction.Database;
import dev.vertxmesh.store.Transaction.Failure;
import dev.vertxmesh.store.Transaction.Limits;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Row;
import io.vertx.sqlclient.RowSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Opens a session: finds or creates the tables, and checks them. The table {@code store} has a row
 * for each application, with the number of the format and the identity.
 */
final class SqlSetup {

  private static final int FORMAT = 1;

  /** Every user may read the catalog, also about the schemas of others. */
  private static final String SCHEMAS =
      """
      SELECT n.nspname::text FROM pg_catalog.pg_class c \
      JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace \
      WHERE c.relname = 'vertx_mesh_store' AND c.relpersistence <> 't' ORDER BY 1\
      """;

  /** Makes the JVMs that would create tables take turns, also those with different schemas. */
  private static final String TAKE_TURN =
      "SET LOCAL lock_timeout = 0; SELECT pg_advisory_xact_lock(%s)"
          .formatted("vertx_mesh_store".hashCode());

  /** Reports a missing privilege, column or feature now, not on the day that it is needed. */
  private static final String PROBES =
      probe("{state}", "application, name, id, revision, value", "revision = 1, value = value")
          + "; "
          + probe("{calls}", SqlSession.CALL_COLUMNS, "due = place, attempts = 0, cause = ''");

  private final String application;
  private final Optional<String> configured;
  private Database database;
  private Dialect dialect;
  private String account;
  private boolean lz4;

  private SqlSetup(Database database, String application) {
    this.database = database;
    this.configured = database.schema();
    this.application = application;
  }

  private static String probe(String table, String columns, String assignments) {
    return """
    INSERT INTO %1$s (%2$s) SELECT %2$s FROM %1$s WHERE 1 = 0; \
    UPDATE %1$s SET %3$s WHERE 1 = 0 AND name = ''; DELETE FROM %1$s WHERE 1 = 0; \
    SELECT 1 FROM %1$s WHERE 1 = 0 FOR UPDATE SKIP LOCKED\
    """
        .formatted(table, columns, assignments);
  }

  static Future<StoreSession> open(
      Vertx vertx, Pool pool, Optional<String> schema, String application) {
    SqlSetup setup = new SqlSetup(new Database(vertx, pool, schema), application);
    return setup
        .run(setup::logIn)
        .compose(known -> setup.locate())
        .compose(located -> setup.register())
        .compose(identity -> setup.run(work -> work.script(PROBES)).map(identity))
        .map(setup::session)
        .recover(failure -> Future.failedFuture(setup.explain(failure)));
  }

  private StoreSession session(String identity) {
    return dialect == POSTGRESQL
        ? new PostgresSession(database, application, identity)
        : new MySqlSession(database, application, identity);
  }

  private <T> Future<T> run(Function<Transaction, Future<T>> work) {
    return Transaction.run(database, Limits.SETUP, work);
  }

  private Database in(String schema) {
    return new Database(database.vertx(), database.pool(), Optional.of(schema));
  }

  private Future<Void> logIn(Transaction transaction) {
    require(
        application.getBytes(UTF_8).length <= Dialect.MAX_APPLICATION_BYTES
            && application.indexOf('\0') < 0,
        "the application's name must have at most %s bytes, and no NUL character"
            .formatted(Dialect.MAX_APPLICATION_BYTES));
    dialect = transaction.dialect();
    if (dialect == POSTGRESQL) {
      return transaction
          .script(
              "SELECT current_user::text, current_setting('server_encoding'), EXISTS (SELECT FROM pg_settings"
                  + " WHERE name = 'default_toast_compression' AND 'lz4' = ANY (enumvals))")
          .map(rows -> checkPostgres(rows.iterator().next()));
    }
    return transaction
        .script(
            "SELECT CAST(CURRENT_USER() AS BINARY), CAST(DATABASE() AS BINARY), @@read_only + 0,"
                + " @@log_bin AND @@binlog_format = 'STATEMENT'")
        .map(rows -> checkMySql(rows.iterator().next()));
  }

  private Void checkPostgres(Row login) {
    account = text(login, 0);
    lz4 = login.getBoolean(2);
    require(
        List.of("UTF8", "SQL_ASCII").contains(text(login, 1)),
        "the encoding of the database is %s, which lacks most characters. Use one with UTF8"
            .formatted(text(login, 1)));
    return null;
  }

  private Void checkMySql(Row login) {
    account = text(login, 0);
    require(login.getLong(2) == 0, "the server is read-only. Connect the pool to the primary");
    require(login.getLong(3) == 0, "binlog_format is STATEMENT. Set it to ROW or MIXED");
    Optional<String> schema = configured.or(() -> Optional.ofNullable(text(login, 1)));
    require(schema.isPresent(), "the connection has no database. Add one to its URL or options");
    database = in(schema.get());
    return null;
  }

  /** In PostgreSQL, an unqualified name depends on the user, so two JVMs could each make tables. */
  private Future<Void> locate() {
    if (database.schema().isPresent()) {
      return Future.succeededFuture();
    }
    return run(this::listOrCreate)
        .compose(schemas -> schemas.size() == 1 ? Future.succeededFuture(schemas) : holder(schemas))
        .onSuccess(schemas -> database = in(schemas.get(0)))
        .mapEmpty();
  }

  private Future<List<String>> listOrCreate(Transaction transaction) {
    return transaction
        .script(TAKE_TURN)
        .compose(turn -> transaction.script(SCHEMAS))
        .compose(
            found ->
                found.size() > 0
                    ? Future.succeededFuture(found)
                    : transaction
                        .script(dialect.createTables(lz4))
                        .compose(created -> transaction.script(SCHEMAS)))
        .map(found -> found.stream().map(row -> text(row, 0)).toList())
        .andThen(
            found ->
                require(
                    found.failed() || !found.result().isEmpty(),
                    "the search_path begins with pg_temp. Name a schema with schema(..)"));
  }

  /** Of several schemas, chooses the one that this application has used. */
  private Future<List<String>> holder(List<String> schemas) {
    List<String> holders = new ArrayList<>();
    Future<?> reads = Future.succeededFuture();
    for (String schema : schemas) {
      Sql select = Sql.of("SELECT 1 FROM {store} WHERE application = ?", application);
      reads =
          reads
              .compose(
                  next -> Transaction.run(in(schema), Limits.SETUP, work -> work.query(select)))
              .map(rows -> rows.size() > 0 && holders.add(schema))
              .recover(failure -> unless(Problem.PRIVILEGE, failure, Future::succeededFuture));
    }
    return reads.map(
        read -> {
          require(
              holders.size() == 1,
              ("the schemas %s each have its tables, and this application has used %s."
                      + " Name the same one in all JVMs with schema(..)")
                  .formatted(schemas, holders.isEmpty() ? "none that it may read" : holders));
          return holders;
        });
  }

  /** Tables are created only once they have proved missing, because that needs a privilege. */
  private Future<String> register() {
    return run(this::identify)
        .recover(
            failure ->
                unless(
                    Problem.NO_TABLE,
                    failure,
                    () -> run(this::create).compose(created -> run(this::identify))));
  }

  private Future<RowSet<Row>> create(Transaction transaction) {
    return transaction.script(
        (dialect == POSTGRESQL ? TAKE_TURN + "; " : "") + dialect.createTables(lz4));
  }

  private Future<String> identify(Transaction transaction) {
    return transaction
        .script("SELECT application, format, identity FROM {store}")
        .compose(
            rows -> {
              String identity = UUID.randomUUID().toString();
              for (Row row : rows) {
                require(
                    row.getInteger(1) == FORMAT,
                    "the tables have the format %s, and this version of vertx-mesh knows only %s"
                        .formatted(row.getInteger(1), FORMAT));
                identity = text(row, 2);
                if (text(row, 0).equals(application)) {
                  return Future.succeededFuture(identity);
                }
              }
              return insert(transaction, identity).compose(added -> identify(transaction));
            });
  }

  /** Another JVM may be first. */
  private Future<RowSet<Row>> insert(Transaction transaction, String identity) {
    return transaction.query(
        Sql.of(dialect == POSTGRESQL ? "INSERT" : "INSERT IGNORE")
            .add(" INTO {store} (application, format, identity)")
            .add(" VALUES (?, ?, ?)", application, FORMAT, identity)
            .add(dialect == POSTGRESQL ? " ON CONFLICT DO NOTHING" : ""));
  }

  private static <T> Future<T> unless(
      Problem expected, Throwable failure, Supplier<Future<T>> remedy) {
    return Failure.of(failure).problem == expected ? remedy.get() : Future.failedFuture(failure);
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new IllegalStateException(otherwise);
    }
  }

  private Throwable explain(Throwable cause) {
    Failure failure = Failure.of(cause);
    String advice =
        switch (failure.problem) {
          case PRIVILEGE, NO_TABLE, WRONG_TABLE ->
              account == null ? "" : ". Let an administrator run what is missing of: " + grants();
          case READ_ONLY -> ". Connect the pool to the primary";
          default -> "";
        };
    return new IllegalStateException(
        "the store of durable entities cannot be opened: " + failure.getMessage() + advice);
  }

  private String grants() {
    String user = dialect.names().grantee(account);
    Optional<String> schema = database.schema();
    List<String> statements = new ArrayList<>();
    if (dialect == POSTGRESQL && schema.isPresent()) {
      String name = dialect.names().identifier(schema.get());
      statements.add("CREATE SCHEMA IF NOT EXISTS " + name);
      statements.add("GRANT USAGE ON SCHEMA %s TO %s".formatted(name, user));
    }
    statements.add(dialect.render(dialect.createTables(lz4), schema));
    for (String table : List.of("{state}", "{calls}", "{store}")) {
      statements.add(
          "GRANT SELECT, INSERT, UPDATE, DELETE ON %s TO %s"
              .formatted(dialect.render(table, schema), user));
    }
    return String.join("; ", statements) + ";";
  }
}
