package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.model.ProbeUrl;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.service.serving.HealthVerdict;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.http.HttpClientResponse;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;

/** Requests the health path of one actor. Confined to the agent's context. */
final class HealthProbe {

  private static final long STARTING_INTERVAL_MS = 100;
  private static final long INTERVAL_MS = 1000;
  private static final long TIMEOUT_MS = 5000;

  private final Vertx vertx;
  private final Endpoints endpoints;
  private final ProbeUrl url;
  private final Prober prober;
  private final Set<TrackedServer> passedBefore = new HashSet<>();
  private final Promise<Void> passed = Promise.promise();
  private Optional<String> failure;
  private long timer = -1;
  private boolean closed;

  HealthProbe(Vertx vertx, Endpoints endpoints, ProbeUrl url) {
    this.vertx = vertx;
    this.endpoints = endpoints;
    this.url = url;
    this.prober = new Prober(vertx, url);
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
                            .formatted(limit.toMillis(), failure.orElse(url.path())),
                        true)));
  }

  /** Why the latest probe failed. */
  Optional<String> failure() {
    return failure;
  }

  /** Stops probing. */
  void close() {
    closed = true;
    vertx.cancelTimer(timer);
    prober.close();
    passed.tryFail("it was stopped before its health path passed");
  }

  private void probe() {
    Map<TrackedServer, Future<Integer>> statuses = new LinkedHashMap<>();
    endpoints.servers().stream()
        .filter(prober::reaches)
        .forEach(server -> statuses.put(server, status(server)));
    Future.join(List.copyOf(statuses.values()))
        .onComplete(
            done -> {
              if (closed) {
                return;
              }
              failure =
                  unresponsiveServer(statuses).or(() -> judge(List.copyOf(statuses.values())));
              if (failure.isEmpty()) {
                passed.tryComplete();
              }
              timer =
                  vertx.setTimer(
                      passed.future().isComplete() ? INTERVAL_MS : STARTING_INTERVAL_MS,
                      fired -> probe());
            });
  }

  /**
   * Returns the failure of a server that passed earlier and no longer answers. It counts even if
   * another server passes.
   */
  private Optional<String> unresponsiveServer(Map<TrackedServer, Future<Integer>> statuses) {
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
        .flatMap(unanswered -> failed(reason(unanswered.cause())));
  }

  private static String reason(Throwable failure) {
    return failure instanceof TimeoutException
        ? "no response within " + TIMEOUT_MS + " ms"
        : failure.getMessage();
  }

  private Optional<String> judge(List<Future<Integer>> responses) {
    if (responses.isEmpty()) {
      return failed("the verticle has " + url.missingServer());
    }
    List<Integer> statuses =
        responses.stream().filter(Future::succeeded).map(Future::result).toList();
    if (statuses.isEmpty()) {
      return failed(reason(responses.get(0).cause()));
    }
    return HealthVerdict.failure(statuses).flatMap(this::failed);
  }

  private Optional<String> failed(String reason) {
    return Optional.of("GET " + url.path() + ": " + reason);
  }

  private Future<Integer> status(TrackedServer server) {
    return prober
        .request(server)
        .compose(request -> request.idleTimeout(TIMEOUT_MS).send())
        .map(HttpClientResponse::statusCode);
  }
}
