package dev.vertxmesh.platform.sql;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.vertx.core.Future;
import io.vertx.core.Promise;

/**
 * Closes the socket of a pooled SQL connection. The client of Vert.x has no method for that: its
 * {@code close()} returns the connection to the pool, even if that will never answer again.
 */
public final class SqlSockets {

  private SqlSockets() {}

  /**
   * Closes the socket without sending what is queued, so that its pool opens another.
   *
   * @return failed if the socket cannot be reached, as on the module path
   */
  public static Future<Void> abort(Object connection) {
    try {
      Object socket = get(get(get(connection, "unwrap"), "unwrap"), "socket");
      Channel channel = ((ChannelHandlerContext) get(socket, "channelHandlerContext")).channel();
      Promise<Void> closed = Promise.promise();
      channel
          .eventLoop()
          .execute(
              () -> {
                if (channel.isOpen()) {
                  channel.config().setOption(ChannelOption.SO_LINGER, 0);
                  // The handlers would first wait for their writes.
                  var unused = channel.pipeline().firstContext().close();
                }
                // Netty tells the handlers, and so the pool, in a task of its own.
                channel.eventLoop().execute(closed::complete);
              });
      return closed.future();
    } catch (ReflectiveOperationException | RuntimeException unreachable) {
      return Future.failedFuture(unreachable);
    }
  }

  /** The versions of the client declare these public methods in different packages. */
  private static Object get(Object owner, String method) throws ReflectiveOperationException {
    return owner.getClass().getMethod(method).invoke(owner);
  }
}
