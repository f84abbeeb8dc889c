package dev.vertxmesh.controller;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Offer;
import dev.vertxmesh.registry.ControllerQuorum;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.Orphans;
import dev.vertxmesh.runtime.LocalHealth;
import dev.vertxmesh.runtime.LocalHealthMonitor;
import dev.vertxmesh.runtime.Pacer;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resumes the controllers of lost nodes on this host, and reports the meshes that cannot fail over.
 * Every host runs one, and a hash of the mesh's name decides which of them acts.
 */
final class Failover {

  private static final Logger LOG = LoggerFactory.getLogger(Failover.class);

  private static final Duration OFFER_TIMEOUT = Duration.ofSeconds(1);

  private final ControllerHost node;
  private final MeshRegistry registry;
  private final Settings settings;
  private final FailoverRole role;
  private final LocalHealthMonitor health;
  private final PeriodicTask rounds;
  private final Pacer takeovers;
  private final List<Registration> watches = new ArrayList<>();
  private final Map<String, Future<Void>> resuming = new HashMap<>();
  private final Set<String> blocked = new HashSet<>();
  private final Set<String> delayed = new HashSet<>();
  private final Set<String> foreign = new HashSet<>();
  private long retryTimer = Scheduler.NO_TIMER;

  private int sweeps;
  private boolean sweepDue;
  private boolean stopped;

  Failover(ControllerHost node, Settings settings, FailoverRole.Factory role) {
    this.node = node;
    this.registry = node.registry();
    this.settings = settings;
    this.role = role.create(node, settings, this::sweep);
    this.takeovers = new Pacer(node.scheduler());
    this.health =
        new LocalHealthMonitor(
            node.scheduler(), "failover", LocalHealth.Limits.of(settings), (change, reason) -> {});
    health.mute();
    Duration interval = settings.get(MeshSettings.REGISTRY_RECONCILE_INTERVAL);
    this.rounds = new PeriodicTask(node.scheduler(), () -> interval, (due, now) -> sweep());
  }

  Future<?> start() {
    health.start();
    rounds.start();
    watches.add(registry.membership().watch(this::onMembership));
    watches.add(node.quorum().watch(this::sweep));
    watches.add(
        registry
            .meshes()
            .watch(this::onListed, removed -> node.census().onUnlisted(removed.name())));
    return sweep().otherwiseEmpty();
  }

  /** Takes over no more controllers. */
  Future<?> stop() {
    stopped = true;
    node.scheduler().cancel(retryTimer);
    watches.forEach(Registration::close);
    rounds.stop();
    health.stop();
    return role.stop(List.copyOf(resuming.values()));
  }

  /** Resumes a controller that its host hands over during a graceful shutdown. */
  Future<Ack> onHandover(MeshQuery query) {
    return registry
        .meshes()
        .get(query.mesh())
        .map(
            found ->
                found
                    .filter(this::isResponsibleFor)
                    .orElseThrow(
                        () ->
                            ErrorCode.NOT_FOUND.because(
                                "there is no mesh '" + query.mesh() + "' to take over")))
        .compose(mesh -> resume(mesh, () -> true))
        .map(Ack.YES);
  }

  /**
   * Starts a sweep if the mesh's node no longer exists, as happens when a mesh is restored to the
   * registry.
   */
  private void onListed(MeshRecord mesh) {
    node.census().onListed(mesh);
    if (!registry.membership().isPresent(mesh.node())) {
      sweep();
    }
  }

  private void onMembership(MembershipChange change) {
    if (change.kind() == MembershipChange.Kind.MERGED) {
      health.merged();
    }
    sweep();
  }

  /** Looks for meshes without a controller, or with one on a node that has left or is fenced. */
  Future<?> sweep() {
    sweepDue = !role.admitsSweep(sweeps);
    if (sweepDue) {
      return Future.succeededFuture();
    }
    sweeps++;
    return findLost()
        .andThen(
            found -> {
              sweeps--;
              if (sweepDue && !stopped) {
                sweep();
              }
            })
        .compose(this::recover)
        .onFailure(
            failure -> {
              if (!ErrorCode.STALE_EPOCH.matches(failure)) {
                LOG.warn("cannot fail over controllers: {}", failure.getMessage());
              }
            });
  }

  private Future<List<MeshRecord>> findLost() {
    return Future.succeededFuture()
        .compose(begun -> node.quorum().review())
        .compose(reviewed -> registry.meshes().list())
        .onSuccess(meshes -> node.census().onListed(registry.meshes().cached()))
        .compose(
            meshes ->
                registry
                    .nodes()
                    .map(nodes -> meshes.stream().filter(mesh -> isLost(mesh, nodes)).toList()));
  }

