package dev.vertxmesh.controller;

import dev.vertxmesh.agent.RegistrationKeeper;
import dev.vertxmesh.controller.ControlledMesh.Phase;
import dev.vertxmesh.controller.Placement.Member;
import dev.vertxmesh.controller.Subscribers.Subscriber;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** The life cycle of a controller: spawn or failover, then handover or shutdown. */
final class Controller {

  private static final Logger LOG = LoggerFactory.getLogger(MeshController.class);

  private final ControllerNode node;
  private final ControllerContext.Order order;
  private final Optional<Predecessor> predecessor;

  // Set once the name of the mesh is claimed
  private ControlledMesh mesh;
  private MeshRequests requests;
  private Endpoint consumer;
  private Supplier<Future<?>> undeployment;

  private Optional<RegistrationKeeper> keeper = Optional.empty();
  private volatile MeshSpawnService.SpawnedMesh spawned;

  /** Creates the controller of a new mesh. */
  Controller(ControllerNode node, ControllerContext.Order order) {
    this.node = node;
    this.order = order;
    this.predecessor = Optional.empty();
  }

  /** Creates the successor of a controller that ran on another node. */
  Controller(ControllerNode node, Settings settings, MeshRecord mesh, SavedMesh saved) {
    this.node = node;
    this.order = new ControllerContext.Order(saved.spec(), settings, Optional.empty(), true);
    this.predecessor = Optional.of(new Predecessor(mesh, saved));
  }

  /** Spawns a mesh, and completes once every rank runs. */
  static Future<MeshSpawnService.SpawnedMesh> spawn(
      ControllerNode node, SpawnMesh spec, Settings settings, Optional<Handler<MeshEvent>> owner) {
    boolean resident = spec.owner().isEmpty() && owner.isEmpty();
    Controller controller =
        new Controller(node, new ControllerContext.Order(spec, settings, owner, resident));
    return node.deploy(controller).map(deployed -> controller.spawned);
  }

  private record Predecessor(MeshRecord mesh, SavedMesh saved) {}

  // Spawning

  /** Starts this controller, which calls {@code undeployment} when it is no longer needed. */
  Future<?> start(Supplier<Future<?>> undeployment) {
    this.undeployment = undeployment;
    if (predecessor.isPresent()) {
      return takeOver(order, predecessor.get());
    }
    InternalNames.requireMesh(order.spec().mesh());
    return node.registry()
        .nextEpoch()
        .compose(
            epoch -> {
              ControllerContext scope = ControllerContext.of(node, order, new Term(epoch, 0));
              MeshStrategy strategy = MeshStrategy.of(scope);
              return strategy.place().compose(placed -> claim(scope, strategy));
            })
        .compose(claimed -> consumer.open())
        .compose(open -> startRanks())
        .recover(failure -> close().transform(closed -> Future.failedFuture(failure)));
  }

  private Future<Void> claim(ControllerContext scope, MeshStrategy strategy) {
    MeshRegistration claim = new MeshRegistration(scope, strategy, Instant.now());
    return claim.claim().onSuccess(ours -> begin(scope, strategy, claim, Phase.STARTING));
  }

  private void begin(
      ControllerContext scope, MeshStrategy strategy, MeshRegistration claim, Phase phase) {
    mesh = new ControlledMesh(scope.counted(), strategy, claim, phase, this::onSuperseded);
    requests = new MeshRequests(mesh);
    consumer = requests.consumer().on(Action.RETIRE, MeshQuery.class, this::onRetire);
  }

