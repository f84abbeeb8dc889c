package examples.tutorial;

// tag::tutorial-main[]
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import io.vertx.core.Vertx;

final class Main {
  public static void main(String[] arguments) {
    Vertx vertx = ClusteredVertx.start(new ClusterOptions().clusterName("tutorial")).await();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));
    ActorMesh billing = Mesh.create(vertx).singleton("billing", Billing::new).await();
    vertx.setPeriodic(
        1_000,
        timer -> billing.ask(0, "where?").onComplete(System.out::println, System.err::println));
  }
}
// end::tutorial-main[]
