package dev.vertxmesh.service.javaagent.netty;

import dev.vertxmesh.service.javaagent.Reflection;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The {@code shutdownHandler} of a Vert.x 5 socket or WebSocket. An application that has set one
 * knows best how to end its connection. The handler is accessible only through private fields.
 */
final class ShutdownHandler {

  private static final String VERTX_HANDLER = "io.vertx.core.net.impl.VertxHandler";

  private final Channel channel;
  private boolean notified;

  ShutdownHandler(Channel channel) {
    this.channel = channel;
  }

  /** Calls the handler if it has not been called, and returns whether there is one. */
  boolean takesOver(Duration left) {
    ChannelHandler last = channel.pipeline().last();
    if (!notified && last != null && last.getClass().getName().equals(VERTX_HANDLER)) {
      try {
        Object connection = last.getClass().getMethod("getConnection").invoke(last);
        Object webSocket = Reflection.field(connection, "webSocket");
        if (Reflection.field(webSocket == null ? connection : webSocket, "shutdownHandler")
            != null) {
          connection
              .getClass()
              .getMethod("shutdown", long.class, TimeUnit.class)
              .invoke(connection, left.toMillis() + 1, TimeUnit.MILLISECONDS);
          notified = true;
        }
      } catch (ReflectiveOperationException otherVersion) {
        return false;
      }
    }
    return notified;
  }
}
