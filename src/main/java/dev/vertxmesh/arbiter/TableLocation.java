package dev.vertxmesh.arbiter;

import static dev.vertxmesh.arbiter.SqlDialect.POSTGRESQL;

import dev.vertxmesh.arbiter.SqlLink.Login;
import dev.vertxmesh.platform.sql.SqlError;
import dev.vertxmesh.platform.sql.SqlError.Problem;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decides which table has an application's record. An unqualified name depends on the user, its
 * {@code search_path} or the connection's current database, so two JVMs could each create a table,
 * and both be active. The decision outlasts a connection. Only the session's thread uses it.
 */
final class TableLocation {

  static final String TABLE = "vertx_mesh_arbiter";

  /** Every user may read the catalog, also about the schemas of others. */
  private static final String ALL_TABLES =
      " FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace"
          + " WHERE c.relname = '%s' AND c.relkind IN ('r', 'p', 'v', 'f')".formatted(TABLE)
          + " AND c.relpersistence <> 't'";

  private static final String LIST =
      "SELECT %s, (has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT'))::text"
              .formatted(POSTGRESQL.encoded("n.nspname::text"))
          + ALL_TABLES
          + " ORDER BY n.nspname";

  /** The lock makes users with different schemas take turns. */
  private static final String CREATE_FIRST =
      ("DO $$ BEGIN PERFORM pg_advisory_xact_lock(%s); IF NOT EXISTS (SELECT%s) THEN"
              + " IF current_schema() ~ '^pg_temp' THEN RAISE invalid_schema_name"
              + " USING MESSAGE = 'the search_path begins with pg_temp'; END IF; %s; END IF; END $$")
          .formatted(TABLE.hashCode(), ALL_TABLES, POSTGRESQL.createTable(TABLE));

  private final String application;
  private final Optional<String> configured;
  private Optional<String> schema;

  private record Candidate(String schema, boolean readable) {}

  /** A further record, whose name has a suffix after a tab, is kept with its application's. */
  TableLocation(String record, Optional<String> configured) {
    this.application = record.split("\t", -1)[0];
    this.configured = configured;
    this.schema = configured;
  }

  /** The table's name in a statement. It is qualified once its schema is known. */
  String name(SqlDialect dialect) {
    return schema.map(known -> qualified(dialect, known)).orElse(TABLE);
  }

  private static String qualified(SqlDialect dialect, String schema) {
    return dialect.names().identifier(schema) + "." + TABLE;
  }

  /** Completes with the table's name. */
  Future<String> find(SqlLink link, Login login) {
    SqlDialect dialect = login.dialect();
    if (dialect != POSTGRESQL && !link.isBorrowed()) {
      schema = configured.or(login::database);
    }
    if (schema.isPresent()) {
      return Future.succeededFuture(name(dialect));
    }
    Future<String> choice =
        dialect == POSTGRESQL
            ? findOrCreate(link)
            : new MySqlDatabases(link.home(), login.database(), application).choose(link);
    return choice.map(
        chosen -> {
          schema = Optional.of(chosen);
          return name(dialect);
        });
  }

  private Future<String> findOrCreate(SqlLink link) {
    return list(link)
        .compose(
            tables ->
                tables.isEmpty()
                    ? SqlError.unlessConflict(link.send(CREATE_FIRST)).compose(done -> list(link))
                    : Future.succeededFuture(tables))
        .compose(tables -> choose(link, tables));
  }

  /**
   * Finds or creates the table after it has proved missing. It is not created earlier, because even
   * {@code IF NOT EXISTS} needs the privilege.
   */
  Future<String> replace(SqlLink link, Login login) {
    SqlDialect dialect = login.dialect();
    if (configured.isEmpty() && dialect == POSTGRESQL) {
      schema = Optional.empty();
      return find(link, login);
    }
    return find(link, login)
        .compose(
            table -> SqlError.unlessConflict(link.send(dialect.createTable(table))).map(table));
  }

  private static Future<List<Candidate>> list(SqlLink link) {
    return link.send(LIST)
        .map(
            found ->
                found.rows().stream()
                    .map(
                        row ->
                            new Candidate(
                                SqlDialect.decode(row.get(0)), Boolean.parseBoolean(row.get(1))))
                    .toList());
  }

  /** Release 0.7 created a table in each user's schema, so the application's row decides. */
  private Future<String> choose(SqlLink link, List<Candidate> tables) {
    if (tables.isEmpty()) {
      return Future.failedFuture("the table " + TABLE + " was dropped while it was created");
    }
    if (tables.size() == 1) {
      return Future.succeededFuture(tables.get(0).schema());
    }
    List<String> readable =
        tables.stream().filter(Candidate::readable).map(Candidate::schema).toList();
    return holders(link, POSTGRESQL, readable, application)
        .map(holders -> onlyHolder(tables, holders));
  }

  /**
   * Completes with the schemas whose table has the application's row, and shows it to this user.
   */
  static Future<List<String>> holders(
      SqlLink link, SqlDialect dialect, List<String> schemas, String application) {
    List<String> holders = new ArrayList<>();
    Future<?> reads = Future.succeededFuture();
    for (String schema : schemas) {
      String select =
          "SELECT 1 FROM %s WHERE application = %s"
              .formatted(qualified(dialect, schema), dialect.literal(application));
      reads =
          reads
              .compose(next -> link.send(select))
              .map(found -> !found.rows().isEmpty() && holders.add(schema))
              .recover(
                  failure ->
                      SqlError.problem(failure) == Problem.PRIVILEGE
                          ? Future.succeededFuture()
                          : Future.failedFuture(failure));
    }
    return reads.map(holders);
  }

  private String onlyHolder(List<Candidate> tables, List<String> holders) {
    if (holders.size() != 1) {
      throw new ArbiterConfigurationException(
          ("the schemas %s each have a table %s, and the record of '%s' is in %s. Drop all tables"
                  + " but one, or name the same one in all JVMs with the arbiter's method schema(..)")
              .formatted(
                  tables.stream().map(Candidate::schema).toList(),
                  TABLE,
                  application,
                  holders.isEmpty() ? "none that this user may read" : holders));
    }
    return holders.get(0);
  }

  /** Says what lets a user work with the table, and ends with the statements for that. */
  String privilegeAdvice(Login login) {
    SqlDialect dialect = login.dialect();
    String user = dialect.names().grantee(login.account());
    String statements =
        dialect.createTable(name(dialect))
            + (dialect == POSTGRESQL && schema.isPresent()
                ? "; GRANT USAGE ON SCHEMA "
                    + dialect.names().identifier(schema.get())
                    + " TO "
                    + user
                : "")
            + "; GRANT SELECT, INSERT, UPDATE ON %s TO %s;".formatted(name(dialect), user);
    return (schema.equals(configured) || dialect != POSTGRESQL
            ? ""
            : "If the table belongs to another application, give this one its own with the"
                + " arbiter's method schema(..). ")
        + "Let an administrator run what is missing of: "
        + statements;
  }
}
