package examples.tutorial;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import io.vertx.core.Vertx;

/** The two programs of the tutorial. */
final class Main {

  private Main() {}

  static void serve(Vertx vertx) {
    // tag::tutorial-line[]
    Mesh.create(vertx).deployVerticle(() -> new Web(8001)).onFailure(Throwable::printStackTrace);
    // end::tutorial-line[]
  }

  // tag::tutorial-main[]
  public static void main(String[] arguments) {
    Vertx vertx = ClusteredVertx.start(new ClusterOptions().clusterName("tutorial")).await();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));
    ActorMesh billing = Mesh.create(vertx).singleton("billing", Billing::new).await();
    vertx.setPeriodic(
        1_000,
        timer -> billing.ask(0, "where?").onComplete(System.out::println, System.err::println));
  }
  // end::tutorial-main[]
}
