package dev.vertxmesh.platform;

import io.netty.channel.Channel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http.HttpObjectDecoder;
import io.vertx.core.net.impl.VertxHandler;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Method;

/** The private state of a server's HTTP/1 connections. Call it on a connection's event loop. */
public final class Http1Connections {

  private static final VarHandle REQUEST =
      PrivateMembers.field(
          "io.vertx.core.http.impl.http1.Http1ServerConnection|io.vertx.core.http.impl.Http1xServerConnection",
          "requestInProgress");
  private static final Class<?> CONNECTION = PrivateMembers.ownerOf(REQUEST);
  private static final VarHandle RESPONSE = PrivateMembers.field(CONNECTION, "responseInProgress");
  private static final VarHandle PARTIAL_HEAD =
      PrivateMembers.field(HttpObjectDecoder.class, "message");
  private static final Method UNDECODED_BYTES =
      PrivateMembers.method(ByteToMessageDecoder.class, "actualReadableBytes", 0);

  private Http1Connections() {}

  /** Whether the connection speaks HTTP/1, and has not been upgraded. */
  public static boolean isHttp1(Channel channel) {
    return CONNECTION.isInstance(connectionOf(channel));
  }

  /** Whether the server waits for no further part of a request. */
  public static boolean hasReadRequest(Channel channel) {
    return isHttp1(channel) && (Object) REQUEST.get(connectionOf(channel)) == null;
  }

  /** Whether each byte that the server has read belongs to a request that it has answered. */
  public static boolean isBetweenRequests(Channel channel) {
    Object connection = connectionOf(channel);
    HttpObjectDecoder decoder = channel.pipeline().get(HttpObjectDecoder.class);
    return hasReadRequest(channel)
        && (Object) RESPONSE.get(connection) == null
        && decoder != null
        && (Object) PARTIAL_HEAD.get(decoder) == null
        && (int) PrivateMembers.call(UNDECODED_BYTES, decoder) == 0;
  }

  private static Object connectionOf(Channel channel) {
    VertxHandler<?> handler = channel.pipeline().get(VertxHandler.class);
    return handler == null ? null : handler.getConnection();
  }
}
