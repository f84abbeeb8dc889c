package dev.vertxmesh.metrics;

import dev.vertxmesh.platform.VertxMeters;
import dev.vertxmesh.runtime.AgentMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import io.vertx.core.Vertx;
import java.util.Optional;

/** Finds the application's own Micrometer registry, and records the metrics of its node there. */
public final class ApplicationMeters {

  private static final boolean HAS_MICROMETER =
      ApplicationMeters.class.getResource("/io/micrometer/core/instrument/Metrics.class") != null;

  private ApplicationMeters() {}

  /** Returns the meters of a node. If none are installed yet, it looks for a registry. */
  public static synchronized AgentMetrics of(Vertx vertx) {
    if (HAS_MICROMETER && AgentMetrics.of(vertx) == AgentMetrics.NONE) {
      limitAddressLabels(vertx);
      registry(vertx).ifPresent(found -> AgentMetrics.install(vertx, new NodeMeters(found)));
    }
    return AgentMetrics.of(vertx);
  }

  /** Keeps the addresses of this library from adding ever more meters to those of Vert.x. */
  public static void limitAddressLabels(Vertx vertx) {
    if (HAS_MICROMETER) {
      VertxMeters.registryOf(vertx).ifPresent(AddressLabels::watch);
    }
  }

  /** The registry of Vert.x, or else the global one if it has a destination. */
  private static Optional<MeterRegistry> registry(Vertx vertx) {
    return VertxMeters.registryOf(vertx)
        .or(
            () ->
                Optional.of(Metrics.globalRegistry)
                    .filter(global -> !global.getRegistries().isEmpty()));
  }
}
