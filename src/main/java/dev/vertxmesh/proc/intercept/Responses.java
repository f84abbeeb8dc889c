package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.service.serving.Call;
import dev.vertxmesh.service.serving.GrpcStatus;
import dev.vertxmesh.service.serving.Shedding.KeptAlive;
import dev.vertxmesh.service.serving.netty.GoAway;
import dev.vertxmesh.service.serving.netty.LastExchange;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.vertx.core.Context;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/**
 * The open requests of one HTTP connection. The handlers of a response belong to the application,
 * so this class checks the responses whenever the connection has sent or received something.
 */
final class Responses extends ChannelDuplexHandler {

  private static final int SWITCHING_PROTOCOLS = 101;

  private final Channel channel;
  private final Context server;
  private final KeptAlive keptAlive;
  private final Queue<Open> open = new ConcurrentLinkedQueue<>();
  private boolean attached;
  private volatile boolean checkQueued;

  /** The request whose response was given {@code Connection: close}; usually null. */
  private volatile HttpServerRequest last;

  private record Open(HttpServerRequest request, Call call) {}

  Responses(Channel channel, Context server, KeptAlive keptAlive) {
    this.server = server;
    this.channel = channel;
    this.keptAlive = keptAlive;
  }

  /** Called before the application gets a request. */
  void shedIfDue(HttpServerRequest request) {
    if (keptAlive.isShed()) {
      endKeepAlive(request);
      boolean grpc = GrpcStatus.isExpected(request.getHeader(HttpHeaders.CONTENT_TYPE));
      channel.eventLoop().execute(() -> GoAway.shed(channel.pipeline(), grpc));
    }
  }

  /** Called when the application's handler has returned. */
  void await(HttpServerRequest request, Call call) {
    if (!recordIfFinished(request, call)) {
      open.add(new Open(request, call));
      if (channel.eventLoop().inEventLoop()) {
        attach();
      } else {
        channel.eventLoop().execute(this::attach);
        channel.eventLoop().execute(this::check);
      }
    }
  }

  /**
   * Adds this handler to the pipeline on demand, so that a connection whose requests are all
   * answered at once avoids its cost.
   */
  private void attach() {
    if (!attached && channel.isOpen()) {
      attached = true;
      channel.pipeline().addFirst(this);
    }
  }

  private boolean recordIfFinished(HttpServerRequest request, Call call) {
    HttpServerResponse response = request.response();
    if (response.headWritten()) {
      int status = response.getStatusCode();
      if (status == SWITCHING_PROTOCOLS) {
        keptAlive.remove();
      }
      String code = null;
      if (request.version() == HttpVersion.HTTP_2
          && GrpcStatus.isExpected(response.headers().get(HttpHeaders.CONTENT_TYPE))) {
        code = response.headers().get(GrpcStatus.HEADER);
        // A response with trailers never counts as ended, but its stream closes.
        if (code == null && (response.ended() || response.closed() || !channel.isOpen())) {
          code = response.trailers().get(GrpcStatus.HEADER);
        } else if (code == null) {
          return false;
        }
      }
      GrpcStatus.count(call, code, status);
    } else if (response.closed() || !channel.isOpen()) {
      call.dropped();
    } else {
      return false;
    }
    return true;
  }

  private void check() {
    if (!open.isEmpty()) {
      open.removeIf(one -> recordIfFinished(one.request(), one.call()));
    }
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    check();
    context.flush();
    checkLater();
  }

  /**
   * Queues another check on the server's context, where Vert.x registers a WebSocket handshake or a
   * stream reset slightly later.
   */
  private void checkLater() {
    if (!open.isEmpty() && !checkQueued) {
      checkQueued = true;
      server.runOnContext(
          later -> {
            checkQueued = false;
            check();
          });
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    context.fireChannelReadComplete();
    checkLater();
  }

  Stream<Call> openRequests() {
    return open.stream().map(Open::call);
  }

  void closeConnection() {
    var unused = channel.close();
  }

  KeptAlive keptAlive() {
    return keptAlive;
  }

  void onClose() {
    keptAlive.remove();
    check();
  }

  /** Disables keep-alive for the responses whose headers are not written yet. */
  void endKeepAlive() {
    open.forEach(one -> endKeepAlive(one.request()));
  }

  void endKeepAlive(HttpServerRequest request) {
    if (request.version() == HttpVersion.HTTP_1_1
        && !request.method().equals(HttpMethod.CONNECT)
        && !request.headers().contains(HttpHeaders.UPGRADE)
        && !request.response().headWritten()) {
      request.response().headers().set(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
      last = request;
      if (channel.eventLoop().inEventLoop()) {
        closeAfterLast();
      } else {
        channel.eventLoop().execute(this::closeAfterLast);
      }
    }
  }

  private void closeAfterLast() {
    ChannelPipeline pipeline = channel.pipeline();
    ChannelHandlerContext encoder = pipeline.context(HttpResponseEncoder.class);
    if (encoder != null && pipeline.get(LastExchange.class) == null) {
      pipeline.addAfter(encoder.name(), null, new LastExchange(() -> isRead(last)));
    }
  }

  private static boolean isRead(HttpServerRequest request) {
    return request.isEnded()
        || !(request.headers().contains(HttpHeaders.CONTENT_LENGTH)
            || request.headers().contains(HttpHeaders.TRANSFER_ENCODING));
  }

  /** Whether an earlier response has announced the close, so that no further request may run. */
  boolean isClosing() {
    return last != null
        && last.response().headers().contains(HttpHeaders.CONNECTION, HttpHeaders.CLOSE, true);
  }
}
