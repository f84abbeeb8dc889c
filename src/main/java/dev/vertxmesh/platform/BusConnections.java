package dev.vertxmesh.platform;

import io.vertx.core.Vertx;
import io.vertx.core.eventbus.impl.clustered.ClusteredEventBus;
import io.vertx.core.net.NetSocket;
import java.lang.reflect.Field;
import java.util.Map;

/** The connections on which a clustered event bus sends to other nodes. */
final class BusConnections {

  private static final Class<?> CONNECTION =
      PrivateMembers.type("io.vertx.core.eventbus.impl.clustered.OutboundConnection");
  private static final Field CONNECTIONS =
      PrivateMembers.field(ClusteredEventBus.class, "outboundConnections");
  private static final Field SOCKET = PrivateMembers.field(CONNECTION, "socket");
  private static final Field CLOSED = PrivateMembers.field(CONNECTION, "closed");
  private static final long RECHECK_MILLISECONDS = 1_000;

  private BusConnections() {}

  /** Makes the next message to {@code node} open a new connection. The old one is flushed. */
  static void renew(Vertx vertx, String node) {
    if (vertx.eventBus() instanceof ClusteredEventBus bus) {
      Object connection = ((Map<?, ?>) PrivateMembers.read(CONNECTIONS, bus)).remove(node);
      if (connection != null) {
        closeLater(vertx, connection);
      }
    }
  }

  /** Closes a connection once it is established, and no sender is about to use it. */
  private static void closeLater(Vertx vertx, Object connection) {
    vertx.setTimer(
        RECHECK_MILLISECONDS,
        timer -> {
          synchronized (connection) {
            if (PrivateMembers.read(SOCKET, connection) instanceof NetSocket socket) {
              socket.close();
            } else if (!(Boolean) PrivateMembers.read(CLOSED, connection)) {
              closeLater(vertx, connection);
            }
          }
        });
  }
}
