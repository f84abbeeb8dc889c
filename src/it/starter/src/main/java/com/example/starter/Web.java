package com.example.starter;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.http.HttpServerRequest;
import java.util.concurrent.atomic.AtomicInteger;

/** A server that can be made to throw, and to break. */
public class Web extends VerticleBase {

  /** Vert.x gives all servers with this number the same free port. */
  private static final int SHARED_FREE_PORT = -1;

  private static final AtomicInteger STARTS = new AtomicInteger();

  @Override
  public Future<?> start() {
    return vertx
        .createHttpServer()
        .requestHandler(this::handle)
        .listen(SHARED_FREE_PORT, "127.0.0.1")
        .onSuccess(
            server -> {
              STARTS.incrementAndGet();
              vertx.sharedData().getLocalMap("web").put("port", server.actualPort());
              System.out.println("HTTP server started on port " + server.actualPort() + ".");
            });
  }

  private void handle(HttpServerRequest request) {
    switch (request.path()) {
      case "/throw" -> throw new IllegalArgumentException("bad request");
      case "/break" ->
          request
              .response()
              .end()
              .onComplete(
                  sent -> MeshContext.of(context).fail(new IllegalStateException("broken")));
      case "/starts" -> request.response().end(STARTS.toString());
      default -> request.response().end("Hello from Vert.x!");
    }
  }

  @Override
  public Future<?> stop() {
    System.out.println("HTTP server stopped.");
    return Future.succeededFuture();
  }
}
