package examples;

// tag::greeter[]
import dev.vertxmesh.Mesh;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;

final class Greeter extends VerticleBase {
  static Future<String> deploy(Vertx vertx, int port) {
    DeploymentOptions options =
        new DeploymentOptions().setInstances(4).setConfig(JsonObject.of("port", port));
    return Mesh.create(vertx).deployVerticle(Greeter::new, options);
  }

  @Override
  public Future<?> start() {
    return vertx
        .createHttpServer()
        .requestHandler(request -> request.response().end("Hi " + request.getParam("name").strip()))
        .listen(config().getInteger("port"), "localhost");
  }
}
// end::greeter[]
