package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Deployments;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * One actor in a {@link SharedDeployment}. It has a context of its own, so that it can stop with
 * its resources and children while the deployment stays. Thread-safe.
 */
final class DeployedInstance {

  private final Deployable actor;
  private final Gate gate;
  private final Promise<Void> startOutcome = Promise.promise();
  private final Promise<Void> closed = Promise.promise();
  private final AtomicBoolean stopping = new AtomicBoolean();

  /** A context of each deployment that this instance has made. */
  private final Set<Context> children = ConcurrentHashMap.newKeySet();

  private volatile Context context;
  private volatile Deployable verticle;

  /** A child with a mesh of its own, whose requests the drain of its parent does not cover. */
  interface Drainable {
    Future<?> drain();
  }

  DeployedInstance(Deployable actor, Gate gate) {
    this.actor = actor;
    this.gate = gate;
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

  Deployable actor() {
    return actor;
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
    context = Deployments.closeableCopy(slot);
    context.put(DeployedInstance.class, this);
    Contexts.on(context, creator)
        .compose(
            created -> {
              verticle = created;
              return call(() -> actor.deploy(context));
            })
        .onComplete(startOutcome::tryComplete, startOutcome::tryFail);
  }

  boolean failStart(Throwable failure) {
    return startOutcome.tryFail(failure);
  }

  /** Notes a deployment of this instance. Vert.x knows it only as a child of all instances. */
  void addChild(Context child) {
    children.add(child);
    CloseHooks.onClose(child, () -> children.remove(child));
    if (stopping.get()) {
      undeploy(child);
    }
  }

  /** Undeploys the instance once, and returns the outcome of its stop(). */
  Future<Void> stop() {
    if (!stopping.getAndSet(true)) {
      startOutcome.tryFail("it was undeployed while it was starting");
      Future.join(children.stream().map(DeployedInstance::undeploy).toList())
          .transform(undeployed -> stopVerticle())
          .eventually(() -> Deployments.close(context))

          // The context may outlive the verticle, and refers to this object.
          .andThen(done -> verticle = null)
          .onComplete(closed);
    }
    return closed.future();
  }

  /** As in Vert.x, only a verticle that has started gets a call of stop(). */
  private Future<Void> stopVerticle() {
    Future<Void> stopped =
        startOutcome.future().succeeded()
            ? call(() -> actor.undeploy(context))
            : Future.succeededFuture();
    return stopped.andThen(
        done -> {
          gate.close();
          gate.stopWaiting();
        });
  }

  private static Future<?> undeploy(Context child) {
    Future<?> drained =
        Deployments.verticleOf(child).orElse(null) instanceof Drainable mesh
            ? mesh.drain()
            : Future.succeededFuture();
    Vertx vertx = child.owner();
    return drained.transform(
        done -> Contexts.on(Contexts.eventBus(vertx), () -> vertx.undeploy(child.deploymentID())));
  }

  private Future<Void> call(Callable<Future<?>> method) {
    return Contexts.on(
        context,
        () -> {
          try {
            return method.call().<Void>mapEmpty();
          } catch (Exception failure) {
            return Future.<Void>failedFuture(failure);
          }
        });
  }
}
