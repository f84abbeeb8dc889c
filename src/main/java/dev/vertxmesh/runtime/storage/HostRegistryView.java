package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.storage.StoredMesh.Revision;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The view of a host, which also publishes the controllers' records. Those flow the other way too,
 * because controllers outside of hosts write to the registry alone.
 */
final class HostRegistryView extends RegistryView {

  /** A responsive registry answers within this time. */
  private static final Duration REGISTRY_TIMEOUT = Duration.ofSeconds(1);

  /** The meshes with a registry write in flight, each with the write queued behind it, if any. */
  private final Map<String, Optional<Runnable>> writing = new HashMap<>();

  HostRegistryView(MeshStore.Ports ports, Replica replica, Replication replication) {
    super(ports, replica, replication);
  }

  @Override
  boolean isOwnKind(MeshRecord listing) {
    return listing.offerKind().isEmpty();
  }

  // To the registry

  @Override
  Future<Boolean> publish(ControllerRecord record) {
    return write(record.mesh(), () -> controllers.put(record));
  }

  @Override
  Future<Boolean> retract(ControllerRecord record) {
    return write(record.mesh(), () -> controllers.remove(record));
  }

  /**
   * Writes to the registry with a timeout, one write per mesh at a time. A stalled registry must
   * not block a controller, or more than one worker thread per mesh.
   */
  private Future<Boolean> write(String mesh, Supplier<Future<Boolean>> write) {
    if (writing.containsKey(mesh)) {
      writing.put(mesh, Optional.of(() -> write(mesh, write)));
      return Future.succeededFuture(true);
    }
    writing.put(mesh, Optional.empty());
    Future<Boolean> written =
        write.get().andThen(done -> writing.remove(mesh).ifPresent(Runnable::run));
    return ports.scheduler().within(REGISTRY_TIMEOUT, "the registry", written).otherwise(true);
  }

  @Override
  Future<?> repair(Predicate<StoredMesh> restorable) {
    return controllers
        .list()
        .compose(all -> Future.join(all.stream().map(this::onController).toList()).map(all))
        .compose(
            records -> listings.list().compose(all -> repair(restorable, lacking(records), all)));
  }

  private static Predicate<StoredMesh> lacking(List<ControllerRecord> records) {
    Map<String, ControllerRecord> recordOf = new HashMap<>();
    records.forEach(record -> recordOf.put(record.mesh(), record));
    return mesh -> isOutdated(Optional.ofNullable(recordOf.get(mesh.name())), mesh);
  }

  // From the registry

  @Override
  List<Registration> watch() {
    return List.of(
        controllers.watch(this::onController, this::onRemoved),
        listings.watch(this::onListing, removed -> {}));
  }

  @Override
  Future<?> onController(ControllerRecord record) {
    if (replica.isDeleted(record.mesh(), record.epoch())) {
      return controllers.remove(record);
    }
    // Store no mesh before there is a voter list: after a restart, mesh files without one would be
    // mistaken for a restored backup.
    if (record.isPersistent() && !quorum.holds() && quorum.voters().isEmpty()) {
      return Future.succeededFuture();
    }
    Future<Optional<MeshRecord>> listing =
        Revision.of(record).isAfter(replica.revision(record.mesh()))
            ? listings.get(record.mesh())
            : Future.succeededFuture(replica.get(record.mesh()).flatMap(StoredMesh::listing));
    return listing.onSuccess(
        found ->
            found
                .filter(one -> one.epoch() == record.epoch())
                .filter(one -> one.term().takeovers() >= record.takeovers())
                .filter(one -> !isCopy(one, record))
                .ifPresent(one -> replica.learn(StoredMesh.of(one, record))));
  }

  /**
   * Whether a host of this cluster has written the record, and the replicas still have its mesh.
   * The registry then only has a copy, which never overrules them.
   */
  private boolean isCopy(MeshRecord listing, ControllerRecord record) {
    return !record.isPersistent()
        && listing.clusterId().filter(quorum.clusterIds()::contains).isPresent()
        && replica.revision(record.mesh()).epoch() == record.epoch();
  }

  /**
   * Handles the removal of a record from the registry. Without quorum no tombstone is kept, because
   * the mesh may continue on the other side of a partition.
   */
  private void onRemoved(ControllerRecord record) {
    if (replica.isSuperseded(record) || record.isPersistent()) {
      return;
    }
    if (quorum.holds()) {
      replica.learn(StoredMesh.tombstone(record));
    } else {
      replica.forget(record.mesh());
    }
  }
}
