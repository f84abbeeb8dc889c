package dev.vertxmesh.store;

import dev.vertxmesh.platform.sql.SqlNames;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.sqlclient.Pool;
import java.util.Objects;
import java.util.Optional;

/**
 * A store in the application's own database: PostgreSQL 12, MySQL 8, MariaDB 10.6, or later ones.
 * Its tables are {@code vertx_mesh_state}, {@code vertx_mesh_calls} and {@code vertx_mesh_store}.
 *
 * <p>The store creates them if they are missing; if it may not, its error has the statements. In
 * PostgreSQL it finds them in any schema, whatever the {@code search_path}, and in MySQL in the
 * database of the pool. It needs {@code SELECT}, {@code INSERT}, {@code UPDATE} and {@code DELETE}.
 *
 * <p>It borrows a connection for one transaction at a time. No lock or setting outlasts that, so
 * the pool may lead to a transaction pooler such as PgBouncer.
 */
public final class SqlStore implements EntityStore {

  private final Pool pool;
  private final Optional<String> schema;

  /**
   * Creates the store, without connecting.
   *
   * @param pool leads to the primary server. Close it only after the entities have stopped
   */
  public SqlStore(Pool pool) {
    this(Objects.requireNonNull(pool, "pool"), Optional.empty());
  }

  private SqlStore(Pool pool, Optional<String> schema) {
    this.pool = pool;
    this.schema = schema;
  }

  /**
   * Returns a store that uses the tables in the given schema, which in MySQL is a database, and
   * creates them there. <b>All JVMs of an application must name the same schema.</b>
   *
   * @param name the exact name, without quotes
   */
  public SqlStore schema(String name) {
    return new SqlStore(pool, SqlNames.schema(name));
  }

  @Override
  public Future<StoreSession> open(Vertx vertx, String application) {
    return SqlSetup.open(vertx, pool, schema, application);
  }

  /** Whether the other has the same pool and the same schema. */
  @Override
  public boolean equals(Object other) {
    return other instanceof SqlStore same && pool.equals(same.pool) && schema.equals(same.schema);
  }

  @Override
  public int hashCode() {
    return Objects.hash(pool, schema);
  }

  @Override
  public String toString() {
    return "SqlStore" + schema.map(name -> " in the schema '" + name + "'").orElse("");
  }
}
