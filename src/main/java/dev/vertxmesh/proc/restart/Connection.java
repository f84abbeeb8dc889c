package dev.vertxmesh.proc.restart;

import dev.vertxmesh.platform.Http1Connections;
import dev.vertxmesh.service.serving.netty.LastExchange;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.traffic.AbstractTrafficShapingHandler;
import io.netty.util.AttributeKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Moves one connection to another server of its {@link Port}, unnoticed by the client. That is
 * possible before a server has seen it, and between two requests of plain HTTP/1. The old server
 * sees it close, and the new one sees it open. Confined to the connection's current event loop.
 */
public final class Connection extends ChannelInboundHandlerAdapter {

  private static final AttributeKey<Runnable> ON_LEAVE =
      AttributeKey.valueOf(Connection.class, "onLeave");

  private final Channel channel;
  private final Port port;

  /** The handler that the listening socket of a proc has added, if any. It belongs to no server. */
  private final ChannelHandler ofListener;

  /** What was read for the next server. */
  private final List<ByteBuf> unread = new ArrayList<>();

  private ChannelHandlerContext context;
  private Server server;
  private boolean moving;
  private volatile boolean acceptedAgain;

  /** Whether its server has read anything. */
  private boolean used;

  private Connection(Channel channel, Port port, ChannelHandler ofListener) {
    this.channel = channel;
    this.port = port;
    this.ofListener = ofListener;
  }

  /** Prepares a connection that has no event loop yet. */
  static void onAccepted(Channel channel, Port port, boolean steered) {
    Connection connection = new Connection(channel, port, channel.pipeline().first());
    connection.moving = steered;
    channel.pipeline().addLast(connection);
  }

  /** Finds a connection of {@code server}, which may have been accepted before that was known. */
  static Connection of(Channel channel, Port port, Server server) {
    Connection connection = channel.pipeline().get(Connection.class);
    if (connection == null) {
      connection = new Connection(channel, port, null);
      connection.used = true;
      channel.pipeline().addFirst(connection);
    }
    if (connection.server == null && !connection.moving) {
      connection.server = server;
    }
    return connection;
  }

  /** Runs {@code task} when a connection closes, or leaves its present server. */
  public static void onLeave(Channel channel, Runnable task) {
    ChannelFutureListener onClose = closed -> task.run();
    channel.closeFuture().addListener(onClose);
    channel
        .attr(ON_LEAVE)
        .set(
            () -> {
              channel.closeFuture().removeListener(onClose);
              task.run();
            });
  }

  /** For a new connection, this runs just before Vert.x's load balancer, the last handler. */
  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
    if (!used && (moving || port.isSteering())) {
      channel.pipeline().removeLast();
      move();
    }
  }

  @Override
  public void channelActive(ChannelHandlerContext active) {
    if (!moving) {
      server = port.serverOf(channel).orElse(null);
    }
    active.fireChannelActive();
  }

  @Override
  public void channelRead(ChannelHandlerContext reading, Object message) {
    if (server != null && server.isLeaving()) {
      leaveIfIdle();
    }
    if (moving) {
      ByteBuf bytes = (ByteBuf) message;
      unread.add(Unpooled.copiedBuffer(bytes));
      bytes.release();
    } else {
      used = true;
      reading.fireChannelRead(message);
    }
  }

  // Leaving a server

  /** Whether it can move once it is idle. */
  boolean mayLeave() {
    ChannelPipeline pipeline = channel.pipeline();
    return server != null
        && server.releasesConnections()
        && channel.isActive()
        && (!used || Http1Connections.isHttp1(channel))
        && pipeline.get(LastExchange.class) == null
        && pipeline.get(AbstractTrafficShapingHandler.class) == null;
  }

  /** Moves if it is idle. If it can never move, its client is asked to reconnect. */
  void leaveIfIdle() {
    if (moving) {
      return;
    }
    if (!mayLeave()) {
      LastResponse.announce(channel);
    } else if ((!used || Http1Connections.isBetweenRequests(channel))
        && channel.unsafe().outboundBuffer().totalPendingWriteBytes() == 0) {
      server.connections().remove(channel);
      move();
    }
  }

  /** Moves, or else closes, unless it has left {@code terminated} already. */
  void leaveNow(Server terminated) {
    if (server == terminated) {
      leaveIfIdle();
      if (!moving) {
        close();
      }
    }
  }

  private void move() {
    moving = true;
    server = null;
    channel.config().setAutoRead(false);
    channel.eventLoop().execute(this::detach);
  }

  private void detach() {
    if (!channel.isActive()) {
      return;
    }

    context.fireChannelInactive();
    Optional.ofNullable(channel.attr(ON_LEAVE).getAndSet(null)).ifPresent(Runnable::run);
    for (ChannelHandler handler : channel.pipeline().toMap().values()) {
      if (handler != this && handler != ofListener) {
        channel.pipeline().remove(handler);
      }
    }
    channel.deregister().addListener(deregistered -> port.place(this));
  }

  // Joining a server

  /** Gives a detached connection to {@code next}. May be called on any thread. */
  void attach(Server next) {
    next.loop().execute(() -> register(next));
  }

  private void register(Server next) {
    if (next.isServing()) {
      next.loop().register(channel).addListener(registered -> resume(next));
    } else {
      port.place(this);
    }
  }

  private void resume(Server next) {
    if (!channel.isActive()) {
      return;
    }
    server = next;
    resume(() -> next.accept(channel));
  }

  /**
   * Lets Vert.x choose a server for a detached connection. May be called on any thread.
   *
   * <p>Netty activates Vert.x's handler on the last event loop of the connection, and does not wait
   * for that before the next one reads. So the connection first visits the loop that accepts it.
   */
  void acceptAgain(ChannelHandlerContext socket) {
    socket
        .channel()
        .eventLoop()
        .register(channel)
        .addListener(visiting -> channel.deregister().addListener(left -> offerTo(socket)));
  }

  private void offerTo(ChannelHandlerContext socket) {
    acceptedAgain = true;
    socket.fireChannelRead(channel);
  }

  @Override
  public void channelRegistered(ChannelHandlerContext registered) {
    if (acceptedAgain) {
      acceptedAgain = false;
      resume(
          () -> {
            registered.fireChannelRegistered();
            server = port.serverOf(channel).orElse(null);
          });
    } else {
      registered.fireChannelRegistered();
    }
  }

  private void resume(Runnable accept) {
    moving = false;
    used = !unread.isEmpty();
    channel.config().setAutoRead(true);
    accept.run();
    if (used) {
      unread.forEach(context::fireChannelRead);
      unread.clear();
      context.fireChannelReadComplete();
    }
  }

  /** May be called on any thread. */
  void close() {
    channel.close().addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
  }
}
