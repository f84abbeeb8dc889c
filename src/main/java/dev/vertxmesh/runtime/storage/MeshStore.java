package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore;
import dev.vertxmesh.registry.ControllerStore.Durability;
import dev.vertxmesh.registry.ControllerStore.Fenced;
import dev.vertxmesh.registry.FencedEntries;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Records;
import dev.vertxmesh.registry.Remnant;
import dev.vertxmesh.registry.StoreQuorum;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.storage.StoredMesh.Claim;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the records of controllers, replicated on all hosts. A write succeeds once a majority of
 * the hosts has it: in memory, and for a persistent mesh on disk. Safe from any thread.
 */
public final class MeshStore implements ControllerStore {

  private static final Logger LOG = LoggerFactory.getLogger(MeshStore.class);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

  /** A host that has just started gets its quorum within this time. */
  private static final Duration QUORUM_WAIT = Duration.ofSeconds(10);

  private static final Duration QUORUM_INTERVAL = Duration.ofMillis(100);

  private final Ports ports;
  private final ReadPolicy reads;
  private final StoreQuorum quorum;
  private final Replica replica;
  private final ReplicatedEntries entries;
  private final Replication replication;
  private final RegistryView registry;
  private final Endpoint endpoint;
  private final Sweeps catchUps;
  private final Sweeps repairs;
  private final List<Registration> watches = new ArrayList<>();
  private boolean stopping;

  /**
   * Whether this host has read from a majority. Until then, the meshes from its own disk may be
   * outdated.
   */
  private boolean caughtUp;

  /**
   * The store's dependencies on its host.
   *
   * @param loop the context on which the store runs
   * @param reserveEpoch makes all later epochs exceed the given one
   */
  public record Ports(
      Executor loop,
      Scheduler scheduler,
      Transport transport,
      StoreQuorum quorum,
      Members members,
      Records<MeshRecord> listings,
      Records<ControllerRecord> controllers,
      LongFunction<Future<?>> reserveEpoch,
      Disk disk,
      JarCache jars) {

    /** The dependencies of an application host, which has no disk. */
    public Ports(
        Executor loop,
        Scheduler scheduler,
        Transport transport,
        StoreQuorum quorum,
        Members members,
        Records<MeshRecord> listings,
        Records<ControllerRecord> controllers,
        LongFunction<Future<?>> reserveEpoch) {
      this(
          loop,
          scheduler,
          transport,
          quorum,
          members,
          listings,
          controllers,
          reserveEpoch,
          NoDisk.INSTANCE,
          NoDisk.INSTANCE);
    }
  }

  /**
   * Creates the store of an application host. It holds the offered meshes, and shares no record
   * with the stores of other hosts.
   */
  public static MeshStore inMemory(Ports ports, Settings settings, String host) {
    return new MeshStore(
        ports,
        settings,
        host,
        Path.of(""),
        ReadPolicy.OF_APPLICATIONS,
        Terms.NONE,
        ApplicationRegistryView::new);
  }

  /** Creates the store of {@code host}, with this state directory. */
  public MeshStore(Ports ports, Settings settings, String host, Path directory) {
    this(
        ports,
        settings,
        host,
        directory,
        ReadPolicy.OF_HOSTS,
        new TermFile(ports.scheduler(), ports.disk(), directory),
        HostRegistryView::new);
  }

  private MeshStore(
      Ports ports,
      Settings settings,
      String host,
      Path directory,
      ReadPolicy reads,
      Terms terms,
      RegistryView.Factory view) {
    Scheduler scheduler = ports.scheduler();
    Duration interval = settings.get(MeshSettings.REGISTRY_RECONCILE_INTERVAL);
    Round.Hosts hosts =
        new Round.Hosts(scheduler, ports.quorum(), ports.members().localNode(), () -> stopping);
    this.ports = ports;
    this.reads = reads;
    this.quorum = ports.quorum();
    this.replica = new Replica(scheduler, ports.disk(), host, directory, ports.jars(), terms);
    this.entries = new ReplicatedEntries(ports.loop(), ports.transport(), hosts);
    this.replication = new Replication(replica, entries, ports.transport(), reads, hosts);
    this.registry = view.create(ports, replica, replication);
    this.endpoint = replication.endpoint();
    this.repairs = new Sweeps(scheduler, interval, this::repair);
    this.catchUps = new Sweeps(scheduler, interval, this::catchUp);
  }

