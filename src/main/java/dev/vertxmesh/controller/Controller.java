package dev.vertxmesh.controller;

import dev.vertxmesh.controller.loop.CurrentMesh;
import dev.vertxmesh.controller.loop.MeshRegistration;
import dev.vertxmesh.controller.member.HostSurvey;
import dev.vertxmesh.controller.member.ShapeFinder;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.ControllerQuorum;
import dev.vertxmesh.registry.ControllerStore.Fenced;
import dev.vertxmesh.registry.Lineage;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Orphans;
import dev.vertxmesh.runtime.RegistrationKeeper;
import dev.vertxmesh.runtime.orphan.OrphanCleaner;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** The life cycle of a controller: spawn or failover, then handover or shutdown. */
final class Controller {

  private static final Logger LOG = LoggerFactory.getLogger(MeshController.class);

  /**
   * How long a spawn waits for quorum. A host that has just started gets its quorum within this
   * time.
   */
  private static final Duration QUORUM_WAIT = Duration.ofSeconds(10);

  private static final Duration QUORUM_INTERVAL = Duration.ofMillis(100);

  /** Other nodes may restore the record of an orphan between its removal and the claim. */
  private static final int CLAIMS_FROM_ORPHANS = 5;

  private final ControllerHost node;
  private final ControllerContext.MeshConfig meshConfig;
  private final Optional<Predecessor> predecessor;

  // Set once the name of the mesh is claimed
  private MeshRegistration registration;
  private ControlledMesh controlled;
  private MeshView mesh;
  private Endpoint consumer;
  private Supplier<Future<?>> undeployment;

  private Optional<RegistrationKeeper> keeper = Optional.empty();
  private Future<?> takeoverCheck = Future.succeededFuture();
  private boolean steppedDown;
  private boolean closing;
  private boolean spawning;

  /** Whether this node runs it for others, so that its undeployment is no request to stop. */
  private boolean hosted;

  private Optional<Duration> stopLimit = Optional.empty();
  private Registration laterMeshes = () -> {};
  private Optional<Long> givenEpoch = Optional.empty();
  private Executor context;

  /** The node to which this controller moves although its own node stays. */
  private Optional<String> destination = Optional.empty();

  private volatile boolean takenOver;
  private volatile boolean asksSuccessor = true;
  private volatile SpawnedMesh spawned;

  /** Creates the controller of a new mesh. */
  Controller(ControllerHost node, ControllerContext.MeshConfig meshConfig) {
    this.node = node;
    this.meshConfig = meshConfig;
    this.predecessor = Optional.empty();
  }

  /** Creates the successor of a controller that ran on another node. */
  Controller(ControllerHost node, Settings settings, MeshRecord mesh, Fenced fenced) {
    SavedMesh saved = SavedMesh.of(fenced.record());
    this.node = node;
    this.meshConfig =
        new ControllerContext.MeshConfig(saved.spec(), settings, Optional.empty(), true);
    this.hosted = true;
    this.predecessor =
        Optional.of(new Predecessor(mesh, saved, fenced.record().lineage(), fenced.takeovers()));
  }

  /** Spawns a mesh, and completes once every rank runs. */
  static Future<SpawnedMesh> spawn(
      ControllerHost node, SpawnMesh spec, Settings settings, Optional<Handler<MeshEvent>> owner) {
    boolean resident = spec.owner().isEmpty() && owner.isEmpty();
    Controller controller =
        new Controller(node, new ControllerContext.MeshConfig(spec, settings, owner, resident));
    controller.hosted = owner.isEmpty();
    return node.deploy(controller).map(deployed -> controller.spawned);
  }

  private record Predecessor(MeshRecord mesh, SavedMesh saved, Lineage lineage, long takeovers) {}

  MeshRecord record() {
    return spawned.record();
  }

  /** Makes the spawn use the epoch in which its agent has already started the ranks. */
  void useEpoch(long epoch) {
    givenEpoch = Optional.of(epoch);
  }

  Future<Void> ended() {
    return controlled.ended();
  }

  boolean failsOver() {
    return meshConfig.spec().offerKind().filter(OfferKind::failsOver).isPresent();
  }

