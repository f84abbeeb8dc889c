package dev.vertxmesh.metrics;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The reference of all metrics as Markdown, {@code docs/reference/metrics.md}, from the
 * declarations.
 */
final class MetricsReference {

  private static final String INTRODUCTION =
      """
      # Metrics

      Each host serves `GET /metrics` for Prometheus. A service can also expose [its own metrics](../hosts/observability.md#metrics-of-an-application).

      ## Scraping

      Scrape all hosts, because each reports only the meshes whose controllers it runs.

      [grafana/vertx-mesh.json](../grafana/vertx-mesh.json) is a dashboard for Grafana, and [alerts/vertx-mesh.rules.yml](../alerts/vertx-mesh.rules.yml) has alert rules. Both distinguish clusters by the label `cluster`, so give your targets that label:

      ```yaml
      rule_files: [vertx-mesh.rules.yml]
      scrape_configs:
        - job_name: vertx-mesh
          scrape_interval: 15s
          static_configs:
            - targets: ["10.0.0.5:7080", "10.0.0.6:7080"]
              labels: {cluster: shop}
      ```

      ## Procs and applications

      With `mesh.proc.metrics = true`, a host also serves the series of its procs, with the labels `cluster`, `mesh` and `rank`. They cover messages, event loops (`netty_eventexecutor_…`) and the JVM. A proc that does not answer within two seconds is omitted from that scrape.

      A verticle can add its own metrics to the Micrometer registry of its proc. It gets that registry from `MeshContext.of(context).metrics()` or `BackendRegistries.getDefaultNow()`.

      An application finds the metrics of the meshes that it controls in its own registry: that of its `Vertx`, or else `Metrics.globalRegistry`, if a registry was added to it before the mesh started. For any other registry, or after deploying `mesh:host`, call `MeshMetrics.install(vertx, registry)` before starting meshes. The series of a singleton or a spread mesh are in only one JVM at a time, so scrape all.

      If you enable the label `EB_ADDRESS` of Vert.x, the library's own addresses get one value for each kind, such as `mesh.inbox/*` and `mesh.controller.*`. Otherwise each restart, name and JVM would add series for good. This takes a `MeterFilter`, and Micrometer warns once that it was added late.

      The timers of [typed calls](../application/messaging.md#traces-and-metrics) are in each JVM that serves them, and are removed a minute after its last verticle of that name has stopped. In a proc, their label `mesh` names the mesh of the actors.

      Each JVM with durable entities counts the stored calls of its whole store every 5 s, so take the maximum of `vertx_mesh_stored_calls_…` over the JVMs, and never their sum. The value is `NaN` while the store does not answer. A name that the JVM has not declared has series only while calls to it are due or failing.

      ## Reference

      The series of a mesh start at 0, and are removed a minute after the mesh has terminated (`mesh.ended.retention`). A timer has the series `_count`, `_sum`, `_max` and `_bucket`. Hosts also serve the usual `vertx_…`, `jvm_…`, `process_…` and `system_…` series.

      """;

  private MetricsReference() {}

  /** Its name in Prometheus: with unit, and with {@code _total} if it counts. */
  static String exposed(MeshMetric metric) {
    String unit = metric.baseUnit() == null ? "" : "_" + metric.baseUnit();
    String name = metric.id().replace('.', '_') + unit;
    return metric.type() == MeshMetric.Type.COUNTER ? name + "_total" : name;
  }

  /** The names of its series: of a timer those of its buckets, number, sum and largest. */
  static List<String> series(MeshMetric metric) {
    return metric.type() == MeshMetric.Type.TIMER
        ? Stream.of("_bucket", "_count", "_sum", "_max").map(exposed(metric)::concat).toList()
        : List.of(exposed(metric));
  }

  static String markdown() {
    StringBuilder page = new StringBuilder(INTRODUCTION);
    row(page, List.of("metric", "type", "meaning", "advice"));
    row(page, List.of("---", "---", "---", "---"));
    for (MeshMetric each : MeshMetric.all()) {
      row(
          page,
          List.of(
              "`" + exposed(each) + labels(each) + "`",
              text(each.type()),
              each.meaning(),
              each.advice()));
    }
    return page.toString();
  }

  private static String labels(MeshMetric metric) {
    return metric.labels().isEmpty()
        ? ""
        : metric.labels().stream()
            .map(label -> label.text())
            .collect(Collectors.joining(",", "{", "}"));
  }

  private static String text(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  private static void row(StringBuilder page, List<String> cells) {
    page.append("| ").append(String.join(" | ", cells)).append(" |\n");
  }
}