  /** Reads the disk, serves the other hosts, and restores missing registry entries. */
  public Future<?> start() {
    return onLoop(
        () ->
            replica
                .load()
                .onSuccess(loaded -> quorum.onStoredMeshes(replica.clusterIds()))
                .compose(loaded -> replica.saveAll(false))
                .compose(saved -> endpoint.open())
                .compose(open -> follow()));
  }

  private Future<?> follow() {
    boolean hasMeshes = !replica.all().isEmpty();
    watches.addAll(registry.watch());
    watches.add(ports.members().watch(this::onMembership));
    watches.add(quorum.watch(this::onClusterChanged));
    watches.add(quorum.keepVotingRules());
    Future<?> restored = catchUps.start().transform(read -> repairs.start()).otherwiseEmpty();
    return hasMeshes ? restored : Future.succeededFuture();
  }

  /** Stops serving the other hosts. The controllers on this host can still write. */
  public Future<?> stop() {
    return onLoop(
        () -> {
          stopping = true;
          watches.forEach(Registration::close);
          Future<?> idle =
              Future.join(catchUps.stop(), repairs.stop()).transform(done -> replica.idle());
          return endpoint
              .close()
              .transform(closed -> ports.scheduler().within(STOP_TIMEOUT, "the last writes", idle))
              .otherwiseEmpty();
        });
  }

  @Override
  public Future<Boolean> put(MeshRecord listing, ControllerRecord record, Durability durability) {
    StoredMesh mesh = StoredMesh.of(listing, record);
    return onLoop(
        () -> {
          if (!isReplicated(mesh)) {
            return replica.isSuperseded(record)
                ? Future.succeededFuture(false)
                : ports.controllers().put(record);
          }
          boolean isFirst = replica.revision(mesh.name()).epoch() < mesh.epoch();
          return (isFirst ? requireFreeName(mesh) : Future.succeededFuture())
              .map(free -> withRemnants(mesh, List.of()))
              .compose(next -> replication.write(next, durability).map(next))
              .onSuccess(replica::learn)
              .compose(confirmed -> publish(record, isFirst))
              .recover(
                  failure ->
                      ErrorCode.STALE_EPOCH.matches(failure)
                          ? Future.succeededFuture(false)
                          : Future.failedFuture(failure));
        });
  }

  /**
   * Adds the remnants: instances that deleted meshes of this name may have left running. Each
   * revision inherits them until they expire.
   */
  private StoredMesh withRemnants(StoredMesh mesh, List<Remnant> added) {
    List<Remnant> all = new ArrayList<>(replica.remnants(mesh.name()));
    // A deletion may be repeated, and must not list its remnants twice.
    all.removeIf(
        old ->
            added.stream()
                .anyMatch(one -> one.node().equals(old.node()) && one.procs().equals(old.procs())));
    all.addAll(added);
    return mesh.withRemnants(all);
  }

  /**
   * Copies a confirmed record to the registry. Waiting for that costs a round trip, so it is done
   * only for the first record, which applications need in order to find the mesh.
   */
  private Future<Boolean> publish(ControllerRecord record, boolean isFirst) {
    Future<Boolean> published = registry.publish(record);
    return isFirst ? published : Future.succeededFuture(true);
  }

  /**
   * Whether the mesh is written to the replicas instead of the registry alone. A host that has
   * given up its vote has no roster.
   */
  private boolean isReplicated(StoredMesh mesh) {
    return mesh.persistent() || quorum.roster().isPresent();
  }

  /**
   * Fails if another mesh has the name. This must be checked before the first write, which
   * supersedes all earlier epochs even if it fails.
   */
  private Future<?> requireFreeName(StoredMesh mesh) {
    return replication
        .catchUp()
        .map(read -> replica.get(mesh.name()).flatMap(StoredMesh::listing))
        .compose(
            holder -> {
              if (holder
                  .filter(one -> one.epoch() != mesh.epoch() && !one.hasEnded())
                  .isPresent()) {
                throw ErrorCode.CONFLICT.because("the mesh name '" + mesh.name() + "' is taken");
              }
              replication.requireUndamaged(mesh.name());
              return Future.succeededFuture();
            });
  }

