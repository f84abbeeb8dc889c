package dev.vertxmesh.application;

import dev.vertxmesh.controller.OwnedController;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.EventLoopShares;
import dev.vertxmesh.proc.OfferedVerticle;
import dev.vertxmesh.proc.ProcAgent;
import dev.vertxmesh.proc.intercept.ActorType;
import dev.vertxmesh.proc.intercept.SharedDeployment;
import dev.vertxmesh.proc.intercept.Verticles;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.settings.EscapeAction;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * The mesh of one call of {@code Mesh.deployVerticle}. Its first instances start without a
 * controller. That follows once it is needed, and takes them as the answer to its first request.
 * Thread-safe.
 */
final class DeployedMesh implements SharedDeployment.Owner {

  private static final Logger LOG = StderrLogging.logger(DeployedMesh.class);

  /** Leaves the CPU to the rest of the application's start, and to its first requests. */
  private static final Duration START_DELAY = Duration.ofSeconds(1);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

  private final Vertx vertx;
  private final Context context;
  private final Settings settings;
  private final ProcAgent agent;
  private final Node node;

  private final long epoch;
  private final Promise<Void> controlled = Promise.promise();

  /**
   * Replaced at the stop, because a context may outlive the deployment, and leads to this object.
   */
  private volatile Optional<Verticles> source;

  // Set once Vert.x has created the verticles.
  private volatile SharedDeployment deployment;
  private volatile SpawnMesh spec;

  // Guarded by this.
  private Optional<String> deploymentId = Optional.empty();
  private Optional<Future<?>> attempt = Optional.empty();
  private Optional<Future<OwnedController>> controller = Optional.empty();
  private Optional<Future<?>> stopped = Optional.empty();
  private long timer = -1;

  /** What the deployments of one Vert.x instance share. */
  interface Node {

    /** Returns a free mesh name that is made from the name of the class. */
    String claimName(Class<?> verticle, DeployedMesh mesh);

    void releaseName(String mesh);

    /** No other JVM uses these names, so their epochs need not come from the cluster. */
    long nextEpoch();

    /** Whether other JVMs or a registry of meters can read the states without asking first. */
    boolean isWatched();

    /**
     * Starts the controllers of all deployments, also of later ones. A restart needs those of the
     * verticle's children too.
     */
    void startControllers();

    boolean needsControllers();

    /** Completes once the agent takes requests. */
    Future<?> deployAgent();
  }

  DeployedMesh(Context context, Settings settings, ProcAgent agent, Node node, Verticles source) {
    this.vertx = context.owner();
    this.context = context;
    this.settings = settings;
    this.agent = agent;
    this.node = node;
    this.source = Optional.of(source);
    this.epoch = node.nextEpoch();
  }

  Future<String> deploy(EventLoopShares loops) {
    return source
        .orElseThrow()
        .deploy(verticles -> slots(verticles, loops))
        .andThen(
            (id, failure) -> {
              // Vert.x's own failover may defer a deployment, which is then not supervised.
              if (deployment != null && failure == null) {
                onDeployed(id);
              } else if (deployment != null) {
                deployment.onRefused();
              }
            });
  }

  private List<Deployable> slots(List<Deployable> verticles, EventLoopShares loops) {
    Class<?> type = verticles.get(0).getClass();
    deployment = new SharedDeployment(this, loops, verticles);
    SpawnMesh.Builder mesh = new SpawnMesh.Builder(node.claimName(type, this), MeshKind.ACTORS);
    mesh.type = OfferKind.SUPERVISED.type();
    mesh.members = List.of(agent.proc());
    mesh.extent = Extent.of(OfferKind.DIMENSION, verticles.size());
    mesh.lease = Optional.of(Duration.ZERO);
    mesh.restart = Optional.of(Restart.onFailure().forever());
    mesh.updateOrder = Optional.of(UpdateOrder.START_FIRST);
    mesh.onEscape = Optional.of(EscapeAction.ISOLATE);
    spec = mesh.build();
    agent.startAhead(
        new OfferedVerticle(spec, new JsonObject(), ActorType.deployedIn(deployment, type)), epoch);
    return deployment.slots();
  }