  /** On failure nothing of the mesh is left, as far as its agents can be reached. */
  private Future<Void> startRanks() {
    Placement placement = mesh.strategy.placement();
    mesh.publisher.logPhase(
        "none", Phase.STARTING.text(), "it starts its ranks, " + placement.ranks());
    mesh.states.apply(
        placement.all(), ResourceState.of(Status.INITIALIZING, MeshStrategy.FIRST_INCARNATION, 0));
    mesh.watch();
    mesh.poller.start();
    StartupBarrier barrier = mesh.barrier;
    mesh.strategy.prepare().onSuccess(ready -> barrier.prepared()).onFailure(barrier::fail);
    for (Member member : placement.members()) {
      mesh.strategy
          .launch(member, placement.ranksOf(member), MeshStrategy.FIRST_INCARNATION)
          .onSuccess(mesh::takeLater)
          .onFailure(failure -> mesh.take(barrier.refused(member, failure)));
    }
    return barrier
        .passed()
        .onComplete(done -> barrier.close())
        .compose(all -> run(), this::onSpawnFailed);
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
        Future.join(mesh.registration.write(Phase.RUNNING), mesh.succession.write()).mapEmpty());
  }

  private Future<Void> registered(Future<Void> written) {
    return written.onSuccess(
        done -> {
          spawned = new MeshSpawnService.SpawnedMesh(requests.state(), mesh.registration.record());
          keeper = Optional.of(mesh.registration.keep(consumer, this::onSuperseded));
          mesh.ended().onComplete(over -> node.retained().retain(this, order.settings()));
        });
  }

  // Another host goes on

  private Future<?> takeOver(ControllerContext.Order order, Predecessor before) {
    Term term = new Term(before.mesh().epoch(), before.mesh().term().takeovers() + 1);
    ControllerContext scope = ControllerContext.of(node, order, term);
    MeshStrategy strategy = MeshStrategy.of(scope);
    strategy.restore(before.saved().where());
    MeshRegistration claim = new MeshRegistration(scope, strategy, before.mesh().startedAt());
    return claim
        .takeOver()
        .onSuccess(
            ours -> {
              begin(scope, strategy, claim, Phase.RUNNING);
              mesh.succession.restore(before.saved());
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
  private Future<?> goOn(Predecessor before) {
    mesh.publisher.logPhase(
        "on node " + before.mesh().node(),
        Phase.RUNNING.text(),
        "takeover " + mesh.scope.term().takeovers());
    mesh.watch();
    mesh.poller.goOn();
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
    return registered(mesh.registration.write(Phase.RUNNING))
        .onSuccess(
            written -> {
              if (!before.saved().running()) {
                mesh.stop("its controller was lost while it stopped", mesh.strategy.stopDeadline());
              }
            });
  }

  /** Nobody but the log hears that another host goes on with the mesh. */
  private Future<Void> handOver(String successor) {
    mesh.publisher.logPhase(Phase.RUNNING.text(), "on node " + successor, "this node ends");
    return consumer
        .close()
        .transform(
            silent -> {
              Future<?> saved = mesh.succession.write();
              mesh.leave();
              return close(saved);
            })
        .compose(quiet -> mesh.succession.handOver(successor));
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
      mesh.leave();
      undeploy();
      return;
    }
    mesh.replaced(why);
    keeper.ifPresent(RegistrationKeeper::end);
    consumer.close().onFailure(failure -> LOG.debug("{}: its address", mesh.scope.mesh(), failure));
  }

  // Its end

  private Future<?> onRetire(MeshQuery query) {
    requests.requireMine(query.mesh(), Ranks.none());
    if (mesh.phase() != Phase.ENDED) {
      throw ErrorCode.CONFLICT.because("mesh '" + query.mesh() + "' has not ended");
    }
    return undeployment.get();
  }

  void undeploy() {
    undeployment
        .get()
        .onFailure(failure -> LOG.debug("{} was undeployed already", order.spec().mesh(), failure));
  }

  Future<?> stop() {
    // The end of its node is no stop of the mesh: nobody may read that no rank is to run.
    mesh.scope.meters().close();
    return mesh.succession
        .successor()
        .compose(
            other ->
                other.isPresent()
                    ? handOver(other.get()).otherwiseEmpty()
                    : stopMesh().transform(over -> close()));
  }

  private Future<Void> stopMesh() {
    Duration limit = mesh.scope.settings().get(MeshSettings.CLEANUP_TIMEOUT);
    Future<Void> stopped = mesh.stop("controller cleanup", limit);
    return node.scheduler()
        .within(limit, "stopping the mesh", stopped)
        .onFailure(failure -> LOG.warn("mesh {} was not stopped", mesh.scope.mesh(), failure));
  }

  private Future<Void> close() {
    return mesh == null
        ? Future.succeededFuture()
        : close(mesh.registration.remove(), mesh.succession.remove());
  }

  private Future<Void> close(Future<?>... lastWrites) {
    mesh.close();
    // What ends only now is not retained.
    node.retained().release(this);
    keeper.ifPresent(RegistrationKeeper::end);
    return consumer
        .close()
        .otherwiseEmpty()
        .compose(closed -> Future.join(List.of(lastWrites)).<Void>mapEmpty());
  }
}
