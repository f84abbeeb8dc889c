package dev.vertxmesh.service.javaagent.netty;

import dev.vertxmesh.service.javaagent.Replica;
import dev.vertxmesh.service.serving.Call;
import dev.vertxmesh.service.serving.netty.PendingInput;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.FastThreadLocal;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;

/**
 * An accepted Netty connection. It detects its protocol from the codecs that the server adds to the
 * pipeline. For HTTP/1 it is a pass-through handler behind those codecs.
 */
final class Connection extends ChannelDuplexHandler {

  static final String HANDLER_NAME = "mesh-agent";

  static final FastThreadLocal<Call> DISPATCHING = new FastThreadLocal<>();

  private static final AttributeKey<Object> KEY = AttributeKey.valueOf("mesh-agent-connection");

  private enum Codec {
    NONE,
    HTTP1,
    /**
     * A handler that follows the HTTP/1 codec. Armeria has its own codec, and this handler then
     * converts requests to Armeria's objects.
     */
    BEHIND_HTTP1,
    HTTP2,
    WEB_SOCKET
  }

  /**
   * The kind of each known codec. Matches by class name, because an application need not have the
   * codecs that it does not use. A switch would have their hash codes compiled in, which a
   * relocation changes.
   */
  private static final Map<String, Codec> NAMES =
      Map.of(
          "io.netty.handler.codec.http.HttpRequestDecoder", Codec.HTTP1,
          "io.netty.handler.codec.http.HttpResponseEncoder", Codec.HTTP1,
          "io.netty.handler.codec.http.HttpServerCodec", Codec.HTTP1,
          "com.linecorp.armeria.server.Http1RequestDecoder", Codec.BEHIND_HTTP1,
          "io.netty.handler.codec.http2.Http2ConnectionHandler", Codec.HTTP2,
          "io.netty.handler.codec.http.websocketx.WebSocket08FrameEncoder", Codec.WEB_SOCKET);

  private static final ClassValue<Codec> CODECS =
      new ClassValue<>() {
        @Override
        protected Codec computeValue(Class<?> type) {
          return NAMES.getOrDefault(
              type.getName(),
              type.getSuperclass() == null ? Codec.NONE : get(type.getSuperclass()));
        }
      };

  private final Channel channel;
  private final Replica replica;
  private final Server server;
  private volatile Protocol protocol;
  private volatile boolean sweepQueued;
  private boolean active;
  private int sweeps;
  private int quietSweeps;

  Connection(Channel channel, Replica replica, Server server) {
    this.channel = channel;
    this.replica = replica;
    this.server = server;
    this.protocol = new Tcp(channel, replica, server.fixedPort);
    channel.attr(KEY).set(this);
    channel.pipeline().addFirst(HANDLER_NAME, this);
  }

  /** Returns the connection of a channel; null for a channel that no server has accepted. */
  static Connection of(Channel channel) {
    return channel.hasAttr(KEY) && channel.attr(KEY).get() instanceof Connection known
        ? known
        : null;
  }

  Protocol protocol() {
    return protocol;
  }

  @Override
  public boolean isSharable() {
    return true;
  }

  void onHandlerAdded(ChannelHandlerContext added) {
    switch (CODECS.get(added.handler().getClass())) {
      case HTTP1 -> switchToHttp1().addAfter(added.name(), HANDLER_NAME, this);
      case BEHIND_HTTP1 -> switchToHttp1().addBefore(added.name(), HANDLER_NAME, this);
      case HTTP2 -> switchTo(new Http2(added, replica.recorder(), server.shedding));
      case WEB_SOCKET -> switchTo(new WebSocket(channel));
      case NONE -> {}
    }
  }

  /** Switches to HTTP/1, and returns the pipeline with this handler removed. */
  private ChannelPipeline switchToHttp1() {
    if (!(protocol instanceof Http1)) {
      protocol = new Http1(channel, replica.recorder(), server.shedding);
    }
    ChannelPipeline pipeline = channel.pipeline();
    return pipeline.context(this) == null ? pipeline : pipeline.remove(this);
  }

  private void switchTo(Protocol next) {
    protocol.onUpgrade();
    protocol = next;
    sweeps = 0;
    active = true;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    active = true;
    Call call = null;
    try {
      call = protocol.onRead(message);
    } catch (RuntimeException | LinkageError failure) {
      warn(failure);
    }
    if (call == null) {
      context.fireChannelRead(message);
    } else {
      DISPATCHING.set(call);
      context.fireChannelRead(message);
      DISPATCHING.set(null);
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise)
      throws Exception {
    active = true;
    try {
      protocol.onWrite(message);
    } catch (RuntimeException | LinkageError failure) {
      warn(failure);
    }
    super.write(context, message, promise);
  }

  private void warn(Throwable failure) {
    replica.warn("The agent cannot observe the requests of this Netty: " + failure);
  }

  /**
   * Whether a drain applies to this connection. Plain TCP on an ephemeral port is exempt, because
   * it may carry a cluster's internal traffic.
   */
  private boolean needsDrain() {
    return server.fixedPort || !(protocol instanceof Tcp);
  }

  /** Schedules the next drain step on the event loop. Returns true if nothing is left to drain. */
  boolean poll(int lingerPolls, Duration left) {
    if (needsDrain() && channel.isRegistered() && !sweepQueued) {
      sweepQueued = true;
      try {
        channel.eventLoop().execute(() -> sweep(lingerPolls, left));
      } catch (RejectedExecutionException shutDown) {
        return true;
      }
    }
    return !needsDrain() || !channel.isOpen();
  }

  private void sweep(int lingerPolls, Duration left) {
    sweepQueued = false;
    if (quietSweeps >= lingerPolls) {
      PendingInput.read(channel);
    }
    quietSweeps = protocol.pollUse(active) || openRequests() > 0 ? 0 : quietSweeps + 1;
    active = false;
    try {
      if (protocol.drain(quietSweeps > lingerPolls, ++sweeps > lingerPolls, left)) {
        channel.close().addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
      }
    } catch (RuntimeException | LinkageError failure) {
      warn(failure);
    }
  }

  /** Counts the open requests. A response counts as open until the kernel has all of it. */
  int openRequests() {
    ChannelOutboundBuffer unsent = channel.unsafe().outboundBuffer();
    return unsent == null || !needsDrain()
        ? 0
        : Math.max(protocol.openRequests(), unsent.totalPendingWriteBytes() > 0 ? 1 : 0);
  }
}
