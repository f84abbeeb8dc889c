package dev.vertxmesh.service.javaagent.netty;

import dev.vertxmesh.service.javaagent.Replica;
import dev.vertxmesh.service.javaagent.port.Listener;
import dev.vertxmesh.service.serving.Shedding;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.AttributeKey;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.function.BiConsumer;

/** The first handler of a listening channel: it sees the bind and each accepted connection. */
final class Server extends ChannelDuplexHandler {

  private static final AttributeKey<Boolean> ATTACHED = AttributeKey.valueOf("mesh-agent-server");

  private final Replica replica;
  private final BiConsumer<Channel, Server> onAccepted;
  final Shedding shedding = new Shedding();

  /** Whether the application chose the port. */
  boolean fixedPort;

  /** The socket of a native transport; null for a JDK socket, which the JDK hooks manage. */
  private Listener nativeSocket;

  private Server(Replica replica, BiConsumer<Channel, Server> onAccepted) {
    this.replica = replica;
    this.onAccepted = onAccepted;
  }

  static void attach(Channel channel, Replica replica, BiConsumer<Channel, Server> onAccepted) {
    if (channel.attr(ATTACHED).getAndSet(true) == null) {
      Server server = new Server(replica, onAccepted);
      channel.pipeline().addFirst(Connection.HANDLER_NAME, server);
      replica.servers().add(server.shedding);
      channel.closeFuture().addListener(closed -> replica.servers().remove(server.shedding));
    }
  }

  @Override
  public void bind(ChannelHandlerContext context, SocketAddress address, ChannelPromise promise)
      throws Exception {
    Channel channel = context.channel();
    if (address instanceof InetSocketAddress wanted && !wanted.isUnresolved()) {
      fixedPort = wanted.getPort() != 0;
      promise.addListener(
          bound -> {
            if (channel.localAddress() instanceof InetSocketAddress local) {
              replica.ports().markObserved(local.getPort());
            }
          });
      if (isNative(channel)) {
        nativeSocket = NativeListener.bind(context, wanted, promise, replica.ports());
        return;
      }
    }
    super.bind(context, address, promise);
  }

  private boolean isNative(Channel channel) {
    try {
      return NativeListener.manages(channel);
    } catch (LinkageError noNativeTransport) {
      return false;
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    try {
      if (accepted instanceof Channel channel) {
        if (nativeSocket != null && channel.remoteAddress() instanceof InetSocketAddress peer) {
          nativeSocket.onAccept(peer);
        }
        onAccepted.accept(channel, this);
      }
    } catch (RuntimeException | LinkageError failure) {
      replica.warn("The agent cannot observe the connections of this Netty: " + failure);
    }
    context.fireChannelRead(accepted);
  }

  /**
   * Suppresses exceptions while a native socket is not listening. With io_uring an accept is always
   * pending, and fails when the socket is withdrawn.
   */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    if (nativeSocket == null || nativeSocket.isListening()) {
      context.fireExceptionCaught(failure);
    }
  }
}