  private boolean isLost(MeshRecord mesh, Set<String> nodes) {
    return isResponsibleFor(mesh)
        && !Orphans.isMarked(mesh)
        && (!nodes.contains(mesh.node()) || isFenced(mesh) || isAbandoned(mesh));
  }

  private boolean isResponsibleFor(MeshRecord mesh) {
    ControllerQuorum quorum = node.quorum();
    return role.recovers(mesh)
        && !mesh.isOfAnotherApplication(quorum.application(), quorum.clusterIds());
  }

  /**
   * Whether the registry names this node although no controller of the mesh runs here. That happens
   * if a takeover fails after it was registered, or if a controller steps down needlessly.
   */
  private boolean isAbandoned(MeshRecord mesh) {
    return mesh.takeovers().isPresent()
        && mesh.node().equals(registry.membership().localNode())
        && !node.controllers().contains(mesh.name());
  }

  private boolean isFenced(MeshRecord mesh) {
    ControllerQuorum quorum = node.quorum();
    return mesh.takeovers().isPresent()
        && quorum.fencesItself(mesh.node())
        && !quorum.mayStillControl(mesh.node());
  }

  private Future<?> recover(List<MeshRecord> lost) {
    if (stopped) {
      return Future.succeededFuture();
    }
    if (!lost.isEmpty()) {
      node.scheduler().cancel(retryTimer);
      Duration pause = role.retryDelay(health.limits().hold());
      retryTimer = node.scheduler().after(pause, this::sweep);
    } else {
      role.onAllControlled();
    }
    // After a freeze or a merge of this node, live nodes can appear to have left.
    return Future.join(
        lost.stream()
            .filter(
                mesh ->
                    !isForeign(mesh)
                        && (role.examinesResuming() || !resuming.containsKey(mesh.name())))
            .filter(mesh -> isFenced(mesh) || isAbandoned(mesh) || health.maySeeDepartures())
            .map(this::recover)
            .toList());
  }

  /**
   * Whether the mesh belongs to another cluster. An application or a host that joins can bring the
   * records of a cluster that is unreachable, but still runs.
   */
  private boolean isForeign(MeshRecord mesh) {
    if (!mesh.isForeignTo(node.quorum().clusterIds())) {
      foreign.remove(mesh.name());
      return false;
    }
    if (foreign.add(mesh.name())) {
      LOG.warn(
          "cannot fail over mesh {}: it belongs to another cluster, which may be"
              + " unreachable but still running. If all hosts of that cluster are down, run"
              + " `mesh hosts forget {}`",
          mesh.name(),
          mesh.clusterId().orElseThrow());
    }
    return true;
  }

  private Future<Void> recover(MeshRecord mesh) {
    List<String> unsynced = node.quorum().unsyncedNodes();
    return registry
        .controllers()
        .get(mesh.name())
        .compose(
            known -> {
              Optional<SpawnMesh> spec = specOf(mesh, known);
              if (spec.isEmpty()) {
                return removeUnlessStored(mesh);
              }
              return unfitFor(spec.get())
                  .compose(
                      unfit ->
                          isSuccessor(mesh, unfit) && !isWaitingFor(unsynced, spec.get())
                              ? resume(mesh, () -> isSuccessor(mesh, unfit))
                              : Future.succeededFuture());
            });
  }

  /**
   * The voters that do not offer a mesh with keys, unless none does. All voters must choose the
   * same successor, so a release cannot change this rule at once.
   */
  private Future<Set<String>> unfitFor(SpawnMesh spec) {
    if (!spec.isKeyed()) {
      return Future.succeededFuture(Set.of());
    }
    Set<String> unfit = new HashSet<>();
    List<Future<Offer>> offers =
        node.quorum().voters().stream()
            .map(
                voter ->
                    node.transport(0)
                        .ask(
                            Addresses.offers(voter),
                            Action.GET_OFFER,
                            new MeshQuery(spec.mesh()),
                            Offer.class,
                            OFFER_TIMEOUT)
                        .andThen(
                            offer -> {
                              if (offer.succeeded()
                                  && !offer.result().terms().type().equals(spec.offerType())) {
                                unfit.add(voter);
                              }
                            }))
            .toList();
    return Future.join(offers)
        .transform(
            asked -> Future.succeededFuture(unfit.size() < offers.size() ? unfit : Set.of()));
  }

  private static Optional<SpawnMesh> specOf(MeshRecord mesh, Optional<ControllerRecord> stored) {
    return stored.filter(record -> record.epoch() == mesh.epoch()).map(ControllerRecord::order);
  }

