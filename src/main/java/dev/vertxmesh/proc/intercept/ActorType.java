package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.runtime.QuorumFence.Tenure;
import dev.vertxmesh.runtime.keys.KeyedVerticles;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.spi.VerticleFactory;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;

/**
 * The verticle type of an actor: a class, a verticle of a {@link VerticleFactory}, or an
 * application's supplier.
 *
 * @param service present if the actor runs the service of its proc
 * @param tenure present if the actor may work only while its JVM has quorum
 * @param options the worker pool of its deployment
 * @param deployment present if the actors have no Vert.x deployments of their own
 * @param keys present if each actor has a key, from which it is created instead
 */
public record ActorType(
    String name,
    ClassLoader loader,
    Callable<? extends Deployable> creator,
    Optional<ServiceDefinition> service,
    Optional<Tenure> tenure,
    DeploymentOptions options,
    Optional<SharedDeployment> deployment,
    Optional<KeyedVerticles.Bound> keys) {

  public ActorType(String name, ClassLoader loader, Callable<? extends Deployable> creator) {
    this(
        name,
        loader,
        creator,
        Optional.empty(),
        Optional.empty(),
        new DeploymentOptions(),
        Optional.empty(),
        Optional.empty());
  }

  /** The type of the verticles that {@code deployment} creates. */
  public static ActorType deployedIn(SharedDeployment deployment, Class<?> type) {
    return new ActorType(
        type.getName(),
        type.getClassLoader(),
        DeployedInstance::currentVerticle,
        Optional.empty(),
        Optional.empty(),
        new DeploymentOptions(),
        Optional.of(deployment),
        Optional.empty());
  }

  /** Asks the factories for the prefix of {@code name} in their order; empty if there is none. */
  public static Optional<Future<ActorType>> fromFactory(
      Vertx vertx, String name, ClassLoader loader) {
    List<VerticleFactory> factories =
        name.contains(":")
            ? Verticles.factories(vertx, name.substring(0, name.indexOf(':')))
            : List.of();
    if (factories.isEmpty()) {
      return Optional.empty();
    }
    Promise<ActorType> onCaller = Contexts.promise(vertx);
    Verticles.ask(factories, name, loader)
        .map(creator -> new ActorType(name, loader, creator))
        .onComplete(onCaller);
    return Optional.of(onCaller.future());
  }

  /**
   * Loads and initializes the class of that name. Runs its static initializer, which may block.
   *
   * @throws IllegalArgumentException naming the class and what is wrong with it
   */
  public static ActorType load(String name, ClassLoader loader) {
    String className = name.replaceFirst("^java:", "");
    if (className.contains(":")) {
      throw new IllegalArgumentException(
          "no VerticleFactory on the class path of this proc has the prefix of %s; list one in META-INF/services/%s"
              .formatted(name, VerticleFactory.class.getName()));
    }
    try {
      Class<?> type = Class.forName(className, true, loader);
      if (!Deployable.class.isAssignableFrom(type)) {
        throw invalid(name, "is neither an io.vertx.core.Deployable nor an io.vertx.core.Verticle");
      }
      if (Modifier.isAbstract(type.getModifiers())) {
        throw invalid(name, "is abstract");
      }
      Constructor<? extends Deployable> constructor =
          type.asSubclass(Deployable.class).getConstructor();
      if (!Modifier.isPublic(type.getModifiers())) {
        throw invalid(name, "is not public");
      }
      return new ActorType(type.getName(), type.getClassLoader(), constructor::newInstance);
    } catch (ClassNotFoundException missing) {
      throw invalid(
          name,
          "is not on the class path of this proc: a proc has the class path of the host that"
              + " started it, and the entries mesh.host.classpath.* that its spawn names");
    } catch (NoSuchMethodException missing) {
      throw invalid(name, "has no public constructor without parameters");
    } catch (LinkageError error) {
      Throwable cause = error.getCause() == null ? error : error.getCause();
      throw new IllegalArgumentException("class " + name + " fails to load: " + cause, error);
    }
  }

  private static IllegalArgumentException invalid(String name, String reason) {
    return new IllegalArgumentException("class " + name + " " + reason);
  }

  public ActorType asService(ServiceDefinition definition) {
    return new ActorType(
        name, loader, creator, Optional.of(definition), tenure, options, deployment, keys);
  }

  public ActorType inTenure(Optional<Tenure> current) {
    return new ActorType(name, loader, creator, service, current, options, deployment, keys);
  }

  public ActorType with(DeploymentOptions pool) {
    return new ActorType(name, loader, creator, service, tenure, pool, deployment, keys);
  }

  public ActorType withKeys(KeyedVerticles.Bound bound) {
    return new ActorType(
        name, loader, creator, service, tenure, options, deployment, Optional.of(bound));
  }

  /** Creates a verticle, and rethrows any exception from its constructor. */
  public Deployable create() throws Exception {
    try {
      return creator.call();
    } catch (InvocationTargetException thrown) {
      if (thrown.getCause() instanceof Error error) {
        throw error;
      }
      throw thrown.getCause() instanceof Exception failure ? failure : thrown;
    }
  }
}
