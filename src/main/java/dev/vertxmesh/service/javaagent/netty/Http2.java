package dev.vertxmesh.service.javaagent.netty;

import dev.vertxmesh.service.serving.Call;
import dev.vertxmesh.service.serving.GrpcStatus;
import dev.vertxmesh.service.serving.Recorder;
import dev.vertxmesh.service.serving.Shedding;
import dev.vertxmesh.service.serving.Shedding.KeptAlive;
import dev.vertxmesh.service.serving.netty.GoAway;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Records and drains an HTTP/2 connection. A drain sends a GOAWAY that refuses no stream, and
 * closes the connection once the client has stopped using it.
 */
final class Http2 extends Http2ConnectionAdapter implements Protocol {

  private static final int OK = 200;

  private final ChannelHandlerContext codec;
  private final Http2Connection connection;
  private final Recorder recorder;
  private final KeptAlive keptAlive;
  private final IntObjectMap<Call> open = new IntObjectHashMap<>();
  private Http2Headers pendingHeaders;
  private boolean goAwayAnnounced;
  private boolean requested;
  private boolean grpc;

  Http2(ChannelHandlerContext codec, Recorder recorder, Shedding shedding) {
    this.codec = codec;
    this.connection = ((Http2ConnectionHandler) codec.handler()).connection();
    this.recorder = recorder;
    this.keptAlive = shedding.add();
    connection.addListener(this);
  }

  void onHeaders(int stream, Object frame, boolean inbound) {
    Http2Headers headers = (Http2Headers) frame;
    if (inbound && headers.method() != null) {
      requested = true;
      grpc = grpc || GrpcStatus.isExpected(headers.get(HttpHeaderNames.CONTENT_TYPE));
      // The stream does not exist yet, and is never created if Netty refuses it.
      pendingHeaders = headers;
    } else if (!inbound && open.containsKey(stream)) {
      onResponse(stream, headers);
    }
  }

  /**
   * Handles the headers or trailers of a response. The headers of grpc-java support only iteration.
   */
  private void onResponse(int stream, Http2Headers headers) {
    int status = OK;
    CharSequence code = null;
    boolean expectsCode = false;
    for (Map.Entry<CharSequence, CharSequence> header : headers) {
      if (":status".contentEquals(header.getKey())) {
        status = HttpResponseStatus.parseLine(header.getValue()).code();
      } else if (GrpcStatus.HEADER.contentEquals(header.getKey())) {
        code = header.getValue();
      } else if (HttpHeaderNames.CONTENT_TYPE.contentEquals(header.getKey())) {
        expectsCode = GrpcStatus.isExpected(header.getValue());
      }
    }
    if (status > OK || (status == OK && (code != null || !expectsCode))) {
      GrpcStatus.count(open.remove(stream), code, status);
    }
  }

  @Override
  public void onStreamAdded(Http2Stream stream) {
    if (pendingHeaders != null && connection.remote().isValidStreamId(stream.id())) {
      open.put(
          stream.id(),
          recorder.request(
              pendingHeaders.method().toString(),
              String.valueOf(pendingHeaders.path()),
              keptAlive));
      if (keptAlive.isShed()) {
        codec.executor().execute(() -> GoAway.shed(codec.pipeline(), grpc));
      }
    }
    pendingHeaders = null;
  }

  @Override
  public void onStreamRemoved(Http2Stream stream) {
    Call unanswered = open.remove(stream.id());
    if (unanswered != null && stream.isHeadersSent()) {
      // A client ends a gRPC stream by cancelling it.
      unanswered.responded(OK);
    } else if (unanswered != null) {
      unanswered.dropped();
    }
  }

  @Override
  public void withCall(int stream, Consumer<Call> action, Runnable answered) {
    Call call = open.get(stream);
    if (call == null) {
      answered.run();
    } else {
      action.accept(call);
    }
  }

  @Override
  public void onClose() {
    keptAlive.remove();
  }

  @Override
  public int openRequests() {
    return connection.numActiveStreams();
  }

  @Override
  public boolean drain(boolean idle, boolean lingered, Duration left) {
    if (!goAwayAnnounced) {
      goAwayAnnounced = true;
      GoAway.announce(codec.pipeline(), grpc ? Duration.ZERO : left.dividedBy(2), () -> {});
    }
    return idle;
  }

  /**
   * Whether a request has arrived since the last call. {@code traffic} is ignored: pings do not
   * count, and the handler may not see the frames at all.
   */
  @Override
  public boolean pollUse(boolean traffic) {
    boolean used = requested;
    requested = false;
    return used;
  }
}
