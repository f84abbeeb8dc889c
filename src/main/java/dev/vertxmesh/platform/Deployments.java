package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.impl.VertxImpl;
import io.vertx.core.impl.deployment.DefaultDeployment;
import io.vertx.core.impl.verticle.VerticleManager;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.deployment.DeploymentManager;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;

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

    void onDeployment(Context parent, Future<?> deployed);
  }

  private Deployments() {}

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
      try {
        if (method.getName().equals("deploy")
            && arguments[1] instanceof Context parent
            && arguments[2] instanceof DefaultDeployment deployment) {
          List<Deployable> verticles = (List<Deployable>) VERTICLES.get(deployment);
          verticles.replaceAll(verticle -> listener.onVerticle(parent, verticle));
          Future<?> deployed = (Future<?>) method.invoke(manager, arguments);
          listener.onDeployment(parent, deployed);
          return deployed;
        }
        return method.invoke(manager, arguments);
      } catch (InvocationTargetException thrown) {
        throw thrown.getCause();
      }
    }
  }
}
