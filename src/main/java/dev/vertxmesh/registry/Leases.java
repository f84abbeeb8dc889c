package dev.vertxmesh.registry;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The keepalives of owned meshes, by mesh name. An entry expires unless it is renewed. A missing
 * entry proves nothing: the cluster loses entries, their expiry follows the wall clock, and earlier
 * releases write none.
 */
public interface Leases {

  /** An entry, and the time until it expires. */
  record Entry(LeaseRecord record, @JsonProperty("left-ms") Duration left) {}

  /** Writes the entry, and resets its time to live. */
  Future<Void> renew(LeaseRecord record);

  /** Removes the entry, unless it belongs to another epoch. */
  Future<Void> remove(LeaseRecord record);

  Future<Optional<Entry>> get(String mesh);

  /** Returns the entry of {@code mesh}, and not that of another mesh of the same name. */
  default Future<Optional<Entry>> of(MeshRecord mesh) {
    return get(mesh.name()).map(found -> found.filter(one -> one.record().epoch() == mesh.epoch()));
  }

  /**
   * Reports expired entries on the caller's context, for as long as this member runs. A report can
   * be many seconds late, or be lost.
   */
  Future<Void> onExpiry(Consumer<LeaseRecord> listener);
}
