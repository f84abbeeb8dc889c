package dev.vertxmesh.http;

import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** The monitoring endpoints: health, as 200 or 503 with the name of each check, and metrics. */
public final class MonitoringRoutes {

  static final String EXPOSITION = "text/plain; version=0.0.4; charset=utf-8";

  private static final Logger LOG = LoggerFactory.getLogger(MonitoringRoutes.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final String UP = "up";
  private static final String DOWN = "down";
  private static final int UNAVAILABLE = 503;

  /**
   * A named health check.
   *
   * @param problem supplies a description of the problem, or empty if the check passes. A failed
   *     future or a timeout also fails the check
   */
  public record Check(String name, Supplier<Future<Optional<String>>> problem) {}

  private MonitoringRoutes() {}

  /**
   * Adds the health routes.
   *
   * @param live the liveness checks
   * @param ready the additional readiness checks
   */
  public static void mountHealth(Router router, List<Check> live, List<Check> ready) {
    List<Check> all = new ArrayList<>(live);
    all.addAll(ready);
    mountHealth(router, "/health/live", live);
    mountHealth(router, "/health/ready", all);
  }

  public static void mountMetrics(Router router, Supplier<Future<String>> scrape) {
    router
        .get("/metrics")
        .handler(
            request ->
                scrape.get().compose(text -> expose(request, text)).onFailure(request::fail));
  }

  private static Future<Void> expose(RoutingContext request, String metrics) {
    return request.response().putHeader(HttpHeaders.CONTENT_TYPE, EXPOSITION).end(metrics);
  }

  private static void mountHealth(Router router, String path, List<Check> checks) {
    AtomicReference<String> lastStatus = new AtomicReference<>(UP);
    router
        .get(path)
        .handler(
            request -> {
              List<Future<JsonObject>> results =
                  checks.stream().map(MonitoringRoutes::run).toList();
              Future.all(results)
                  .compose(
                      done ->
                          answer(
                              request, lastStatus, results.stream().map(Future::result).toList()))
                  .onFailure(request::fail);
            });
  }

  private static Future<JsonObject> run(Check check) {
    JsonObject row = new JsonObject().put("check", check.name());
    return check
        .problem()
        .get()
        .timeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .otherwise(failure -> Optional.of(describe(failure)))
        .map(
            problem ->
                problem.isEmpty()
                    ? row.put("status", UP)
                    : row.put("status", DOWN).put("reason", problem.get()));
  }

  private static String describe(Throwable failure) {
    return failure instanceof TimeoutException
        ? "there is no answer after " + TIMEOUT.toMillis() + " ms"
        : String.valueOf(failure.getMessage());
  }

  private static Future<Void> answer(
      RoutingContext request, AtomicReference<String> lastStatus, List<JsonObject> rows) {
    String problems =
        rows.stream()
            .filter(row -> row.getString("status").equals(DOWN))
            .map(row -> row.getString("check") + ": " + row.getString("reason"))
            .collect(Collectors.joining("; "));
    String status = problems.isEmpty() ? UP : DOWN;
    if (!lastStatus.getAndSet(status).equals(status)) {
      LOG.atLevel(problems.isEmpty() ? Level.INFO : Level.WARN)
          .log("{} is {} now. {}", request.request().path(), status, problems);
    }
    if (!problems.isEmpty()) {
      request.response().setStatusCode(UNAVAILABLE);
    }
    return request.json(new JsonObject().put("status", status).put("checks", new JsonArray(rows)));
  }
}