  /** Whether any of {@code ranks} has failed, and will not be restarted. */
  boolean hasGivenUp(Ranks ranks) {
    return mesh.ranks(SlotState::hasFailed).intersects(ranks);
  }

  // Spawning

  /** Starts this controller, which calls {@code undeployment} when it is no longer needed. */
  Future<?> start(Supplier<Future<?>> undeployment) {
    this.undeployment = undeployment;
    this.context = node.scheduler().currentExecutor();
    node.controllers().add(meshConfig.spec().mesh(), this);
    return Future.succeededFuture()
        .compose(begin -> predecessor.isPresent() ? takeOver(predecessor.get()) : spawnMesh())
        .onFailure(failure -> unlist());
  }

  /**
   * Removes this controller from its node's list. From now on {@link Failover} resumes the mesh if
   * the registry still names this node.
   */
  private void unlist() {
    node.controllers().remove(meshConfig.spec().mesh(), this);
  }

  private Future<Void> spawnMesh() {
    InternalNames.requireMesh(meshConfig.spec().mesh());
    OrphanCleaner orphans = node.orphans(meshConfig.settings());
    return claimName(Optional.empty())
        .recover(refusal -> claimFromOrphan(orphans, refusal, CLAIMS_FROM_ORPHANS))
        .compose(claimed -> consumer.open())
        .compose(open -> registered(spawnUnlessStopped()))
        .recover(
            failure ->
                (steppedDown && failsOver() ? close(List.of()) : close())
                    .transform(closed -> Future.failedFuture(failure)));
  }

  private Future<Void> spawnUnlessStopped() {
    if (stopLimit.isPresent()) {
      return Future.failedFuture(ErrorCode.CONFLICT.because(StopMesh.NODE_SHUTDOWN));
    }
    spawning = true;
    return controlled.spawn().andThen(done -> spawning = false);
  }

  private Future<Void> claimName(Optional<MeshRecord> orphan) {
    return awaitQuorum(QUORUM_WAIT)
        .compose(quorum -> nextEpoch())
        .map(epoch -> ControllerContext.of(node, meshConfig, new Term(epoch, 0)))
        .compose(
            scope ->
                new ShapeFinder(scope)
                    .find()
                    .compose(found -> remove(orphan).compose(free -> claim(scope, found))))
        .mapEmpty();
  }

  private Future<?> remove(Optional<MeshRecord> orphan) {
    return orphan.isPresent()
        ? node.registry().meshes().remove(orphan.get())
        : Future.succeededFuture();
  }

  /**
   * Claims the name again after a conflict. The name may belong to a mesh whose owner has crashed.
   * This mesh then replaces that orphan, and waits for its ranks.
   */
  private Future<Void> claimFromOrphan(OrphanCleaner orphans, Throwable refusal, int attempts) {
    if (!ErrorCode.CONFLICT.matches(refusal) || attempts == 0) {
      return Future.failedFuture(refusal);
    }
    return node.registry()
        .meshes()
        .get(meshConfig.spec().mesh())
        .compose(
            holder -> {
              if (holder.flatMap(MeshRecord::takeovers).isPresent()) {
                return Future.failedFuture(refusal);
              }
              boolean orphaned =
                  holder
                      .map(one -> Orphans.isOrphan(one, node.registry().membership()))
                      .orElse(!meshConfig.resident());
              return holder
                  .map(orphans::awaitVerdict)
                  .orElseGet(() -> Future.succeededFuture(Optional.empty()))
                  .compose(this::claimName)
                  .recover(again -> claimFromOrphan(orphans, again, orphaned ? attempts - 1 : 0));
            });
  }

  /**
   * Waits for quorum, because a new mesh would replace a mesh of the same name on the other side of
   * a partition.
   */
  private Future<Void> awaitQuorum(Duration timeout) {
    ControllerQuorum quorum = node.quorum();
    if (!meshConfig.resident() || quorum.holds()) {
      return Future.succeededFuture();
    }
    if (timeout.isNegative()) {
      return Future.failedFuture(
          ErrorCode.noQuorum(
              "cannot spawn '%s': no quorum, %s"
                  .formatted(meshConfig.spec().mesh(), quorum.reason())));
    }
    return node.scheduler()
        .delay(QUORUM_INTERVAL)
        .compose(due -> quorum.review())
        .compose(reviewed -> awaitQuorum(timeout.minus(QUORUM_INTERVAL)));
  }

