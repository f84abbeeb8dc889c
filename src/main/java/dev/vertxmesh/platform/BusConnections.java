package dev.vertxmesh.platform;

import io.vertx.core.Vertx;
import io.vertx.core.eventbus.impl.clustered.ClusteredEventBus;
import io.vertx.core.net.NetSocket;
import java.lang.invoke.VarHandle;
import java.util.Map;

/** The connections on which a clustered event bus sends to other nodes. */
final class BusConnections {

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
