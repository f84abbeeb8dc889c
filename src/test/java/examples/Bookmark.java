package examples;

// tag::bookmark[]
import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Tuple;

final class Bookmark {
  private final Pool pool;
  private final long token;

  Bookmark(Pool pool, MeshContext context) {
    this.pool = pool;
    this.token = context.fencingToken();
  }

  /** Locks all earlier instances out, and returns their last line. Call it in start(). */
  Future<Long> open() {
    return update("UPDATE bookmark SET token = $1 WHERE token <= $1", Tuple.of(token));
  }

  Future<Long> save(long line) {
    return update("UPDATE bookmark SET line = $2 WHERE token = $1", Tuple.of(token, line));
  }

  private Future<Long> update(String sql, Tuple values) {
    return pool.preparedQuery(sql + " RETURNING line")
        .execute(values)
        .compose(
            rows ->
                rows.size() == 0
                    ? Future.failedFuture("a newer instance has taken over")
                    : Future.succeededFuture(rows.iterator().next().getLong("line")));
  }
}
// end::bookmark[]
