package dev.vertxmesh.bench;

import dev.vertxmesh.Mesh;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;

/** An application without a cluster, which has an HTTP server on each event loop. */
public final class AdoptionMain {

  static final String MESH = "mesh";
  static final String PLAIN = "vertx";

  /**
   * Answers with its process id. It encodes no JSON, so that loading Jackson counts as our cost.
   */
  private static final class Hello extends VerticleBase {
    @Override
    public Future<?> start() {
      String body = "{\"pid\":" + ProcessHandle.current().pid() + "}";
      return vertx
          .createHttpServer()
          .requestHandler(request -> request.response().end(body))
          .listen(config().getInteger("port"), "127.0.0.1");
    }
  }

  private AdoptionMain() {}

  /** Takes who deploys, {@value #MESH} or {@value #PLAIN}, and the port. */
  public static void main(String[] arguments) {
    Vertx vertx = Vertx.vertx();
    DeploymentOptions options =
        new DeploymentOptions()
            .setInstances(VertxOptions.DEFAULT_EVENT_LOOP_POOL_SIZE)
            .setConfig(JsonObject.of("port", Integer.parseInt(arguments[1])));
    if (arguments[0].equals(MESH)) {
      Mesh.create(vertx).deployVerticle(Hello::new, options).await();
    } else {
      vertx.deployVerticle(Hello::new, options).await();
    }
  }
}
