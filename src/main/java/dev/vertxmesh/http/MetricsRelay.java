package dev.vertxmesh.http;

import dev.vertxmesh.http.HttpProblem.Kind;
import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.protocol.ApplicationMetrics.Target;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Makes each replica of this host a Prometheus target of its own: lists them for HTTP service
 * discovery, and relays their metrics. No part of the client's request is forwarded to the
 * application.
 */
public final class MetricsRelay {

  private static final String REPLICAS = "/metrics/replicas/";
  private static final String OPEN_METRICS =
      ApplicationMetrics.OPEN_METRICS + "; version=1.0.0; charset=utf-8";

  private final Supplier<Future<List<Target>>> targets;
  private final Function<Target, Future<ApplicationMetrics>> scraper;
  private final Map<Target, Future<ApplicationMetrics>> running = new ConcurrentHashMap<>();

  public MetricsRelay(
      Supplier<Future<List<Target>>> targets,
      Function<Target, Future<ApplicationMetrics>> scraper) {
    this.targets = targets;
    this.scraper = scraper;
  }

  public void mount(Router router) {
    router.get("/metrics/targets").handler(this::list);
    router.get(REPLICAS + ":proc").handler(this::relay);
  }

  private void list(RoutingContext request) {
    targets
        .get()
        .map(all -> all.stream().map(target -> group(target, request.request())).toList())
        .compose(groups -> request.json(new JsonArray(groups)))
        .onFailure(request::fail);
  }

  /**
   * Builds a Prometheus target group. Its instance label is the proc id, so that the old and the
   * new JVM of a replica never share a series.
   */
  private static JsonObject group(Target target, HttpServerRequest request) {
    JsonObject labels =
        new JsonObject()
            .put("__metrics_path__", REPLICAS + target.proc())
            .put("instance", target.proc())
            .put("service", target.service())
            .put("replica", String.valueOf(target.replica()))
            .put("host", target.host())
            .put("version", target.version());
    // Only the client knows by which name it reaches this host.
    return JsonObject.of(
        "targets", JsonArray.of(request.getHeader(HttpHeaders.HOST)), "labels", labels);
  }

  private void relay(RoutingContext request) {
    targets
        .get()
        .compose(all -> scrape(find(request.pathParam("proc"), all)))
        .compose(metrics -> expose(request, metrics.inflate()))
        .onFailure(request::fail);
  }

  private static Target find(String proc, List<Target> all) {
    return all.stream()
        .filter(target -> target.proc().equals(proc))
        .findFirst()
        .orElseThrow(
            () ->
                Kind.NOT_FOUND.because(
                    "this host runs no replica '%s' with a metrics path: see /metrics/targets"
                        .formatted(proc)));
  }

  /**
   * Scrapes a replica. Concurrent requests share one scrape, which bounds the load on the
   * application.
   */
  private Future<ApplicationMetrics> scrape(Target target) {
    Future<ApplicationMetrics> scrape = running.computeIfAbsent(target, scraper);
    return scrape.andThen(done -> running.remove(target, scrape));
  }

  /**
   * Sends the scraped metrics. The application cannot choose an arbitrary content type, so it
   * cannot serve HTML on the dashboard's origin.
   */
  private static Future<Void> expose(RoutingContext request, ApplicationMetrics metrics) {
    if (metrics.failure().isPresent()) {
      throw Kind.SERVICE_UNAVAILABLE.because(
          "cannot scrape replica %s: %s. Check the option metrics of its service"
              .formatted(request.pathParam("proc"), metrics.failure().get()));
    }
    String type = metrics.openMetrics() ? OPEN_METRICS : MonitoringRoutes.EXPOSITION;
    return request.response().putHeader(HttpHeaders.CONTENT_TYPE, type).end(metrics.text());
  }
}
