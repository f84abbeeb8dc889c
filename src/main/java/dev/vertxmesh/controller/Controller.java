package dev.vertxmesh.controller;

import dev.vertxmesh.agent.RegistrationKeeper;
import dev.vertxmesh.controller.ControlledMesh.Phase;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.controller.stored.SavedMesh.Subscriber;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.reconciler.Shape;
import dev.vertxmesh.registry.ControllerStore.Fenced;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** The life cycle of a controller: spawn or failover, then handover or shutdown. */
final class Controller {

  private static final Logger LOG = LoggerFactory.getLogger(MeshController.class);

  /** A host that has just started gets its quorum within this time. */
  private static final Duration QUORUM_PATIENCE = Duration.ofSeconds(10);

  private static final Duration QUORUM_INTERVAL = Duration.ofMillis(100);

  private final ControllerNode node;
  private final ControllerContext.Order order;
  private final Optional<Predecessor> predecessor;

  // Set once the name of the mesh is claimed
  private ControlledMesh mesh;
  private MeshRequests requests;
  private Endpoint consumer;
  private Supplier<Future<?>> undeployment;

  private Optional<RegistrationKeeper> keeper = Optional.empty();
  private boolean steppedDown;
  private volatile MeshSpawnService.SpawnedMesh spawned;

  /** Creates the controller of a new mesh. */
  Controller(ControllerNode node, ControllerContext.Order order) {
    this.node = node;
    this.order = order;
    this.predecessor = Optional.empty();
  }

  /** Creates the successor of a controller that ran on another node. */
  Controller(ControllerNode node, Settings settings, MeshRecord mesh, Fenced fenced) {
    SavedMesh saved = SavedMesh.of(fenced.record());
    this.node = node;
    this.order = new ControllerContext.Order(saved.spec(), settings, Optional.empty(), true);
    this.predecessor = Optional.of(new Predecessor(mesh, saved, fenced.takeovers()));
  }

  /** Spawns a mesh, and completes once every rank runs. */
  static Future<MeshSpawnService.SpawnedMesh> spawn(
      ControllerNode node, SpawnMesh spec, Settings settings, Optional<Handler<MeshEvent>> owner) {
    boolean resident = spec.owner().isEmpty() && owner.isEmpty();
    Controller controller =
        new Controller(node, new ControllerContext.Order(spec, settings, owner, resident));
    return node.deploy(controller).map(deployed -> controller.spawned);
  }

  private record Predecessor(MeshRecord mesh, SavedMesh saved, long takeovers) {}

  // Spawning

  /** Starts this controller, which calls {@code undeployment} when it is no longer needed. */
  Future<?> start(Supplier<Future<?>> undeployment) {
    this.undeployment = undeployment;
    node.controllers().add(order.spec().mesh(), this);
    return Future.succeededFuture()
        .compose(begin -> predecessor.isPresent() ? takeOver(predecessor.get()) : spawnMesh())
        .onFailure(failure -> unlist());
  }

  /** From now on {@link Failover} resumes the mesh if the registry still names this node. */
  private void unlist() {
    node.controllers().remove(order.spec().mesh(), this);
  }

  private Future<Void> spawnMesh() {
    InternalNames.requireMesh(order.spec().mesh());
    return awaitQuorum(QUORUM_PATIENCE)
        .compose(quorum -> nextEpoch())
        .compose(
            epoch -> {
              ControllerContext scope = ControllerContext.of(node, order, new Term(epoch, 0));
              MeshStrategy strategy = MeshStrategy.of(scope);
              return strategy.findShape().compose(shape -> claim(scope, strategy, shape));
            })
        .compose(claimed -> consumer.open())
        .compose(open -> mesh.strategy.begin())
        .compose(begun -> startRanks())
        .recover(failure -> close().transform(closed -> Future.failedFuture(failure)));
  }

  /** The other side of a partition may have a mesh of this name, which the later one would end. */
  private Future<Void> awaitQuorum(Duration patience) {
    Quorum quorum = node.quorum();
    if (!order.resident() || quorum.holds()) {
      return Future.succeededFuture();
    }
    if (patience.isNegative()) {
      return Future.failedFuture(
          ErrorCode.UNAVAILABLE.because(
              "cannot spawn '%s': no quorum, %s".formatted(order.spec().mesh(), quorum.reason())));
    }
    Promise<Void> later = Promise.promise();
    node.scheduler().after(QUORUM_INTERVAL, later::complete);
    return later
        .future()
        .compose(due -> quorum.review())
        .compose(reviewed -> awaitQuorum(patience.minus(QUORUM_INTERVAL)));
  }