  @Override
  public Future<Boolean> remove(ControllerRecord record, List<Remnant> remnants) {
    StoredMesh tombstone = StoredMesh.tombstone(record);
    return onLoop(
        () -> {
          if (!isReplicated(tombstone)) {
            return ports.controllers().remove(record);
          }
          long known = replica.revision(record.mesh()).epoch();
          return (known < record.epoch() ? requireFreeName(tombstone) : Future.succeededFuture())
              .map(free -> withRemnants(tombstone, remnants))
              .compose(
                  last ->
                      replication
                          .write(last, Durability.DISK)
                          .andThen(written -> replica.learn(last)))
              .eventually(() -> registry.retract(record))
              .map(true);
        });
  }

  @Override
  public Optional<FencedEntries> entries() {
    return Optional.of(entries);
  }

  @Override
  public Future<List<Remnant>> remnants(String mesh) {
    return onLoop(() -> Future.succeededFuture(replica.remnants(mesh)));
  }

  @Override
  public Future<Boolean> hasTombstone(String mesh) {
    return onLoop(
        () ->
            Future.succeededFuture(replica.get(mesh).filter(StoredMesh::isTombstone).isPresent()));
  }

  @Override
  public Future<Optional<ControllerRecord>> get(String mesh) {
    return onLoop(() -> registry.latest(mesh));
  }

  @Override
  public Future<Optional<ControllerRecord>> replicated(String mesh) {
    return onLoop(() -> Future.succeededFuture(replica.get(mesh).flatMap(StoredMesh::controller)));
  }

  @Override
  public Future<Optional<ControllerRecord>> find(String mesh) {
    return onLoop(
        () ->
            awaitMajority(ports.scheduler().now().plus(QUORUM_WAIT))
                .compose(read -> registry.restore(mesh))
                .compose(restored -> registry.latest(mesh))
                .compose(
                    found ->
                        found.isEmpty()
                            ? prepareSpawn(mesh).map(found)
                            : Future.succeededFuture(found)));
  }

  /** The caller may spawn the name next, and its clock may be behind those that gave the tokens. */
  private Future<?> prepareSpawn(String mesh) {
    replication.requireUndamaged(mesh);
    return ports.reserveEpoch().apply(replica.lastEpoch());
  }

  private Future<?> awaitMajority(Duration deadline) {
    return replication
        .catchUp()
        .<Void>mapEmpty()
        .recover(
            failure -> {
              if (quorum.roster().isEmpty() && quorum.holds()) {
                // Most hosts may be too old to have a replica.
                return Future.succeededFuture();
              }
              if (stopping || ports.scheduler().now().compareTo(deadline) >= 0) {
                return Future.failedFuture(failure);
              }
              return ports
                  .scheduler()
                  .delay(QUORUM_INTERVAL)
                  .compose(due -> awaitMajority(deadline).mapEmpty());
            });
  }

  @Override
  public Future<Fenced> fence(MeshRecord lost) {
    return onLoop(
        () ->
            seemsCurrent(lost)
                ? claim(lost).recover(refused -> catchUpAndClaim(lost))
                : catchUpAndClaim(lost));
  }

  /**
   * Whether this store may claim the mesh without reading all its meshes first. If this replica has
   * missed a term, the majority refuses the claim; if it has missed a revision, their answers have
   * it.
   */
  private boolean seemsCurrent(MeshRecord lost) {
    return reads.selective()
        && quorum.holds()
        && quorum.unsyncedNodes().isEmpty()
        && isClusterStable()
        && replica
            .get(lost.name())
            .filter(
                known ->
                    known.epoch() == lost.epoch() && known.takeovers() == lost.term().takeovers())
            .isPresent();
  }

  private Future<Fenced> catchUpAndClaim(MeshRecord lost) {
    return Future.join(awaitMajority(ports.scheduler().now()), registry.copy(lost.name()))
        .compose(read -> registry.restore(lost.name()))
        .compose(restored -> claim(lost));
  }

