package examples;

// tag::controllers[]
import dev.vertxmesh.ActorMeshController;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.HostMeshController;
import dev.vertxmesh.HostSpec;
import dev.vertxmesh.ProcMeshController;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.cli.PiVerticle;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;

public final class Controllers {

  public static void main(String[] arguments) {
    Vertx vertx = Vertx.builder().buildClustered().await();
    try {
      var hosts = new HostMeshController(HostSpec.all().named("machines"));
      vertx.deployVerticle(hosts).await();
      var procs = new ProcMeshController(hosts.mesh(), ProcSpec.named("workers"));
      vertx.deployVerticle(procs).await();
      var actors = new ActorMeshController(procs.mesh(), ActorSpec.of("darts", PiVerticle.class));
      vertx.deployVerticle(actors).await();

      System.out.println(actors.mesh().ask(0, new JsonObject(), JsonObject.class).await());
    } finally {
      vertx.close().await();
    }
  }
}
// end::controllers[]
