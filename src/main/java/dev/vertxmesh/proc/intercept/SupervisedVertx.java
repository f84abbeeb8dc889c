package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.proc.intercept.Proxies.Interceptor;
import dev.vertxmesh.runtime.Contexts;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.http.HttpServerBuilder;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.net.ServerSSLOptions;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * The Vertx that all actors of a proc are given. Vert.x 5.2 swallows exceptions that the handler of
 * an event-bus consumer throws, and tells an actor nothing of exceptions in verticles that it
 * deployed; this one reports both to the actor's context, so that the actor fails. The sender of a
 * request gets the exception as its answer, where Vert.x would let it wait. It also records each
 * actor's {@link Endpoints}.
 */
public final class SupervisedVertx {

  private final Vertx vertx;
  private final Vertx supervised;
  private final Listeners listeners = new Listeners();

  public SupervisedVertx(Vertx vertx) {
    EventBus eventBus = SupervisedEventBus.of(vertx.eventBus());
    this.vertx = vertx;
    this.supervised =
        (Vertx)
            Proxies.of(
                vertx,
                (method, arguments) ->
                    switch (method.getName()) {
                      case "eventBus" -> eventBus;
                      case "deployVerticle" -> deployVerticle(method, arguments);
                      case "createHttpServer", "createNetServer", "httpServerBuilder" ->
                          supervise(method.invoke(vertx, arguments), enablesTls(arguments));
                      case "close" -> refuseClose();
                      default -> method.invoke(vertx, arguments);
                    });
  }

  /**
   * Calls {@code task} on {@code context}, which may be on another event loop than {@code own}, for
   * a verticle that Vert.x calls on {@code own}.
   */
  public static Future<?> call(Context own, Context context, Callable<Future<?>> task)
      throws Exception {
    if (context == own) {
      return task.call();
    }
    Promise<Object> done = ((ContextInternal) own).promise();
    context.runOnContext(
        turn -> {
          try {
            task.call().<Object>map(result -> result).onComplete(done);
          } catch (Throwable failure) {
            done.fail(failure);
          }
        });
    return done.future();
  }

  /** Starts {@code verticle} on {@code context}, as {@link Deployable#deploy} does. */
  public Future<?> start(Deployable verticle, Context context) throws Exception {
    if (verticle instanceof VerticleBase base) {
      base.init(supervised, context);
      return base.start();
    }
    if (verticle instanceof AbstractVerticle traditional) {
      Promise<Void> started = ((ContextInternal) context).promise();
      traditional.init(supervised, context);
      traditional.start(started);
      return started.future();
    }
    Interceptor owner =
        (method, arguments) ->
            method.getName().equals("owner") ? supervised : method.invoke(context, arguments);
    return verticle.deploy((Context) Proxies.of(context, owner));
  }

  /** An actor that closes its Vertx fails, and the others of its proc go on. */
  private static Future<Void> refuseClose() {
    Exception refused =
        new UnsupportedOperationException(
            "an actor must not close its Vertx, which all actors of its proc use:"
                + " vertx.undeploy(deploymentID()) stops only the actor");
    ContextInternal caller = ContextInternal.current();
    if (caller != null) {
      caller.reportException(refused);
    }
    return Future.failedFuture(refused);
  }

  // Verticles that an actor deploys

  private Object deployVerticle(Method method, Object[] arguments) throws Exception {
    DeploymentOptions options =
        arguments.length > 1 ? (DeploymentOptions) arguments[1] : new DeploymentOptions();
    if (ContextInternal.current() == null || options.isHa()) {
      return method.invoke(vertx, arguments);
    }
    Future<?> deployed = deployChild(method, arguments, options);
    Caller.current()
        .filter(Caller::startsFirst)
        .ifPresent(actor -> actor.endpoints().awaitAtStart(deployed));
    return deployed;
  }

  private Future<?> deployChild(Method method, Object[] arguments, DeploymentOptions options)
      throws Exception {
    ContextInternal parent = ContextInternal.current();
    if (arguments[0] instanceof Deployable verticle) {
      return vertx.deployVerticle(new Child(parent, () -> verticle), options);
    }
    if (arguments[0] instanceof Supplier<?> supplier) {
      return vertx.deployVerticle(() -> made(parent, (Deployable) supplier.get()), options);
    }
    try {
      return type(arguments[0], options.getClassLoader())
          .compose(type -> deployChildren(parent, type, options));
    } catch (IllegalArgumentException notSimplyAClass) {
      return (Future<?>) method.invoke(vertx, arguments);
    }
  }

  /** Deploys children of the verticle on whose context, {@code parent}, this is called. */
  public Future<String> deployChildren(Context parent, ActorType type, DeploymentOptions options) {
    return vertx.deployVerticle(() -> new Child((ContextInternal) parent, type::create), options);
  }

  private Child made(ContextInternal parent, Deployable verticle) {
    return verticle == null ? null : new Child(parent, () -> verticle);
  }

  private Future<ActorType> type(Object verticle, ClassLoader given) {
    if (verticle instanceof Class<?> type) {
      return Future.succeededFuture(ActorType.load(type.getName(), type.getClassLoader()));
    }
    ClassLoader loader = given == null ? Thread.currentThread().getContextClassLoader() : given;
    String name = String.valueOf(verticle);
    return ActorType.fromFactory(vertx, name, loader)
        .orElseGet(() -> Future.succeededFuture(ActorType.load(name, loader)));
  }

  /** A verticle whose exceptions are those of the verticle that deployed it. */
  private final class Child implements Deployable, Caller.Descendant {

    private final ContextInternal parent;
    private final Optional<Caller> actor;
    private final Callable<? extends Deployable> maker;
    private Context context;
    private Deployable verticle;

    Child(ContextInternal parent, Callable<? extends Deployable> maker) {
      this.parent = parent;
      this.actor = Caller.of(parent);
      this.maker = maker;
    }

    @Override
    public Optional<Caller> actor() {
      return actor;
    }

    @Override
    public Future<?> deploy(Context own) throws Exception {
      context = Contexts.avoidEventBus(own);
      context.exceptionHandler(parent::reportException);
      actor.ifPresent(owner -> owner.identify(context));
      return call(
          own,
          context,
          () -> {
            verticle = maker.call();
            return start(verticle, context);
          });
    }

    @Override
    public Future<?> undeploy(Context own) throws Exception {
      return call(own, context, () -> verticle.undeploy(context));
    }
  }

  // Servers

  private Object supervise(Object created, boolean tls) {
    if (created instanceof HttpServerBuilder) {
      AtomicBoolean builderTls = new AtomicBoolean();
      return Proxies.of(
          created,
          (method, arguments) -> {
            builderTls.compareAndSet(false, enablesTls(arguments));
            Object result = method.invoke(created, arguments);
            return result == created ? result : supervise(result, builderTls.get());
          });
    }
    return Caller.current()
        .map(actor -> new TrackedServer(created, tls, actor).proxy())
        .orElse(created);
  }

  private static boolean enablesTls(Object[] arguments) {
    return arguments != null
        && Arrays.stream(arguments)
            .anyMatch(
                one ->
                    one instanceof ServerSSLOptions
                        || (one instanceof HttpServerOptions options && options.isSsl()));
  }

  public Listeners listeners() {
    return listeners;
  }
}
