package dev.vertxmesh.storage;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore.Durability;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.registry.Records;
import dev.vertxmesh.storage.StoredMesh.Revision;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the registry's maps up to date with this host's replica of the meshes. Records also flow
 * the other way, because controllers of earlier releases, and those outside of hosts, write to the
 * registry alone.
 *
 * <p>Application hosts only list their meshes. They keep the controllers' records out of the
 * registry, from which a host of an earlier release would take them over.
 */
final class RegistryView {

  private static final Logger LOG = LoggerFactory.getLogger(RegistryView.class);
  private static final Duration STOP_DEADLINE = Duration.ofSeconds(10);

  /** A responsive registry answers within this time. */
  private static final Duration REGISTRY_TIMEOUT = Duration.ofSeconds(1);

  private final MeshStore.Ports ports;
  private final Records<MeshRecord> listings;
  private final Records<ControllerRecord> controllers;
  private final Quorum quorum;
  private final Replica replica;
  private final Replication replication;

  /** The meshes with a registry write in flight, each with the write queued behind it, if any. */
  private final Map<String, Optional<Runnable>> writing = new HashMap<>();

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
  Future<Boolean> publish(ControllerRecord record) {
    return write(record.mesh(), () -> controllers.put(record));
  }

  Future<Boolean> retract(ControllerRecord record) {
    return write(record.mesh(), () -> controllers.remove(record));
  }

  /**
   * Writes to the registry with a timeout, one write per mesh at a time. A stalled registry must
   * not block a controller, or more than one worker thread per mesh.
   */
  private Future<Boolean> write(String mesh, Supplier<Future<Boolean>> write) {
    if (ports.isApplication()) {
      return Future.succeededFuture(true);
    }
    if (writing.containsKey(mesh)) {
      writing.put(mesh, Optional.of(() -> write(mesh, write)));
      return Future.succeededFuture(true);
    }
    writing.put(mesh, Optional.empty());
    Future<Boolean> written =
        write.get().andThen(done -> writing.remove(mesh).ifPresent(Runnable::run));
    return ports.scheduler().within(REGISTRY_TIMEOUT, "the registry", written).otherwise(true);
  }

  /**
   * Compares the whole registry with the replica, because a merge or an overloaded host may drop
   * events. Restores hosts first, then procs, then the actors on them.
   */
  Future<?> repair(Predicate<StoredMesh> restorable) {
    if (ports.isApplication()) {
      return listings.list().compose(all -> repair(restorable, List.of(), all));
    }
    return controllers
        .list()
        .compose(all -> Future.join(all.stream().map(this::onController).toList()).map(all))
        .compose(records -> listings.list().compose(all -> repair(restorable, records, all)));
  }

  private Future<?> repair(
      Predicate<StoredMesh> restorable, List<ControllerRecord> records, List<MeshRecord> listed) {
    listed.forEach(this::onListing);
    Map<String, ControllerRecord> recordOf = new HashMap<>();
    Map<String, MeshRecord> listingOf = new HashMap<>();
    records.forEach(record -> recordOf.put(record.mesh(), record));
    listed.forEach(listing -> listingOf.put(listing.name(), listing));
    List<String> outdated =
        replica.all().stream()
            .filter(mesh -> !mesh.isTombstone() && restorable.test(mesh))
            .filter(
                mesh ->
                    (!ports.isApplication()
                            && isOutdated(Optional.ofNullable(recordOf.get(mesh.name())), mesh))
                        || isUnlisted(Optional.ofNullable(listingOf.get(mesh.name())), mesh))
            .sorted(Comparator.comparing(mesh -> mesh.listing().orElseThrow().kind()))
            .map(StoredMesh::name)
            .toList();
    long epoch = replica.all().stream().mapToLong(StoredMesh::epoch).max().orElse(0);
    Future<?> done = ports.reserveEpoch().apply(epoch);
    for (String name : outdated) {
      done = done.compose(previous -> restore(name));
    }
    return done;
  }

  private static boolean isOutdated(Optional<ControllerRecord> inRegistry, StoredMesh mesh) {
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

  private Optional<StoredMesh> live(String name) {
    return replica.get(name).filter(mesh -> !mesh.isTombstone());
  }

  // From the registry

  List<Registration> watch() {
    if (ports.isApplication()) {
      return List.of(listings.watch(this::onListing, removed -> {}));
    }
    return List.of(
        controllers.watch(this::onController, this::onRemoved),
        listings.watch(this::onListing, removed -> {}));
  }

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

  private Future<?> onController(ControllerRecord record) {
    if (ports.isApplication()) {
      return Future.succeededFuture();
    }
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
                .filter(one -> !comesFromReplicas(record))
                .ifPresent(one -> replica.learn(StoredMesh.of(one, record))));
  }

  /**
   * Whether the known controller of this mesh is on a reachable host, and writes to the replicas.
   * The registry must not overrule them: a merge can bring a higher revision from hosts that have
   * since lost their memory, and that revision lacks the instances which run now.
   */
  private boolean comesFromReplicas(ControllerRecord record) {
    return !record.isPersistent()
        && !replication.hasOlderHosts()
        && live(record.mesh())
            .filter(known -> known.epoch() == record.epoch())
            .flatMap(StoredMesh::listing)
            .map(MeshRecord::node)
            .filter(
                node ->
                    node.equals(ports.members().localNode()) || quorum.replicas().contains(node))
            .isPresent();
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

  private void onListing(MeshRecord listing) {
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
        && listing.offerKind().isPresent() == ports.isApplication()
        && listing.isRunning()
        && replica.isDeleted(listing.name(), listing.epoch());
  }

  /**
   * Stops a deleted mesh that the registry lists as running. The entry is removed only if the
   * controller does not answer; otherwise the next mesh of that name needs the entry to find and
   * retire that controller. The mesh may also have just stopped, because its tombstone can arrive
   * before the registry is updated.
   */
  private void stopAgain(MeshRecord listing) {
    if (ports.isApplication() && live(listing.name()).isPresent()) {
      // Its successor has the same address, and would stay stopped if the request reached it.
      // The replaced controller gives up once it finds the successor's entry or record.
      restore(listing.name());
      return;
    }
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
