package dev.vertxmesh.http;

import dev.vertxmesh.http.HttpProblem.Kind;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.RoutingContext;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A stream of server-sent events with a bounded write queue. Either side may close it. */
final class SseResponse {
  private static final Logger LOG = LoggerFactory.getLogger(SseResponse.class);
  private static final int MAX_QUEUED_BYTES = 8 * 1024 * 1024;
  private static final long HEARTBEAT_MS = 5000;

  /** An SSE comment that keeps the connection alive. Clients ignore it. */
  static final Buffer HEARTBEAT = Buffer.buffer(":\n\n");

  /** Marks a HEAD request. */
  static final String WITHOUT_BODY = "without-body";

  private final RoutingContext request;
  private final HttpServerResponse response;

  /** The address of the client; empty on the Unix-domain socket, where clients have none. */
  private final Optional<String> client;

  private final Promise<Void> ended = Promise.promise();
  private long queuedBytes;

  /** The open streams of a server, with a total limit and a limit per client address. */
  static final class Streams {
    private static final int MAX = 128;
    private static final int MAX_PER_CLIENT = 64;

    private final int max;
    private final int maxPerClient;
    final Set<SseResponse> open = new LinkedHashSet<>();

    Streams(int max, int maxPerClient) {
      this.max = max;
      this.maxPerClient = maxPerClient;
    }

    static Streams ofServer() {
      return new Streams(MAX, MAX_PER_CLIENT);
    }

    private void add(SseResponse added) {
      long clientStreams = open.stream().filter(other -> other.client.equals(added.client)).count();
      if (added.client.isPresent() && clientStreams >= maxPerClient) {
        throw JsonResponses.limitReached(maxPerClient, "event streams of one client");
      }
      if (open.size() >= max) {
        throw JsonResponses.limitReached(max, "event streams");
      }
      open.add(added);
    }

    void close() {
      HttpProblem stopping =
          Kind.SERVICE_UNAVAILABLE.because("the host that was asked is stopping");
      Set.copyOf(open).forEach(stream -> stream.fail(stopping));
    }
  }

  /**
   * Begins a stream; its headers are sent with the first event.
   *
   * @throws HttpProblem if a stream limit is reached
   */
  SseResponse(RoutingContext request, Streams streams) {
    this(request, streams, () -> HEARTBEAT);
  }

  /** Begins a stream that is kept alive with what {@code beat} supplies. */
  SseResponse(RoutingContext request, Streams streams, Supplier<Buffer> beat) {
    this.request = request;
    this.response = request.response();
    this.client =
        Optional.ofNullable(request.request().remoteAddress()).map(SocketAddress::hostAddress);
    streams.add(this);
    long heartbeat = request.vertx().setPeriodic(HEARTBEAT_MS, due -> send(beat.get()));
    ended
        .future()
        .onComplete(
            done -> {
              request.vertx().cancelTimer(heartbeat);
              streams.open.remove(this);
            });
    response.endHandler(done -> ended.tryComplete());
    response.closeHandler(gone -> ended.tryComplete());
    response.exceptionHandler(broken -> LOG.debug("an event stream broke", broken));
    if (response.closed()) {
      ended.tryComplete();
    }
  }

  /** Completed when the client is gone, or the response has ended. */
  Future<Void> ended() {
    return ended.future();
  }

  /**
   * Encodes an event in the SSE wire format.
   *
   * @param data any text; a line break of any kind arrives as {@code \n}
   */
  static Buffer event(String type, String data) {
    Buffer event = Buffer.buffer("event: " + type + "\n");
    for (String line : data.split("\r\n|\r|\n", -1)) {
      event.appendString("data: ").appendString(line).appendString("\n");
    }
    return event.appendString("\n");
  }

  private boolean isOpen() {
    return !response.closed() && !response.ended();
  }

  boolean hasBegun() {
    return response.headWritten();
  }

  /** Sends an event; a client that reads too slowly is disconnected instead. */
  void send(Buffer event) {
    if (!isOpen()) {
      return;
    }
    if (queuedBytes > MAX_QUEUED_BYTES) {
      LOG.info("{}: the client is disconnected: it reads too slowly", request.request().path());
      end();
      // This drops what is queued.
      request
          .request()
          .connection()
          .close()
          .onFailure(gone -> LOG.debug("cannot close an event stream's connection", gone));
      return;
    }
    if (!response.headWritten()) {
      response.setChunked(true);
      response.putHeader("Content-Type", "text/event-stream; charset=utf-8");
      response.putHeader("X-Accel-Buffering", "no");
      if (request.get(WITHOUT_BODY, false)) {
        end();
        return;
      }
    }
    queuedBytes += event.length();
    response
        .write(event)
        .onComplete(sent -> queuedBytes -= event.length())
        .onFailure(gone -> LOG.debug("an event was not sent", gone));
  }

  void end() {
    if (isOpen()) {
      response.end().onFailure(gone -> LOG.debug("cannot end an event stream", gone));
    }
  }

  /** Fails the response, with a {@code problem} event if the stream has already begun. */
  void fail(Throwable failure) {
    if (hasBegun()) {
      send(event("problem", HttpProblem.of(failure).json().encode()));
      end();
    } else {
      JsonResponses.refuse(request, HttpProblem.of(failure));
    }
  }
}
