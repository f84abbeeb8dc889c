package dev.vertxmesh.storage;

import dev.vertxmesh.agent.Contexts;
import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.storage.StoredMesh.Revision;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The controller records as a host reads and writes them. A record survives as long as one host
 * does, whatever Hazelcast's backup count is. That of a persistent mesh is on the disks of a
 * majority before a write succeeds, and is restored after a restart of all hosts.
 */
public final class MeshStore extends VerticleBase implements ControllerStore {

  private static final Logger LOG = LoggerFactory.getLogger(MeshStore.class);
  private static final Duration FIRST_RETRY = Duration.ofMillis(250);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

  private final Registry registry;
  private final Quorum quorum;
  private final Replica replica;
  private final Replication replication;
  private final RegistryMirror mirror;
  private final Endpoint endpoint;
  private final Scheduler scheduler;
  private final Duration interval;
  private final List<Registration> watches = new ArrayList<>();

  /** Outlives this verticle, because controllers still write while their host shuts down. */
  private final Context loop;

  /** What this host has written to a majority, by mesh. */
  private final Map<String, Revision> committed = new HashMap<>();

  private Future<?> sweeping = Future.succeededFuture();
  private boolean sweepAgain;
  private Duration delay = FIRST_RETRY;
  private long timer = Scheduler.NO_TIMER;

  /** Until a majority has answered, what was on the local disk may be outdated. */
  private boolean caughtUp;

  /** Whether the other hosts may have changed meshes while this one had no quorum. */
  private volatile boolean wasCutOff;

  private List<String> unsyncedBefore = List.of();

  /** Creates the store of {@code host}, to be deployed on {@code node}. */
  public MeshStore(Vertx node, Settings settings, String host, Quorum quorum, JarCache jars) {
    this.registry = Registry.of(node);
    this.quorum = quorum;
    Transport transport = new EventBusClient(node);
    Path directory = StateDirectory.of(settings, registry.membership().clusterName(), host);
    this.replica = new Replica(node, host, directory, jars);
    this.replication =
        new Replication(replica, transport, quorum, registry.membership().localNode());
    this.mirror = new RegistryMirror(registry, replica, transport, quorum);
    this.endpoint = replication.endpoint();
    this.scheduler = Scheduler.of(node);
    this.interval = settings.get(MeshSettings.REGISTRY_RECONCILE_INTERVAL);
    this.loop = Contexts.detached(node);
  }

  @Override
  public Future<?> start() {
    return onLoop(
        () ->
            replica
                .load()
                .onSuccess(loaded -> quorum.onStoredMeshes(replica.clusterIds()))
                .compose(loaded -> replica.saveAll())
                .compose(saved -> endpoint.open())
                .compose(open -> follow()));
  }

  /** A host with stored meshes restores them before it accepts spawns of the same names. */
  private Future<?> follow() {
    registry.useControllerStore(this);
    watches.addAll(mirror.watch());
    watches.add(registry.membership().watch(this::onMembership));
    watches.add(quorum.watch(this::onClusterChanged));
    sweep();
    return replica.all().isEmpty() ? Future.succeededFuture() : sweeping.otherwiseEmpty();
  }

  @Override
  public Future<?> stop() {
    return onLoop(
        () -> {
          watches.forEach(Registration::close);
          watches.clear();
          scheduler.cancel(timer);
          Future<?> idle = sweeping.transform(done -> replica.idle());
          return endpoint
              .close()
              .transform(closed -> scheduler.within(STOP_TIMEOUT, "the last writes", idle))
              .otherwiseEmpty();
        });
  }

  @Override
  public Future<Boolean> put(ControllerRecord record) {
    return afterOutage(() -> putUnlessSuperseded(record));
  }

  /** After a time without quorum, first learns what the other hosts have written or deleted. */
  private <T> Future<T> afterOutage(Supplier<Future<T>> access) {
    if (!wasCutOff || !quorum.holds()) {
      return access.get();
    }
    return onLoop(() -> replication.catchUp().andThen(read -> wasCutOff = !quorum.holds()))
        .transform(read -> access.get());
  }

