package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.agent.Contexts;
import dev.vertxmesh.agent.Deadlines;
import dev.vertxmesh.serving.HealthVerdict;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import io.vertx.core.internal.http.HttpServerRequestWrapper;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;

/**
 * Requests the health path of one actor. Its own port may be shared with other instances, or need
 * TLS, so the probe reaches the actor's request handler through a loopback port that serves only
 * that path. Confined to the agent's context.
 */
final class HealthProbe {

  private static final String LOOPBACK = "127.0.0.1";
  private static final long STARTING_INTERVAL_MS = 100;
  private static final long INTERVAL_MS = 1000;
  private static final long TIMEOUT_MS = 5000;
  private static final int NOT_FOUND = 404;

  private final Vertx vertx;
  private final Endpoints endpoints;
  private final String path;
  private final HttpClient client;
  private final Map<TrackedServer, Future<HttpServer>> mirrors = new HashMap<>();
  private final Set<TrackedServer> passedBefore = new HashSet<>();
  private final Promise<Void> passed = Promise.promise();
  private Optional<String> failure;
  private long timer = -1;
  private boolean closed;

  HealthProbe(Vertx vertx, Endpoints endpoints, String path) {
    this.vertx = vertx;
    this.endpoints = endpoints;
    this.path = path;
    this.client = vertx.createHttpClient();
    this.failure = failed("no response yet");
  }

  /** Starts probing; completes at the first success, or fails after {@code limit}. */
  Future<Void> start(Duration limit) {
    probe();
    return Deadlines.within(vertx, limit, "the health check", passed.future())
        .recover(
            late ->
                Future.failedFuture(
                    new VertxException(
                        "not healthy within %s ms: %s. Raise --start-timeout if it needs longer"
                            .formatted(limit.toMillis(), failure.orElse(path)),
                        true)));
  }

  /** Why the latest probe failed. */
  Optional<String> failure() {
    return failure;
  }

  /** Stops probing. The loopback servers close with their verticles. */
  void close() {
    closed = true;
    vertx.cancelTimer(timer);
    client.close();
    passed.tryFail("it was stopped before its health path passed");
  }

  private void probe() {
    Map<TrackedServer, Future<Integer>> statuses = new LinkedHashMap<>();
    endpoints.servers().stream()
        .filter(server -> server.handler().isPresent())
        .forEach(server -> statuses.put(server, status(server)));
    Future.join(List.copyOf(statuses.values()))
        .onComplete(
            done -> {
              if (closed) {
                return;
              }
              failure = silence(statuses).or(() -> judge(List.copyOf(statuses.values())));
              if (failure.isEmpty()) {
                passed.tryComplete();
              }
              timer =
                  vertx.setTimer(
                      passed.future().isComplete() ? INTERVAL_MS : STARTING_INTERVAL_MS,
                      fired -> probe());
            });
  }

  /** A server that has passed before must go on answering, whatever the others say. */
  private Optional<String> silence(Map<TrackedServer, Future<Integer>> statuses) {
    passedBefore.retainAll(statuses.keySet());
    statuses.forEach(
        (server, status) -> {
          if (status.succeeded() && status.result() / 100 == 2) {
            passedBefore.add(server);
          }
        });
    return passedBefore.stream()
        .map(statuses::get)
        .filter(Future::failed)
        .findFirst()
        .flatMap(silent -> failed(reason(silent.cause())));
  }

  private static String reason(Throwable failure) {
    return failure instanceof TimeoutException
        ? "no response within " + TIMEOUT_MS + " ms"
        : failure.getMessage();
  }

  private Optional<String> judge(List<Future<Integer>> responses) {
    if (responses.isEmpty()) {
      return failed("the verticle has no HTTP server");
    }
    List<Integer> statuses =
        responses.stream().filter(Future::succeeded).map(Future::result).toList();
    if (statuses.isEmpty()) {
      return failed(reason(responses.get(0).cause()));
    }
    return HealthVerdict.failure(statuses).flatMap(this::failed);
  }

  private Optional<String> failed(String reason) {
    return Optional.of("GET " + path + ": " + reason);
  }

  private Future<Integer> status(TrackedServer server) {
    Promise<HttpServer> mirror = Contexts.promise(vertx);
    mirrors.computeIfAbsent(server, this::mirror).onComplete(mirror);
    return mirror
        .future()
        .compose(
            local ->
                client.request(
                    new RequestOptions()
                        .setHost(LOOPBACK)
                        .setPort(local.actualPort())
                        .setURI(path)
                        .setTimeout(TIMEOUT_MS)))
        .compose(HttpClientRequest::send)
        .map(HttpClientResponse::statusCode);
  }

  private Future<HttpServer> mirror(TrackedServer server) {
    Handler<HttpServerRequest> healthOnly =
        request -> {
          if (request.method().equals(HttpMethod.GET) && request.uri().equals(path)) {
            server
                .handler()
                .orElseThrow()
                .handle(server.usesTls() ? new OverTls(request) : request);
          } else {
            request.response().setStatusCode(NOT_FOUND).end();
          }
        };
    return Contexts.on(
        server.context(),
        () -> vertx.createHttpServer().requestHandler(healthOnly).listen(0, LOOPBACK));
  }

  /** A probe that looks like the other requests of a TLS server, which may redirect plain ones. */
  private static final class OverTls extends HttpServerRequestWrapper {

    OverTls(HttpServerRequest request) {
      super((HttpServerRequestInternal) request);
    }

    @Override
    public boolean isSSL() {
      return true;
    }

    @Override
    public String scheme() {
      return "https";
    }

    @Override
    public String absoluteURI() {
      return super.absoluteURI().replaceFirst("^http:", "https:");
    }
  }
}
