package dev.vertxmesh.arbiter;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.List;
import java.util.Optional;

/**
 * One connection to a database, which is never replaced: once it is lost, each request fails. It is
 * a verticle of the session's Vert.x, because an undeployment also closes a socket that hangs. Its
 * futures complete on the session's thread, and an error of the server is a {@code SqlError}.
 */
abstract class SqlLink extends VerticleBase {

  /**
   * The result of a statement.
   *
   * @param changed the number of rows that it has written
   * @param rows the rows that it has selected, whose columns are text or null
   */
  record Result(int changed, List<List<String>> rows) {}

  /**
   * Who has logged in, and where.
   *
   * @param account the user as the server knows it; in MySQL with its host
   * @param database the database that the connection is in
   */
  record Login(SqlDialect dialect, String account, Optional<String> database) {}

  /** Connects. Call it once, after the deployment. */
  final Future<Login> logIn() {
    return connect()
        .compose(dialect -> send(dialect.selectLogin()).map(found -> loginOf(dialect, found)));
  }

  private static Login loginOf(SqlDialect dialect, Result found) {
    List<String> row = found.rows().get(0);
    Optional<String> database = Optional.ofNullable(row.get(1)).map(SqlDialect::decode);
    return new Login(dialect, SqlDialect.decode(row.get(0)), database);
  }

  abstract Future<SqlDialect> connect();

  /** The names or addresses of the servers, once they are known. */
  abstract List<String> serverNames();

  /** Whether the application may have used the connection before, and changed its state. */
  boolean isBorrowed() {
    return false;
  }

  /** The database that the source of a borrowed connection names. */
  Optional<String> home() {
    return Optional.empty();
  }

  /** Runs a statement that commits by itself, with the {@link SqlDialect#settings}. */
  abstract Future<Result> send(String statement);

  /** Closes the connection, which may be unsound or still be opening. */
  final void discard(SessionThread thread) {
    thread.undeploy(vertx, context.deploymentID());
  }
}
