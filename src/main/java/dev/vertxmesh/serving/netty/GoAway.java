package dev.vertxmesh.serving.netty;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;

/** The first GOAWAY of an HTTP/2 shutdown, which refuses no stream (RFC 9113, 6.8). */
public final class GoAway {

  private GoAway() {}

  /** Does nothing on a connection with another protocol. Must run on its event loop. */
  public static void announce(ChannelPipeline connection) {
    ChannelHandlerContext http2 = connection.context(Http2ConnectionHandler.class);
    if (http2 != null
        && http2.handler() instanceof Http2ConnectionHandler codec
        && !codec.connection().goAwaySent()) {
      codec
          .encoder()
          .frameWriter()
          .writeGoAway(
              http2,
              Integer.MAX_VALUE,
              Http2Error.NO_ERROR.code(),
              Unpooled.EMPTY_BUFFER,
              http2.newPromise())
          .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
      http2.flush();
    }
  }
}