  /**
   * Allocates the epoch of the new mesh. Also looks the name up in the store, which restores a
   * stored mesh that the registry lacks after a restart.
   */
  private Future<Long> nextEpoch() {
    Future<?> found =
        meshConfig.resident()
            ? node.registry().controllers().find(meshConfig.spec().mesh())
            : Future.succeededFuture();
    Future<Long> epoch =
        givenEpoch.map(Future::succeededFuture).orElseGet(node.registry()::nextEpoch);
    return found.compose(listed -> epoch);
  }

  private Future<?> claim(ControllerContext scope, ShapeFinder.Found found) {
    SavedMesh.State state =
        CurrentMesh.first(meshConfig.spec().withoutActorType(), found.shape(), found.members());
    return MeshRegistration.claim(scope, found.shape(), found.listing())
        .compose(
            entry -> scope.failsOver() ? requireNotStored(entry) : Future.succeededFuture(entry))
        .map(entry -> begin(scope, entry, state, found.survey()));
  }

  /**
   * Gives the name back if another JVM has spawned the offered mesh meanwhile. A partition can lose
   * its registry entry, and the claim then succeeds although that mesh runs.
   */
  private Future<MeshRegistration> requireNotStored(MeshRegistration entry) {
    SpawnMesh spec = meshConfig.spec();
    return node.registry()
        .controllers()
        .get(spec.mesh())
        .compose(
            stored ->
                stored.filter(other -> other.order().type().equals(spec.type())).isEmpty()
                    ? Future.succeededFuture(entry)
                    : entry
                        .remove()
                        .compose(
                            removed ->
                                Future.failedFuture(
                                    ErrorCode.UNAVAILABLE.because(
                                        "another JVM has spawned '" + spec.mesh() + "'"))));
  }

  private ControlledMesh begin(
      ControllerContext scope, MeshRegistration entry, SavedMesh.State state, HostSurvey survey) {
    registration = entry;
    controlled =
        new ControlledMesh(
            scope.withMetrics(), entry, state, survey, this::onSuperseded, this::hasSteppedDown);
    mesh = controlled.view();
    consumer = controlled.endpoint().on(Action.RETIRE, MeshQuery.class, this::onRetire);
    return controlled;
  }

  private Future<Void> registered(Future<Void> written) {
    return written.onSuccess(
        done -> {
          spawned = new SpawnedMesh(controlled.state(), registration.record());
          keeper = Optional.of(registration.keep(consumer, this::onEntryTaken));
          controlled
              .ended()
              .onComplete(over -> node.controllers().retain(this, meshConfig.settings()));
          controlled.stopping().onComplete(begun -> watchForLaterMesh());
        });
  }

  /**
   * An offered mesh is spawned again by itself, and after a partition without retiring this
   * controller, which would then refuse some of its asks.
   */
  private void watchForLaterMesh() {
    MeshRecord own = registration.record();
    if (closing || !own.failsOver()) {
      return;
    }
    Predicate<MeshRecord> isLater =
        listed -> listed.name().equals(own.name()) && listed.epoch() > own.epoch();
    Consumer<MeshRecord> giveWay =
        later -> {
          laterMeshes.close();
          giveUpAddress();
        };
    laterMeshes = node.registry().meshes().watchWrites(isLater, giveWay);
    node.registry().meshes().cached().stream().filter(isLater).forEach(giveWay);
  }

  // Failover

  private Future<Void> takeOver(Predecessor before) {
    Term term = new Term(before.mesh().epoch(), before.takeovers());
    ControllerContext scope = ControllerContext.of(node, meshConfig, term);
    scope.quorum().pin(before.mesh().failsOver() ? before.mesh().clusterId() : Optional.empty());
    SavedMesh.State state = before.saved().state();
    HostSurvey survey = new HostSurvey(scope, state.members().hosts());
    return MeshRegistration.takeOver(scope, before.mesh())
        .compose(entry -> begin(scope, entry, state, survey).beforeTakeover())
        .compose(prepared -> controlled.restore(before.saved(), before.lineage()))
        .compose(ours -> consumer.open().recover(this::onNotFound))
        .compose(open -> resume(before.mesh().node()));
  }

