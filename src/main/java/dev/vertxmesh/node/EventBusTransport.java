package dev.vertxmesh.node;

import dev.vertxmesh.proc.intercept.Listeners;
import dev.vertxmesh.proc.intercept.Proxies;
import dev.vertxmesh.security.PeerUser;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.vertx.core.transport.Transport;
import java.lang.reflect.Method;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The default Vert.x transport, except that the event bus accepts loopback connections only from
 * processes of this user. The event bus is the first server of a clustered Vertx; its other servers
 * stay open to all, and those of actors are managed by {@link Listeners}.
 */
final class EventBusTransport implements Transport {

  private static final Logger LOG = LoggerFactory.getLogger(EventBusTransport.class);

  private final boolean ownUserOnly;
  private final AtomicBoolean hasEventBus = new AtomicBoolean();
  private final io.vertx.core.spi.transport.Transport implementation =
      (io.vertx.core.spi.transport.Transport) Proxies.of(NIO.implementation(), this::call);

  /** {@code ownUserOnly} is false if mutual TLS protects the event bus instead. */
  EventBusTransport(boolean ownUserOnly) {
    this.ownUserOnly = ownUserOnly;
  }

  /** Delegates to the default transport, and configures each server before it listens. */
  private Object call(Method method, Object[] arguments) throws ReflectiveOperationException {
    if (method.getName().equals("configure")
        && arguments[arguments.length - 1] instanceof ServerBootstrap server) {
      if (hasEventBus.getAndSet(true)) {
        Listeners.configure(server);
      } else if (ownUserOnly) {
        server.handler(new OwnUserOnly());
      }
    }
    if (method.getName().equals("serverChannelFactory") && arguments[0].equals(false)) {
      return Listeners.channelFactory();
    }
    return method.invoke(NIO.implementation(), arguments);
  }

  /**
   * Checks each connection before anything is read, on the acceptor thread that all servers share.
   */
  private static final class OwnUserOnly extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext server, Object accepted) {
      Channel connection = (Channel) accepted;
      InetSocketAddress client = (InetSocketAddress) connection.remoteAddress();
      if (client == null) {
        connection.unsafe().closeForcibly();
        return;
      }
      PeerUser.hasConnected((InetSocketAddress) connection.localAddress(), client)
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

  @Override
  public String name() {
    return NIO.name();
  }

  @Override
  public boolean available() {
    return NIO.available();
  }

  @Override
  public Throwable unavailabilityCause() {
    return NIO.unavailabilityCause();
  }

  @Override
  public io.vertx.core.spi.transport.Transport implementation() {
    return implementation;
  }
}
