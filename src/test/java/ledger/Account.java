package ledger;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Tuple;
import java.util.function.Function;

/**
 * An entity that keeps its balance in a field, and writes each new one to PostgreSQL with its
 * fencing token. Two instances, or two turns at once, would therefore write one balance twice.
 */
public final class Account extends VerticleBase implements Bookings {

  public static final String SCHEMA =
      """
      CREATE TABLE balances (id text PRIMARY KEY, balance bigint, token bigint);
      CREATE TABLE bookings (booking text, id text, balance bigint, token bigint);
      CREATE TABLE refusals (id text, token bigint)
      """;

  public static final String THROWS = "throws";
  public static final String NEVER_STARTS = "never-starts";
  public static final String NEVER_ANSWERS = "never-answers";

  private static final String OPEN =
      """
      INSERT INTO balances AS stored VALUES ($1, 0, $2) ON CONFLICT (id)
      DO UPDATE SET token = $2 WHERE stored.token < $2 RETURNING balance
      """;

  private static final String WRITE =
      """
      WITH fenced AS (UPDATE balances SET balance = $3 WHERE id = $1 AND token = $2 RETURNING *)
      INSERT INTO bookings SELECT $4, id, balance, token FROM fenced RETURNING balance
      """;

  private final String id;
  private final Pool pool;
  private final Function<String, Bookings> accounts;
  private MeshContext mesh;
  private long balance;

  Account(String id, Pool pool, Function<String, Bookings> accounts) {
    this.id = id;
    this.pool = pool;
    this.accounts = accounts;
  }

  @Override
  public Future<?> start() {
    mesh = MeshContext.of(context);
    return id.equals(NEVER_STARTS)
        ? Promise.promise().future()
        : update(OPEN, Tuple.of(id, mesh.fencingToken()))
            .compose(opened -> mesh.serve(Bookings.class, this));
  }

  @Override
  public Future<Long> book(String booking) {
    if (id.equals(THROWS)) {
      throw new IllegalStateException("it always throws");
    }
    return id.equals(NEVER_ANSWERS)
        ? Promise.<Long>promise().future()
        : update(WRITE, Tuple.of(id, mesh.fencingToken(), balance + 1, booking))
            // The write may have been applied, so the next instance reads the balance again.
            .onFailure(mesh::fail);
  }

  @Override
  public Future<Long> bookWith(String booking, String other) {
    return book(booking).compose(own -> accounts.apply(other).book(booking + "+"));
  }

  private Future<Long> update(String sql, Tuple values) {
    return pool.preparedQuery(sql)
        .execute(values)
        .compose(
            rows ->
                rows.size() == 0
                    ? refuse()
                    : Future.succeededFuture(rows.iterator().next().getLong(0)))
        .map(stored -> balance = stored);
  }

  private Future<Long> refuse() {
    return pool.preparedQuery("INSERT INTO refusals VALUES ($1, $2)")
        .execute(Tuple.of(id, mesh.fencingToken()))
        .transform(noted -> Future.failedFuture("a newer instance has taken over " + id));
  }
}
