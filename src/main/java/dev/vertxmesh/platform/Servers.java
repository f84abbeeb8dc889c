package dev.vertxmesh.platform;

import io.netty.channel.Channel;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.impl.HttpServerConnection;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import io.vertx.core.internal.http.HttpServerRequestWrapper;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.impl.ShutdownEvent;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The private state of HTTP and TCP servers, and of their connections. */
public final class Servers {

  private static final Method HTTP_CLOSED =
      PrivateMembers.method(
          PrivateMembers.type(
              "io.vertx.core.internal.http.HttpServerInternal",
              "io.vertx.core.http.impl.HttpServerImpl"),
          "isClosed");
  private static final Method TCP_CLOSED =
      PrivateMembers.method(
          PrivateMembers.type(
              "io.vertx.core.internal.net.NetServerInternal",
              "io.vertx.core.net.impl.NetServerImpl"),
          "isClosed");
  private static final Method TIMEOUT = PrivateMembers.method(ShutdownEvent.class, "timeout");

  /** In Vert.x 5.0 the timeout is a number with a unit; later it is a Duration. */
  private static final Optional<Method> TIME_UNIT =
      PrivateMembers.optionalMethod(ShutdownEvent.class, "timeUnit");

  private Servers() {}

  /** Closes the servers that listen on {@code context}, as its undeployment would do later. */
  public static void closeAll(Context context) {
    for (Closeable hook : CloseHooks.of(context)) {
      if (closesServer(hook)) {
        CloseHooks.delayClose(context, Future.future(hook::close));
      }
    }
  }

  /**
   * Whether a close hook closes an HTTP or TCP server. Before Vert.x 5.2, a server is its own hook.
   * Since then, the hook holds a lambda of the class that manages every bound socket, including
   * those for UDP and QUIC.
   */
  public static boolean closesServer(Closeable hook) {
    if (!hook.getClass().getName().equals("io.vertx.core.impl.ResourceHook")) {
      return hook instanceof HttpServer || hook instanceof NetServer;
    }
    return PrivateMembers.optionalMethod(hook.getClass(), "get")
        .map(get -> PrivateMembers.call(get, hook).getClass().getNestHost().getName())
        .filter("io.vertx.core.internal.ServiceResource"::equals)
        .isPresent();
  }

  /** Whether an HttpServer or a NetServer is closed. */
  public static boolean isClosed(Object server) {
    return (boolean)
        PrivateMembers.call(server instanceof HttpServer ? HTTP_CLOSED : TCP_CLOSED, server);
  }

  public static Channel channelOf(HttpServerRequest request) {
    return ((HttpServerConnection) request.connection()).channelHandlerContext().channel();
  }

  public static Channel channelOf(NetSocket socket) {
    return ((NetSocketInternal) socket).channelHandlerContext().channel();
  }

  /** The grace period, if this event of a pipeline shuts its connection down; otherwise zero. */
  public static Duration shutdownTimeout(Object event) {
    if (!(event instanceof ShutdownEvent)) {
      return Duration.ZERO;
    }
    Object timeout = PrivateMembers.call(TIMEOUT, event);
    if (timeout instanceof Duration duration) {
      return duration;
    }
    TimeUnit unit = (TimeUnit) PrivateMembers.call(TIME_UNIT.orElseThrow(), event);
    return Duration.of((long) timeout, unit.toChronoUnit());
  }

  /** Returns a view of a plain request that claims to have arrived over TLS. */
  public static HttpServerRequest overTls(HttpServerRequest request) {
    return new OverTls(request);
  }

  private static final class OverTls extends HttpServerRequestWrapper {

    OverTls(HttpServerRequest request) {
      super((HttpServerRequestInternal) request);
    }

    @Override
    public boolean isSSL() {
      return true;
    }

    @Override
    public String scheme() {
      return "https";
    }

    @Override
    public String absoluteURI() {
      return super.absoluteURI().replaceFirst("^http:", "https:");
    }
  }
}
