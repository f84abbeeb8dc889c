package examples;

// tag::per-key[]
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.SqlResult;
import java.util.Map;
import java.util.stream.Collectors;

final class Devices {
  interface Device {
    Future<String> address();
  }

  static Future<KeyedMesh> deploy(Mesh mesh, Pool pool) {
    return mesh.perKey("devices", () -> pool.withTransaction(Devices::load), id -> new Poller());
  }

  static Future<Map<String, JsonObject>> load(SqlConnection sql) {
    var select =
        sql.query("SELECT id, address::text, password FROM devices")
            .collecting(Collectors.toMap(row -> row.getString("id"), row -> row.toJson()));
    // If the table is locked, PostgreSQL cancels the query, and the pool gets its connection back.
    return sql.query("SET LOCAL statement_timeout = '5s'")
        .execute()
        .compose(limited -> select.execute())
        .map(SqlResult::value);
  }

  static final class Poller extends VerticleBase implements Device {
    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Device.class, this);
    }

    @Override
    public Future<String> address() {
      return Future.succeededFuture(config().getString("address"));
    }
  }
}
// end::per-key[]
