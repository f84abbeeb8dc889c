package dev.vertxmesh.service.serving.netty;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.util.function.BooleanSupplier;

/**
 * Closes an HTTP/1 connection after a response with {@code Connection: close}, and discards the
 * requests that arrive meanwhile (RFC 9112, 9.6). A server does neither for a header that it has
 * not set itself. This handler belongs behind the codec.
 */
public final class LastExchange extends ChannelDuplexHandler {

  private final BooleanSupplier requestRead;
  private boolean announced;
  private boolean written;
  private boolean discarding;

  /**
   * The close also waits for {@code requestRead}, because a response may precede an upload's end.
   */
  public LastExchange(BooleanSupplier requestRead) {
    this.requestRead = requestRead;
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise)
      throws Exception {
    announced |=
        message instanceof HttpResponse response
            && response
                .headers()
                .contains(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE, true);
    if (announced && message instanceof LastHttpContent) {
      context
          .write(message, promise.unvoid())
          .addListener(
              result -> {
                written = true;
                closeIfDone(context);
              });
    } else {
      super.write(context, message, promise);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    discarding |= announced && message instanceof HttpRequest;
    if (discarding) {
      ReferenceCountUtil.release(message);
    } else {
      context.fireChannelRead(message);
    }
    closeIfDone(context);
  }

  private void closeIfDone(ChannelHandlerContext context) {
    if (written && (discarding || requestRead.getAsBoolean())) {
      context.close().addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    }
  }
}
