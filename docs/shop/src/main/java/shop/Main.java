package shop;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/** Starts one JVM of the shop. All of them run this same code. */
public final class Main {

  private Main() {}

  public static void main(String[] arguments) {
    try {
      start();
    } catch (Exception failure) {
      // The threads of Vert.x would keep the JVM running.
      LoggerFactory.getLogger(Main.class).error("The shop cannot start", failure);
      System.exit(1);
    }
  }

  private static void start() {
    int port = variable("PORT").map(Integer::parseInt).orElse(8888);

    // Without these variables, the cluster is limited to this machine.
    ClusterOptions cluster =
        new ClusterOptions().clusterName("shop").joinDeadline(Duration.ofSeconds(100));
    variable("CLUSTER_CONFIG").map(Path::of).ifPresent(cluster::configFile);
    variable("CLUSTER_KEYS").map(Path::of).ifPresent(cluster::keys);
    Vertx vertx = ClusteredVertx.start(cluster).await();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));

    // tag::shop-nodes[]
    MeshOptions options = new MeshOptions();
    variable("POD_SELECTOR").ifPresent(labels -> options.nodes(new Pods(vertx, labels)::names));
    // end::shop-nodes[]

    // tag::shop-calls[]
    Mesh mesh = Mesh.create(vertx, options);
    Database database = new Database(vertx);
    ActorMesh billing = mesh.singleton("billing", () -> new Billing(database)).await();
    ActorMesh customers = mesh.spread("customers", 12, () -> new Customers(database)).await();
    mesh.supervise("web", () -> new Web(port, mesh, billing, customers)).await();
    // end::shop-calls[]
  }

  static Optional<String> variable(String name) {
    return Optional.ofNullable(System.getenv(name));
  }
}
