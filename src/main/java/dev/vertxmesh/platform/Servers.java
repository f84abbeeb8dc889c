package dev.vertxmesh.platform;

import io.netty.channel.Channel;
import io.vertx.core.Closeable;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import io.vertx.core.internal.http.HttpServerRequestWrapper;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What the API does not show of HTTP and TCP servers. */
public final class Servers {

  /** Vert.x 5.0 declares {@code isClosed} only in classes that its module does not export. */
  private static final ClassValue<Optional<Method>> IS_CLOSED =
      new ClassValue<>() {
        @Override
        protected Optional<Method> computeValue(Class<?> server) {
          try {
            return Optional.of(
                PrivateMembers.method(
                    HttpServer.class.isAssignableFrom(server)
                        ? "io.vertx.core.internal.http.HttpServerInternal|io.vertx.core.http.impl.HttpServerImpl"
                        : "io.vertx.core.net.impl.NetServerImpl|io.vertx.core.internal.net.NetServerInternal",
                    "isClosed",
                    0));
          } catch (LinkageError unknown) {
            return Optional.empty();
          }
        }
      };

  private Servers() {}

  /** Whether a close hook closes a server. Before Vert.x 5.2, a server is its own hook. */
  public static boolean closesServer(Closeable hook) {
    return hook instanceof HttpServer
        || hook instanceof NetServer
        || (Capability.RESOURCES.isAvailable() && Resources.isService(hook));
  }

  /** Whether an HttpServer or a NetServer is known to be closed. */
  public static boolean isClosed(Object server) {
    Optional<Method> method = IS_CLOSED.get(server.getClass());
    return method.isPresent() && (boolean) PrivateMembers.call(method.get(), server);
  }

  /** Finds the server of class {@code type} behind a hook that closes one. */
  static Optional<Object> find(Closeable hook, Class<?> type) {
    boolean counted = Capability.RESOURCES.isAvailable() && Resources.isResource(hook);
    List<Object> found = new ArrayList<>(List.of(counted ? Resources.get(hook) : hook));
    for (int index = 0; index < found.size(); index++) {
      Object next = found.get(index);
      if (type.isInstance(next)) {
        return Optional.of(next);
      }
      // In Vert.x 5.0, only the handler of a TCP server leads to the HTTP server above it.
      if (next instanceof NetServer tcp
          && tcp.connectHandler() != null
          && HttpServer.class.isAssignableFrom(tcp.connectHandler().getClass().getNestHost())) {
        found.add(tcp.connectHandler());
      }
      for (Field field : next.getClass().getDeclaredFields()) {
        Class<?> held = field.getType();
        if (NetServer.class.isAssignableFrom(held)
            || HttpServer.class.isAssignableFrom(held)
            || (counted && Resources.isPartOfService(held))) {
          Optional.ofNullable(PrivateMembers.read(field, next))
              .filter(value -> !found.contains(value))
              .ifPresent(found::add);
        }
      }
    }
    return Optional.empty();
  }

  public static Channel channelOf(NetSocket socket) {
    return ((NetSocketInternal) socket).channelHandlerContext().channel();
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
