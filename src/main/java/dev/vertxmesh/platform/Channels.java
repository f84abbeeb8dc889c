package dev.vertxmesh.platform;

import io.netty.channel.Channel;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.impl.HttpServerConnection;
import io.vertx.core.net.impl.ShutdownEvent;

/** The Netty channels beneath HTTP connections. */
public final class Channels {

  private Channels() {}

  public static Channel of(HttpServerRequest request) {
    return ((HttpServerConnection) request.connection()).channelHandlerContext().channel();
  }

  /** Whether this event of a pipeline shuts its connection down. */
  public static boolean isShutdown(Object event) {
    return event instanceof ShutdownEvent;
  }
}
