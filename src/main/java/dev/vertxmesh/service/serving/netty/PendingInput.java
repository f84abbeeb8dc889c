package dev.vertxmesh.service.serving.netty;

import io.netty.channel.Channel;
import io.netty.channel.nio.AbstractNioChannel.NioUnsafe;

/**
 * What the kernel has received for a connection, and Netty has not read yet. An event loop reads
 * nothing while it runs its tasks, so a connection that a task finds idle may have a request.
 */
public final class PendingInput {

  private PendingInput() {}

  /**
   * Passes that input to the pipeline, on the event loop of the connection. It leaves a paused
   * connection alone, and one of a native transport, which has no such call.
   */
  public static void read(Channel connection) {
    try {
      if (connection.isActive()
          && connection.eventLoop().inEventLoop()
          && connection.config().isAutoRead()
          && connection.unsafe() instanceof NioUnsafe socket) {
        socket.read();
      }
    } catch (LinkageError changed) {
      // The call is internal to Netty. Without it, the drain continues as on a native transport.
    }
  }
}
