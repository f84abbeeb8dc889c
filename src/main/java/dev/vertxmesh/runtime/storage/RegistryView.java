package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore.Durability;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Records;
import dev.vertxmesh.registry.StoreQuorum;
import dev.vertxmesh.runtime.storage.StoredMesh.Revision;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the registry's maps up to date with this host's replica of the meshes. */
abstract class RegistryView {

  private static final Logger LOG = LoggerFactory.getLogger(RegistryView.class);
  private static final Duration STOP_DEADLINE = Duration.ofSeconds(10);

  final MeshStore.Ports ports;
  final Records<MeshRecord> listings;
  final Records<ControllerRecord> controllers;
  final StoreQuorum quorum;
  final Replica replica;
  final Replication replication;

  interface Factory {
    RegistryView create(MeshStore.Ports ports, Replica replica, Replication replication);
  }

  RegistryView(MeshStore.Ports ports, Replica replica, Replication replication) {
    this.replication = replication;
    this.ports = ports;
    this.listings = ports.listings();
    this.controllers = ports.controllers();
    this.quorum = ports.quorum();
    this.replica = replica;
  }

  // To the registry

  /** Publishes a confirmed record; false if a later controller has written to the registry. */
  abstract Future<Boolean> publish(ControllerRecord record);

  abstract Future<Boolean> retract(ControllerRecord record);

  /**
   * Compares the whole registry with the replica, because a merge or an overloaded host may drop
   * events. Restores hosts first, then procs, then the actors on them.
   */
  abstract Future<?> repair(Predicate<StoredMesh> restorable);

  /** Restores the meshes that are not among the {@code listed} ones, or that lack a record. */
  final Future<?> repair(
      Predicate<StoredMesh> restorable,
      Predicate<StoredMesh> lacksRecord,
      List<MeshRecord> listed) {
    listed.forEach(this::onListing);
    Map<String, MeshRecord> listingOf = new HashMap<>();
    listed.forEach(listing -> listingOf.put(listing.name(), listing));
    List<String> outdated =
        replica.all().stream()
            .filter(mesh -> !mesh.isTombstone() && restorable.test(mesh))
            .filter(
                mesh ->
                    lacksRecord.test(mesh)
                        || isUnlisted(Optional.ofNullable(listingOf.get(mesh.name())), mesh))
            .sorted(Comparator.comparing(mesh -> mesh.listing().orElseThrow().kind()))
            .map(StoredMesh::name)
            .toList();
    Future<?> done = ports.reserveEpoch().apply(replica.lastEpoch());
    for (String name : outdated) {
      done = done.compose(previous -> restore(name));
    }
    return done;
  }

  static boolean isOutdated(Optional<ControllerRecord> inRegistry, StoredMesh mesh) {
    return mesh.revision().isAfter(inRegistry.map(Revision::of).orElse(Revision.NONE));
  }

  private static boolean isUnlisted(Optional<MeshRecord> inRegistry, StoredMesh mesh) {
    MeshRecord stored = mesh.listing().orElseThrow();
    return inRegistry.filter(listing -> listing.term().compareTo(stored.term()) >= 0).isEmpty();
  }

  /** Writes the records of one mesh to the registry, if they are missing or outdated there. */
  Future<?> restore(String name) {
    if (live(name).isEmpty()) {
      return Future.succeededFuture();
    }
    return controllers
        .get(name)
        .compose(
            inRegistry ->
                newerThan(inRegistry, name)
                    .flatMap(StoredMesh::controller)
                    .map(this::publish)
                    .orElseGet(Future::succeededFuture))
        .compose(published -> listings.get(name))
        .compose(
            inRegistry ->
                live(name)
                    .filter(mesh -> isUnlisted(inRegistry, mesh))
                    .flatMap(StoredMesh::listing)
                    .map(
                        listing ->
                            inRegistry.isEmpty() ? listings.claim(listing) : listings.put(listing))
                    .orElse(Future.succeededFuture(false)))
        .onSuccess(
            restored -> {
              if (restored) {
                LOG.info("restored mesh {} to the registry from this host's replica", name);
              }
            });
  }

