package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Deployments;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A verticle that an actor has deployed, directly or not. Its exceptions go to its parent. */
final class ChildVerticle implements Deployable, Caller.Descendant {

  private static final Logger LOG = LoggerFactory.getLogger(ChildVerticle.class);

  private final Handler<Throwable> reportToParent;
  private final Caller actor;
  private final Deployable verticle;
  private Context context;

  private ChildVerticle(Context parent, Caller actor, Deployable verticle) {
    // A context may outlive its verticle, so its handler must not refer to this object.
    this.reportToParent = failure -> SupervisedVertx.report(parent, failure);
    this.actor = actor;
    this.verticle = verticle;
  }

  /** Supervises whatever is deployed from the context of an actor, and nothing else. */
  static void superviseAll(Vertx vertx) {
    Deployments.listen(
        vertx,
        new Deployments.Listener() {
          @Override
          public Deployable onVerticle(Context parent, Deployable verticle) {
            return Caller.of(parent)
                .<Deployable>map(actor -> new ChildVerticle(parent, actor, verticle))
                .orElse(verticle);
          }

          @Override
          public void onDeployment(Context parent, Future<Context> deployed) {
            DeployedInstance.of(parent)
                .ifPresent(instance -> deployed.onSuccess(instance::addChild));
            Caller.of(parent)
                .filter(Caller::startsFirst)
                .ifPresent(actor -> actor.endpoints().awaitAtStart(deployed));
          }
        });
  }

  @Override
  public Optional<Caller> actor() {
    return Optional.of(actor);
  }

  @Override
  public Future<?> deploy(Context deploymentContext) throws Exception {
    context =
        actor.staysAvailable() ? deploymentContext : Contexts.avoidEventBus(deploymentContext);
    actor.gate().onChildStart(context);
    context.exceptionHandler(reportToParent);
    return SupervisedVertx.call(deploymentContext, context, this::start);
  }

  /**
   * Starts the child. The timers of a terminated actor do not fire, so a start that is pending then
   * might never complete, and would keep its ports and consumers.
   */
  private Future<?> start() throws Exception {
    Future<?> started = actor.startChild(verticle, context);
    if (!actor.staysAvailable()) {
      return started;
    }
    return actor
        .gate()
        .awaitStart(started)
        .onFailure(abandoned -> started.onSuccess(late -> context.runOnContext(turn -> stop())));
  }

  @Override
  public Future<?> undeploy(Context deploymentContext) throws Exception {
    return SupervisedVertx.call(deploymentContext, context, this::stop);
  }

  /**
   * Stops the child. A failure is only logged if the actor has terminated, because Vert.x does not
   * undeploy a parent whose child fails to stop.
   */
  private Future<?> stop() {
    Future<?> stopped;
    try {
      stopped = actor.gate().awaitStop(verticle.undeploy(context));
    } catch (Exception failure) {
      stopped = Future.failedFuture(failure);
    }
    return stopped.recover(
        failure -> {
          if (actor.gate().lifecycle().admitsWork()) {
            return Future.failedFuture(failure);
          }
          LOG.warn("{} did not stop: {}", verticle.getClass().getName(), failure.toString());
          return Future.succeededFuture();
        });
  }
}
