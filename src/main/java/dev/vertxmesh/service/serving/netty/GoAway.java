package dev.vertxmesh.service.serving.netty;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Stream;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * The first GOAWAY of an HTTP/2 shutdown, which refuses no stream (RFC 9113, 6.8).
 *
 * <p>The JDK's client before 17.0.17 fails its open requests at any GOAWAY (JDK-8335181). So the
 * frame waits for the middle of a pause between requests, when the client has taken one response
 * and is not yet sending the next request. A client that never pauses still gets the frame
 * eventually.
 */
public final class GoAway extends Http2ConnectionAdapter {

  /**
   * How long to wait in a pause of unknown length before sending the frame. The value is far from
   * the intervals at which clients usually send.
   */
  private static final long IDLE_NANOS = Duration.ofMillis(370).toNanos();

  private static final long MIN_WAIT_NANOS = Duration.ofMillis(2).toNanos();

  /**
   * After this time the frame is sent whenever no stream is open, and after twice as long on any
   * new stream.
   */
  private static final long PAUSE_SEARCH_NANOS = Duration.ofMillis(500).toNanos();

  private static final Duration SHEDDING_LIMIT = Duration.ofMinutes(1);

  private final ChannelHandlerContext context;
  private final Http2ConnectionHandler codec;
  private final Runnable then;
  private final long started = System.nanoTime();
  private Future<?> idleTimer;
  private long pauseStart;
  private boolean measuresPause;
  private long waitNanos = IDLE_NANOS;
  private boolean sent;

  private GoAway(ChannelHandlerContext context, Runnable then) {
    this.context = context;
    this.codec = (Http2ConnectionHandler) context.handler();
    this.then = then;
  }

  /** As {@link #announce}, outside a shutdown. Clients of gRPC handle the frame at any time. */
  public static void shed(ChannelPipeline connection, boolean grpc) {
    announce(connection, grpc ? Duration.ZERO : SHEDDING_LIMIT, () -> {});
  }

  /**
   * Sends the frame within {@code limit}. Must run on the event loop of the connection.
   *
   * @param then runs after the frame is sent, or at once if the connection has another protocol
   */
  public static void announce(ChannelPipeline connection, Duration limit, Runnable then) {
    ChannelHandlerContext http2 = connection.context(Http2ConnectionHandler.class);
    if (http2 == null) {
      then.run();
      return;
    }
    GoAway frame = new GoAway(http2, then);
    frame.codec.connection().addListener(frame);
    Future<?> deadlineTimer = frame.sendAfter(limit.toNanos());
    http2.channel().closeFuture().addListener(closed -> deadlineTimer.cancel(false));
    if (frame.codec.connection().numActiveStreams() == 0) {
      frame.idleTimer = frame.sendAfter(IDLE_NANOS);
    }
  }

  @Override
  public void onStreamActive(Http2Stream stream) {
    long now = System.nanoTime();
    if (idleTimer != null) {
      idleTimer.cancel(false);
    }
    if (measuresPause) {
      measuresPause = false;
      waitNanos = (now - pauseStart) / 2;
    }
    if (codec.connection().numActiveStreams() > 1 && now - started > 2 * PAUSE_SEARCH_NANOS) {
      context.executor().execute(this::send);
    }
  }

  @Override
  public void onStreamClosed(Http2Stream stream) {
    if (codec.connection().numActiveStreams() == 0 && context.channel().isActive()) {
      measuresPause = true;
      pauseStart = System.nanoTime();
      if (waitNanos >= MIN_WAIT_NANOS || pauseStart - started < PAUSE_SEARCH_NANOS) {
        idleTimer = sendAfter(Math.max(waitNanos, MIN_WAIT_NANOS));
      } else {
        context.executor().execute(this::send);
      }
    }
  }

  private Future<?> sendAfter(long nanos) {
    return context.executor().schedule(this::send, nanos, TimeUnit.NANOSECONDS);
  }

  private void send() {
    if (sent || !context.channel().isActive()) {
      return;
    }
    sent = true;
    codec.connection().removeListener(this);
    if (!codec.connection().goAwaySent()) {
      codec
          .encoder()
          .frameWriter()
          .writeGoAway(
              context,
              Integer.MAX_VALUE,
              Http2Error.NO_ERROR.code(),
              Unpooled.EMPTY_BUFFER,
              context.newPromise())
          .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
      context.flush();
    }
    then.run();
  }
}
