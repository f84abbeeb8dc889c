package dev.vertxmesh.platform;

import io.vertx.core.Closeable;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.ServerWebSocketHandshake;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/** The handlers that a listening HTTP server gives to its new connections. */
public final class HttpHandlers {

  private static final Class<?> SERVER =
      PrivateMembers.type(
          "io.vertx.core.http.impl.tcp.TcpHttpServer", "io.vertx.core.http.impl.HttpServerImpl");
  private static final VarHandle REQUESTS = PrivateMembers.handle(SERVER, "requestHandler");
  private static final VarHandle HANDSHAKES =
      PrivateMembers.handle(SERVER, "webSocketHandhakeHandler");

  /** The fields that lead from a close hook to its server. The path differs in each version. */
  private static final Set<String> PATH =
      Set.of("resource", "server", "handler", "this$0", "arg$1", "val$resource");

  private static final int LONGEST_PATH = 6;

  private final Object server;

  private HttpHandlers(Object server) {
    this.server = server;
  }

  /** The handlers of the HTTP server that a close hook closes, if any. */
  public static Optional<HttpHandlers> of(Closeable hook) {
    return Servers.closesServer(hook) ? search(hook, LONGEST_PATH) : Optional.empty();
  }

  private static Optional<HttpHandlers> search(Object owner, int depth) {
    if (SERVER.isInstance(owner)) {
      return Optional.of(new HttpHandlers(owner));
    }
    Optional<HttpHandlers> found = Optional.empty();
    if (depth > 0 && owner != null && owner.getClass().getName().startsWith("io.vertx.core.")) {
      for (Field field : owner.getClass().getDeclaredFields()) {
        if (found.isEmpty() && PATH.contains(field.getName()) && field.trySetAccessible()) {
          found = search(PrivateMembers.read(field, owner), depth - 1);
        }
      }
    }
    return found;
  }

  public void wrapRequests(UnaryOperator<Handler<HttpServerRequest>> wrapper) {
    wrap(REQUESTS, wrapper);
  }

  public void wrapHandshakes(UnaryOperator<Handler<ServerWebSocketHandshake>> wrapper) {
    wrap(HANDSHAKES, wrapper);
  }

  private <T> void wrap(VarHandle field, UnaryOperator<Handler<T>> wrapper) {
    Handler<T> handler = (Handler<T>) field.get(server);
    if (handler != null) {
      field.setVolatile(server, wrapper.apply(handler));
    }
  }
}
