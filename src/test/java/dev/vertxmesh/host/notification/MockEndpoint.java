package dev.vertxmesh.host.notification;

import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** A webhook on loopback that records what it receives. */
public final class MockEndpoint implements AutoCloseable {

  /** The part of its URL that must never be shown. */
  public static final String SECRET = "T0ps3cr3t";

  private final Vertx vertx = Vertx.vertx();
  private final List<JsonObject> messages = new CopyOnWriteArrayList<>();
  private final HttpServer server;
  private volatile Consumer<HttpServerRequest> answer = request -> request.response().end();

  public MockEndpoint() {
    server =
        vertx
            .createHttpServer()
            .requestHandler(
                request ->
                    request
                        .body()
                        .onSuccess(
                            body -> {
                              Consumer<HttpServerRequest> chosen = answer;
                              messages.add(body.toJsonObject());
                              chosen.accept(request);
                            }))
            .listen(0, "127.0.0.1")
            .await();
  }

  public URI url() {
    return URI.create("http://127.0.0.1:" + server.actualPort() + "/hooks/" + SECRET);
  }

  public List<JsonObject> messages() {
    return List.copyOf(messages);
  }

  public void answer(Consumer<HttpServerRequest> next) {
    answer = next;
  }

  @Override
  public void close() {
    vertx.close().await();
  }
}
