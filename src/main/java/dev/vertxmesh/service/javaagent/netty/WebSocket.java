package dev.vertxmesh.service.javaagent.netty;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import java.time.Duration;

/** A WebSocket: a drain closes it with 1001, so that its client knows to reconnect. */
final class WebSocket implements Protocol {

  private static final int GOING_AWAY = 1001;

  /** How many rounds of the drain a client has to answer the close frame. */
  private static final int CLOSING_ROUNDS = 20;

  private final Channel channel;
  private final ShutdownHandler application;
  private int closingRounds;

  WebSocket(Channel channel) {
    this.channel = channel;
    this.application = new ShutdownHandler(channel);
  }

  @Override
  public int openRequests() {
    return 0;
  }

  @Override
  public boolean drain(boolean idle, boolean lingered, Duration left) {
    if (!lingered || application.takesOver(left)) {
      return false;
    }
    if (closingRounds++ == 0) {
      channel
          .writeAndFlush(new CloseWebSocketFrame(GOING_AWAY, "Going away"))
          .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    }
    return closingRounds > CLOSING_ROUNDS;
  }
}