  /** After a restart the registry may lack a stored mesh of this name: finding it lists it. */
  private Future<Long> nextEpoch() {
    Future<?> found =
        order.resident()
            ? node.registry().controllers().find(order.spec().mesh())
            : Future.succeededFuture();
    Future<Long> epoch = node.registry().nextEpoch();
    return found.compose(listed -> epoch);
  }

  private Future<Void> claim(ControllerContext scope, MeshStrategy strategy, Shape shape) {
    strategy.lookup.requireAllowed(shape.extent());
    MeshRegistration claim = new MeshRegistration(scope, strategy, shape, Instant.now());
    SavedMesh.State state =
        new SavedMesh.State(
            0, PlanRunner.first(order.spec(), shape), strategy.save(), List.of(), false);
    return claim.claim().map(ours -> begin(scope, strategy, claim, state, Phase.STARTING));
  }

  private Void begin(
      ControllerContext scope,
      MeshStrategy strategy,
      MeshRegistration claim,
      SavedMesh.State state,
      Phase phase) {
    mesh = new ControlledMesh(scope.counted(), strategy, claim, state, phase, this::onSuperseded);
    requests = new MeshRequests(mesh);
    consumer = requests.consumer().on(Action.RETIRE, MeshQuery.class, this::onRetire);
    return null;
  }

  /** On failure nothing of the mesh is left, as far as its agents can be reached. */
  private Future<Void> startRanks() {
    int ranks = mesh.runner.assignments().extent().ranks();
    mesh.publisher.logPhase("none", Phase.STARTING.text(), "it starts its ranks, " + ranks);
    mesh.watch();
    mesh.poller.start();
    StartupBarrier barrier = mesh.barrier;
    mesh.strategy.prepare().onSuccess(ready -> barrier.prepared()).onFailure(barrier::fail);
    mesh.runner.start();
    return barrier
        .passed()
        .onComplete(done -> barrier.close())
        .compose(all -> run())
        .recover(this::onSpawnFailed);
  }

  private Future<Void> onSpawnFailed(Throwable reason) {
    mesh.stop("its spawn failed", mesh.strategy.stopDeadline());
    return mesh.ended()
        .transform(
            ended ->
                Future.failedFuture(mesh.barrier.explain(reason, mesh.publisher.log().failures())));
  }

  private Future<Void> run() {
    mesh.onUp();
    return registered(
        mesh.register().compose(listed -> mesh.runner.edit(UnaryOperator.identity())));
  }

  private Future<Void> registered(Future<Void> written) {
    return written.onSuccess(
        done -> {
          spawned =
              new MeshSpawnService.SpawnedMesh(
                  new MeshStatus(mesh).state(), mesh.registration.record());
          keeper = Optional.of(mesh.registration.keep(consumer, this::onSuperseded));
          mesh.ended().onComplete(over -> node.controllers().retain(this, order.settings()));
        });
  }

  // Another host goes on

  private Future<Void> takeOver(Predecessor before) {
    Term term = new Term(before.mesh().epoch(), before.takeovers());
    ControllerContext scope = ControllerContext.of(node, order, term);
    MeshStrategy strategy = MeshStrategy.of(scope);
    SavedMesh.State state = before.saved().state();
    strategy.restore(state.members());
    Shape shape = state.plan().assignments().announced();
    MeshRegistration claim =
        new MeshRegistration(scope, strategy, shape, before.mesh().startedAt());
    return claim
        .takeOver(before.mesh())
        .compose(
            listed -> {
              begin(scope, strategy, claim, state, Phase.RUNNING);
              mesh.succession.restore(before.saved());
              // The state that was read may not have been confirmed.
              return mesh.succession.write().onFailure(failure -> mesh.close());
            })
        .compose(ours -> consumer.open().recover(this::onNotFound))
        .compose(open -> goOn(before));
  }

  /** The entry is taken, so nobody else goes on with the mesh: its keeper tries again. */
  private Future<Void> onNotFound(Throwable failure) {
    LOG.warn("mesh {}: no node finds its controller yet", mesh.scope.mesh(), failure);
    return Future.succeededFuture();
  }

