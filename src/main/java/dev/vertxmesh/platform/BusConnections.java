package dev.vertxmesh.platform;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.impl.clustered.ClusteredEventBus;
import io.vertx.core.net.NetSocket;
import java.lang.invoke.VarHandle;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The connections on which a clustered event bus sends to other nodes. */
public final class BusConnections {

  private static final Logger LOG = LoggerFactory.getLogger(BusConnections.class);

  private static final VarHandle CONNECTIONS =
      PrivateMembers.field(ClusteredEventBus.class, "outboundConnections");
  private static final VarHandle SOCKET =
      PrivateMembers.field("io.vertx.core.eventbus.impl.clustered.OutboundConnection", "socket");

  /** A connection that is not established after so many checks has failed, and closed itself. */
  private static final int CHECKS = 120;

  private static final long RECHECK_MILLISECONDS = 1_000;

  private BusConnections() {}

  /** Makes the next message to {@code node} open a new connection. The old one is flushed. */
  static void renew(Vertx vertx, String node) {
    if (vertx.eventBus() instanceof ClusteredEventBus bus) {
      Object connection = ((Map<?, ?>) CONNECTIONS.get(bus)).remove(node);
      if (connection != null) {
        closeLater(vertx, connection, CHECKS);
      }
    }
  }

  /**
   * Prepares for {@code node} to close its event bus, which resets the connection if a message is
   * under way. Vert.x would log that as an error. For each failed write, it would also throw
   * "Promise already completed" on the context of whichever verticle has opened the connection.
   */
  public static void expectClose(Vertx vertx, String node) {
    Object connection =
        vertx.eventBus() instanceof ClusteredEventBus bus
            ? ((Map<?, ?>) CONNECTIONS.get(bus)).get(node)
            : null;
    if (connection == null) {
      return;
    }
    synchronized (connection) {
      if ((Object) SOCKET.get(connection) instanceof NetSocket socket
          && !Proxy.isProxyClass(socket.getClass())) {
        socket.exceptionHandler(
            failure ->
                LOG.debug("the connection to node {}, which leaves, has failed", node, failure));
        SOCKET.set(connection, withLenientWrites(socket));
      }
    }
  }

  private static NetSocket withLenientWrites(NetSocket socket) {
    InvocationHandler lenient =
        (self, method, arguments) -> {
          Object result = PrivateMembers.call(method, socket, arguments);
          return method.getName().equals("write") ? LenientFutures.of((Future<?>) result) : result;
        };
    return (NetSocket)
        Proxy.newProxyInstance(
            NetSocket.class.getClassLoader(), new Class<?>[] {NetSocket.class}, lenient);
  }

  /** Closes a connection once it is established, and no sender is about to use it. */
  private static void closeLater(Vertx vertx, Object connection, int checksLeft) {
    vertx.setTimer(
        RECHECK_MILLISECONDS,
        timer -> {
          synchronized (connection) {
            if ((Object) SOCKET.get(connection) instanceof NetSocket socket) {
              socket.close();
            } else if (checksLeft > 1) {
              closeLater(vertx, connection, checksLeft - 1);
            }
          }
        });
  }
}
