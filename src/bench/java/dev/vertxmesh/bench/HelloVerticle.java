package dev.vertxmesh.bench;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;

/** An HTTP server that knows nothing of the mesh, and answers with its process id. */
public final class HelloVerticle extends VerticleBase {

  @Override
  public Future<?> start() {
    JsonObject body = JsonObject.of("pid", ProcessHandle.current().pid());
    return vertx
        .createHttpServer()
        .requestHandler(
            request ->
                request
                    .response()
                    .putHeader("content-type", "application/json")
                    .end(body.toBuffer()))
        .listen(config().getInteger("port"), "127.0.0.1");
  }
}
