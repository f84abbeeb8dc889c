package dev.vertxmesh.metrics;

import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.runtime.AgentMetrics;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets a restarted actor register its gauges and function counters again. Micrometer keeps the
 * first registration of an id, which would read the previous instance, and NaN once that is
 * collected. The meters of a previous instance therefore move to a second registry, and are served
 * from there until they are replaced: they may read an object that outlives the actor.
 */
final class ActorGauges implements AgentMetrics {

  /**
   * The prefixes of meters that belong to no actor. Vert.x registers them only once, on whichever
   * context first needs them.
   */
  private static final List<String> PLATFORM = List.of("vertx.", "vertx_", "netty.");

  private record Rank(String mesh, int rank) {
    static Rank of(String address) {
      ActorAddress actor = ActorAddress.parse(address);
      return new Rank(actor.mesh(), actor.rank());
    }
  }

  private record Instance(String address, Set<Meter> meters) {}

  private final MeterRegistry registry;
  private final CallTimers calls;
  private final PrometheusMeterRegistry retired =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final Map<Rank, Instance> instances = new ConcurrentHashMap<>();
  private final Map<Meter, Instance> owners = new ConcurrentHashMap<>();

  ActorGauges(MeterRegistry registry) {
    this.registry = registry;
    this.calls = new CallTimers(registry);
    registry.config().onMeterAdded(this::onAdded).onMeterRemoved(this::onRemoved);
  }

  @Override
  public void actorStarting(String address) {
    Instance next = new Instance(address, ConcurrentHashMap.newKeySet());
    Optional.ofNullable(instances.put(Rank.of(address), next)).ifPresent(this::retire);
  }

  @Override
  public void actorStopped(String address) {
    instance(address)
        .filter(stopped -> instances.remove(Rank.of(address), stopped))
        .ifPresent(this::retire);
  }

  @Override
  public CallMetrics calls(Vertx vertx, String name) {
    return calls.open(vertx, name);
  }

  private Optional<Instance> instance(String address) {
    return Optional.ofNullable(instances.get(Rank.of(address)))
        .filter(instance -> instance.address().equals(address));
  }

  private void onAdded(Meter meter) {
    retired.remove(meter.getId());
    if ((meter instanceof Gauge || meter instanceof FunctionCounter)
        && PLATFORM.stream().noneMatch(meter.getId().getName()::startsWith)) {
      ActorAddress.of(Vertx.currentContext())
          .flatMap(this::instance)
          .ifPresent(
              owner -> {
                owner.meters().add(meter);
                owners.put(meter, owner);
              });
    }
  }

  private void onRemoved(Meter meter) {
    Optional.ofNullable(owners.remove(meter)).ifPresent(owner -> owner.meters().remove(meter));
  }

  private void retire(Instance instance) {
    for (Meter meter : instance.meters()) {
      Meter.Id id = meter.getId();
      if (meter instanceof Gauge gauge) {
        Gauge.builder(id.getName(), gauge::value)
            .tags(id.getTags())
            .description(id.getDescription())
            .baseUnit(id.getBaseUnit())
            .register(retired);
      } else if (meter instanceof FunctionCounter counter) {
        FunctionCounter.builder(id.getName(), retired, any -> counter.count())
            .tags(id.getTags())
            .description(id.getDescription())
            .baseUnit(id.getBaseUnit())
            .register(retired);
      }
      registry.remove(meter);
    }
  }

  /** The meters of previous instances that still have a value, in the Prometheus format. */
  String scrape() {
    retired.forEachMeter(
        meter -> {
          if (meter instanceof Gauge gauge && Double.isNaN(gauge.value())) {
            retired.remove(gauge);
          }
        });
    return retired.scrape();
  }
}
