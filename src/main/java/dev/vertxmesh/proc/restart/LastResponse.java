package dev.vertxmesh.proc.restart;

import dev.vertxmesh.platform.Http1Connections;
import dev.vertxmesh.service.serving.netty.LastExchange;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpStatusClass;

/** Adds {@code Connection: close} to the next response of an HTTP/1 connection that cannot move. */
final class LastResponse extends ChannelOutboundHandlerAdapter {

  private LastResponse() {}

  /** Has no effect on another protocol, or on a connection that is about to close. */
  static void announce(Channel channel) {
    ChannelPipeline pipeline = channel.pipeline();
    ChannelHandlerContext encoder = pipeline.context(HttpResponseEncoder.class);
    if (encoder != null && pipeline.get(LastExchange.class) == null) {
      pipeline.addAfter(encoder.name(), null, new LastResponse());
      pipeline.addAfter(
          encoder.name(), null, new LastExchange(() -> Http1Connections.hasReadRequest(channel)));
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise)
      throws Exception {
    if (message instanceof HttpResponse response
        && response.status().codeClass() != HttpStatusClass.INFORMATIONAL) {
      response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    }
    super.write(context, message, promise);
  }
}
