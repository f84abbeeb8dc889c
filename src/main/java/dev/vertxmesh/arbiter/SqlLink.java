package dev.vertxmesh.arbiter;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.List;

/**
 * One connection to a database, which is never replaced: once it is lost, each request fails. It is
 * a verticle of the session's Vert.x, because an undeployment also closes a socket that hangs. Its
 * futures complete on the session's thread, and an error of the server is a {@link SqlError}.
 */
abstract class SqlLink extends VerticleBase {

  /**
   * The result of a statement.
   *
   * @param changed the number of rows that it has written
   * @param rows the rows that it has selected, whose columns are text or null
   */
  record Result(int changed, List<List<String>> rows) {}

  /** Who has logged in, to which kind of database. */
  record Login(SqlDialect dialect, String user) {}

  /** Connects. Call it once, after the deployment. */
  abstract Future<Login> logIn();

  /** Runs a statement that commits by itself, with the {@link SqlDialect#settings}. */
  abstract Future<Result> send(String statement);

  /** Closes the connection, which may be unsound or still be opening. */
  final void discard(SessionThread thread) {
    thread.undeploy(vertx, context.deploymentID());
  }
}
