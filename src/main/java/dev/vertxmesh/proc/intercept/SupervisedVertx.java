package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.ClientTimers;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.FutureTimer;
import dev.vertxmesh.proc.intercept.Proxies.Interceptor;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Verticle;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.datagram.DatagramSocket;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.ServerSSLOptions;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Gives each verticle of a proc a Vertx of its own, which knows its owner on any thread. That
 * records each actor's {@link Endpoints}, and reports to the actor's context the exceptions that
 * Vert.x would not: those in consumers, which Vert.x 5.2 swallows, and those in child verticles.
 */
public final class SupervisedVertx {

  private final Vertx vertx;
  private final boolean mayClose;
  private final Listeners listeners = new Listeners();

  /** Null until a verticle uses the event bus. */
  private SupervisedEventBus sharedBus;

  /** With {@code mayClose}, the actors may close {@code vertx}, as plain verticles may. */
  public SupervisedVertx(Vertx vertx, boolean mayClose) {
    this.vertx = vertx;
    this.mayClose = mayClose;
  }

  /** The Vertx of one verticle. */
  private final class Own extends Proxies.Forwarder {

    private final OwnedContext owner;

    /** Null until its first use, to keep idle actors small. */
    private volatile EventBus bus;

    Own(OwnedContext owner) {
      this.owner = owner;
    }

    @Override
    Object target() {
      return vertx;
    }

    @Override
    Object call(Method method, Object[] arguments) throws Exception {
      return switch (method.getName()) {
        case "eventBus" -> bus == null ? createEventBus() : bus;
        case "createHttpServer", "createNetServer", "httpServerBuilder" ->
            supervise(owner, method.invoke(vertx, arguments), enablesTls(arguments));
        case "createDatagramSocket" ->
            owner.own(() -> datagrams(vertx, method.invoke(vertx, arguments)));
        case "createHttpClient",
            "createWebSocketClient",
            "createNetClient",
            "createSharedWorkerExecutor",
            "registerResource" ->
            owner.own(() -> method.invoke(vertx, arguments));
        case "createContext",
            "createEventLoopContext",
            "createWorkerContext",
            "createVirtualThreadContext" ->
            OwnedContext.choose((Context) method.invoke(vertx, arguments));
        case "deployVerticle" -> owner.own(() -> deploy(vertx, method, arguments));
        case "timer" -> owner.own(() -> timer(vertx, method, arguments));
        case "setTimer", "setPeriodic" ->
            method.getName().equals("setTimer") && ClientTimers.includes(arguments[1])
                ? method.invoke(vertx, arguments)
                : owner.own(() -> method.invoke(vertx, guarded(method, arguments)));
        // The timers of a shared pool must not keep the context of its first user.
        case "createSharedResource" ->
            Contexts.callFor(Contexts.eventBus(vertx), () -> method.invoke(vertx, arguments));
        case "close" -> mayClose ? method.invoke(vertx, arguments) : refuseClose();
        default -> method.invoke(vertx, arguments);
      };
    }

    private synchronized EventBus createEventBus() {
      bus = bus == null ? sharedBus().of(owner) : bus;
      return bus;
    }
  }

  private synchronized SupervisedEventBus sharedBus() {
    sharedBus = sharedBus == null ? new SupervisedEventBus(vertx.eventBus()) : sharedBus;
    return sharedBus;
  }

  /** Starts {@code verticle} on {@code context}, as {@link Deployable#deploy} does. */
  public Future<?> start(Deployable verticle, Context context) throws Exception {
    Vertx supervised = (Vertx) new Own(OwnedContext.of(context).orElseThrow()).newProxy();
    if (verticle instanceof VerticleBase base) {
      base.init(supervised, context);
      return base.start();
    }
    if (verticle instanceof Verticle traditional) {
      Promise<Void> started = Contexts.promiseOn(context);
      traditional.init(supervised, context);
      try {
        traditional.start(started);
      } catch (Throwable failure) {
        if (!started.tryFail(failure)) {
          Contexts.reportException(context, failure);
        }
      }
      return started.future();
    }
    if (Caller.of(context).filter(Caller::staysAvailable).isPresent()) {
      // It may compare its context with the current one, and counts as having an injected Vertx.
      return verticle.deploy(context);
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

  private static Object deploy(Vertx vertx, Method method, Object[] arguments)
      throws ReflectiveOperationException {
    if (Caller.current().isEmpty()) {
      return method.invoke(vertx, arguments);
    }
    DeploymentOptions options =
        arguments.length > 1 ? (DeploymentOptions) arguments[1] : new DeploymentOptions();
    return ChildVerticle.deployAll(new Verticles(vertx, arguments[0], options));
  }

  // Timers

  private static Object timer(Vertx vertx, Method method, Object[] arguments)
      throws ReflectiveOperationException {
    Context context = vertx.getOrCreateContext();
    Optional<Waits> waits = OwnedContext.of(context).map(own -> own.actor().gate().waits());
    if (waits.isEmpty()) {
      return method.invoke(vertx, arguments);
    }
    long delay = arguments[0] instanceof Duration time ? time.toMillis() : (long) arguments[0];
    TimeUnit unit = arguments.length > 1 ? (TimeUnit) arguments[1] : TimeUnit.MILLISECONDS;
    if (!Capability.WAITS.isAvailable()) {
      return waits.get().newPlainTimer(context, delay, unit);
    }
    FutureTimer timer = FutureTimer.create(context, delay, unit);
    waits.get().newTimer().accept(timer);
    return timer.continuation();
  }

  /** Guards the handler of a timer here, unless the event loop does that for any Vertx. */
  private static Object[] guarded(Method method, Object[] arguments) {
    Optional<Gate> gate =
        Capability.WAITS.isAvailable()
            ? Optional.empty()
            : OwnedContext.of(Vertx.currentContext()).map(own -> own.actor().gate());
    if (gate.isPresent()) {
      Handler<Long> handler = Proxies.handler(arguments[arguments.length - 1]);
      BooleanSupplier mayFire =
          gate.get().guardOfTimer(method.getName().equals("setPeriodic")).orElse(() -> true);
      Handler<Long> guarded =
          id -> {
            if (gate.get().waits().mayFire(false) && mayFire.getAsBoolean()) {
              handler.handle(id);
            }
          };
      arguments[arguments.length - 1] = guarded;
    }
    return arguments;
  }

  // Servers

  private static Object supervise(OwnedContext owner, Object created, boolean tls)
      throws Exception {
    // Anything other than a server is an HttpServerBuilder, a type that Vert.x 5.0 lacks.
    if (!(created instanceof HttpServer || created instanceof NetServer)) {
      AtomicBoolean builderTls = new AtomicBoolean();
      return Proxies.of(
          created,
          (method, arguments) -> {
            builderTls.compareAndSet(false, enablesTls(arguments));
            Object result = method.invoke(created, arguments);
            return result instanceof HttpServer
                ? supervise(owner, result, builderTls.get())
                : result;
          });
    }
    return owner.own(
        () ->
            Caller.current()
                .map(actor -> new TrackedServer(created, tls, actor).proxy(owner))
                .orElse(created));
  }

  private static Object datagrams(Vertx vertx, Object socket) {
    return Caller.current()
        .filter(Caller::staysAvailable)
        .map(
            actor ->
                TrackedDatagrams.proxy(
                    vertx, (DatagramSocket) socket, actor.endpoints().receiver()))
        .orElse(socket);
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
