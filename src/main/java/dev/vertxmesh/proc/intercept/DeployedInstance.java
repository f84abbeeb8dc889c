package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.platform.InjectedChildren;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * One actor in a {@link SharedDeployment}. It has a context of its own, so that it can stop with
 * its resources and children while the deployment stays. Thread-safe.
 */
final class DeployedInstance {

  private final Deployable actor;
  private final Caller caller;
  private final Promise<Void> startOutcome = Promise.promise();
  private final Promise<Void> closed = Promise.promise();
  private final AtomicBoolean stopping = new AtomicBoolean();

  /** The ids of the deployments that this instance has made. */
  private final Set<String> children = ConcurrentHashMap.newKeySet();

  private volatile OwnedContext own;
  private volatile Deployable verticle;

  /** A child with a mesh of its own, whose requests the drain of its parent does not cover. */
  interface Drainable {
    Future<?> drain();
  }

  <A extends Deployable & Caller> DeployedInstance(A actor) {
    this.actor = actor;
    this.caller = actor;
  }

  /** The instance that runs on {@code context}, which may be null. */
  static Optional<DeployedInstance> of(Context context) {
    return context == null || context.deploymentID() == null
        ? Optional.empty()
        : Optional.ofNullable(context.get(DeployedInstance.class));
  }

  /** The verticle for the actor that is starting on the current context. */
  static Deployable currentVerticle() {
    return of(Vertx.currentContext()).orElseThrow().verticle;
  }

  boolean runs(Deployable other) {
    return verticle == other;
  }

  /** The outcome of the start. It fails only once the instance has released its resources. */
  Future<Void> started() {
    return startOutcome
        .future()
        .recover(failure -> stop().transform(released -> Future.failedFuture(failure)));
  }

  Future<Void> closed() {
    return closed.future();
  }

  /** Creates and starts the verticle, on a new context like that of its {@code slot}. */
  void start(Context slot, Supplier<Future<Deployable>> creator) {
    own = OwnedContext.inSlot(slot, caller);
    Context context = own.context();
    context.put(DeployedInstance.class, this);
    Contexts.on(context, creator)
        .compose(
            created -> {
              verticle = created;
              return Contexts.call(context, () -> actor.deploy(context));
            })
        .onComplete(startOutcome::tryComplete, startOutcome::tryFail);
  }

  boolean failStart(Throwable failure) {
    return startOutcome.tryFail(failure);
  }

  /** Notes a deployment of this instance. Vert.x knows it only as a child of all instances. */
  void addChild(String id) {
    children.add(id);
    Deployments.onUndeployed(own.context().owner(), id, () -> children.remove(id));
    if (stopping.get()) {
      undeploy(id);
    }
  }

  /** Stops the instance without a successor, so that its pending work continues as on Vert.x. */
  Future<Void> undeploy() {
    if (!stopping.get()) {
      caller.gate().waits().leaveAlone();
    }
    return stop(false);
  }

  /** Undeploys the instance once, and returns the outcome of its stop(). */
  Future<Void> stop() {
    return stop(true);
  }

  private Future<Void> stop(boolean deploymentStays) {
    if (!stopping.getAndSet(true)) {
      startOutcome.tryFail("it was undeployed while it was starting");
      if (own == null) {
        closed.complete();
        return closed.future();
      }
      caller.gate().lifecycle().closeInbox();
      // Vert.x refuses a late child only if the whole deployment is gone.
      if (deploymentStays && Capability.INJECTED_CHILDREN.isAvailable()) {
        InjectedChildren.failStarts(own.context());
      }
      Future.join(children.stream().map(this::undeploy).toList())
          .transform(undeployed -> stopAndClose())
          // The context may outlive the verticle, and refers to this object.
          .andThen(done -> verticle = null)
          .onComplete(closed);
    }
    return closed.future();
  }

  /** As in Vert.x, only a verticle that has started gets a call of stop(). */
  private Future<Void> stopAndClose() {
    if (!startOutcome.future().succeeded()) {
      return closeAfter(Future.succeededFuture());
    }
    Context context = own.context();
    // If the close were chained here, this thread would run the hooks of a stop that is faster.
    return Contexts.on(
        context, () -> closeAfter(Contexts.outcomeOf(() -> actor.undeploy(context))));
  }

  private Future<Void> closeAfter(Future<Void> stopped) {
    return stopped
        .andThen(
            done -> {
              caller.gate().close();
              caller.gate().stopWaiting();
            })
        .eventually(own::close);
  }

  private Future<?> undeploy(String child) {
    Vertx vertx = own.context().owner();
    Future<?> drained =
        Deployments.verticleOf(vertx, child).orElse(null) instanceof Drainable mesh
            ? mesh.drain()
            : Future.succeededFuture();
    return drained.transform(
        done -> Contexts.on(Contexts.eventBus(vertx), () -> vertx.undeploy(child)));
  }
}
