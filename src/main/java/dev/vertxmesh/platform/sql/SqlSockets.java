package dev.vertxmesh.platform.sql;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.util.Attribute;
import io.netty.util.AttributeKey;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Reaches the socket of a pooled SQL connection. The client of Vert.x hides it, and its {@code
 * close()} returns a connection to the pool even if that will never answer again.
 */
public final class SqlSockets {

  private static final AttributeKey<Map<Object, Object>> ATTACHMENTS =
      AttributeKey.valueOf(SqlSockets.class, "attachments");

  private SqlSockets() {}

  /**
   * Closes the socket without sending what is queued, so that its pool opens another.
   *
   * @return failed if the socket cannot be reached, as on the module path
   */
  public static Future<Void> abort(Object connection) {
    try {
      Channel channel = channelOf(connection);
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

  /**
   * Returns what an owner keeps with the socket, from one borrowing to the next. If the socket
   * cannot be reached, that is always new.
   */
  public static <T> T attachment(
      Object connection, Object owner, Class<T> type, Supplier<T> first) {
    try {
      Attribute<Map<Object, Object>> owners = channelOf(connection).attr(ATTACHMENTS);
      if (owners.get() == null) {
        owners.set(new IdentityHashMap<>());
      }
      return type.cast(owners.get().computeIfAbsent(owner, absent -> first.get()));
    } catch (ReflectiveOperationException | RuntimeException unreachable) {
      return first.get();
    }
  }

  /** The process that a connection to PostgreSQL was told of at its login. */
  public static OptionalLong processId(Object connection) {
    try {
      return OptionalLong.of((Integer) get(connection, "processId"));
    } catch (ReflectiveOperationException | RuntimeException unreachable) {
      return OptionalLong.empty();
    }
  }

  private static Channel channelOf(Object connection) throws ReflectiveOperationException {
    Object socket = get(get(get(connection, "unwrap"), "unwrap"), "socket");
    return ((ChannelHandlerContext) get(socket, "channelHandlerContext")).channel();
  }

  /** The versions of the client declare these public methods in different packages. */
  private static Object get(Object owner, String method) throws ReflectiveOperationException {
    return owner.getClass().getMethod(method).invoke(owner);
  }
}