  /** Agents tell what has changed since. What ran on nodes that are gone has ended. */
  private Future<Void> goOn(Predecessor before) {
    mesh.publisher.logPhase(
        "on node " + before.mesh().node(),
        Phase.RUNNING.text(),
        "takeover " + mesh.scope.term().takeovers());
    mesh.watch();
    mesh.strategy
        .prepare()
        .onFailure(failure -> LOG.debug("{}: a host does not report", mesh.scope.mesh(), failure));
    Stream.concat(
            mesh.strategy.nodes(),
            mesh.publisher.subscribers().all().stream().map(Subscriber::node))
        .filter(id -> !id.isEmpty() && !node.registry().membership().isPresent(id))
        .distinct()
        .toList()
        .forEach(mesh::onNodeEnded);
    mesh.lost.review();
    mesh.runner.start();
    mesh.measure();
    mesh.poller.goOn();
    Future<Void> registered = registered(mesh.register());
    if (mesh.runner.desired().terminating()) {
      mesh.stop("its controller was lost while it stopped", mesh.strategy.stopDeadline());
    }
    return registered;
  }

  /** Leaves the ranks running for a successor, or for this host after its restart. */
  private Future<Void> leave(String where) {
    mesh.publisher.logPhase(Phase.RUNNING.text(), where, "this node shuts down");
    return consumer
        .close()
        .transform(
            silent -> {
              Future<?> saved = mesh.succession.write().otherwiseEmpty();
              mesh.leave();
              return close(List.of(saved));
            });
  }

  /** Of two controllers of one mesh, the earlier one ends: with its mesh, unless that goes on. */
  private void onSuperseded(String why) {
    mesh.registration.isTakenOver().onSuccess(taken -> onSuperseded(why, taken));
  }

  private void onSuperseded(String why, boolean taken) {
    if (mesh.phase() == Phase.ENDED) {
      return;
    }
    if (taken) {
      mesh.publisher.logLater(Level.WARN, "another host goes on with it: " + why);
      steppedDown = true;
      mesh.leave();
      undeploy();
      return;
    }
    // Its record stays: the later mesh outranks it once that is stored.
    mesh.succession.close();
    mesh.replaced(why);
    keeper.ifPresent(RegistrationKeeper::end);
    consumer.close().onFailure(failure -> LOG.debug("{}: its address", mesh.scope.mesh(), failure));
  }

  // Its end

  private Future<?> onRetire(MeshQuery query) {
    requests.requireMine(query.mesh(), Ranks.none());
    if (mesh.phase() != Phase.ENDED && !mesh.isExhausted()) {
      throw ErrorCode.CONFLICT.because("mesh '" + query.mesh() + "' has not ended");
    }
    return mesh.stop("its name is taken again", mesh.strategy.stopDeadline())
        .compose(ended -> undeployment.get());
  }

  void undeploy() {
    undeployment
        .get()
        .onFailure(failure -> LOG.debug("{} was undeployed already", order.spec().mesh(), failure));
  }

  Future<?> stop() {
    // The end of its node is no stop of the mesh: nobody may read that no rank is to run.
    mesh.scope.meters().close();
    if (steppedDown) {
      // The records are the successor's, even if this side of a partition does not show that yet.
      return close(List.of()).andThen(closed -> unlist());
    }
    return mesh.succession
        .successor()
        .compose(
            other -> {
              if (other.isPresent()) {
                return leave("on node " + other.get())
                    .compose(quiet -> mesh.succession.handOver(other.get()))
                    .otherwiseEmpty();
              }
              return isResumedLater() ? leave("stored") : stopMesh().transform(over -> close());
            });
  }

  /** By this host after its restart, or by the hosts from which it is cut off. */
  private boolean isResumedLater() {
    return mesh.phase() == Phase.RUNNING
        && order.resident()
        && (mesh.runner.policy().persistent()
            || mesh.scope.quorum().isForeign()
            || !node.quorum().unreachableHosts().isEmpty());
  }

  private Future<Void> stopMesh() {
    Duration limit = mesh.scope.settings().get(MeshSettings.CLEANUP_TIMEOUT);
    Future<Void> stopped = mesh.stop(StopMesh.NODE_SHUTDOWN, limit);
    return node.scheduler()
        .within(limit, "stopping the mesh", stopped)
        .onFailure(failure -> LOG.warn("mesh {} was not stopped", mesh.scope.mesh(), failure));
  }

  private Future<Void> close() {
    return mesh == null
        ? Future.succeededFuture()
        : close(List.of(mesh.registration.remove(), mesh.succession.remove()))
            .andThen(closed -> unlist());
  }

  private Future<Void> close(List<Future<?>> lastWrites) {
    mesh.close();
    // What ends only now is not retained.
    node.controllers().release(this);
    keeper.ifPresent(RegistrationKeeper::end);
    return consumer
        .close()
        .otherwiseEmpty()
        .compose(closed -> Future.join(lastWrites).<Void>mapEmpty());
  }
}
