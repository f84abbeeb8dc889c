package dev.vertxmesh.store;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.vertxmesh.platform.sql.SqlSockets;
import io.vertx.sqlclient.PreparedStatement;
import io.vertx.sqlclient.Row;
import io.vertx.sqlclient.SqlConnection;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/**
 * What a session remembers of a connection that leads to one process of PostgreSQL, without a
 * pooler. With its prepared statements and the server's clock, a transaction needs no planning, and
 * only one round trip. It lasts as long as the connection, and only its borrower uses it.
 */
final class DirectConnection {

  /** For so long a connection is taken to be alive, and the server's clock to run as ours does. */
  private static final long FRESH_NANOS = SECONDS.toNanos(1);

  final Map<String, PreparedStatement> statements = new HashMap<>();
  private boolean proven;
  private long serverMillis;
  private long askedAt;
  private long answeredAt;

  /** Returns a new one, which is never proven, if the socket cannot be reached. */
  static DirectConnection of(SqlConnection connection, Object session) {
    return SqlSockets.attachment(
        connection, session, DirectConnection.class, DirectConnection::new);
  }

  boolean isProven() {
    return proven;
  }

  /**
   * Takes the answer to a commit, with the process and the time of the server. A pooler gives its
   * clients a number of its own instead of that of a process.
   */
  void onCommitted(SqlConnection connection, Row answer, long sentAt) {
    proven = proven || SqlSockets.processId(connection).equals(OptionalLong.of(answer.getLong(0)));
    serverMillis = answer.getLong(1);
    askedAt = sentAt;
    answeredAt = System.nanoTime();
  }

  /** A time of the server that comes no later than the given one of this JVM, if one is known. */
  OptionalLong serverMillisAt(long nanoTime) {
    return proven && System.nanoTime() - askedAt < FRESH_NANOS
        ? OptionalLong.of(serverMillis + NANOSECONDS.toMillis(nanoTime - answeredAt))
        : OptionalLong.empty();
  }
}
