package dev.vertxmesh.metrics;

import static io.vertx.micrometer.Label.EB_SIDE;
import static io.vertx.micrometer.Label.HTTP_CODE;
import static io.vertx.micrometer.Label.POOL_NAME;
import static io.vertx.micrometer.Label.POOL_TYPE;

import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.runtime.AgentMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.spi.VertxMetricsFactory;
import io.vertx.micrometer.MetricsDomain;
import io.vertx.micrometer.MicrometerMetricsFactory;
import io.vertx.micrometer.MicrometerMetricsOptions;
import java.util.EnumSet;
import java.util.UUID;

/**
 * The metrics of one node, for Prometheus: those of docs/reference/metrics.md, of Vert.x and of the
 * JVM.
 */
public final class MeshMetrics {

  /**
   * The prefix of registry names. Nodes in one JVM would share a registry if they used the same
   * name.
   */
  private static final String REGISTRY_PREFIX = "vertx-mesh-";

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final NodeMeters meters = new NodeMeters(registry);

  public MeshMetrics() {}

  /**
   * Enables event-bus, pool, HTTP and JVM metrics for a Vertx instance that is about to be built.
   *
   * @return the factory to pass to the builder
   */
  public VertxMetricsFactory countVertx(VertxOptions options) {
    options.setMetricsOptions(options(REGISTRY_PREFIX + UUID.randomUUID()));
    return new MicrometerMetricsFactory(registry);
  }

  /** The options for a node's registry. They omit labels whose values clients control. */
  static MicrometerMetricsOptions options(String registry) {
    return new MicrometerMetricsOptions()
        .addDisabledMetricsCategory(MetricsDomain.NET_CLIENT)
        .addDisabledMetricsCategory(MetricsDomain.NET_SERVER)
        .addDisabledMetricsCategory(MetricsDomain.DATAGRAM_SOCKET)
        .addDisabledMetricsCategory(MetricsDomain.HTTP_CLIENT)
        .setLabels(EnumSet.of(EB_SIDE, POOL_TYPE, POOL_NAME, HTTP_CODE))
        .setRegistryName(registry)
        .setJvmMetricsEnabled(true)
        .setEnabled(true);
  }

  /**
   * Records metrics for the agents and controllers of that node. Call it before any of them starts.
   */
  public void install(Vertx vertx) {
    AgentMetrics.install(vertx, meters);
  }

  /**
   * Records the metrics of an application's node, except for the memory of procs, in a registry
   * that is neither that of its Vertx nor the global one. Deploying {@code mesh:host} replaces
   * this, so call it afterwards.
   */
  public static void install(Vertx vertx, MeterRegistry registry) {
    AgentMetrics.install(vertx, new NodeMeters(registry));
  }

  /** Returns all metrics in the Prometheus text format. */
  public Future<String> scrape(Vertx vertx) {
    return meters.sample().compose(sampled -> Blocking.run(vertx, registry::scrape));
  }
}
