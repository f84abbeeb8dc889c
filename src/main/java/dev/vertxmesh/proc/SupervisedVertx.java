package dev.vertxmesh.proc;

import dev.vertxmesh.agent.Contexts;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.streams.ReadStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The Vertx that all actors of a proc are given. Vert.x 5.2 swallows exceptions that the handler of
 * an event-bus consumer throws, and tells an actor nothing of exceptions in verticles that it
 * deployed; this one reports both to the actor's context, so that the actor fails. The sender of a
 * request gets the exception as its answer, where Vert.x would let it wait.
 */
final class SupervisedVertx {

  /** The methods of an event bus, and of its consumers, that take a handler of messages. */
  private static final Set<String> TAKE_HANDLERS =
      Set.of("consumer", "localConsumer", "handler", "processor");

  /** The failure code of an answer that has none. */
  private static final int NO_CODE = -1;

  private final Vertx vertx;
  private final Vertx supervised;

  private interface Interceptor {
    Object call(Method method, Object[] arguments) throws Exception;
  }

  SupervisedVertx(Vertx vertx) {
    EventBus eventBus = (EventBus) reporting(vertx.eventBus());
    this.vertx = vertx;
    this.supervised =
        (Vertx)
            proxy(
                vertx,
                (method, arguments) ->
                    switch (method.getName()) {
                      case "eventBus" -> eventBus;
                      case "deployVerticle" -> deployVerticle(method, arguments);
                      case "close" -> refuseClose();
                      default -> method.invoke(vertx, arguments);
                    });
  }

  /**
   * Calls {@code task} on {@code context}, which may be on another event loop than {@code own}, for
   * a verticle that Vert.x calls on {@code own}.
   */
  static Future<?> call(Context own, Context context, Callable<Future<?>> task) throws Exception {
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
  Future<?> start(Deployable verticle, Context context) throws Exception {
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
    return verticle.deploy((Context) proxy(context, owner));
  }

  /** An actor that closes its Vertx fails, and the others of its proc go on. */
  private static Future<Void> refuseClose() {
    Exception refused =
        new UnsupportedOperationException(
            "an actor must not close its Vertx, which all actors of its proc use:"
                + " vertx.undeploy(deploymentID()) ends the actor alone");
    ContextInternal caller = ContextInternal.current();
    if (caller != null) {
      caller.reportException(refused);
    }
    return Future.failedFuture(refused);
  }

  // Verticles that an actor deploys

  private Object deployVerticle(Method method, Object[] arguments) throws Exception {
    ContextInternal parent = ContextInternal.current();
    DeploymentOptions options =
        arguments.length > 1 ? (DeploymentOptions) arguments[1] : new DeploymentOptions();
    if (parent == null || options.isHa()) {
      return method.invoke(vertx, arguments);
    }
    if (arguments[0] instanceof Deployable verticle) {
      return vertx.deployVerticle(new Child(parent, () -> verticle), options);
    }
    if (arguments[0] instanceof Supplier<?> supplier) {
      return vertx.deployVerticle(() -> made(parent, (Deployable) supplier.get()), options);
    }
    try {
      ActorType type = type(arguments[0], options.getClassLoader());
      return vertx.deployVerticle(() -> new Child(parent, type::create), options);
    } catch (IllegalArgumentException notSimplyAClass) {
      return method.invoke(vertx, arguments);
    }
  }

  private Child made(ContextInternal parent, Deployable verticle) {
    return verticle == null ? null : new Child(parent, () -> verticle);
  }

  private static ActorType type(Object verticle, ClassLoader given) {
    if (verticle instanceof Class<?> type) {
      return ActorType.load(type.getName(), type.getClassLoader());
    }
    ClassLoader loader = given == null ? Thread.currentThread().getContextClassLoader() : given;
    return ActorType.load(String.valueOf(verticle).replaceFirst("^java:", ""), loader);
  }

  /** A verticle whose exceptions are those of the verticle that deployed it. */
  private final class Child implements Deployable {

    private final ContextInternal parent;
    private final Callable<? extends Deployable> maker;
    private Context context;
    private Deployable verticle;

    Child(ContextInternal parent, Callable<? extends Deployable> maker) {
      this.parent = parent;
      this.maker = maker;
    }

    @Override
    public Future<?> deploy(Context own) throws Exception {
      context = Contexts.avoidEventBus(own);
      context.exceptionHandler(parent::reportException);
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

  // Consumers

  /** An event bus, or a stream of messages, that reports what the handlers given to it throw. */
  private static Object reporting(Object target) {
    return proxy(
        target,
        (method, arguments) -> {
          if (TAKE_HANDLERS.contains(method.getName())) {
            int last = arguments.length - 1;
            if (arguments[last] instanceof Handler<?> handler) {
              arguments[last] = reportingHandler(handler);
            } else if (arguments[last] instanceof Function<?, ?> processor) {
              arguments[last] = reportingProcessor(processor);
            }
          }
          Object result = method.invoke(target, arguments);
          return result instanceof ReadStream<?> && result != target ? reporting(result) : result;
        });
  }

  private static <T> Handler<T> reportingHandler(Handler<T> handler) {
    return message -> {
      try {
        handler.handle(message);
      } catch (Throwable escaped) {
        report(escaped, message);
      }
    };
  }

  /** Who waits for an answer to {@code message} gets the exception, once the agent has it. */
  private static void report(Throwable escaped, Object message) {
    ContextInternal.current().reportException(escaped);
    if (message instanceof Message<?> request && request.replyAddress() != null) {
      request.fail(NO_CODE, ExceptionInfo.of(escaped).toString());
    }
  }

  private static <T> Function<T, Object> reportingProcessor(Function<T, ?> processor) {
    return message -> {
      try {
        return processor.apply(message);
      } catch (Throwable escaped) {
        report(escaped, message);
        return Future.failedFuture(escaped);
      }
    };
  }

  /** Has all interfaces of {@code target}, because libraries cast a Vertx to internal ones. */
  private static Object proxy(Object target, Interceptor interceptor) {
    Set<Class<?>> interfaces = new LinkedHashSet<>();
    for (Class<?> type = target.getClass(); type != null; type = type.getSuperclass()) {
      interfaces.addAll(List.of(type.getInterfaces()));
    }
    return Proxy.newProxyInstance(
        target.getClass().getClassLoader(),
        interfaces.toArray(Class<?>[]::new),
        (self, method, arguments) -> {
          if (method.getName().equals("equals")) {
            return self == arguments[0];
          }
          try {
            Object result = interceptor.call(method, arguments);
            return result == target ? self : result;
          } catch (InvocationTargetException thrown) {
            throw thrown.getCause();
          }
        });
  }
}