  private Future<Boolean> putUnlessSuperseded(ControllerRecord record) {
    if (replica.isSuperseded(record)) {
      return Future.succeededFuture(false);
    }
    return record.isPersistent()
        ? onLoop(() -> commit(record)).compose(durable -> registry.controllerMap().put(record))
        : registry.controllerMap().put(record);
  }

  private Future<Void> commit(ControllerRecord record) {
    if (Revision.of(record).equals(committed.get(record.mesh()))) {
      return Future.succeededFuture();
    }
    return mirror
        .withListing(record)
        .map(
            mesh ->
                mesh.orElseThrow(
                    () ->
                        ErrorCode.UNAVAILABLE.because(
                            "mesh '"
                                + record.mesh()
                                + "' was not stored: the registry does not list it")))
        .compose(replication::write)
        .onSuccess(written -> committed.put(record.mesh(), Revision.of(record)));
  }

  @Override
  public Future<Boolean> remove(ControllerRecord record) {
    if (!record.isPersistent() || replica.isSuperseded(record)) {
      return registry.controllerMap().remove(record);
    }
    return onLoop(
            () -> {
              committed.remove(record.mesh());
              return replication.write(StoredMesh.tombstone(record));
            })
        .compose(durable -> registry.controllerMap().remove(record))
        .map(true);
  }

  @Override
  public Future<Optional<ControllerRecord>> get(String mesh) {
    return afterOutage(() -> latest(mesh))
        .compose(
            found ->
                found.filter(this::needsMajority).isPresent()
                    ? onLoop(
                            () ->
                                replication
                                    .catchUp()
                                    .compose(
                                        read ->
                                            mirror.restore(stored -> stored.name().equals(mesh))))
                        .compose(restored -> latest(mesh))
                    : Future.succeededFuture(found));
  }

  /** A failover must not resume a persistent mesh from a registry that has missed a write. */
  private boolean needsMajority(ControllerRecord record) {
    return record.isPersistent()
        && quorum.holds()
        && replica
            .get(record.mesh())
            .flatMap(StoredMesh::listing)
            .filter(listing -> registry.membership().isPresent(listing.node()))
            .isEmpty();
  }

  private Future<Optional<ControllerRecord>> latest(String mesh) {
    return registry
        .controllerMap()
        .get(mesh)
        .map(
            stored ->
                replica.revision(mesh).isAfter(stored.map(Revision::of).orElse(Revision.NONE))
                    ? replica.get(mesh).flatMap(StoredMesh::controller)
                    : stored);
  }

  private void onMembership(MembershipChange change) {
    if (change.addressesForgotten()) {
      endpoint
          .reopen()
          .onFailure(failure -> LOG.warn("cannot register {} again", endpoint.address(), failure));
    }
    if (change.data() || change.entriesForgotten()) {
      onClusterChanged();
    }
  }

  private void onClusterChanged() {
    List<String> unsynced = quorum.unsyncedNodes();
    if (!quorum.holds() || !unsynced.containsAll(unsyncedBefore)) {
      wasCutOff = true;
    }
    unsyncedBefore = unsynced;
    delay = FIRST_RETRY;
    sweep();
  }

  /** Synchronizes the replica with the other hosts, the disk and the registry. */
  private void sweep() {
    sweepAgain = !sweeping.isComplete();
    if (sweepAgain || watches.isEmpty()) {
      return;
    }
    scheduler.cancel(timer);
    sweeping =
        Future.succeededFuture()
            .compose(begin -> replication.catchUp())
            .onSuccess(read -> caughtUp = true)
            .transform(read -> mirror.review())
            .compose(reviewed -> mirror.restore(mesh -> caughtUp || !mesh.persistent()))
            .onFailure(failure -> LOG.debug("the registry was not repaired", failure));
    sweeping.onComplete(done -> afterSweep());
  }

  /** Sweeps are frequent after a change, while hosts start and Hazelcast migrates its data. */
  private void afterSweep() {
    if (!watches.isEmpty()) {
      replica.saveAll();
      timer = scheduler.after(sweepAgain ? Duration.ofMillis(1) : delay, this::sweep);
      delay = Collections.min(List.of(delay.multipliedBy(2), interval));
    }
  }

  private <T> Future<T> onLoop(Supplier<? extends Future<? extends T>> task) {
    return Contexts.here(vertx, Contexts.on(loop, task));
  }
}
