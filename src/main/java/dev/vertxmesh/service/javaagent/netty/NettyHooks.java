package dev.vertxmesh.service.javaagent.netty;

import dev.vertxmesh.service.javaagent.Drain;
import dev.vertxmesh.service.javaagent.Hook;
import dev.vertxmesh.service.javaagent.Reflection;
import dev.vertxmesh.service.javaagent.Replica;
import dev.vertxmesh.service.serving.Call;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.ServerSocketChannel;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Finds the servers of one copy of Netty, and keeps their connections. */
public final class NettyHooks implements Hook.Receiver, Drain.Participant {

  private final Replica replica;
  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();

  public NettyHooks(Replica replica) {
    this.replica = replica;
    replica.participants().add(this);
  }

  /**
   * Calls {@code action} with the request that is being handled on a channel, unless it is a probe.
   * Thread-safe.
   *
   * @param answered runs instead if the request has had its response
   */
  public static void withCall(
      Channel channel, int stream, Consumer<Call> action, Runnable answered) {
    Connection connection = Connection.of(channel);
    if (connection != null && channel.eventLoop().inEventLoop()) {
      connection.protocol().withCall(stream, action, answered);
    } else if (connection != null) {
      channel.eventLoop().execute(() -> withCall(channel, stream, action, answered));
    }
  }

  /** The HTTP/1 request that this thread is passing to the application's handler. */
  public static Optional<Call> dispatching() {
    return Optional.ofNullable(Connection.DISPATCHING.getIfExists());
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
    } else if (hook == Hook.GRPC_RESPONSE) {
      onGrpcResponse(connection, second);
    } else if (connection.protocol() instanceof Http2 http2) {
      http2.onHeaders(number, second, hook == Hook.HTTP2_HEADERS_READ);
    }
  }

  /**
   * Records the exception of a grpc-java call, which is the cause of the status that closes the
   * call.
   */
  private static void onGrpcResponse(Connection connection, Object command) {
    Object status = Reflection.get(command, "status");
    if (status != null && Reflection.get(status, "getCause") instanceof Throwable cause) {
      int stream = (Integer) Reflection.get(command, "stream", "id");
      connection.protocol().withCall(stream, call -> call.caught(cause, 0), () -> {});
    }
  }

  private void onAccepted(Channel channel, Server server) {
    if (!replica.isMinimal()) {
      observe(channel, server);
    } else if (server.fixedPort) {
      Set<Object> open = replica.conversations().unobserved();
      open.add(channel);
      channel.closeFuture().addListener(closed -> open.remove(channel));
    }
  }

  private void observe(Channel channel, Server server) {
    Connection connection = new Connection(channel, replica, server);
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
