package dev.vertxmesh.registry;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.NameRules;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The keepalive of an owned mesh in the map {@code mesh.leases}.
 *
 * @param format the version of this record; an entry of a later format counts as missing
 * @param lease the time to live of the entry
 * @param subscribers the addresses on other nodes that are notified if the mesh is orphaned
 * @param remnants the instances that would outlive the controller
 */
public record LeaseRecord(
    int format,
    String mesh,
    long epoch,
    @JsonProperty("lease-ms") Duration lease,
    List<String> subscribers,
    Optional<List<Remnant>> remnants) {

  static final int FORMAT = 1;

  public LeaseRecord {
    NameRules.require("mesh", mesh);
    Checks.require("lease-ms", lease);
    subscribers = List.copyOf(Checks.orElse(subscribers, List.of()));
    remnants = Checks.orElse(remnants, Optional.empty());
  }

  /** Creates a record in the current format. */
  public LeaseRecord(
      String mesh, long epoch, Duration lease, List<String> subscribers, List<Remnant> remnants) {
    this(FORMAT, mesh, epoch, lease, subscribers, Optional.of(remnants));
  }
}