  /**
   * Removes a lost mesh that has no stored state. For a resident mesh, only a majority can confirm
   * that it was never stored, or was deleted.
   */
  private Future<Void> removeUnlessStored(MeshRecord mesh) {
    if (mesh.takeovers().isEmpty()) {
      return node.orphans(settings).onDeparted(mesh);
    }
    if (!node.quorum().holds()) {
      return Future.succeededFuture();
    }
    return registry
        .controllers()
        .find(mesh.name())
        .compose(
            stored ->
                specOf(mesh, stored).isEmpty()
                    ? registry.meshes().remove(mesh).mapEmpty()
                    : Future.succeededFuture());
  }

  /**
   * Whether the failover must wait for unreachable hosts that may have newer records. They may run
   * instances that this host's records lack, so the wait lasts until they return or the instances
   * have stopped. A persistent mesh does not wait, because its records are read from a majority of
   * the disks.
   */
  private boolean isWaitingFor(List<String> unsynced, SpawnMesh spec) {
    Duration wait = role.ranksOutliveFence(spec);
    boolean waits =
        !spec.persistent().orElse(false)
            && unsynced.stream()
                .map(node.quorum()::fencedFor)
                .anyMatch(fenced -> fenced.filter(time -> time.compareTo(wait) >= 0).isEmpty());
    if (!waits) {
      delayed.remove(spec.mesh());
    } else if (delayed.add(spec.mesh())) {
      LOG.warn(
          "cannot fail over mesh {} yet: nodes {} may have later records; waiting until they return or their ranks have stopped",
          spec.mesh(),
          unsynced);
    }
    return waits;
  }

  private boolean isSuccessor(MeshRecord mesh, Set<String> unfit) {
    ControllerQuorum quorum = node.quorum();
    if (!quorum.holds()) {
      if (role.isConcerned() && blocked.add(mesh.name())) {
        LOG.warn("cannot fail over mesh {}: no quorum, {}", mesh.name(), quorum.reason());
      }
      return false;
    }
    blocked.clear();
    if (isAbandoned(mesh)) {
      return true;
    }
    List<String> candidates = role.candidates();
    Predicate<String> fit = voter -> !unfit.contains(voter);
    return !quorum.mayStillControl(mesh.node())
        && ControllerHandover.successor(mesh.name(), candidates.stream().filter(fit))
            .or(
                () ->
                    ControllerHandover.successor(mesh.name(), quorum.voters().stream().filter(fit)))
            .filter(registry.membership().localNode()::equals)
            .isPresent();
  }

  /**
   * Takes a controller over in its turn, if this node {@code isChosen} even then. Among hundreds,
   * another node may have become the successor meanwhile, and the two would race.
   */
  private Future<Void> resume(MeshRecord mesh, BooleanSupplier isChosen) {
    if (stopped) {
      return Future.failedFuture(ErrorCode.UNAVAILABLE.because("this node is shutting down"));
    }
    Promise<Void> over = Promise.promise();
    if (resuming.putIfAbsent(mesh.name(), over.future()) != null) {
      return Future.succeededFuture();
    }
    return takeovers
        .run(
            () ->
                isChosen.getAsBoolean() ? deployIfUnchanged(mesh) : Future.<Void>succeededFuture())
        .recover(
            failure ->
                isAbandoned(mesh) ? role.onNotResumed(mesh, failure) : Future.failedFuture(failure))
        .onFailure(failure -> onFailed(mesh, failure))
        .onComplete(done -> resuming.remove(mesh.name()))
        .onComplete(over);
  }

  private Future<Void> deployIfUnchanged(MeshRecord mesh) {
    return stopped
        ? Future.succeededFuture()
        : registry
            .meshes()
            .get(mesh.name())
            .compose(
                current ->
                    current.filter(mesh::equals).isPresent()
                        ? deploy(mesh)
                        : Future.succeededFuture());
  }

  /**
   * Logs a failed failover. A refusal is only a warning: it is expected while hosts join and leave,
   * and the next sweep tries again. Nothing is wrong if another node was faster.
   */
  private static void onFailed(MeshRecord mesh, Throwable failure) {
    if (ErrorCode.STALE_EPOCH.matches(failure)) {
      LOG.info("mesh {}: another node takes over its controller", mesh.name());
    } else if (ErrorCode.of(failure).isPresent()) {
      LOG.warn("cannot fail over mesh {} yet: {}", mesh.name(), failure.getMessage());
    } else {
      LOG.error("mesh {}: the failover failed", mesh.name(), failure);
    }
  }

  private Future<Void> deploy(MeshRecord mesh) {
    if (!node.quorum().holds()) {
      return Future.failedFuture(
          ErrorCode.UNAVAILABLE.because("no quorum: " + node.quorum().reason()));
    }
    if (isForeign(mesh)) {
      return Future.failedFuture(ErrorCode.UNAVAILABLE.because("it belongs to another cluster"));
    }
    return registry
        .controllers()
        .fence(mesh)
        .compose(fenced -> node.deploy(new Controller(node, settings, mesh, fenced)))
        .mapEmpty();
  }
}
