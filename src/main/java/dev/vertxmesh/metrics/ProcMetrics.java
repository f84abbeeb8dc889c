package dev.vertxmesh.metrics;

import dev.vertxmesh.runtime.AgentMetrics;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.spi.VertxMetricsFactory;
import io.vertx.micrometer.MicrometerMetricsFactory;
import io.vertx.micrometer.MicrometerMetricsOptions;
import io.vertx.micrometer.backends.BackendRegistries;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * The metrics of a proc: messages, event loops and its JVM, and what verticles add to the default
 * registry of Vert.x. Its host collects and serves them.
 */
public final class ProcMetrics {

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final ActorGauges gauges = new ActorGauges(registry);

  /** Labels each series with the proc's cluster, mesh and rank. */
  public ProcMetrics(String cluster, String mesh, int rank) {
    registry.config().commonTags("cluster", cluster, "mesh", mesh, "rank", Integer.toString(rank));
  }

  /**
   * Enables metrics for a Vertx instance that is about to be built, and returns the factory for its
   * builder.
   */
  public VertxMetricsFactory countVertx(VertxOptions options) {
    String name = MicrometerMetricsOptions.DEFAULT_REGISTRY_NAME;
    options.setMetricsOptions(MeshMetrics.options(name).setNettyMetricsEnabled(true));
    return new MicrometerMetricsFactory(registry);
  }

  /** Tracks the gauges of the proc's actors. Call it before any actor starts. */
  public void install(Vertx vertx) {
    AgentMetrics.install(vertx, gauges);
  }

  /** Exposes the queue depth of the inboxes, and the number of messages refused by backpressure. */
  public void showInboxes(LongSupplier waiting, LongSupplier refused) {
    Gauge.builder(MeshMetric.WAITING.id(), waiting, LongSupplier::getAsLong)
        .description(MeshMetric.WAITING.meaning())
        .strongReference(true)
        .register(registry);
    // A function counter holds its object weakly, and its function strongly.
    FunctionCounter.builder(MeshMetric.REFUSED.id(), registry, any -> refused.getAsLong())
        .description(MeshMetric.REFUSED.meaning())
        .register(registry);
  }

  /**
   * Returns this JVM's metrics in the Prometheus format; empty unless it is a proc with metrics
   * enabled.
   */
  public static Optional<String> scrape(Vertx vertx) {
    String retired = AgentMetrics.of(vertx) instanceof ActorGauges gauges ? gauges.scrape() : "";
    return BackendRegistries.getDefaultNow() instanceof PrometheusMeterRegistry prometheus
        ? Optional.of(JoinedScrapes.join(List.of(prometheus.scrape(), retired)))
        : Optional.empty();
  }
}
