package examples;

// tag::arbiter[]
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.SqlArbiter;
import io.vertx.core.Vertx;
import io.vertx.sqlclient.SqlConnectOptions;

final class ShopMesh {
  static Mesh create(Vertx vertx, String databaseUrl) {
    SqlArbiter arbiter = new SqlArbiter(SqlConnectOptions.fromUri(databaseUrl));
    return Mesh.create(vertx, new MeshOptions().application("shop").arbiter(arbiter));
  }
}
// end::arbiter[]
