package examples;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.SqlArbiter;
import io.vertx.core.Vertx;
import io.vertx.sqlclient.SqlConnectOptions;

/** Lets the application's database decide which JVM runs its singletons. */
public final class WithArbiter {

  private WithArbiter() {}

  /** Each JVM of the application calls it at its start. */
  public static Mesh create(Vertx vertx, String databaseUrl) {
    // tag::arbiter[]
    Arbiter arbiter = new SqlArbiter(SqlConnectOptions.fromUri(databaseUrl));
    Mesh mesh = Mesh.create(vertx, new MeshOptions().application("shop").arbiter(arbiter));
    // end::arbiter[]
    return mesh;
  }
}