  @Override
  public Future<Deployable> createVerticle() {
    return source
        .map(verticles -> verticles.create(1).map(one -> one.get(0)))
        .orElseGet(() -> Future.failedFuture("it is undeployed"));
  }

  // The controller

  private synchronized void onDeployed(String id) {
    deploymentId = Optional.of(id);
    if (node.needsControllers()) {
      control();
    } else {
      Contexts.dispatch(context, () -> after(START_DELAY, this::controlIfWatched));
    }
  }

  private void controlIfWatched() {
    if (node.isWatched()) {
      node.startControllers();
    }
  }

  @Override
  public Future<?> requireController() {
    node.startControllers();
    return controlled.future();
  }

  /** Starts the controller if the verticles run, and completes when no controller is starting. */
  synchronized Future<?> control() {
    if (attempt.isEmpty()) {
      deploymentId.ifPresent(this::beginAttempt);
    }
    return attempt.orElseGet(Future::succeededFuture);
  }

  private synchronized void beginAttempt(String id) {
    vertx.cancelTimer(timer);
    attempt =
        Optional.of(
            Preloader.load()
                .compose(loaded -> unlessClosing(node::deployAgent))
                .compose(deployed -> unlessClosing(() -> startController(id)))
                .recover(failure -> unlessClosing(() -> retry(id, failure))));
  }

  private synchronized void after(Duration delay, Runnable task) {
    if (!deployment.isClosing() && stopped.isEmpty()) {
      vertx.cancelTimer(timer);
      timer = vertx.setTimer(delay.toMillis(), due -> task.run());
    }
  }

  /** Runs {@code step} on the agents' event loop, which may be gone once Vert.x closes. */
  private Future<Object> unlessClosing(Supplier<Future<?>> step) {
    return deployment.isClosing() ? Future.succeededFuture() : Contexts.on(context, step);
  }

  private synchronized Future<?> startController(String id) {
    if (deployment.isClosing() || stopped.isPresent()) {
      return Future.succeededFuture();
    }
    OwnedController next = new OwnedController(vertx, spec, settings, this::onEvent, givenUp -> {});
    controller = Optional.of(next.startInEpoch(epoch).map(next));
    return controller
        .get()
        .onSuccess(
            started -> {
              controlled.complete();
              started.ended().onComplete(ended -> context.runOnContext(turn -> onEnded(id)));
            });
  }

  private synchronized Future<?> retry(String id, Throwable failure) {
    if (!deployment.isClosing() && stopped.isEmpty()) {
      LOG.warn(
          "{} runs, but is not restarted until its controller starts: {}",
          spec.mesh(),
          failure.getMessage());
      after(RETRY_DELAY, () -> beginAttempt(id));
    }
    return Future.failedFuture(failure);
  }

  /**
   * Stops the broken instances of ranks that a command has stopped, the only reason to give up. The
   * controller does not, because it counts them as terminated.
   */
  private void onEvent(MeshEvent event) {
    if (event.kind() == MeshEvent.Kind.GAVE_UP) {
      event.ranks().stream().forEach(deployment::vacate);
    }
  }

  /** Undeploys a mesh that a command has stopped. */
  private synchronized void onEnded(String id) {
    if (!deployment.isClosing() && stopped.isEmpty()) {
      vertx
          .undeploy(id)
          .onFailure(failure -> LOG.warn("{} was not undeployed", spec.mesh(), failure));
    }
  }

  // Stopping

  /** Stops the controller alone: Vert.x is about to undeploy the verticles. */
  Future<?> onVertxClose() {
    deployment.markClosing();
    return stopController();
  }

  @Override
  public synchronized Future<?> stop() {
    if (stopped.isEmpty()) {
      stopped =
          Optional.of(
              stopController()
                  .andThen(
                      done -> {
                        source = Optional.empty();
                        agent.forget(spec.mesh());
                        node.releaseName(spec.mesh());
                      }));
    }
    return stopped.get();
  }

  private synchronized Future<?> stopController() {
    vertx.cancelTimer(timer);
    Optional<Future<OwnedController>> running = controller;
    controller = Optional.empty();
    return running.isEmpty()
        ? Future.succeededFuture()
        : running.get().compose(OwnedController::stop).otherwiseEmpty();
  }
}
