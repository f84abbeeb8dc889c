package examples.tutorial;

// tag::tutorial-line[]
import dev.vertxmesh.Mesh;
import io.vertx.core.Vertx;

final class WebMain {
  public static void main(String[] arguments) {
    Mesh mesh = Mesh.create(Vertx.vertx());
    // This line was: vertx.deployVerticle(new Web(8001))
    mesh.deployVerticle(() -> new Web(8001)).onFailure(Throwable::printStackTrace);
  }
}
// end::tutorial-line[]
