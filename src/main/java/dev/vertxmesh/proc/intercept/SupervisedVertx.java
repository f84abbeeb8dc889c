package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.FutureTimer;
import dev.vertxmesh.platform.HttpHandlers;
import dev.vertxmesh.platform.Servers;
import dev.vertxmesh.proc.intercept.Proxies.Interceptor;
import dev.vertxmesh.proc.restart.Receiver;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.ServerSSLOptions;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * The Vertx that all actors of a proc are given. It records each actor's {@link Endpoints}, and
 * reports to the actor's context the exceptions that Vert.x would not: those in consumers, which
 * Vert.x 5.2 swallows, and those in child verticles.
 */
public final class SupervisedVertx {

  private final Vertx supervised;
  private final Listeners listeners = new Listeners();

  /** With {@code mayClose}, the actors may close {@code vertx}, as plain verticles may. */
  public SupervisedVertx(Vertx vertx, boolean mayClose) {
    EventBus eventBus = SupervisedEventBus.of(vertx.eventBus());

    ChildVerticle.superviseAll(Contexts.eventBus(vertx).owner());
    this.supervised =
        (Vertx)
            Proxies.of(
                vertx,
                (method, arguments) ->
                    switch (method.getName()) {
                      case "eventBus" -> eventBus;
                      case "createHttpServer", "createNetServer", "httpServerBuilder" ->
                          supervise(method.invoke(vertx, arguments), enablesTls(arguments));
                      case "timer" -> timer(vertx, method, arguments);
                      // The timers of a shared pool must survive the restart of its first user.
                      case "createSharedResource" ->
                          Contexts.callOutsideVerticles(
                              vertx, () -> method.invoke(vertx, arguments));
                      case "close" -> mayClose ? method.invoke(vertx, arguments) : refuseClose();
                      default -> method.invoke(vertx, arguments);
                    });
  }

  /**
   * Runs {@code task} on {@code context}, and completes on {@code deploymentContext}, where Vert.x
   * called the verticle. The two may be on different event loops.
   */
  public static Future<?> call(Context deploymentContext, Context context, Callable<Future<?>> task)
      throws Exception {
    if (context == deploymentContext) {
      return task.call();
    }
    Promise<Object> done = Contexts.promiseOn(deploymentContext);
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

  /**
   * Supervises the consumers and uncaught exceptions of {@code actor} on the current context, even
   * if it uses an injected Vertx.
   */
  public static void adopt(Context context, Caller actor) {
    UncaughtExceptions.install(context);
    CloseHooks.observe(
        context,
        hook -> {
          if (hook instanceof MessageConsumer<?> consumer) {
            TrackedConsumer.adopt(consumer, actor);
          } else if (Servers.closesServer(hook)) {
            Receiver receiver = actor.endpoints().receiver();
            // Vert.x holds locks now, and before version 5.2 the server has no socket yet.
            context.runOnContext(turn -> receiver.onServer(hook));
          } else {
            actor.gate().fenceTimer(hook);
          }
          HttpHandlers.of(hook).ifPresent(TrackedServer::beginUnits);
        });
    WaitObserver.observe(context, actor);
  }

  /** Starts {@code verticle} on {@code context}, as {@link Deployable#deploy} does. */
  public Future<?> start(Deployable verticle, Context context) throws Exception {
    if (verticle instanceof VerticleBase base) {
      base.init(supervised, context);
      return base.start();
    }
    if (verticle instanceof AbstractVerticle traditional) {
      Promise<Void> started = Contexts.promiseOn(context);
      traditional.init(supervised, context);
      try {
        traditional.start(started);
      } catch (Throwable failure) {
        if (!started.tryFail(failure)) {
          report(context, failure);
        }
      }
      return started.future();
    }
    Interceptor owner =
        (method, arguments) ->
            method.getName().equals("owner") ? supervised : method.invoke(context, arguments);
    return verticle.deploy((Context) Proxies.of(context, owner));
  }

  /**
   * Reports an attempt to close Vertx as an exception of the calling actor. The other actors keep
   * running.
   */
  private static Future<Void> refuseClose() {
    Exception refused =
        new UnsupportedOperationException(
            "an actor must not close its Vertx, which all actors of its proc use:"
                + " vertx.undeploy(deploymentID()) stops only the actor");
    Context caller = Vertx.currentContext();
    if (caller != null) {
      Contexts.reportException(caller, refused);
    }
    return Future.failedFuture(refused);
  }

  static void report(Context context, Throwable failure) {
    Contexts.reportException(context, failure);
  }

  private static Object timer(Vertx vertx, Method method, Object[] arguments)
      throws ReflectiveOperationException {
    Context context = vertx.getOrCreateContext();
    Optional<Consumer<FutureTimer>> owner = WaitObserver.INSTANCE.onTimer(context);
    if (owner.isEmpty()) {
      return method.invoke(vertx, arguments);
    }
    long delay = arguments[0] instanceof Duration time ? time.toMillis() : (long) arguments[0];
    TimeUnit unit = arguments.length > 1 ? (TimeUnit) arguments[1] : TimeUnit.MILLISECONDS;
    FutureTimer timer = FutureTimer.create(context, delay, unit);
    owner.get().accept(timer);
    return timer.continuation();
  }

  // Servers

  private Object supervise(Object created, boolean tls) {
    // Anything other than a server is an HttpServerBuilder, a type that Vert.x 5.0 lacks.
    if (!(created instanceof HttpServer || created instanceof NetServer)) {
      AtomicBoolean builderTls = new AtomicBoolean();
      return Proxies.of(
          created,
          (method, arguments) -> {
            builderTls.compareAndSet(false, enablesTls(arguments));
            Object result = method.invoke(created, arguments);
            return result instanceof HttpServer ? supervise(result, builderTls.get()) : result;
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
