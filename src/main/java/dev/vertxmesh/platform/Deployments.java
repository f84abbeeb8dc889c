package dev.vertxmesh.platform;

import io.netty.channel.EventLoop;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextBuilder;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.deployment.DeploymentContext;
import io.vertx.core.shareddata.Shareable;
import java.util.Optional;

/** Builds further contexts within the deployments of Vert.x. */
public final class Deployments {

  /** A deployment that never finishes its start, so that Vert.x does not list it. */
  private record Unlisted(Future<Context> context) implements Shareable {}

  private Deployments() {}

  /**
   * A new context in the deployment of {@code given}, whose resources stay open until {@link
   * #close}.
   *
   * @param parent receives the children that an injected Vertx deploys on it
   * @param onWorker wraps what a worker or a virtual thread runs for it
   */
  public static Context observedCopy(
      Context given,
      EventLoop loop,
      CloseHooks.Observer observer,
      InjectedParent parent,
      WorkerThreads.Wrapper onWorker) {
    ContextInternal original = (ContextInternal) given;
    ContextBuilder builder = original.toBuilder().withEventLoop(loop);
    observe(original.owner(), original.deployment(), builder, observer, parent);
    return WorkerThreads.build(builder, given, onWorker);
  }

  /** Has the close hooks and the children of the context of {@code builder} observed. */
  static void observe(
      VertxInternal vertx,
      DeploymentContext deployment,
      ContextBuilder builder,
      CloseHooks.Observer observer,
      InjectedParent parent) {
    CloseFuture hooks = new CloseHooks.Observed(vertx, observer);
    builder.withCloseFuture(hooks);
    Runnable stopObserving =
        deployment != null && Capability.INJECTED_CHILDREN.isAvailable()
            ? InjectedChildren.observe(vertx, deployment, builder, parent)
            : () -> {};
    // A second callback would cost each actor a list.
    hooks
        .future()
        .onComplete(
            (closed, failure) -> {
              stopObserving.run();
              observer.onClosed();
            });
  }

  /**
   * Returns {@code started} as Vert.x must get it from a verticle that it has {@code given}. Vert.x
   * fails a pending start when it closes, and would throw if that start ended afterwards.
   */
  public static Future<?> forVertx(Context given, Future<?> started) {
    Promise<Object> outcome = Contexts.promiseOn(given);
    started.onComplete(outcome::succeed, outcome::fail);
    return LenientFutures.of(outcome.future(), () -> onStarted(given, given.deploymentID()));
  }

  /**
   * Keeps observing a deployment that has started. Call it before anything else when the deployment
   * completes, because an injected child that begins until then is not supervised.
   */
  public static void onStarted(Context any, String id) {
    if (Capability.INJECTED_CHILDREN.isAvailable()) {
      InjectedChildren.afterStart(any.owner(), id);
    }
  }

  /** Makes Vert.x forget the children of actors whose starts have failed. */
  public static void forgetFailedChildren(Context any) {
    if (Capability.INJECTED_CHILDREN.isAvailable()) {
      InjectedChildren.forgetFailed(any.owner());
    }
  }

  /** Closes the resources and the task queues of {@code context}, as an undeployment does. */
  public static Future<Void> close(Context context) {
    return ((ContextInternal) context).close();
  }

  /** Closes the resources of {@code context}, which still runs tasks afterwards. */
  public static Future<Void> closeResources(Context context) {
    return ((ContextInternal) context).closeFuture().close();
  }

  /** The first verticle of a deployment, unless that is undeployed. */
  public static Optional<Deployable> verticleOf(Vertx vertx, String id) {
    return find(vertx, id).map(found -> found.deployment().instances().iterator().next());
  }

  public static boolean isDeployed(Vertx vertx, String id) {
    return find(vertx, id).isPresent();
  }

  /** Runs {@code task} when a deployment is undeployed, or at once if it already is. */
  public static void onUndeployed(Vertx vertx, String id, Runnable task) {
    find(vertx, id)
        .map(found -> found.deployment().contexts().iterator().next())
        .ifPresentOrElse(context -> CloseHooks.onClose(context, task), task);
  }

  private static Optional<DeploymentContext> find(Vertx vertx, String id) {
    return Optional.ofNullable(((VertxInternal) vertx).deploymentManager().deployment(id));
  }

  /**
   * Starts a verticle of this library that stays out of {@link Vertx#deploymentIDs}, where the
   * application expects only its own. It stops with Vert.x, or by {@link #undeploy}.
   *
   * @return its context
   */
  public static Future<Context> deployUnlisted(Vertx vertx, Deployable verticle) {
    Future<Context> shared =
        vertx
            .sharedData()
            .<String, Unlisted>getLocalMap(Unlisted.class.getName())
            .computeIfAbsent("", absent -> new Unlisted(beginUnlisted(vertx)))
            .context();
    return Contexts.<Context>future(vertx.getOrCreateContext(), shared::onComplete)
        .compose(anchor -> new UnlistedVerticle(anchor, verticle).start());
  }

  private static Future<Context> beginUnlisted(Vertx vertx) {
    Promise<Context> begun = Promise.promise();
    Deployable anchor =
        context -> {
          begun.complete(context);
          return Promise.promise().future();
        };
    Contexts.on(Contexts.eventBus(vertx), () -> vertx.deployVerticle(anchor))
        .onFailure(begun::tryFail);
    return begun.future();
  }

  /** Undeploys the verticle to which Vert.x or {@link #deployUnlisted} has given {@code own}. */
  public static Future<?> undeploy(Context own) {
    return ((ContextInternal) own).closeFuture() instanceof UnlistedVerticle unlisted
        ? unlisted.stop()
        : own.owner().undeploy(own.deploymentID());
  }

  /** The close hooks of an unlisted verticle, which run after its stop. */
  private static final class UnlistedVerticle extends CloseFuture {

    private final Context anchor;
    private final Deployable verticle;
    private final Context own;
    private final Closeable withVertx = closed -> stop().onComplete(closed);
    private Future<Void> stopped;

    UnlistedVerticle(Context anchor, Deployable verticle) {
      this.anchor = anchor;
      this.verticle = verticle;
      this.own =
          ((ContextInternal) anchor)
              .toBuilder()
                  .withThreadingModel(ThreadingModel.EVENT_LOOP)
                  .withEventLoop(Contexts.eventLoopOf(Contexts.eventBus(anchor.owner())))
                  .withCloseFuture(this)
                  .build();
    }

    Future<Context> start() {
      return Contexts.call(own, () -> verticle.deploy(own))
          .compose(
              started ->
                  CloseHooks.add(anchor, withVertx) ? Future.<Void>succeededFuture() : stop(),
              failure -> close().transform(closed -> Future.failedFuture(failure)))
          .map(own);
    }

    synchronized Future<Void> stop() {
      if (stopped == null) {
        stopped =
            Contexts.on(
                    own,
                    () -> Contexts.outcomeOf(() -> verticle.undeploy(own)).eventually(this::close))
                .andThen(done -> CloseHooks.remove(anchor, withVertx));
      }
      return stopped;
    }
  }
}
