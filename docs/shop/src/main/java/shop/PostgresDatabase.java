package shop;

import static java.util.stream.Collectors.toMap;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlResult;
import io.vertx.sqlclient.Tuple;
import java.util.Map;

/** Keeps the data in PostgreSQL, which rejects the writes of a verticle that was replaced. */
final class PostgresDatabase implements Database {

  /** The lock keeps JVMs that start together from creating a table twice. */
  private static final String SCHEMA =
      """
      SET LOCAL client_min_messages = warning;
      SELECT pg_advisory_xact_lock(hashtext('shop'));
      CREATE TABLE IF NOT EXISTS counters (name text PRIMARY KEY, total bigint, token bigint);
      CREATE TABLE IF NOT EXISTS products (name text PRIMARY KEY, price bigint)
      """;

  private final Pool pool;

  private PostgresDatabase(Pool pool) {
    this.pool = pool;
  }

  static Future<Database> open(Pool pool) {
    return pool.query(SCHEMA).execute().map(new PostgresDatabase(pool));
  }

  @Override
  public Future<Long> add(String counter, long amount, long token) {
    String sql =
        """
        INSERT INTO counters AS stored VALUES ($1, $2, $3) ON CONFLICT (name)
        DO UPDATE SET total = stored.total + $2, token = $3 WHERE stored.token <= $3
        RETURNING total
        """;
    return pool.preparedQuery(sql)
        .execute(Tuple.of(counter, amount, token))
        .compose(
            rows ->
                rows.size() == 0
                    ? Future.failedFuture("a newer instance has taken over " + counter)
                    : Future.succeededFuture(rows.iterator().next().getLong("total")));
  }

  @Override
  public Future<Long> get(String counter) {
    return pool.preparedQuery("SELECT total FROM counters WHERE name = $1")
        .execute(Tuple.of(counter))
        .map(rows -> rows.size() == 0 ? 0 : rows.iterator().next().getLong("total"));
  }

  @Override
  public Future<Void> setPrice(String product, long price) {
    String sql = "INSERT INTO products VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET price = $2";
    return pool.preparedQuery(sql).execute(Tuple.of(product, price)).mapEmpty();
  }

  @Override
  public Future<Map<String, JsonObject>> products() {
    return pool.query("SELECT name, price FROM products")
        .collecting(toMap(row -> row.getString(0), row -> JsonObject.of("price", row.getLong(1))))
        .execute()
        .map(SqlResult::value);
  }
}
