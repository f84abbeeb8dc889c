package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Duplicates;
import dev.vertxmesh.platform.Stacks;
import dev.vertxmesh.protocol.ActorFailures;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.Http2Error;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.ServerWebSocketHandshake;
import java.util.List;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The unit of work of the current thread: a request, a frame, a message or a tick. Vert.x gives
 * each a duplicated context, on which its later callbacks run too. This class notes there who waits
 * for an answer, and does everything else only after an exception.
 */
public final class Units {

  private static final Logger LOG = LoggerFactory.getLogger(Units.class);
  private static final HttpResponseStatus ERROR = HttpResponseStatus.INTERNAL_SERVER_ERROR;

  /** The headers that also apply to the error that replaces a response. */
  private static final Pattern KEPT_HEADERS = Pattern.compile("(?i)connection|access-control-.*");

  private interface Unit {
    void fail(Throwable failure);
  }

  private static final Unit TICK = failure -> {};
  private static final Unit ANSWERED = failure -> {};

  private Units() {}

  static void begin(HttpServerRequest request) {
    set(new Request(request));
  }

  static void begin(ServerWebSocketHandshake handshake) {
    set(failure -> handshake.reject(ERROR.code()));
  }

  static void begin(Message<?> message) {
    set(failure -> message.reply(new ActorFailures.Thrown(failure)));
  }

  static void beginTick() {
    set(TICK);
  }

  /** Notes that the current unit needs no answer from {@link #fail}. */
  static void markAnswered() {
    set(ANSWERED);
  }

  /** Whether this thread works for a unit. */
  static boolean isInUnit() {
    return Duplicates.isDuplicate(Vertx.currentContext()) || Stacks.isReadingSocket();
  }

  /** Whether this thread works for a unit that a client or a sender has caused. */
  public static boolean isInput() {
    return isInUnit() && current() != TICK;
  }

  /**
   * Whether an exception on this thread is attributed to input. A callback leaves its unit through
   * the verticle's own context, or a future of that context. A back-off would then deny service, so
   * an unanswered request is presumed to be the cause, unless the actor serves until it is
   * replaced.
   */
  public static boolean isProbablyInput(Throwable failure) {
    return isInUnit()
        ? isInput()
        : !Stacks.isFromTimer(failure)
            && Caller.current()
                .filter(actor -> !actor.staysAvailable() && owesAnswers(actor))
                .isPresent();
  }

  private static boolean owesAnswers(Caller actor) {
    return actor.gate().lifecycle().hasUnansweredAsks()
        || actor.endpoints().hasOpenMessages()
        || actor.endpoints().servers().stream().anyMatch(TrackedServer::hasOpenRequests);
  }

  /** Whether this thread works for an HTTP request whose response has not ended. */
  static boolean isInOpenRequest() {
    return current() instanceof Request request && request.isOpen();
  }

  /** Sends an error to whoever still waits for the current unit. */
  static void fail(Throwable failure) {
    if (current() instanceof Unit unit && unit != TICK) {
      markAnswered();
      try {
        unit.fail(failure);
      } catch (RuntimeException answered) {
        LOG.debug("the caller was answered before its handler threw", answered);
      }
    }
  }

  private static void set(Unit unit) {
    Context context = Vertx.currentContext();
    if (Duplicates.isDuplicate(context)) {
      Duplicates.locals(context).put(Units.class, unit);
    }
  }

  private static Object current() {
    Context context = Vertx.currentContext();
    return Duplicates.isDuplicate(context) ? Duplicates.locals(context).get(Units.class) : null;
  }

  private record Request(HttpServerRequest request) implements Unit {

    boolean isOpen() {
      return !request.response().ended() && !request.response().closed();
    }

    @Override
    public void fail(Throwable failure) {
      try {
        if (isOpen() && !request.response().headWritten()) {
          sendError(request.response());
        }
      } finally {
        // Only a reset shows the client that a response is incomplete.
        if (isOpen()) {
          request.response().reset(Http2Error.INTERNAL_ERROR.code());
        }
      }
    }

    private void sendError(HttpServerResponse response) {
      List.copyOf(response.headers().names()).stream()
          .filter(KEPT_HEADERS.asMatchPredicate().negate())
          .forEach(response.headers()::remove);
      response.setStatusCode(ERROR.code()).setStatusMessage(ERROR.reasonPhrase());
      response.end(ERROR.reasonPhrase());
      // An unread body would block the next request on this connection.
      if (!request.isEnded()) {
        request.resume();
      }
    }
  }
}