  private Future<Fenced> claim(MeshRecord lost) {
    StoredMesh known = require(lost);
    long listed = lost.term().takeovers();
    if (known.revision().takeovers() > listed) {
      throw ErrorCode.STALE_EPOCH.because("mesh '" + lost.name() + "' has a later controller");
    }

    long takeovers = Math.max(listed, known.takeovers()) + 1;
    StoredMesh claimed = known.with(Optional.of(new Claim(takeovers, ports.members().localNode())));
    Future<?> fenced = isReplicated(known) ? fence(claimed) : Future.succeededFuture();
    return fenced.map(
        done -> {
          ControllerRecord last = require(lost).controller().orElseThrow();
          if (last.takeovers() > takeovers) {
            repairs.runNow();
            throw ErrorCode.STALE_EPOCH.because("mesh '" + lost.name() + "' has a later state");
          }
          return new Fenced(takeovers, last);
        });
  }

  /**
   * Stores the claim on a majority, which then rejects earlier controllers. Falls back to memory if
   * the disks fail, because ranks must still be restarted.
   */
  private Future<?> fence(StoredMesh claimed) {
    return replication
        .fence(claimed, Durability.DISK)
        .<Void>mapEmpty()
        .recover(
            failure ->
                ErrorCode.FAILED.matches(failure)
                    ? fenceInMemory(claimed, failure)
                    : Future.failedFuture(failure));
  }

  private Future<Void> fenceInMemory(StoredMesh claimed, Throwable diskFailure) {
    return replication
        .fence(claimed, Durability.MEMORY)
        .onSuccess(
            granted ->
                LOG.warn(
                    "mesh {} fails over without a record on the disks; repair them before a host"
                        + " restarts: {}",
                    claimed.name(),
                    diskFailure.getMessage()))
        .mapEmpty();
  }

  private StoredMesh require(MeshRecord listing) {
    return replica
        .get(listing.name())
        .filter(mesh -> mesh.epoch() == listing.epoch() && !mesh.isTombstone())
        .orElseThrow(
            () -> ErrorCode.NOT_FOUND.because("mesh '" + listing.name() + "' has no stored state"));
  }

  // Background catch-up and repair

  private void onMembership(MembershipChange change) {
    if (change.addressesForgotten()) {
      endpoint
          .reopen()
          .onFailure(failure -> LOG.warn("cannot register {} again", endpoint.address(), failure));
    }
    if (change.data() || change.entriesForgotten()) {
      catchUps.onMembers(change.dataMembersLeft());
      repairs.onMembers(change.dataMembersLeft());
      onClusterChanged();
      repairs.runNow();
    }
  }

  private void onClusterChanged() {
    quorum.onDiskState(replica.isFailing());
    catchUps.runNow();
    registry.onClusterChanged(repairs);
  }

  /**
   * Reads the latest revisions from a majority, and saves them. Never waits for the registry, which
   * stalls just when the voter list has to change.
   */
  private Future<?> catchUp() {
    return replication
        .catchUp()
        .transform(
            read -> {
              if (read.succeeded() && reads.selective() && isClusterStable()) {
                // A read by a busy JVM fetches again all the writes that are queued for it.
                catchUps.backOff();
              }
              if (read.succeeded() && !caughtUp) {
                caughtUp = true;
                repairs.runNow();
              }
              return replica
                  .saveAll(read.succeeded() && isClusterStable())
                  .onSuccess(complete -> onSaved(read.succeeded() && complete, read.result()));
            });
  }

  /** Whether every voter is reachable, and none is joining or leaving. */
  private boolean isClusterStable() {
    return !quorum.awaitsCatchUp() && quorum.unreachableHosts().isEmpty();
  }

  private void onSaved(boolean complete, Optional<String> roster) {
    quorum.onDiskState(replica.isFailing());
    if (quorum.awaitsCatchUp()) {
      if (complete) {
        roster.ifPresent(quorum::onCaughtUp);
      }
      catchUps.runSoon();
    }
  }

  private Future<?> repair() {
    return registry
        .repair(mesh -> caughtUp || !mesh.persistent())
        .onFailure(failure -> LOG.debug("the registry was not repaired", failure));
  }

  /** Runs {@code task} on the context of the store, and completes on the caller's. */
  private <T> Future<T> onLoop(Supplier<Future<T>> task) {
    return Scheduler.call(ports.loop(), ports.scheduler().currentExecutor(), task);
  }
}
