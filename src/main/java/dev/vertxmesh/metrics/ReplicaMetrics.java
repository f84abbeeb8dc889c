package dev.vertxmesh.metrics;

import dev.vertxmesh.protocol.ReplicaMessages.State;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

/** The metrics of a standalone replica. Its host serves them from what the Java agent reports. */
public final class ReplicaMetrics {

  private ReplicaMetrics() {}

  /** Returns the state in the Prometheus format, with the labels that every proc has. */
  public static String scrape(String cluster, String mesh, int rank, State state) {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    registry.config().commonTags("cluster", cluster, "mesh", mesh, "rank", Integer.toString(rank));
    gauge(registry, "jvm.memory.used", "bytes", state.heapUsed(), "area", "heap", "id", "all");
    gauge(registry, "jvm.memory.max", "bytes", state.heapMax(), "area", "heap", "id", "all");
    gauge(registry, "jvm.threads.live", "threads", state.threads());
    count(registry, MeshMetric.REPLICA_REQUESTS, state.requests());
    count(registry, MeshMetric.REPLICA_FAILURES, state.failures());
    count(
        registry,
        MeshMetric.REPLICA_UNREAD,
        state.evidence().flatMap(all -> all.unread()).orElse(0L));
    return registry.scrape();
  }

  private static void gauge(
      MeterRegistry registry, String name, String unit, long value, String... tags) {
    Gauge.builder(name, () -> value).baseUnit(unit).tags(tags).register(registry);
  }

  private static void count(MeterRegistry registry, MeshMetric metric, long total) {
    Counter.builder(metric.id())
        .description(metric.meaning())
        .register(registry)
        .increment((double) total);
  }
}
