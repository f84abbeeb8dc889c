package dev.vertxmesh.javaagent.netty;

import dev.vertxmesh.serving.TrafficCounters;
import dev.vertxmesh.serving.netty.GoAway;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.time.Duration;

/** HTTP/2: a drain sends a GOAWAY that refuses nothing, and closes once the client has stopped. */
final class Http2 extends Http2ConnectionAdapter implements Protocol {

  private static final int FIRST_FINAL_STATUS = 200;

  private final ChannelHandlerContext codec;
  private final Http2Connection connection;
  private final TrafficCounters routes;
  private final IntObjectMap<Exchange> open = new IntObjectHashMap<>();
  private Exchange unopened;
  private boolean announced;
  private boolean requested;

  Http2(ChannelHandlerContext codec, TrafficCounters routes) {
    this.codec = codec;
    this.connection = ((Http2ConnectionHandler) codec.handler()).connection();
    this.routes = routes;
    connection.addListener(this);
  }

  void onHeaders(int stream, Object frame, boolean inbound) {
    Http2Headers headers = (Http2Headers) frame;
    if (inbound && headers.method() != null) {
      requested = true;
      // The stream does not exist yet, and is never created if Netty refuses it.
      unopened = new Exchange(headers.method().toString(), String.valueOf(headers.path()), false);
    } else if (!inbound && headers.status() != null && open.containsKey(stream)) {
      int status = HttpResponseStatus.parseLine(headers.status()).code();
      if (status >= FIRST_FINAL_STATUS) {
        open.remove(stream).count(routes, status);
      }
    }
  }

  @Override
  public void onStreamAdded(Http2Stream stream) {
    if (unopened != null && connection.remote().isValidStreamId(stream.id())) {
      open.put(stream.id(), unopened);
    }
    unopened = null;
  }

  @Override
  public void onStreamRemoved(Http2Stream stream) {
    Exchange unanswered = open.remove(stream.id());
    if (unanswered != null) {
      unanswered.count(routes, 0);
    }
  }

  @Override
  public void onRoute(int stream, String template) {
    Exchange exchange = open.get(stream);
    if (exchange != null) {
      exchange.template = template;
    }
  }

  @Override
  public int openRequests() {
    return connection.numActiveStreams();
  }

  @Override
  public boolean drain(boolean idle, boolean lingered, Duration left) {
    if (!announced) {
      announced = true;
      GoAway.announce(codec.pipeline());
    }
    return idle;
  }

  /** Pings do not count, and the handler may not see the frames at all. */
  @Override
  public boolean pollUse(boolean traffic) {
    boolean used = requested;
    requested = false;
    return used;
  }
}
