package dev.vertxmesh.javaagent.netty;

import dev.vertxmesh.javaagent.Drain;
import dev.vertxmesh.javaagent.Hook;
import dev.vertxmesh.javaagent.Replica;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.ServerSocketChannel;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Finds the servers of one copy of Netty, and keeps their connections. */
public final class NettyHooks implements Hook.Receiver, Drain.Participant {

  private final Replica replica;
  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();

  public NettyHooks(Replica replica) {
    this.replica = replica;
    replica.addToDrain(this);
  }

  /** Notes the route of the request that is being handled on a channel; from any thread. */
  public static void onRoute(Channel channel, int stream, String template) {
    Connection connection = Connection.of(channel);
    if (connection != null) {
      connection.onRoute(stream, template);
    }
  }

  @Override
  public void on(Hook hook, Object self, Object first, Object second, int number) {
    ChannelHandlerContext context = (ChannelHandlerContext) first;
    Connection connection = Connection.of(context.channel());
    if (connection == null) {
      if (context.channel() instanceof ServerSocketChannel) {
        Server.attach(context.channel(), replica, this::onAccepted);
      }
    } else if (hook == Hook.HANDLER_ADDED) {
      connection.onHandlerAdded(context);
    } else if (connection.protocol() instanceof Http2 http2) {
      http2.onHeaders(number, second, hook == Hook.HTTP2_HEADERS_READ);
    }
  }

  private void onAccepted(Channel channel, boolean fixedPort) {
    Connection connection = new Connection(channel, replica, fixedPort);
    connections.add(connection);
    channel
        .closeFuture()
        .addListener(
            closed -> {
              connections.remove(connection);
              connection.protocol().onClose();
            });
  }

  @Override
  public boolean poll(int lingerPolls, Duration left) {
    boolean drained = true;
    for (Connection connection : connections) {
      drained &= connection.poll(lingerPolls, left);
    }
    return drained;
  }

  @Override
  public int openRequests() {
    return connections.stream().mapToInt(Connection::openRequests).sum();
  }
}
