package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.platform.InjectedChildren;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.spi.VerticleFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The arguments of a call of {@code deployVerticle}. It creates their verticles as Vert.x would, so
 * that others can be deployed in their place.
 *
 * @param source a verticle, a supplier, a class or a name
 */
public record Verticles(Vertx vertx, Object source, DeploymentOptions options, ClassLoader loader) {

  public Verticles(Vertx vertx, Object source, DeploymentOptions options) {
    this(vertx, Objects.requireNonNull(source), options, loaderOf(options));
  }

  private static ClassLoader loaderOf(DeploymentOptions options) {
    ClassLoader own = Thread.currentThread().getContextClassLoader();
    return Objects.requireNonNullElse(
        options.getClassLoader(), Objects.requireNonNullElse(own, Vertx.class.getClassLoader()));
  }

  /** Deploys what {@code substitute} returns for the verticles, as a child of the caller. */
  public Future<String> deploy(UnaryOperator<List<Deployable>> substitute) {
    if (options.getInstances() < 1) {
      throw new IllegalArgumentException("Can't specify < 1 instances to deploy");
    }
    Future<List<Deployable>> created = create(options.getInstances());
    Context caller = vertx.getOrCreateContext();
    Function<List<Deployable>, Future<String>> deploy =
        verticles ->
            deploy(new Substitutes(verticles, substitute))
                .onSuccess(id -> Deployments.onStarted(caller, id));
    if (created.isComplete()) {
      // Vert.x's own future calls even a late callback on the caller's context; compose would not.
      return created.succeeded() ? deploy.apply(created.result()) : created.mapEmpty();
    }
    return Contexts.<List<Deployable>>future(caller, created::onComplete).compose(deploy);
  }

  private Future<String> deploy(Substitutes substitutes) {

    if (!(source instanceof String name && options.isHa() && vertx.isClustered())) {
      return CloseHooks.deployUntilClosed(vertx, substitutes, options);
    }
    // Vert.x's own failover stores the name, so that must lead to the substitutes for a moment.
    VerticleFactory once = new SubstitutingFactory(prefixOf(name), substitutes);
    vertx.registerVerticleFactory(once);
    try {
      return vertx.deployVerticle(name, options);
    } finally {
      vertx.unregisterVerticleFactory(once);
    }
  }

  /** Creates verticles, which must be distinct. */
  public Future<List<Deployable>> create(int count) {
    return creator()
        .compose(
            creator -> {
              try {
                return Future.succeededFuture(create(creator, count));
              } catch (Exception failure) {
                return Future.failedFuture(failure);
              }
            });
  }

  private static List<Deployable> create(Callable<?> creator, int count) throws Exception {
    List<Deployable> verticles = new ArrayList<>();
    Set<Object> distinct = Collections.newSetFromMap(new IdentityHashMap<>());
    while (verticles.size() < count) {
      Deployable verticle = (Deployable) creator.call();
      if (verticle == null) {
        throw new VertxException("Supplied deployable is null", true);
      } else if (!distinct.add(verticle)) {
        throw new VertxException("Same deployable supplied more than once", true);
      }
      verticles.add(verticle);
    }
    return verticles;
  }

  private Future<? extends Callable<?>> creator() {
    if (source instanceof String name) {
      return fromFactories(name);
    }
    Callable<?> creator =
        () -> {
          if (source instanceof Class<?> type) {
            return type.getDeclaredConstructor().newInstance();
          }
          return source instanceof Supplier<?> supplier ? supplier.get() : source;
        };
    return Future.succeededFuture(creator);
  }

  private Future<? extends Callable<?>> fromFactories(String name) {
    List<VerticleFactory> factories = factories(vertx, prefixOf(name));
    if (!factories.isEmpty()) {
      return ask(factories, name, loader);
    }
    if (Capability.INJECTED_CHILDREN.isAvailable()) {
      return ask(List.of(InjectedChildren.defaultFactory()), name, loader);
    }
    try {
      Class<?> type = loader.loadClass(VerticleFactory.removePrefix(name));
      return new Verticles(vertx, type, options, loader).creator();
    } catch (ClassNotFoundException missing) {
      return Future.failedFuture(missing);
    }
  }

  /** Vert.x chooses the factories by the text before a colon, or else after the last dot. */
  private static String prefixOf(String name) {
    return name.contains(":")
        ? name.substring(0, name.indexOf(':'))
        : name.substring(name.lastIndexOf('.') + 1);
  }

  static List<VerticleFactory> factories(Vertx vertx, String prefix) {
    return vertx.verticleFactories().stream()
        .filter(factory -> factory.prefix().equals(prefix))
        .sorted(Comparator.comparingInt(VerticleFactory::order))
        .toList();
  }

  /** Asks the factories in turn, until one succeeds. */
  static Future<Callable<? extends Deployable>> ask(
      List<VerticleFactory> factories, String name, ClassLoader loader) {
    Future<Callable<? extends Deployable>> found = Future.failedFuture("no factory was asked");
    for (VerticleFactory factory : factories) {
      found =
          found.recover(
              previous -> Future.future(promise -> factory.createVerticle2(name, loader, promise)));
    }
    return found;
  }

  /** Creates the substitutes only when Vert.x asks for them, which a closed one does not. */
  private static final class Substitutes implements Supplier<Deployable> {

    private final List<Deployable> verticles;
    private final UnaryOperator<List<Deployable>> substitute;
    private Iterator<Deployable> rest;

    Substitutes(List<Deployable> verticles, UnaryOperator<List<Deployable>> substitute) {
      this.verticles = verticles;
      this.substitute = substitute;
    }

    @Override
    public Deployable get() {
      rest = rest == null ? substitute.apply(verticles).iterator() : rest;
      return rest.next();
    }
  }

  private record SubstitutingFactory(String prefix, Substitutes substitutes)
      implements VerticleFactory {

    @Override
    public int order() {
      return Short.MIN_VALUE;
    }

    @Override
    public void createVerticle2(
        String name, ClassLoader loader, Promise<Callable<? extends Deployable>> promise) {
      promise.complete(substitutes::get);
    }
  }
}
