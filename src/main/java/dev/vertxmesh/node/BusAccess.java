package dev.vertxmesh.node;

import dev.vertxmesh.proc.intercept.Proxies;
import dev.vertxmesh.runtime.security.PeerUser;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.vertx.core.spi.transport.Transport;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Who may connect to an event bus. */
enum BusAccess {
  /** Mutual TLS decides. */
  KEYS,

  /** Processes of this user on this machine, wherever the event bus listens. */
  OWN_USER,

  /** Also other machines. */
  OPEN;

  private static final Logger LOG = LoggerFactory.getLogger(BusAccess.class);

  /** A node without keys starts beyond loopback only if it is open. */
  static BusAccess of(boolean hasKeys, boolean isOpen) {
    if (hasKeys) {
      return KEYS;
    }
    return isOpen ? OPEN : OWN_USER;
  }

  /**
   * Returns a transport that guards its first server, which is the event bus of a clustered Vertx.
   */
  Transport guard(Transport transport) {
    if (this == KEYS) {
      return transport;
    }
    AtomicBoolean hasEventBus = new AtomicBoolean();
    return (Transport)
        Proxies.of(
            transport,
            (method, arguments) -> {
              if (method.getName().equals("configure")
                  && arguments[arguments.length - 1] instanceof ServerBootstrap server
                  && !hasEventBus.getAndSet(true)) {
                server.handler(new OwnUserOnly());
              }
              return method.invoke(transport, arguments);
            });
  }

  private CompletionStage<Boolean> isAdmitted(InetSocketAddress own, InetSocketAddress client) {
    return this == OPEN
        ? PeerUser.hasConnected(own, client)
        : PeerUser.hasConnectedLocally(own, client);
  }

  /**
   * Checks each connection before anything is read, on the acceptor thread that all servers share.
   */
  private final class OwnUserOnly extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext server, Object accepted) {
      Channel connection = (Channel) accepted;
      InetSocketAddress client = (InetSocketAddress) connection.remoteAddress();
      if (client == null) {
        connection.unsafe().closeForcibly();
        return;
      }
      isAdmitted((InetSocketAddress) connection.localAddress(), client)
          .whenCompleteAsync(
              (isSameUser, failure) -> admit(server, connection, failure == null && isSameUser),
              server.executor());
    }

    private static void admit(
        ChannelHandlerContext server, Channel connection, boolean isSameUser) {
      if (isSameUser && !server.isRemoved()) {
        connection.pipeline().addFirst(new BrowserFilter());
        server.fireChannelRead(connection);
        return;
      }
      if (!isSameUser) {
        LOG.warn(
            "The event bus refuses {}: the peer is not a process of this user",
            connection.remoteAddress());
      }
      connection.unsafe().closeForcibly();
    }
  }

  /**
   * Closes connections from a web page in this user's browser. The event bus would read the HTTP
   * method as a message length, and buffer 512 MB or more.
   */
  private static final class BrowserFilter extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext client, Object first) {
      ByteBuf bytes = (ByteBuf) first;
      if (bytes.getUnsignedByte(bytes.readerIndex()) < ' ') {
        client.fireChannelRead(first);
        client.pipeline().remove(this);
      } else {
        LOG.warn("The event bus refuses a web page at {}", client.channel().remoteAddress());
        bytes.release();
        client.channel().unsafe().close(client.voidPromise());
      }
    }
  }
}