  /**
   * Logs that the controller's address could not be registered, and continues. This node holds the
   * registry entry, so no other host takes over, and the {@link RegistrationKeeper} registers the
   * address again.
   */
  private Future<Void> onNotFound(Throwable failure) {
    LOG.warn(
        "mesh {}: the address of its controller is not registered yet",
        meshConfig.spec().mesh(),
        failure);
    return Future.succeededFuture();
  }

  private Future<Void> resume(String lostNode) {
    Future<Void> registered = registered(controlled.resume(lostNode));
    if (mesh.desired().terminating()) {
      controlled.stop("its controller was lost while it was stopping", mesh.stopDeadline());
    }
    return registered;
  }

  /**
   * Hands this controller over if its mesh is at rest, and the other node offers it. Fails if that
   * node has not confirmed the takeover. From any thread.
   */
  Future<Void> moveTo(String other) {
    Promise<Void> moved = Promise.promise();
    context.execute(() -> moveNow(other).onComplete(moved));
    return moved.future();
  }

  private Future<Void> moveNow(String other) {
    if (spawned == null || !controlled.isAtRest() || !controlled.offeringNodes().contains(other)) {
      return Future.succeededFuture();
    }
    destination = Optional.of(other);
    return undeploy()
        .transform(
            left -> {
              unlist();
              return takenOver ? Future.succeededFuture() : Future.failedFuture("no confirmation");
            });
  }

  /** Leaves the ranks running for a successor, or for this host after its restart. */
  private Future<Void> leave(String where) {
    controlled
        .publisher()
        .logPhase(
            Phase.RUNNING.text(),
            where,
            destination.isPresent() ? "rebalancing" : "this node is shutting down");
    keeper.ifPresent(RegistrationKeeper::stop);
    return consumer
        .close()
        .transform(
            silent -> {
              Future<?> saved = controlled.succession().write().otherwiseEmpty();
              controlled.leave();
              return close(List.of(saved));
            });
  }

  /**
   * Called when the registry names a later controller. If this mesh has stopped, its controller
   * must give up the address too, or it would receive some of the reports that are meant for the
   * later one.
   */
  private void onEntryTaken(String why) {
    if (mesh.phase() == Phase.ENDED) {
      giveUpAddress();
    } else {
      onSuperseded(why);
    }
  }

  /**
   * Stops this controller in favour of a newer one. The mesh stops too, unless it was taken over.
   */
  private void onSuperseded(String why) {
    takeoverCheck = registration.isTakenOver().onSuccess(taken -> onSuperseded(why, taken));
  }

  private void onSuperseded(String why, boolean taken) {
    if (mesh.phase() == Phase.ENDED) {
      return;
    }
    if (taken) {
      controlled
          .publisher()
          .logLater(Level.WARN, "its controller fails over to another host: " + why);
      steppedDown = true;
      controlled.leave();
      if (spawning && failsOver()) {
        // It cannot be undeployed yet, and would wait for the ranks of the later mesh for ever.
        controlled.abandonSpawn();
      } else {
        undeploy();
      }
      return;
    }
    // Leave this mesh's record in the store: the record of the later mesh supersedes it.
    controlled.succession().close();
    controlled.replaced(why);
    // If the later mesh was never stored, this one is listed again, and must count as abandoned.
    controlled.ended().onComplete(over -> unlist());
    giveUpAddress();
  }

  /**
   * Completes with whether this controller has stepped down. After a merge that waits for the
   * registry, because a successor may share its address.
   */
  private Future<Boolean> hasSteppedDown() {
    if (!meshConfig.resident() || keeper.isEmpty()) {
      return Future.succeededFuture(steppedDown);
    }
    return keeper
        .get()
        .checkAfterMerge()
        .transform(checked -> takeoverCheck)
        .transform(decided -> Future.succeededFuture(steppedDown));
  }

  private void giveUpAddress() {
    keeper.ifPresent(RegistrationKeeper::stop);
    consumer
        .close()
        .onFailure(
            failure ->
                LOG.debug(
                    "{}: cannot unregister the controller's address",
                    meshConfig.spec().mesh(),
                    failure));
  }

  // Stopping

