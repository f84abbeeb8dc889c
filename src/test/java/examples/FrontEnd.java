package examples;

// tag::front-end[]
import dev.vertxmesh.Mesh;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;

final class FrontEnd {
  public static void main(String[] arguments) {
    serve(ClusteredVertx.start(new ClusterOptions().clusterName("shop")).await(), 8080);
  }

  static void serve(Vertx vertx, int port) {
    Payments.Billing billing = Mesh.create(vertx).proxy("billing", Payments.Billing.class);
    Router router = Router.router(vertx);
    router
        .post("/payments/:customer")
        .respond(post -> billing.book(new Payments.Payment(post.pathParam("customer"), 1200)));
    vertx.createHttpServer().requestHandler(router).listen(port).await();
  }
}
// end::front-end[]
