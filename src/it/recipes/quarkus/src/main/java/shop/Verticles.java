package shop;

// tag::quarkus-recipe[]
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import io.vertx.core.Vertx;
import jakarta.enterprise.context.ApplicationScoped;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Shutdown;
import jakarta.enterprise.event.Startup;

@ApplicationScoped
class Verticles {
  void start(@Observes Startup event, Vertx vertx, Arbiter arbiter) {
    Mesh mesh = Mesh.create(vertx, new MeshOptions().application("shop").arbiter(arbiter));
    mesh.singleton("billing", Billing::new).await();
  }

  // Hands the singleton over while the beans that it uses still exist.
  void stop(@Observes Shutdown event, Vertx vertx) {
    Mesh.create(vertx).withdraw("billing").await();
  }
}
// end::quarkus-recipe[]
