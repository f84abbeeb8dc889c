package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.model.ProbeUrl;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Servers;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.RequestOptions;
import java.util.HashMap;
import java.util.Map;

/**
 * Requests one path from the servers of actors. The port of a server may be shared with other
 * instances, or need TLS, so its request handler is reached through a loopback port that serves
 * only that path. Confined to the agent's context.
 */
final class Prober {

  private static final String LOOPBACK = "127.0.0.1";
  private static final long CONNECT_TIMEOUT_MS = 5000;
  private static final int NOT_FOUND = 404;

  private final Vertx vertx;
  private final ProbeUrl url;
  private final HttpClient client;
  private final Map<TrackedServer, Future<HttpServer>> loopbackServers = new HashMap<>();

  Prober(Vertx vertx, ProbeUrl url) {
    this.vertx = vertx;
    this.url = url;
    this.client = vertx.createHttpClient();
  }

  boolean reaches(TrackedServer server) {
    return server.handler().isPresent() && url.allows(server.port());
  }

  /** Prepares a request, which the caller sends. */
  Future<HttpClientRequest> request(TrackedServer server) {
    RequestOptions options =
        new RequestOptions()
            .setHost(LOOPBACK)
            .setURI(url.path())
            .setConnectTimeout(CONNECT_TIMEOUT_MS);
    url.authority().ifPresent(host -> options.putHeader(HttpHeaders.HOST, host));
    Promise<HttpServer> loopbackServer = Contexts.promise(vertx);
    loopbackServers.computeIfAbsent(server, this::startLoopbackServer).onComplete(loopbackServer);
    return loopbackServer
        .future()
        .compose(local -> client.request(options.setPort(local.actualPort())));
  }

  /** Closes the client. The loopback servers close with their verticles. */
  void close() {
    client.close();
  }

  private Future<HttpServer> startLoopbackServer(TrackedServer server) {
    Handler<HttpServerRequest> onePath =
        request -> {
          if (request.method().equals(HttpMethod.GET) && request.uri().equals(url.path())) {
            // A TLS server may redirect plain requests.
            server
                .handler()
                .orElseThrow()
                .handle(server.usesTls() ? Servers.overTls(request) : request);
          } else {
            request.response().setStatusCode(NOT_FOUND).end();
          }
        };
    return Contexts.on(
        server.context(),
        () -> vertx.createHttpServer().requestHandler(onePath).listen(0, LOOPBACK));
  }
}
