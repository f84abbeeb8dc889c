package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.impl.VertxImpl;
import io.vertx.core.impl.deployment.DefaultDeployment;
import io.vertx.core.impl.deployment.DefaultDeploymentManager;
import io.vertx.core.impl.verticle.VerticleManager;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.deployment.DeploymentContext;
import io.vertx.core.internal.deployment.DeploymentManager;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Hooks into the deployments of a Vert.x instance, for which Vert.x has no SPI. */
public final class Deployments {

  private static final Field MANAGER = PrivateMembers.field(VertxImpl.class, "deploymentManager");
  private static final Field MANAGER_OF_FACTORIES =
      PrivateMembers.field(VerticleManager.class, "deploymentManager");
  private static final VarHandle FACTORIES =
      PrivateMembers.handle(VertxImpl.class, "verticleManager");
  private static final VarHandle VERTICLES =
      PrivateMembers.handle(DefaultDeployment.class, "deployables");
  private static final VarHandle OPTIONS =
      PrivateMembers.handle(DefaultDeployment.class, "options");

  /**
   * Sees a deployment after Vert.x has created and checked its verticles, and before they start.
   */
  public interface Listener {

    /** Returns the verticle to deploy in place of {@code verticle}. */
    Deployable onVerticle(Context parent, Deployable verticle);

    /** Receives the outcome of a deployment, which is one of its contexts. */
    void onDeployment(Context parent, Future<Context> deployed);
  }

  /** Options that carry the replacement of the verticles to the deployment manager. */
  private static final class Substituting extends DeploymentOptions {

    private final UnaryOperator<List<Deployable>> substitute;

    Substituting(DeploymentOptions options, UnaryOperator<List<Deployable>> substitute) {
      super(options);
      // Vert.x does not copy the class loader.
      setClassLoader(options.getClassLoader());
      this.substitute = substitute;
    }
  }

  private static final class Unlisted extends DeploymentOptions {}

  private Deployments() {}

  /**
   * Returns a copy of {@code options} with which a Vert.x that has a listener creates the verticles
   * as usual, but deploys their substitutes. Without any, the deployment fails.
   */
  public static DeploymentOptions substituting(
      DeploymentOptions options, UnaryOperator<List<Deployable>> substitute) {
    return new Substituting(options, substitute);
  }

  /**
   * Returns the verticle that {@code deploy} creates with the class loader of the current context,
   * instead of deploying it.
   */
  public static Future<Deployable> createVerticle(
      Function<DeploymentOptions, Future<String>> deploy) {
    Promise<Deployable> created = Promise.promise();
    ClassLoader loader = ContextInternal.current().classLoader();
    deploy
        .apply(
            substituting(
                new DeploymentOptions().setClassLoader(loader),
                verticles -> {
                  created.complete(verticles.get(0));
                  return List.of();
                }))
        .onFailure(created::tryFail);
    return created.future();
  }

  /**
   * Options with which a Vert.x that has a listener omits a deployment from {@link
   * Vertx#deploymentIDs}, where the application expects only its own.
   */
  public static DeploymentOptions unlisted() {
    return new Unlisted();
  }

  /** A new context in the same deployment, whose resources stay open until {@link #close}. */
  public static Context closeableCopy(Context context) {
    return ((ContextInternal) context)
        .toBuilder().withCloseFuture(new CloseFuture(DefaultDeploymentManager.log)).build();
  }

  /** Closes the resources and the task queues of {@code context}, as an undeployment does. */
  public static Future<Void> close(Context context) {
    return ((ContextInternal) context).close();
  }

  /** The first verticle of the deployment to which {@code context}, which may be null, belongs. */
  public static Optional<Deployable> verticleOf(Context context) {
    return context == null || context.deploymentID() == null
        ? Optional.empty()
        : Optional.ofNullable(((ContextInternal) context).deployment())
            .map(deployed -> deployed.deployment().instances().iterator().next());
  }

  /** Sets the listener of {@code vertx}, unless it has one. */
  public static synchronized void listen(Vertx vertx, Listener listener) {
    try {
      DeploymentManager manager = (DeploymentManager) MANAGER.get(vertx);
      if (!Proxy.isProxyClass(manager.getClass())) {
        Object observed =
            Proxy.newProxyInstance(
                DeploymentManager.class.getClassLoader(),
                new Class<?>[] {DeploymentManager.class},
                new ObservedManager(manager, listener));
        MANAGER.set(vertx, observed);
        MANAGER_OF_FACTORIES.set(FACTORIES.get(vertx), observed);
      }
    } catch (IllegalAccessException denied) {
      throw new IllegalStateException(
          "cannot supervise child verticles: start this JVM with"
              + " --enable-final-field-mutation=ALL-UNNAMED",
          denied);
    }
  }

  /** Sets what {@link Context#getInstanceCount} returns in the deployment of {@code context}. */
  public static void setInstanceCount(Context context, int instances) {
    Object deployment = ((ContextInternal) context).deployment().deployment();
    ((DeploymentOptions) OPTIONS.get(deployment)).setInstances(instances);
  }

  /**
   * Intercepts the calls of the deployment manager. It uses a proxy, because the first parameter of
   * {@code deploy} differs between versions.
   */
  private record ObservedManager(DeploymentManager manager, Listener listener)
      implements InvocationHandler {

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
      // Vert.x calls this for every request and timer, so it avoids reflection.
      if (method.getName().equals("deployment")) {
        return manager.deployment((String) arguments[0]);
      }
      if (method.getName().equals("deployments")) {
        return manager.deployments().stream().filter(ObservedManager::isListed).toList();
      }
      try {
        if (method.getName().equals("deploy")
            && arguments[1] instanceof Context parent
            && arguments[2] instanceof DefaultDeployment deployment) {
          List<Deployable> verticles = (List<Deployable>) VERTICLES.get(deployment);
          if (OPTIONS.get(deployment) instanceof Substituting options) {
            List<Deployable> created = List.copyOf(verticles);
            verticles.clear();
            verticles.addAll(options.substitute.apply(created));
          } else {
            verticles.replaceAll(verticle -> listener.onVerticle(parent, verticle));
          }
          if (verticles.isEmpty()) {
            return Future.failedFuture("there is no verticle to deploy");
          }
          Future<?> deployed = (Future<?>) method.invoke(manager, arguments);
          listener.onDeployment(parent, deployed.map(ObservedManager::anyContext));
          return deployed;
        }
        return method.invoke(manager, arguments);
      } catch (InvocationTargetException thrown) {
        throw thrown.getCause();
      }
    }

    private static boolean isListed(DeploymentContext deployed) {
      return !(deployed.deployment() instanceof DefaultDeployment deployment
          && OPTIONS.get(deployment) instanceof Unlisted);
    }

    private static Context anyContext(Object deployed) {
      return ((DeploymentContext) deployed).deployment().contexts().iterator().next();
    }
  }
}
