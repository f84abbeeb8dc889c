package dev.vertxmesh.arbiter;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.sqlclient.DatabaseException;
import io.vertx.sqlclient.SqlConnectOptions;
import io.vertx.sqlclient.spi.Driver;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What differs between the databases.
 *
 * <p>Values travel in hexadecimal, which no content or character set can turn into SQL. Parameters
 * would need a prepared statement, and behind a pooler a transaction around it, in which a frozen
 * JVM would keep the row locked.
 */
enum SqlDialect {
  POSTGRESQL("io.vertx.pgclient.spi.PgDriver"),
  MYSQL("io.vertx.mysqlclient.spi.MySQLDriver");

  static final String TABLE = "vertx_mesh_arbiter";
  static final int MAX_NAME_BYTES = 1024;

  /** What an error of the server means for the arbiter. */
  enum Problem {
    NO_TABLE,
    /** Another client was first, and the statement has changed nothing. */
    CONFLICT,
    LOGIN,
    PRIVILEGE,
    WRONG_TABLE,
    OUTAGE
  }

  private final String driverClass;

  SqlDialect(String driverClass) {
    this.driverClass = driverClass;
  }

  static SqlDialect of(SqlConnectOptions options) {
    List<SqlDialect> candidates =
        Stream.of(values()).filter(dialect -> dialect.driver(options).isPresent()).toList();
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
  Optional<Driver<?>> driver(SqlConnectOptions options) {
    try {
      Class<?> type = Class.forName(driverClass, true, options.getClass().getClassLoader());
      Driver<?> driver = (Driver<?>) type.getField("INSTANCE").get(null);
      return driver.acceptsOptions(options) ? Optional.of(driver) : Optional.empty();
    } catch (ReflectiveOperationException absent) {
      return Optional.empty();
    }
  }

  /** In MySQL, only a binary key distinguishes names by case and by trailing spaces. */
  String createTable() {
    String columns =
        switch (this) {
          case POSTGRESQL ->
              "(application TEXT PRIMARY KEY, version TEXT NOT NULL, record TEXT NOT NULL)";
          case MYSQL ->
              "(application VARBINARY(%s) PRIMARY KEY, version VARBINARY(36) NOT NULL,"
                      .formatted(MAX_NAME_BYTES)
                  + " record LONGBLOB NOT NULL) ENGINE=InnoDB";
        };
    return "CREATE TABLE " + TABLE + " " + columns;
  }

  /**
   * Makes a request that commits by itself, and stops waiting for a lock before the client's
   * deadline. Abandoned requests would otherwise use up the server's connections.
   */
  String request(String statement) {
    return switch (this) {
      case POSTGRESQL -> "SET LOCAL lock_timeout = '3s'; " + statement;
      case MYSQL ->
          "SET autocommit = 1, innodb_lock_wait_timeout = 3, lock_wait_timeout = 3; " + statement;
    };
  }

  String literal(String value) {
    String hex = HexFormat.of().formatHex(value.getBytes(UTF_8));
    return switch (this) {
      case POSTGRESQL -> "convert_from(decode('" + hex + "', 'hex'), 'UTF8')";
      case MYSQL -> "X'" + hex + "'";
    };
  }

  /** The expression that selects a column for {@link #decode}. */
  String encoded(String column) {
    return switch (this) {
      case POSTGRESQL -> "encode(convert_to(" + column + ", 'UTF8'), 'hex')";
      case MYSQL -> "HEX(" + column + ")";
    };
  }

  static String decode(Object column) {
    return new String(HexFormat.of().parseHex(column.toString()), UTF_8);
  }

  Problem problem(Throwable failure) {
    if (!(failure instanceof DatabaseException error)) {
      return Problem.OUTAGE;
    }
    return switch (this) {
      case POSTGRESQL -> postgresProblem(error);
      case MYSQL -> mysqlProblem(error);
    };
  }

  private static Problem postgresProblem(DatabaseException error) {
    return switch (String.valueOf(error.getSqlState())) {
      case "42P01" -> Problem.NO_TABLE;
      // A duplicate key, table or type; a serialization failure.
      case "23505", "42P07", "42710", "40001" -> Problem.CONFLICT;
      // A rejected user or password; an unknown database.
      case "28000", "28P01", "3D000" -> Problem.LOGIN;
      // PgBouncer has one code for all its errors.
      case "08P01" ->
          error.getMessage().matches("(?s).*(authentication failed|no such (user|database)).*")
              ? Problem.LOGIN
              : Problem.OUTAGE;
      // A missing privilege; no usable schema.
      case "42501", "3F000" -> Problem.PRIVILEGE;
      // A missing column, or one of another type.
      case "42703", "42804", "42883" -> Problem.WRONG_TABLE;
      default -> Problem.OUTAGE;
    };
  }

  private static Problem mysqlProblem(DatabaseException error) {
    return switch (error.getErrorCode()) {
      case 1146 -> Problem.NO_TABLE;
      // A duplicate table or key; a deadlock.
      case 1050, 1062, 1213 -> Problem.CONFLICT;
      // A rejected database, user, password or client; an expired or locked account; no TLS.
      case 1044, 1045, 1046, 1049, 1130, 1698, 1820, 1862, 3118, 3159, 4151 -> Problem.LOGIN;
      case 1142, 1143 -> Problem.PRIVILEGE;
      // A missing or short column.
      case 1054, 1406 -> Problem.WRONG_TABLE;
      default -> Problem.OUTAGE;
    };
  }
}
