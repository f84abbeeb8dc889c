package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.intercept.LingeringShutdown.Delay;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.service.serving.PortBookings;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.channel.ServerChannel;
import io.netty.channel.nio.AbstractNioChannel.NioUnsafe;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.util.NetUtil;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * The listening sockets of a proc's actors. Servers of one JVM share a socket through Vert.x; procs
 * of a start-first mesh share a port through {@code SO_REUSEPORT}.
 */
public final class Listeners {

  private static final Logger LOG = StderrLogging.logger(Listeners.class);
  private static final long MAX_PAUSE_MS = 500;

  private final Set<Listener> listeners = ConcurrentHashMap.newKeySet();
  private final Set<TrackedServer> servers = ConcurrentHashMap.newKeySet();

  Listeners() {}

  /** Called by the transport before a server binds; ignores servers that belong to no actor. */
  public static void configure(ServerBootstrap bootstrap) {
    Caller.current().ifPresent(actor -> bootstrap.handler(actor.listeners().new Listener(actor)));
  }

  /** Creates the transport's TCP listeners, so that they can wait for a health path. */
  public static ChannelFactory<ServerChannel> channelFactory() {
    return HeldChannel::new;
  }

  void forgetClosedServers() {
    servers.removeIf(known -> !known.isListening());
  }

  void add(TrackedServer server) {
    forgetClosedServers();
    servers.add(server);
  }

  /**
   * Runs {@code removal}, which removes a server from its port. No connections are accepted
   * meanwhile, because Vert.x would reset them. The socket is closed if no other server needs it.
   */
  void leave(int port, Delay delay, Supplier<Future<?>> removal) {
    boolean needed =
        servers.stream()
            .anyMatch(other -> other.port() == port && !other.isDraining() && other.isListening());
    List<Listener> sockets = listeners.stream().filter(listener -> listener.port == port).toList();
    Promise<Void> removed = Promise.promise();
    Future.join(
            sockets.stream()
                .map(socket -> socket.stopAccepting(delay, needed, removed.future()))
                .toList())
        .eventually(removal::get)
        .onComplete(done -> removed.complete());
  }

  /** One listening socket; confined to the acceptor thread once it is bound. */
  private final class Listener extends ChannelDuplexHandler {

    private final Vertx vertx;
    private final Optional<String> group;
    private final Endpoints owner;
    private Channel channel;
    private int port;
    private int pauses;
    private volatile Optional<Delay> delay = Optional.empty();

    Listener(Caller actor) {
      this.vertx = Vertx.currentContext().owner();
      this.group = actor.portGroup();
      this.owner = actor.endpoints();
    }

    @Override
    public void bind(ChannelHandlerContext socket, SocketAddress address, ChannelPromise promise)
        throws Exception {
      channel = socket.channel();
      if (address instanceof InetSocketAddress inet) {
        book(inet.getPort())
            .onComplete(
                booked -> socket.executor().execute(() -> bindOrHold(socket, inet, promise)));
      } else {
        super.bind(socket, address, promise);
      }
    }

    private void bindOrHold(
        ChannelHandlerContext socket, InetSocketAddress address, ChannelPromise promise) {
      if (address.getPort() != 0 && channel instanceof HeldChannel held && owner.isHolding()) {
        try {
          held.reserve(address);
          owner.onRelease(() -> bindHeld(socket, address));
          onBound(address, null, promise);
        } catch (IOException taken) {
          onBound(address, taken, promise);
        }
      } else {
        socket.bind(address).addListener(bound -> onBound(address, bound.cause(), promise));
      }
    }

    /**
     * Binds a socket that was held back. A server that the application has closed meanwhile stays
     * closed.
     */
    private Future<?> bindHeld(ChannelHandlerContext socket, InetSocketAddress address) {
      Promise<Void> listening = Promise.promise();
      socket
          .bind(address)
          .addListener(
              bound -> {
                if (bound.isSuccess() || bound.cause() instanceof ClosedChannelException) {
                  listening.complete();
                } else {
                  listening.fail(explain(address, bound.cause()));
                }
              });
      return listening.future();
    }

