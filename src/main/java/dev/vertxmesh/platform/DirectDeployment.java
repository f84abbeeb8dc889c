package dev.vertxmesh.platform;

import io.netty.channel.EventLoop;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.impl.VertxImpl;
import io.vertx.core.impl.deployment.DefaultDeployment;
import io.vertx.core.internal.ContextBuilder;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.deployment.Deployment;
import io.vertx.core.internal.deployment.DeploymentContext;
import io.vertx.core.internal.deployment.DeploymentManager;
import io.vertx.core.internal.logging.LoggerFactory;
import java.lang.reflect.Method;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Deploys one verticle directly on an observed context. Vert.x would first build a context of its
 * own, which then only costs time and memory beside an {@linkplain Deployments#observedCopy
 * observed copy}. It belongs to {@link Capability#INJECTED_CHILDREN}.
 */
public final class DirectDeployment implements Deployment {

  private static final Method DEPLOY = PrivateMembers.method(DeploymentManager.class, "deploy", 3);

  /** Vert.x 5.0 takes the parent itself. */
  private static final boolean TAKES_ID = DEPLOY.getParameterTypes()[0] == String.class;

  private final VertxInternal vertx;
  private final Deployable verticle;
  private final DeploymentOptions options;
  private final Owner owner;
  private final EventLoop loop;

  // Null until Vert.x has given this deployment its id.
  private volatile ContextInternal context;
  private volatile Promise<Object> started;

  /** Observes the context of the verticle. */
  public interface Owner extends CloseHooks.Observer, InjectedParent {

    /** Takes the context, before the verticle starts on it. */
    void onContext(Context context);

    /** Closes the context. */
    Future<Void> close();
  }

  private DirectDeployment(
      VertxInternal vertx,
      Deployable verticle,
      DeploymentOptions options,
      Owner owner,
      EventLoop loop) {
    this.loop = loop;
    this.vertx = vertx;
    this.verticle = verticle;
    this.options = options;
    this.owner = owner;
  }

  /** Whether a verticle needs no threads that Vert.x provides only to its own deployments. */
  public static boolean suits(DeploymentOptions options) {
    return options.getThreadingModel() == ThreadingModel.EVENT_LOOP
        && options.getWorkerPoolName() == null;
  }

  /** As {@link CloseHooks#deployUntilClosed}, on the given event loop. */
  public static Future<String> deploy(
      Vertx vertx, Deployable verticle, DeploymentOptions options, Owner owner, EventLoop loop) {
    return register(vertx, own -> new DirectDeployment(own, verticle, options, owner, loop));
  }

  /** Deploys on the contexts and threads that Vert.x provides, although it has begun to close. */
  static Future<String> deployAsVertxWould(
      Vertx vertx, Supplier<? extends Deployable> verticles, DeploymentOptions options) {
    ClassLoader loader =
        options.getClassLoader() == null
            ? Thread.currentThread().getContextClassLoader()
            : options.getClassLoader();
    return register(
        vertx,
        own ->
            DefaultDeployment.deployment(
                (VertxImpl) own,
                LoggerFactory.getLogger(VertxImpl.class),
                options,
                DirectDeployment::identifierOf,
                loader,
                verticles::get));
  }

  private interface Factory {
    Deployment create(VertxInternal vertx) throws Exception;
  }

  /** A closing Vert.x undeploys all that it knows once its close hooks have run. */
  private static Future<String> register(Vertx vertx, Factory factory) {
    ContextInternal caller = (ContextInternal) vertx.getOrCreateContext();
    if (caller.owner().closeFuture().future().isComplete()) {
      return Future.failedFuture("Vert.x closed");
    }
    Deployment deployment;
    try {
      deployment = factory.create(caller.owner());
    } catch (Exception refused) {
      return caller.failedFuture(refused);
    }
    Object parent = TAKES_ID ? caller.deploymentID() : caller.deployment();
    Future<?> deployed =
        (Future<?>)
            PrivateMembers.call(
                DEPLOY, caller.owner().deploymentManager(), parent, caller, deployment);
    return deployed.map(listed -> ((DeploymentContext) listed).id());
  }

  @Override
  public Future<?> deploy(DeploymentContext listed) {
    ContextBuilder builder =
        vertx.contextBuilder().withEventLoop(loop).withClassLoader(options.getClassLoader());
    Deployments.observe(vertx, listed, builder, owner, owner);
    context = builder.build();
    owner.onContext(context);
    started = context.promise();
    context.runOnContext(turn -> start());
    return started.future();
  }

  private void start() {
    try {
      verticle.deploy(context).onComplete(started);
    } catch (Throwable failure) {
      started.tryFail(failure);
    }
  }

  /** Stops the verticle, or fails its pending start, after which Vert.x cleans up. */
  @Override
  public Future<?> undeploy() {
    if (started == null) {
      return Future.succeededFuture();
    }
    if (!started.future().isComplete()) {
      started.tryFail(new VertxException("Verticle un-deployed", true));
    }
    if (started.future().failed()) {
      return CloseHooks.closed(context);
    }
    Context outside = outside();
    // The future of a stop may complete on any thread.
    return Contexts.call(outside, () -> verticle.undeploy(outside))
        .eventually(() -> Contexts.on(outside, owner::close));
  }

  @Override
  public Future<?> cleanup() {
    return context.closeFuture().isClosed()
        ? CloseHooks.closed(context)
        : Contexts.on(outside(), owner::close);
  }

  /**
   * A context for the close hooks, in the deployment of the verticle. Their timers and requests
   * must outlive it.
   */
  private Context outside() {
    return context.toBuilder().withCloseFuture(vertx.closeFuture()).build();
  }

  @Override
  public Set<Context> contexts() {
    return context == null ? Set.of() : Set.of(context);
  }

  @Override
  public Set<Deployable> instances() {
    return Set.of(verticle);
  }

  @Override
  public DeploymentOptions options() {
    return new DeploymentOptions(options);
  }

  @Override
  public String identifier() {
    return identifierOf(verticle);
  }

  private static String identifierOf(Deployable verticle) {
    return "java:" + verticle.getClass().getName();
  }
}
