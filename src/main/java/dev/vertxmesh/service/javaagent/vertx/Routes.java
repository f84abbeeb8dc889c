package dev.vertxmesh.service.javaagent.vertx;

import dev.vertxmesh.service.javaagent.Replica;
import dev.vertxmesh.service.javaagent.netty.NettyHooks;
import dev.vertxmesh.service.serving.Call;
import io.netty.channel.ChannelHandlerContext;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.RoutingContext;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.function.Consumer;

/** Observes the routers of Vert.x Web, which an application need not have. */
final class Routes {

  private static final int FIRST_SERVER_ERROR = 500;

  /**
   * These two methods are found by reflection, because their declaring class and return type differ
   * between Vert.x versions.
   */
  private static final ClassValue<Optional<Method>> CHANNEL = methods("channelHandlerContext");

  private static final ClassValue<Optional<Method>> STREAM = methods("streamId");

  private Routes() {}

  static void onMatch(Object routingContext) {
    RoutingContext context = (RoutingContext) routingContext;
    Route route = context.currentRoute();
    String path = route == null ? null : route.getPath();
    if (path != null) {
      String mount = context.mountPoint();
      boolean exact = route.isExactPath();
      withCall(context, call -> call.routed(mount, path, exact), () -> {});
    }
  }

  /** Called when a handler has thrown, or has failed its request with an exception. */
  static void onThrown(Object routingContext, int status, Throwable failure, Replica replica) {
    if (failure != null) {
      withCall(
          (RoutingContext) routingContext,
          call -> call.caught(failure, status),
          () -> {
            if (status >= FIRST_SERVER_ERROR) {
              replica.recorder().thrown(failure);
            }
          });
    }
  }

  private static void withCall(RoutingContext context, Consumer<Call> action, Runnable answered) {
    HttpServerRequest request = context.request();
    Object connection = request.connection();
    if (call(CHANNEL, connection.getClass(), connection) instanceof ChannelHandlerContext channel
        && call(STREAM, HttpServerRequest.class, request) instanceof Number stream) {
      NettyHooks.withCall(channel.channel(), stream.intValue(), action, answered);
    }
  }

  /**
   * Reports the exception behind a server error. A router answers an exception with 500 itself, so
   * no exception handler sees it.
   */
  static void onFailure(int status, Throwable failure, Replica replica) {
    if (failure != null && (status < 0 || status >= FIRST_SERVER_ERROR)) {
      replica.report(failure);
    }
  }

  /**
   * Reports the exceptions that reach Quarkus's failure handler, except for authentication and
   * authorization failures.
   */
  static void onQuarkusFailure(Object routingContext, Replica replica) {
    RoutingContext context = (RoutingContext) routingContext;
    Throwable failure = context.failure();
    if (failure != null && !failure.getClass().getName().startsWith("io.quarkus.security.")) {
      onFailure(context.statusCode(), failure, replica);
    }
  }

  private static Object call(ClassValue<Optional<Method>> methods, Class<?> type, Object target) {
    try {
      Optional<Method> method = methods.get(type);
      return method.isPresent() ? method.get().invoke(target) : null;
    } catch (ReflectiveOperationException otherVersion) {
      return null;
    }
  }

  private static ClassValue<Optional<Method>> methods(String name) {
    return new ClassValue<>() {
      @Override
      protected Optional<Method> computeValue(Class<?> type) {
        try {
          return Optional.of(type.getMethod(name)).filter(Method::trySetAccessible);
        } catch (NoSuchMethodException otherVersion) {
          return Optional.empty();
        }
      }
    };
  }
}