    /**
     * Books a port for the mesh, and enables {@code SO_REUSEPORT}. Without a booking the socket is
     * exclusive, so the kernel reports any conflict.
     */
    private Future<?> book(int wanted) {
      if (group.isEmpty() || wanted == 0) {
        return Future.succeededFuture();
      }
      Context blocking = Contexts.eventBus(vertx);
      return Blocking.inOrder(
          blocking,
          () -> {
            if (tryBooking(wanted, group.get())) {
              channel
                  .config()
                  .setOption(NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT), true);
              channel
                  .closeFuture()
                  .addListener(
                      closed ->
                          Blocking.inOrder(
                              blocking, Executors.callable(() -> PortBookings.release(wanted))));
            }
            return null;
          });
    }

    private static boolean tryBooking(int port, String group) {
      try {
        String shared =
            System.getProperty("vertxmesh.host.tmpdir", System.getProperty("java.io.tmpdir"));
        return PortBookings.book(Path.of(shared), port, group);
      } catch (IOException failure) {
        LOG.warn(
            "Cannot book port {}, so no other proc can share it: {}", port, failure.toString());
        return false;
      }
    }

    private void onBound(InetSocketAddress address, Throwable failure, ChannelPromise promise) {
      if (failure == null) {
        port = ((InetSocketAddress) channel.localAddress()).getPort();
        listeners.add(this);
        channel.closeFuture().addListener(closed -> listeners.remove(this));
        if (address.getPort() != 0) {
          owner.fixedPorts().add(port);
          channel.closeFuture().addListener(closed -> owner.fixedPorts().remove(port));
        }
        promise.setSuccess();
      } else {
        promise.setFailure(failure instanceof BindException ? explain(address, failure) : failure);
      }
    }

    private static BindException explain(InetSocketAddress address, Throwable failure) {
      String advice =
          String.valueOf(failure.getMessage()).contains("in use")
              ? PortBookings.describeHolder(address.getPort())
                  + "; choose another port: only the procs of one start-first mesh can share a port"
              : "";
      return new BindException(
          "%s: %s:%s%s"
              .formatted(failure.getMessage(), address.getHostString(), address.getPort(), advice));
    }

    @Override
    public void channelRead(ChannelHandlerContext socket, Object accepted) {
      Channel connection = (Channel) accepted;
      connection.pipeline().addFirst(new LingeringShutdown(() -> delay));
      owner.connections().incrementAndGet();
      connection.closeFuture().addListener(closed -> owner.connections().decrementAndGet());
      socket.fireChannelRead(accepted);
    }

    Future<Void> stopAccepting(Delay shutdown, boolean temporarily, Future<Void> until) {
      delay = Optional.of(shutdown);
      Promise<Void> stopped = Promise.promise();
      channel
          .eventLoop()
          .execute(
              () -> {
                if (temporarily) {
                  pause(until);
                  stopped.complete();
                } else if (channel.isActive()) {
                  deregisterAndClose(stopped);
                } else {
                  stopped.complete();
                }
              });
      return stopped.future();
    }

    private void pause(Future<Void> until) {
      pauses++;
      channel.config().setAutoRead(false);
      Deadlines.within(vertx, Duration.ofMillis(MAX_PAUSE_MS), "removing a server", until)
          .onComplete(
              over ->
                  channel.eventLoop().execute(() -> channel.config().setAutoRead(--pauses == 0)));
    }

    /**
     * The JDK keeps a closed socket listening until its selector has dropped it, and the kernel
     * resets what has connected meanwhile. So the socket leaves the selector first. A scheduled
     * task runs after the next selection.
     */
    private void deregisterAndClose(Promise<Void> closed) {
      channel
          .deregister()
          .addListener(
              left ->
                  channel
                      .eventLoop()
                      .schedule(this::acceptAndClose, 0, TimeUnit.NANOSECONDS)
                      .addListener(done -> closed.complete()));
    }

    /**
     * Accepts the queued connections before closing the socket, because the kernel would reset
     * them.
     */
    private void acceptAndClose() {
      if (channel.isActive()) {
        channel
            .config()
            .<MaxMessagesRecvByteBufAllocator>getRecvByteBufAllocator()
            .maxMessagesPerRead(NetUtil.SOMAXCONN);
        ((NioUnsafe) channel.unsafe()).read();
        channel.unsafe().close(channel.unsafe().voidPromise());
      }
    }
  }
}