  private Future<?> onRetire(MeshQuery query) {
    mesh.requireOwn(query.mesh(), Ranks.none());
    if (mesh.phase() != Phase.ENDED && !mesh.isExhausted()) {
      throw ErrorCode.CONFLICT.because("mesh '" + query.mesh() + "' has not terminated");
    }
    return controlled
        .stop("a new mesh reuses its name", mesh.stopDeadline())
        .compose(ended -> undeployment.get());
  }

  /** Makes the stop ask no successor, because this node is about to give up its vote. */
  void leaveToFailover() {
    asksSuccessor = false;
  }

  /**
   * Sets the deadline for the stop that an undeployment causes, and stops a mesh whose spawn would
   * delay that. On the event loop of the agents.
   */
  void beginStop(Duration limit) {
    stopLimit = Optional.of(limit);
    if (spawning) {
      context.execute(() -> controlled.stop(StopMesh.NODE_SHUTDOWN, limit));
    }
  }

  Future<?> undeploy() {
    return undeployment
        .get()
        .onFailure(
            failure -> LOG.debug("{} was undeployed already", meshConfig.spec().mesh(), failure));
  }

  Future<?> stop() {
    // A node shutdown does not stop the mesh, so the metrics must not show zero desired ranks.
    mesh.scope().meters().close();
    if (steppedDown) {
      // The records belong to the successor, even if this side of a partition does not show that
      // yet.
      return close(List.of()).andThen(closed -> unlist());
    }
    ControllerHandover handover = ControllerHandover.of(mesh.scope());
    return successor(handover)
        .compose(
            other -> {
              if (other.isPresent() && asksSuccessor) {
                return leave("on node " + other.get())
                    .compose(quiet -> handover.to(other.get()))
                    .onSuccess(confirmed -> takenOver = true)
                    .otherwiseEmpty();
              }
              return other.isPresent() || isResumedLater()
                  ? leave("stored")
                  : stopMesh(handover).transform(over -> close());
            });
  }

  /**
   * Whether the mesh will be resumed later, either by this host after a restart or by currently
   * unreachable hosts.
   */
  private boolean isResumedLater() {
    return mesh.phase() == Phase.RUNNING
        && meshConfig.resident()
        && (mesh.policy().persistent()
            || mesh.scope().quorum().isForeign()
            || !node.quorum().unreachableHosts().isEmpty());
  }

  /**
   * The last JVM of an application has stopped its agent by now. If it has taken a running mesh
   * over meanwhile, no report will confirm the stop, so it waits no longer than for a successor.
   */
  private Future<Void> stopMesh(ControllerHandover handover) {
    Duration limit =
        stopLimit.orElse(
            mesh.phase() == Phase.RUNNING
                ? handover.limit().get()
                : mesh.scope().settings().get(MeshSettings.CLEANUP_TIMEOUT));
    if (!hosted && mesh.phase() == Phase.RUNNING) {
      controlled.onStopRequested();
    }
    Future<Void> stopped = controlled.stop(StopMesh.NODE_SHUTDOWN, limit);
    return node.scheduler()
        .within(limit, "stopping the mesh", stopped)
        .onFailure(
            failure -> LOG.warn("mesh {} was not stopped", meshConfig.spec().mesh(), failure));
  }

  private Future<Void> close() {
    return mesh == null
        ? Future.succeededFuture()
        : close(List.of(registration.remove(), controlled.succession().remove()))
            .andThen(closed -> unlist());
  }

  private Future<Void> close(List<Future<?>> lastWrites) {
    closing = true;
    laterMeshes.close();
    controlled.close();
    // A mesh that terminates during the shutdown is not retained.
    node.controllers().release(this);
    keeper.ifPresent(RegistrationKeeper::stop);
    return consumer
        .close()
        .otherwiseEmpty()
        .compose(closed -> Future.join(lastWrites).<Void>mapEmpty());
  }

  /** The node to which the controller can fail over; empty if the mesh stops with this node. */
  private Future<Optional<String>> successor(ControllerHandover handover) {
    if (!meshConfig.resident() || mesh.phase() != Phase.RUNNING) {
      return Future.succeededFuture(Optional.empty());
    }
    if (destination.isPresent()) {
      return Future.succeededFuture(destination);
    }
    return handover.successor(controlled::offeringNodes);
  }
}
