package dev.vertxmesh.http;

import dev.vertxmesh.http.HttpProblem.Kind;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends JSON responses, with limits on concurrent requests and their duration. All errors have the
 * same format.
 */
final class JsonResponses {

  private static final Logger LOG = LoggerFactory.getLogger(JsonResponses.class);
  private static final int OK = 200;
  private static final int MAX_CHANGES = 64;
  private static final String JSON = "application/json; charset=utf-8";

  private final int max;
  private final String what;
  private final Duration timeout;
  private int inFlight;

  /**
   * Allows {@code max} concurrent requests, which error messages call {@code what}. Must be used on
   * one context.
   */
  JsonResponses(int max, String what, Duration timeout) {
    this.max = max;
    this.what = what;
    this.timeout = timeout;
  }

  /**
   * For the routes that change something. They have deadlines of their own; this is a safeguard.
   */
  static JsonResponses ofChanges() {
    return new JsonResponses(MAX_CHANGES, "changes", Parameters.MAX_DURATION.plusMinutes(1));
  }

  static HttpProblem limitReached(int max, String what) {
    return Kind.SERVICE_UNAVAILABLE.because(
        "there are %s %s already, which is the maximum: try again in a moment"
            .formatted(max, what));
  }

  Handler<RoutingContext> json(Function<RoutingContext, Future<JsonObject>> operation) {
    return json(OK, operation);
  }

  Handler<RoutingContext> json(int status, Function<RoutingContext, Future<JsonObject>> operation) {
    return request -> {
      if (inFlight >= max) {
        refuse(request, limitReached(max, what));
        return;
      }
      inFlight++;
      Future<JsonObject> answer;
      try {
        answer =
            operation
                .apply(request)
                .timeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .recover(failure -> Future.failedFuture(explainTimeout(failure)));
      } catch (RuntimeException refused) {
        answer = Future.failedFuture(refused);
      }
      answer.onComplete(
          done -> {
            inFlight--;
            if (done.succeeded()) {
              send(request, status, done.result());
            } else {
              refuse(request, HttpProblem.of(done.cause()));
            }
          });
    };
  }

  private Throwable explainTimeout(Throwable failure) {
    return failure instanceof TimeoutException
        ? Kind.GATEWAY_TIMEOUT.because(
            "there is no answer after " + timeout.toMillis() + " ms. Is a host frozen?", failure)
        : failure;
  }

  static void refuse(RoutingContext request) {
    refuse(request, problem(request));
  }

  /** Answers by itself, because the failure handlers of an application would answer with 500. */
  static void refuse(RoutingContext request, HttpProblem problem) {
    log(request, problem);
    if (request.response().ended() || request.response().closed()) {
      return;
    }
    if (request.response().headWritten()) {
      request.response().reset().onFailure(gone -> LOG.debug("cannot reset a response", gone));
      return;
    }
    if (problem.kind() == Kind.SERVICE_UNAVAILABLE) {
      request.response().putHeader(HttpHeaders.RETRY_AFTER, "1");
    }
    if (problem.kind() == Kind.UNAUTHORIZED
        && !request.response().headers().contains("WWW-Authenticate")) {
      request.response().putHeader("WWW-Authenticate", "Bearer");
    }
    send(request, problem.kind().status(), problem.json());
  }

  private static HttpProblem problem(RoutingContext request) {
    Throwable failure = request.failure();
    Optional<Kind> kind = Kind.of(request.statusCode());
    if (failure != null && (kind.isEmpty() || kind.get() == Kind.INTERNAL_ERROR)) {
      return HttpProblem.of(failure);
    }
    String path = request.request().path();
    String message =
        switch (kind.orElse(Kind.BAD_REQUEST)) {
          case NOT_FOUND -> "there is no " + path + "; /openapi.json lists routes";
          case METHOD_NOT_ALLOWED -> path + " does not take " + request.request().method();
          case TOO_LARGE ->
              "the body is too large: at most " + WriteRoutes.MAX_BODY_BYTES + " bytes";
          default -> "the request is malformed; it needs a valid path and Host header";
        };
    return kind.orElse(Kind.BAD_REQUEST).because(message, failure);
  }

  private static void log(RoutingContext request, HttpProblem problem) {
    String method = request.request().method().name();
    String path = request.request().path();
    if (problem.kind() == Kind.INTERNAL_ERROR) {
      // The cause of a refusal only repeats its message.
      Throwable cause =
          problem.getCause() instanceof RequestRejectedException ? null : problem.getCause();
      LOG.warn("{} {} failed: {}", method, path, problem.getMessage(), cause);
    } else {
      LOG.info(
          "{} {} refused, {}: {}", method, path, problem.kind().status(), problem.getMessage());
    }
  }

  private static void send(RoutingContext request, int status, JsonObject body) {
    if (!request.response().closed()) {
      request
          .response()
          .setStatusCode(status)
          .putHeader(HttpHeaders.CONTENT_TYPE, JSON)
          .end(body.toBuffer())
          .onFailure(gone -> LOG.debug("{} has disconnected", request.request().remoteAddress()));
    }
  }
}
