package examples;

// tag::shop-node[]
import dev.vertxmesh.Mesh;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import io.vertx.core.Vertx;

final class ShopNode {
  public static void main(String[] arguments) {
    Vertx vertx = ClusteredVertx.start(new ClusterOptions().clusterName("shop")).await();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));

    Mesh mesh = Mesh.create(vertx);
    mesh.singleton("throttle", Throttle::new).await();
  }
}
// end::shop-node[]
