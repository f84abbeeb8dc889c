package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Duplicates;
import dev.vertxmesh.platform.HttpHandlers;
import dev.vertxmesh.platform.Stacks;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.Http2Error;
import io.vertx.core.Closeable;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.ServerWebSocketHandshake;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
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

  /**
   * How long the caller of a unit has to get its answer after an exception in a later callback. The
   * callback may be that of another unit, which waits for the same future.
   */
  private static final Duration GRACE = Duration.ofMillis(250);

  private static final Object TICK = new Object();

  /** A caller who waits for an answer. Its context may stay in use for long after that. */
  static final class Unit<T> {

    private final BiConsumer<T, Throwable> failer;

    /** Null once it needs no answer. */
    private volatile Supplier<T> caller;

    private volatile boolean inHandler = true;

    private Unit(T caller, BiConsumer<T, Throwable> failer) {
      this.caller = () -> caller;
      this.failer = failer;
    }

    /** Notes that its handler has returned without an exception. */
    void onReturn() {
      inHandler = false;
    }

    void onAnswer() {
      caller = null;
    }

    private T caller() {
      Supplier<T> known = caller;
      return known == null ? null : known.get();
    }

    private void fail(Throwable failure) {
      T waiting = caller();
      onAnswer();
      try {
        if (waiting != null) {
          failer.accept(waiting, failure);
        }
      } catch (RuntimeException answered) {
        LOG.debug("the caller was answered before its handler threw", answered);
      }
    }
  }

  private Units() {}

  /** Runs {@code handler} as the unit of a request. Its connection refers to an open one. */
  static void handle(HttpServerRequest request, Runnable handler) {
    Unit<HttpServerRequest> unit = begin(request, Units::failRequest);
    handler.run();
    unit.caller = isOpen(request) ? new WeakReference<>(request)::get : null;
    unit.onReturn();
  }

  static void handle(ServerWebSocketHandshake handshake, Runnable handler) {
    Unit<ServerWebSocketHandshake> unit =
        begin(handshake, (own, failure) -> own.reject(ERROR.code()));
    handler.run();
    unit.caller = new WeakReference<>(handshake)::get;
    unit.onReturn();
  }

  /** Begins a unit. After an exception, {@code failer} answers its caller. */
  static <T> Unit<T> begin(T caller, BiConsumer<T, Throwable> failer) {
    Unit<T> unit = new Unit<>(caller, failer);
    set(unit);
    return unit;
  }

  static void beginTick() {
    set(TICK);
  }

  /** Begins the units of a server that no proxy has seen. */
  static void beginIn(HttpHandlers server, RouterFailures.Listener routerFailures) {
    server.wrapHandshakes(Units::ofHandshakes);
    server.wrapRequests(handler -> ofRequests(handler, routerFailures));
  }

  static Handler<HttpServerRequest> ofRequests(
      Handler<HttpServerRequest> handler, RouterFailures.Listener routerFailures) {
    RouterFailures observed = new RouterFailures(handler, routerFailures);
    return inPlaceOf(handler, request -> handle(request, () -> observed.handle(request)));
  }

  static Handler<ServerWebSocketHandshake> ofHandshakes(Handler<ServerWebSocketHandshake> handler) {
    return inPlaceOf(handler, handshake -> handle(handshake, () -> handler.handle(handshake)));
  }

  /** Returns {@code wrapper}, which begins the units of {@code handler}, unless that does so. */
  static <T> Handler<T> inPlaceOf(Handler<T> handler, Handler<T> wrapper) {
    return handler instanceof Beginning<?> ? handler : new Beginning<>(wrapper, handler);
  }

  /** Vert.x closes a closeable handler with its server, so the wrapper must be closeable too. */
  private record Beginning<T>(Handler<T> wrapper, Handler<T> wrapped)
      implements Handler<T>, Closeable {

    @Override
    public void handle(T event) {
      wrapper.handle(event);
    }

    @Override
    public void close(Completable<Void> closed) {
      if (wrapped instanceof Closeable resource) {
        resource.close(closed);
      } else {
        closed.succeed();
      }
    }
  }

  /** Whether this thread works for a unit. */
  static boolean isInUnit() {
    return Duplicates.isDuplicate(Vertx.currentContext()) || Stacks.isReadingSocket();
  }

  /** Whether this thread works for a unit that a client or a sender has caused. */
  public static boolean isInput() {
    return isInUnit() && current() != TICK;
  }

  /** Whether {@code context} is that of a request or a message. Thread-safe. */
  static boolean isInput(Context context) {
    return Duplicates.isDuplicate(context) && Duplicates.unitOf(context) != TICK;
  }

  /** Whether this thread works for an HTTP request whose response has not ended. */
  static boolean isInOpenRequest() {
    return current() instanceof Unit<?> unit
        && unit.caller() instanceof HttpServerRequest request
        && isOpen(request);
  }

  /** Sends an error to whoever still waits for the current unit, now or after the grace. */
  static void fail(Throwable failure, boolean atOnce) {
    if (current() instanceof Unit<?> unit) {
      if (atOnce || unit.inHandler) {
        unit.fail(failure);
      } else {
        Contexts.after(Vertx.currentContext(), GRACE, () -> unit.fail(failure));
      }
    }
  }

  private static void set(Object unit) {
    Context context = Vertx.currentContext();
    if (Duplicates.isDuplicate(context)) {
      Duplicates.setUnit(context, unit);
    }
  }

  private static Object current() {
    Context context = Vertx.currentContext();
    return Duplicates.isDuplicate(context) ? Duplicates.unitOf(context) : null;
  }

  private static boolean isOpen(HttpServerRequest request) {
    return !request.response().ended() && !request.response().closed();
  }

  private static void failRequest(HttpServerRequest request, Throwable failure) {
    try {
      if (isOpen(request) && !request.response().headWritten()) {
        sendError(request);
      }
    } finally {
      // Only a reset shows the client that a response is incomplete.
      if (isOpen(request)) {
        request.response().reset(Http2Error.INTERNAL_ERROR.code());
      }
    }
  }

  private static void sendError(HttpServerRequest request) {
    HttpServerResponse response = request.response();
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
