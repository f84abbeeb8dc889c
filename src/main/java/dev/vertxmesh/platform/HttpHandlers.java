package dev.vertxmesh.platform;

import io.vertx.core.Closeable;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.ServerWebSocketHandshake;
import java.lang.invoke.VarHandle;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** The handlers that a listening HTTP server gives to its new connections. */
public final class HttpHandlers {

  private static final VarHandle REQUESTS =
      PrivateMembers.field(
          "io.vertx.core.http.impl.tcp.TcpHttpServer|io.vertx.core.http.impl.HttpServerImpl",
          "requestHandler");
  private static final Class<?> SERVER = PrivateMembers.ownerOf(REQUESTS);
  private static final VarHandle HANDSHAKES =
      PrivateMembers.field(SERVER, "webSocketHandhakeHandler");

  private final Object server;

  private HttpHandlers(Object server) {
    this.server = server;
  }

  /** The handlers of the HTTP server that a close hook closes, if any. */
  public static Optional<HttpHandlers> of(Closeable hook) {
    return Servers.find(hook, SERVER).map(HttpHandlers::new);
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
