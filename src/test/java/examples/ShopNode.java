package examples;

// tag::shop-node[]
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import io.vertx.core.Vertx;

final class ShopNode {
  public static void main(String[] arguments) {
    Vertx vertx = ClusteredVertx.start(new ClusterOptions().clusterName("shop")).await();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));

    // Two of the three JVMs must meet before any of them runs a singleton.
    Mesh mesh = Mesh.create(vertx, new MeshOptions().initialNodes(2));
    mesh.singleton("throttle", Throttle::new).await();
  }
}
// end::shop-node[]
