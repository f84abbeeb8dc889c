package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Channels;
import dev.vertxmesh.service.serving.netty.GoAway;
import dev.vertxmesh.service.serving.netty.PendingInput;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrameEncoder;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Delays the shutdown of one connection, so that its client can leave first. Vert.x closes an idle
 * connection at once, which fails a request that is on its way. Reads and writes bypass this
 * handler.
 */
final class LingeringShutdown extends ChannelInboundHandlerAdapter {

  /**
   * A shutdown by the mesh.
   *
   * @param linger how long an idle connection may still send a request
   * @param timeout when its server closes all connections
   */
  record Delay(Duration linger, Duration timeout) {}

  private final Supplier<Optional<Delay>> delay;

  /** {@code delay} is empty unless the mesh is shutting a server down. */
  LingeringShutdown(Supplier<Optional<Delay>> delay) {
    this.delay = delay;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext connection, Object event) {
    Optional<Delay> due = delay.get().filter(any -> !any.linger().isZero());
    if (due.isPresent() && Capability.CHANNELS.isAvailable() && Channels.isShutdown(event)) {
      Duration quiet = due.get().linger();
      GoAway.announce(
          connection.pipeline(),
          due.get().timeout().minus(quiet).dividedBy(2),
          () -> shutDownAfter(quiet, connection, event));
    } else {
      connection.fireUserEventTriggered(event);
    }
  }

  private static void shutDownAfter(
      Duration quiet, ChannelHandlerContext connection, Object shutdown) {
    ScheduledFuture<?> later =
        connection
            .executor()
            .schedule(
                () -> shutDown(connection, shutdown), quiet.toMillis(), TimeUnit.MILLISECONDS);
    connection.channel().closeFuture().addListener(closed -> later.cancel(false));
  }

  private static void shutDown(ChannelHandlerContext connection, Object shutdown) {
    PendingInput.read(connection.channel());
    ChannelHandlerContext webSocket = connection.pipeline().context(WebSocketFrameEncoder.class);
    if (webSocket != null) {
      connection.pipeline().addAfter(webSocket.name(), null, new GoingAway());
    }
    connection.fireUserEventTriggered(shutdown);
  }

  /** Closes a WebSocket with 1001 instead of 1000, so that its client knows to reconnect. */
  private static final class GoingAway extends ChannelOutboundHandlerAdapter {
    @Override
    public void write(ChannelHandlerContext connection, Object frame, ChannelPromise promise)
        throws Exception {
      if (frame instanceof CloseWebSocketFrame close
          && close.statusCode() == WebSocketCloseStatus.NORMAL_CLOSURE.code()) {
        close.release();
        super.write(
            connection,
            new CloseWebSocketFrame(WebSocketCloseStatus.ENDPOINT_UNAVAILABLE),
            promise);
      } else {
        super.write(connection, frame, promise);
      }
    }
  }
}
