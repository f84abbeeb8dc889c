package dev.vertxmesh.arbiter;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.vertxmesh.platform.sql.SqlNames;
import java.util.HexFormat;

/**
 * What differs between the databases.
 *
 * <p>Values travel in hexadecimal, which no content or character set can turn into SQL. Parameters
 * would need a prepared statement, and behind a pooler a transaction around it, in which a frozen
 * JVM would keep the row locked.
 */
enum SqlDialect {
  POSTGRESQL,
  MYSQL;

  static final int MAX_NAME_BYTES = 1024;

  SqlNames names() {
    return this == POSTGRESQL ? SqlNames.POSTGRESQL : SqlNames.MYSQL;
  }

  /** In MySQL, only a binary key distinguishes names by case and by trailing spaces. */
  String createTable(String table) {
    String columns =
        switch (this) {
          case POSTGRESQL ->
              "(application TEXT PRIMARY KEY, version TEXT NOT NULL, record TEXT NOT NULL)";
          case MYSQL ->
              "(application VARBINARY(%s) PRIMARY KEY, version VARBINARY(36) NOT NULL,"
                      .formatted(MAX_NAME_BYTES)
                  + " record LONGBLOB NOT NULL) ENGINE=InnoDB";
        };
    return "CREATE TABLE " + table + " " + columns;
  }

  /**
   * The statement that makes a request commit by itself, and stop waiting for a lock before the
   * client's deadline. Abandoned requests would otherwise use up the server's connections. In
   * PostgreSQL it applies to the rest of its request, and in MySQL to the connection.
   */
  String settings() {
    return switch (this) {
      case POSTGRESQL -> "SELECT set_config('lock_timeout', '3s', true)";
      case MYSQL -> "SET autocommit = 1, innodb_lock_wait_timeout = 3, lock_wait_timeout = 3";
    };
  }

  /** An expression that changes when a pooler or a driver has switched to another server. */
  String server() {
    return switch (this) {
      case POSTGRESQL ->
          "concat(pg_postmaster_start_time() AT TIME ZONE 'UTC', pg_is_in_recovery())";
      case MYSQL -> "CONCAT_WS(' ', @@hostname, @@port, @@server_id)";
    };
  }

  /** Selects the account and the current database, for {@link #decode}. */
  String selectLogin() {
    return switch (this) {
      case POSTGRESQL ->
          "SELECT %s, %s".formatted(encoded("current_user"), encoded("current_database()"));
      case MYSQL -> "SELECT %s, %s".formatted(encoded("CURRENT_USER()"), encoded("DATABASE()"));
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

  static String decode(String column) {
    return new String(HexFormat.of().parseHex(column), UTF_8);
  }
}
