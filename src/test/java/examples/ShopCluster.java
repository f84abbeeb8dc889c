package examples;

// tag::several-machines[]
import dev.vertxmesh.arbiter.SqlArbiter;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import io.vertx.core.Vertx;
import io.vertx.sqlclient.SqlConnectOptions;
import java.nio.file.Path;

public final class ShopCluster {
  public static Vertx join(SqlConnectOptions database, Path keys) {
    ClusterOptions cluster =
        new ClusterOptions().arbiter("shop", new SqlArbiter(database)).keys(keys);
    return ClusteredVertx.start(cluster).await();
  }
}
// end::several-machines[]
