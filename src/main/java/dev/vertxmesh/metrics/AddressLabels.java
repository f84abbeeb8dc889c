package dev.vertxmesh.metrics;

import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.Addresses;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.config.MeterFilter;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Gives all addresses of one kind the same label in the event-bus meters of Vert.x. With {@code
 * EB_ADDRESS}, each instance, name and JVM would otherwise add meters that Vert.x never removes.
 */
final class AddressLabels implements MeterFilter {

  private static final String LABEL = "address";
  private static final String ANY = "*";

  private static final Set<MeterRegistry> WATCHED =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private AddressLabels() {}

  /** Adds the filter only once a meter needs it, because Micrometer warns of a late filter. */
  static void watch(MeterRegistry registry) {
    if (WATCHED.add(registry)) {
      AtomicBoolean filtering = new AtomicBoolean();
      registry
          .config()
          .onMeterAdded(
              meter -> {
                if (labelOf(meter.getId()).isPresent() && !filtering.getAndSet(true)) {
                  registry.config().meterFilter(new AddressLabels());
                }
              });
    }
  }

  @Override
  public Meter.Id map(Meter.Id id) {
    return labelOf(id).map(label -> id.withTag(Tag.of(LABEL, label))).orElse(id);
  }

  private static Optional<String> labelOf(Meter.Id id) {
    String address = id.getTag(LABEL);
    if (address == null) {
      return Optional.empty();
    }
    return address.startsWith(ActorAddress.PREFIX + "/")
        ? Optional.of(ActorAddress.PREFIX + "/" + ANY)
        : Addresses.prefixOf(address).map(prefix -> prefix + ANY);
  }
}
