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
 * What a proc counts: messages, event loops and its JVM, and what verticles add to the default
 * registry of Vert.x. Its host reads it, and serves it.
 */
public final class ProcMetrics {

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final ActorGauges gauges = new ActorGauges(registry);

  /** Each series says which proc it is of. */
  public ProcMetrics(String cluster, String mesh, int rank) {
    registry.config().commonTags("cluster", cluster, "mesh", mesh, "rank", Integer.toString(rank));
  }

  /** Makes a Vertx that is about to be built count; returns what to build it with. */
  public VertxMetricsFactory countVertx(VertxOptions options) {
    String name = MicrometerMetricsOptions.DEFAULT_REGISTRY_NAME;
    options.setMetricsOptions(MeshMetrics.options(name).setNettyMetricsEnabled(true));
    return new MicrometerMetricsFactory(registry);
  }

  /** Follows the actors of that proc; call it before any starts. */
  public void install(Vertx vertx) {
    AgentMetrics.install(vertx, gauges);
  }

  /** Shows what waits for actors, and what was refused because they were busy. */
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

  /** All that this JVM counts, as Prometheus reads it; empty if it is no proc that counts. */
  public static Optional<String> scrape(Vertx vertx) {
    String retired = AgentMetrics.of(vertx) instanceof ActorGauges gauges ? gauges.scrape() : "";
    return BackendRegistries.getDefaultNow() instanceof PrometheusMeterRegistry counting
        ? Optional.of(JoinedScrapes.join(List.of(counting.scrape(), retired)))
        : Optional.empty();
  }
}
