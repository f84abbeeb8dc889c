package dev.vertxmesh.storage;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.storage.StoredMesh.Revision;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies changes of the registry to the replica, and repairs the registry from the replica. */
final class RegistryMirror {

  private static final Logger LOG = LoggerFactory.getLogger(RegistryMirror.class);
  private static final Duration STOP_DEADLINE = Duration.ofSeconds(10);

  private final Registry registry;
  private final Replica replica;
  private final Transport transport;
  private final Quorum quorum;

  RegistryMirror(Registry registry, Replica replica, Transport transport, Quorum quorum) {
    this.registry = registry;
    this.replica = replica;
    this.transport = transport;
    this.quorum = quorum;
  }

  /** Follows the registry, which also covers the controllers of older versions. */
  List<Registration> watch() {
    return List.of(
        registry.controllerMap().watch(this::onController, this::onRemoved),
        registry.meshes().watch(this::onListing, removed -> {}));
  }

  /** Reads the whole registry, because a merge or an overloaded host may drop events. */
  Future<?> review() {
    return registry
        .controllerMap()
        .list()
        .compose(all -> Future.join(all.stream().map(this::onController).toList()))
        .compose(done -> registry.meshes().list())
        .onSuccess(all -> all.forEach(this::onListing));
  }

  private Future<?> onController(ControllerRecord record) {
    if (replica.isDeleted(record.mesh(), record.epoch())) {
      return registry.controllerMap().remove(record);
    }
    // After a restart, mesh files without a voter list would pass for a restored backup.
    if (record.isPersistent() && !quorum.holds() && quorum.voters().isEmpty()) {
      return Future.succeededFuture();
    }
    return withListing(record).onSuccess(mesh -> mesh.ifPresent(replica::learn));
  }

  /** Without quorum a removal proves nothing: the mesh may continue on the other side. */
  private void onRemoved(ControllerRecord record) {
    if (replica.isSuperseded(record)) {
      return;
    }
    if (quorum.holds()) {
      replica.learn(StoredMesh.tombstone(record));
    } else if (!record.isPersistent()) {
      replica.forget(record.mesh());
    }
  }

  private void onListing(MeshRecord listing) {
    if (isRevived(listing)) {
      // The event may be older than the deletion.
      registry
          .meshes()
          .get(listing.name())
          .onSuccess(now -> now.filter(this::isRevived).ifPresent(this::stopAgain));
      return;
    }
    replica
        .get(listing.name())
        .flatMap(StoredMesh::controller)
        .filter(controller -> belongsTo(listing, controller))
        .ifPresent(controller -> replica.learn(StoredMesh.of(listing, controller)));
  }

  private boolean isRevived(MeshRecord listing) {
    return listing.takeovers().isPresent()
        && listing.isRunning()
        && replica.isDeleted(listing.name(), listing.epoch());
  }

  private void stopAgain(MeshRecord listing) {
    String reason = "it was stopped while some hosts were unreachable";
    LOG.info("mesh {} is removed: {}", listing.name(), reason);
    StopMesh stop = new StopMesh(listing.name(), Ranks.none(), reason, STOP_DEADLINE, false);
    Future<Void> stopped =
        registry.membership().isPresent(listing.node())
            ? transport.tell(Addresses.controller(listing.name()), Action.STOP, stop, STOP_DEADLINE)
            : Future.succeededFuture();
    stopped.onComplete(done -> registry.meshes().remove(listing));
  }

  /** Pairs the record with the listing of its mesh; empty if there is none. */
  Future<Optional<StoredMesh>> withListing(ControllerRecord record) {
    Optional<MeshRecord> known =
        replica
            .get(record.mesh())
            .flatMap(StoredMesh::listing)
            .filter(listing -> belongsTo(listing, record));
    return (known.isPresent()
            ? Future.succeededFuture(known)
            : registry.meshes().get(record.mesh()))
        .map(
            found ->
                found
                    .filter(listing -> belongsTo(listing, record))
                    .map(listing -> StoredMesh.of(listing, record)));
  }

  private static boolean belongsTo(MeshRecord listing, ControllerRecord record) {
    return listing.epoch() == record.epoch() && listing.term().takeovers() >= record.takeovers();
  }

  /** Puts back what the registry lacks: hosts first, then procs, then the actors on them. */
  Future<?> restore(Predicate<StoredMesh> included) {
    List<MeshRecord> listings =
        replica.all().stream()
            .filter(included)
            .flatMap(mesh -> mesh.listing().stream())
            .sorted(Comparator.comparing(MeshRecord::kind))
            .toList();
    Future<?> done =
        registry.reserveEpoch(replica.all().stream().mapToLong(StoredMesh::epoch).max().orElse(0));
    for (MeshRecord listing : listings) {
      done = done.compose(previous -> restore(listing.name()));
    }
    return done;
  }

  private Future<?> restore(String name) {
    Optional<StoredMesh> known = replica.get(name).filter(mesh -> !mesh.isTombstone());
    if (known.isEmpty()) {
      return Future.succeededFuture();
    }
    StoredMesh mesh = known.get();
    return registry
        .controllerMap()
        .restore(
            mesh.controller().orElseThrow(), stored -> mesh.revision().isAfter(Revision.of(stored)))
        .compose(done -> restore(mesh.listing().orElseThrow()));
  }

  /** A controller that is alive maintains its listing itself. */
  private Future<?> restore(MeshRecord listing) {
    if (registry.membership().isPresent(listing.node())) {
      return Future.succeededFuture();
    }
    return registry
        .meshes()
        .restore(listing, stored -> listing.term().compareTo(stored.term()) > 0)
        .onSuccess(
            restored -> {
              if (restored) {
                LOG.info(
                    "restored mesh {} to the registry from this host's replica", listing.name());
              }
            });
  }
}
