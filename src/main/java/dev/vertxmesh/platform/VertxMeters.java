package dev.vertxmesh.platform;

import io.micrometer.core.instrument.MeterRegistry;
import io.vertx.core.Vertx;
import io.vertx.core.spi.metrics.MetricsProvider;
import java.util.Optional;

/** Finds the Micrometer registry of a Vertx, without linking to vertx-micrometer-metrics. */
public final class VertxMeters {

  private VertxMeters() {}

  /** Empty if {@code vertx} records no metrics, or does so with another library. */
  public static Optional<MeterRegistry> registryOf(Vertx vertx) {
    Vertx actual = vertx instanceof MetricsProvider ? vertx : Contexts.eventBus(vertx).owner();
    Object metrics = ((MetricsProvider) actual).getMetrics();
    if (metrics == null) {
      return Optional.empty();
    }
    try {
      return metrics.getClass().getMethod("registry").invoke(metrics)
              instanceof MeterRegistry registry
          ? Optional.of(registry)
          : Optional.empty();
    } catch (ReflectiveOperationException otherLibrary) {
      return Optional.empty();
    }
  }
}
