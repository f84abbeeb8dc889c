package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Deployments;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A verticle that an actor has deployed, directly or not. Its exceptions go to its parent. */
public final class ChildVerticle implements Deployable {

  private static final Logger LOG = LoggerFactory.getLogger(ChildVerticle.class);

  private final Context parent;
  private final Caller actor;
  private final Deployable verticle;
  private OwnedContext own;

  private ChildVerticle(Context parent, Caller actor, Deployable verticle) {
    this.parent = Contexts.unwrap(parent);
    this.actor = actor;
    this.verticle = verticle;
  }

  /** Deploys verticles, which belong to the calling actor if there is one. */
  public static Future<String> deployAll(Verticles verticles) {
    Context parent = Vertx.currentContext();
    Caller actor = Caller.of(parent).orElse(null);
    return track(
        verticles.deploy(
            created ->
                actor == null
                    ? created
                    : created.stream()
                        .<Deployable>map(verticle -> new ChildVerticle(parent, actor, verticle))
                        .toList()));
  }

  /** Makes the calling actor wait for a deployment at its start, and undeploy it at its stop. */
  public static Future<String> track(Future<String> deployed) {
    DeployedInstance.of(Vertx.currentContext())
        .ifPresent(instance -> deployed.onSuccess(instance::addChild));
    Caller.current()
        .filter(Caller::startsFirst)
        .ifPresent(actor -> actor.endpoints().awaitAtStart(deployed));
    return deployed;
  }

  /** Ties the context of a child to the gate of its actor, and to the handler of its parent. */
  static void attach(OwnedContext child, Context parent) {
    child.actor().gate().onChildStart(child);
    if (child.context().exceptionHandler() == null) {
      child
          .context()
          .exceptionHandler(
              failure -> {
                if (!(child.isClosing() && Waits.isInterruption(failure))) {
                  Contexts.reportException(parent, failure);
                }
              });
    }
  }

  @Override
  public Future<?> deploy(Context given) {
    own = OwnedContext.inPlaceOf(given, actor, true);
    attach(own, parent);
    return Deployments.forVertx(given, own.call(given, this::start));
  }

  /**
   * Starts the child. The timers of a terminated actor do not fire, so a start that is pending then
   * might never complete, and would keep its ports and consumers.
   */
  private Future<?> start() throws Exception {
    own.prepareThread();
    actor.onChildStart(own);
    Future<?> started = actor.start(verticle, own.context());
    started.onSuccess(result -> own.onStarted());
    if (!actor.staysAvailable()) {
      return started;
    }
    return actor
        .gate()
        .awaitStart(started)
        .onFailure(
            abandoned -> started.onSuccess(late -> own.context().runOnContext(turn -> stop())));
  }

  @Override
  public Future<?> undeploy(Context given) {
    return own.call(given, this::stop);
  }

  private Future<?> stop() {
    Future<?> stopped;
    try {
      stopped = verticle.undeploy(own.context());
    } catch (Exception failure) {
      stopped = Future.failedFuture(failure);
    }
    return awaitStop(actor, stopped, verticle.getClass().getName());
  }

  /**
   * Waits for the stop of a child. A failure is only logged if the actor has terminated, because
   * Vert.x does not undeploy a parent whose child fails to stop.
   */
  static Future<?> awaitStop(Caller actor, Future<?> stopped, String name) {
    return actor
        .gate()
        .awaitStop(stopped)
        .recover(
            failure -> {
              if (actor.gate().lifecycle().admitsWork()) {
                return Future.failedFuture(failure);
              }
              LOG.warn("{} did not stop: {}", name, failure.toString());
              return Future.succeededFuture();
            });
  }
}
