package dev.vertxmesh.platform.sql;

import io.vertx.core.Future;
import io.vertx.core.VertxException;
import java.util.Optional;
import java.util.Set;

/** An error that a database server has reported, through any driver. */
public final class SqlError extends VertxException {

  private static final long serialVersionUID = 1;

  /** What an error means for an arbiter or a store. */
  public enum Problem {
    NO_TABLE,
    /** Another client was first, and the statement has changed nothing. */
    CONFLICT,
    /** The statement has waited too long, and the connection is sound. */
    BUSY,
    LOGIN,
    /** A pooler refuses a parameter that the driver sends with its login. */
    STARTUP_PARAMETER,
    /** The connection asks for a setting that does not exist, or for a wrong value. */
    SETTING,
    /** The session may not write, which may be due to the server or to the pool. */
    READ_ONLY,
    PRIVILEGE,
    WRONG_TABLE,
    OUTAGE
  }

  /** A server that stops, has no room or may not write; a connection that it has closed. */
  private static final Set<Integer> MYSQL_OUTAGES =
      Set.of(1021, 1040, 1053, 1114, 1180, 1290, 1461, 1836, 1927, 4031);

  /** Besides those of the state 22, these errors quote a duplicate or an invalid string. */
  private static final Set<Integer> MYSQL_QUOTATIONS = Set.of(1062, 1300, 1366, 1586, 3854);

  private final Problem problem;
  private final String state;
  private final int code;

  /** Only the servers of MySQL and MariaDB have a {@code code}; otherwise it is 0. */
  public SqlError(Throwable cause, String state, int code) {
    super(cause.getMessage(), cause, true);
    this.state = String.valueOf(state);
    this.code = code;
    problem = code == 0 ? ofPostgres(this.state, "" + getMessage()) : ofMysql(code);
  }

  /** Whether the server has objected to this statement, and would accept another. */
  public boolean blamesStatement() {
    return switch (problem) {
      case CONFLICT, BUSY -> true;
      case OUTAGE -> !state.matches("(08|25|53|57|58).*") && !MYSQL_OUTAGES.contains(code);
      case NO_TABLE, LOGIN, STARTUP_PARAMETER, SETTING, READ_ONLY, PRIVILEGE, WRONG_TABLE -> false;
    };
  }

  /** Whether the error is a duplicate in a unique index, whose name matches the pattern. */
  public boolean isDuplicateIn(String index) {
    return (state.equals("23505") || code == 1062)
        && String.valueOf(getMessage()).matches("(?s).*\\W(" + index + ")[\"'«»].*");
  }

  /** Whether the session or its server is read-only. */
  public boolean refusesWrites() {
    return problem == Problem.READ_ONLY || code == 1290 || code == 1836;
  }

  /** The message, up to where it may quote what the statement would have stored. */
  public String withoutValues() {
    String message = String.valueOf(getMessage());
    return state.startsWith("22") || MYSQL_QUOTATIONS.contains(code)
        ? message.replaceFirst("(?s)(?<=[ :])[\"'«»].*", "... (" + state + ")")
        : message;
  }

  public static Problem problem(Throwable failure) {
    return failure instanceof SqlError error ? error.problem : Problem.OUTAGE;
  }

  /** Turns a conflict into an empty result. */
  public static <T> Future<Optional<T>> unlessConflict(Future<T> result) {
    return result
        .map(Optional::of)
        .recover(
            failure ->
                problem(failure) == Problem.CONFLICT
                    ? Future.succeededFuture(Optional.empty())
                    : Future.failedFuture(failure));
  }

  /** Whether a new connection may do better, as to a new primary or with a new user. */
  public boolean blamesConnection() {
    return switch (problem) {
      case OUTAGE, LOGIN, READ_ONLY, PRIVILEGE -> true;
      case NO_TABLE, CONFLICT, BUSY, STARTUP_PARAMETER, SETTING, WRONG_TABLE -> false;
    };
  }

  private static Problem ofPostgres(String state, String message) {
    return switch (state) {
      case "42P01" -> Problem.NO_TABLE;
      // A duplicate key, table or type; a serialization failure.
      case "23505", "42P07", "42710", "40001" -> Problem.CONFLICT;
      // The timeout of a lock or a statement; a deadlock.
      case "55P03", "57014", "40P01" -> Problem.BUSY;
      // A rejected user or password; an unknown database.
      case "28000", "28P01", "3D000" -> Problem.LOGIN;
      case "08P01" -> ofPgBouncer(message);
      case "22023", "42704" -> Problem.SETTING;
      case "25006" -> Problem.READ_ONLY;
      case "0A000" -> message.contains("read-write") ? Problem.READ_ONLY : Problem.OUTAGE;
      // The JDBC driver of MySQL itself refuses this.
      case "S1009" -> message.contains("is read-only") ? Problem.READ_ONLY : Problem.OUTAGE;
      // A missing privilege; no usable schema.
      case "42501", "3F000" -> Problem.PRIVILEGE;
      // A missing column, or one of another type.
      case "42703", "42804", "42883" -> Problem.WRONG_TABLE;
      default -> Problem.OUTAGE;
    };
  }

  /** PgBouncer has one code for all its errors. */
  private static Problem ofPgBouncer(String message) {
    if (message.contains("unsupported startup parameter")) {
      return Problem.STARTUP_PARAMETER;
    }
    return message.matches("(?s).*(authentication failed|no such (user|database)|SSL required).*")
        ? Problem.LOGIN
        : Problem.OUTAGE;
  }

  private static Problem ofMysql(int code) {
    return switch (code) {
      case 1146 -> Problem.NO_TABLE;
      // A duplicate table or key; a deadlock.
      case 1050, 1062, 1213 -> Problem.CONFLICT;
      // The timeout of a lock or a statement; an interrupted statement.
      case 1205, 1317, 1969, 3024 -> Problem.BUSY;
      // A rejected database, user, password or client; an expired or locked account; no TLS.
      case 1044, 1045, 1046, 1049, 1130, 1698, 1820, 1862, 3118, 3159, 4151 -> Problem.LOGIN;
      case 1193, 1231, 1232, 1298 -> Problem.SETTING;
      case 1792 -> Problem.READ_ONLY;
      case 1142, 1143 -> Problem.PRIVILEGE;
      // A missing or short column.
      case 1054, 1406 -> Problem.WRONG_TABLE;
      default -> Problem.OUTAGE;
    };
  }
}