  final Optional<StoredMesh> live(String name) {
    return replica.get(name).filter(mesh -> !mesh.isTombstone());
  }

  // From the registry

  abstract List<Registration> watch();

  /** Called when the quorum may have changed. */
  void onClusterChanged(Sweeps repairs) {}

  /** The record in the registry, unless the replica has a later revision. */
  Future<Optional<ControllerRecord>> latest(String name) {
    return controllers
        .get(name)
        .map(
            inRegistry ->
                newerThan(inRegistry, name).map(StoredMesh::controller).orElse(inRegistry));
  }

  private Optional<StoredMesh> newerThan(Optional<ControllerRecord> inRegistry, String name) {
    return replica.get(name).filter(mesh -> isOutdated(inRegistry, mesh));
  }

  /** Copies the record of one mesh to the replica, if it is newer. */
  Future<?> copy(String name) {
    return controllers
        .get(name)
        .compose(
            inRegistry ->
                inRegistry.isPresent()
                    ? onController(inRegistry.get()).<Void>mapEmpty()
                    : Future.succeededFuture());
  }

  abstract Future<?> onController(ControllerRecord record);

  /** Whether the mesh belongs in stores of this kind. */
  abstract boolean isOwnKind(MeshRecord listing);

  final void onListing(MeshRecord listing) {
    if (isRevived(listing)) {
      // The event may be older than the deletion.
      replicateSuccessor(listing)
          .compose(replicated -> listings.get(listing.name()))
          .onSuccess(now -> now.filter(this::isRevived).ifPresent(this::stopAgain));
    }
  }

  /**
   * Replicates the later mesh that has replaced the listed one. The other hosts must learn of the
   * replacement first: they keep a copy of a replaced mesh, but not of a stopped one.
   */
  private Future<?> replicateSuccessor(MeshRecord listing) {
    StoredMesh known = replica.get(listing.name()).orElseThrow();
    return known.epoch() > listing.epoch() && quorum.roster().isPresent()
        ? replication.write(known, Durability.DISK)
        : Future.succeededFuture();
  }

  private boolean isRevived(MeshRecord listing) {
    return listing.takeovers().isPresent()
        && isOwnKind(listing)
        && listing.isRunning()
        && replica.isDeleted(listing.name(), listing.epoch())
        && !mayHaveCompletedSpawn(listing);
  }

  /**
   * Whether a mesh that was deleted as an interrupted spawn still has a controller. If that spawn
   * has not succeeded, the controller stops by itself, because it cannot store the completion.
   */
  private boolean mayHaveCompletedSpawn(MeshRecord listing) {
    StoredMesh known = replica.get(listing.name()).orElseThrow();
    return known.epoch() == listing.epoch()
        && known.deletedIn().isPresent()
        && ports.members().isPresent(listing.node());
  }

  /**
   * Stops a deleted mesh that the registry lists as running. The entry is removed only if the
   * controller does not answer; otherwise the next mesh of that name needs the entry to find and
   * retire that controller. The mesh may also have just stopped, because its tombstone can arrive
   * before the registry is updated.
   */
  void stopAgain(MeshRecord listing) {
    String reason = "it was stopped while some hosts were unreachable";
    StopMesh stop = new StopMesh(listing.name(), Ranks.none(), reason, STOP_DEADLINE, false);
    String controller = Addresses.controller(listing.name());
    Future<Void> stopped =
        ports.members().isPresent(listing.node())
            ? ports.transport().tell(controller, Action.STOP, stop, STOP_DEADLINE)
            : Future.failedFuture("its node has left");
    stopped.onFailure(
        unanswered -> {
          LOG.info("mesh {} is removed: {}", listing.name(), reason);
          listings.remove(listing);
        });
  }
}
