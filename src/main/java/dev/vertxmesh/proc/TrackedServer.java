package dev.vertxmesh.proc;

import dev.vertxmesh.agent.Contexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.http.HttpServerInternal;
import io.vertx.core.internal.net.NetServerInternal;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** An actor's HTTP or TCP server: counts its requests and shuts it down gracefully. */
final class TrackedServer {

  private static final long SWEEP_MS = 250;
  private static final int FIRST_SERVER_ERROR = 500;

  private final Object server;
  private final Endpoints owner;
  private final Listeners listeners;
  private final boolean tls;

  /** Other actors are unavailable while they stop, and must not wait for idle connections. */
  private final boolean drainsTcp;

  /**
   * The requests whose status is not counted yet; confined to the server's context. They are polled
   * because a response has one end handler, which belongs to the application.
   */
  private final Deque<HttpServerRequest> open = new ArrayDeque<>();

  private boolean sweepScheduled;
  private boolean closing;
  private volatile Handler<HttpServerRequest> handler;
  private volatile Handler<NetSocket> connectHandler;
  private volatile ContextInternal context;
  private volatile int port;
  private volatile boolean draining;

  TrackedServer(Object server, boolean tls, SupervisedActor actor, Listeners listeners) {
    this.server = server;
    this.tls = tls;
    this.owner = actor.endpoints();
    this.drainsTcp = actor.startsFirst() || actor.isService();
    this.listeners = listeners;
    this.context = ContextInternal.current().unwrap();
  }

  Object proxy() {
    return Proxies.of(
        server,
        (method, arguments) ->
            switch (method.getName()) {
              case "listen" -> onListen((Future<?>) method.invoke(server, arguments));
              case "requestHandler" ->
                  arguments == null
                      ? handler
                      : intercept((HttpServer) method.invoke(server, arguments));
              case "connectHandler" ->
                  arguments == null
                      ? connectHandler
                      : intercept((NetServer) method.invoke(server, arguments));
              default -> method.invoke(server, arguments);
            });
  }

  private HttpServer intercept(HttpServer http) {
    handler = http.requestHandler();
    return handler == null ? http : http.requestHandler(this::handle);
  }

  private NetServer intercept(NetServer tcp) {
    connectHandler = tcp.connectHandler();
    return connectHandler == null || !drainsTcp ? tcp : tcp.connectHandler(this::connect);
  }

  /**
   * Vert.x closes a socket without a shutdown handler as soon as its server shuts down. It also
   * calls that handler, without a timeout, instead of closing a socket.
   */
  private void connect(NetSocket socket) {
    socket.shutdownHandler(
        timeout -> {
          if (timeout.isZero() || !draining) {
            socket.close();
          }
        });
    connectHandler.handle(socket);
  }

  private Future<?> onListen(Future<?> bound) {
    context = context.owner().getOrCreateContext().unwrap();
    Future<?> recorded =
        bound.andThen(
            result -> {
              if (result.failed()) {
                owner.onListenFailure(result.cause());
              } else {
                port =
                    server instanceof HttpServer http
                        ? http.actualPort()
                        : ((NetServer) server).actualPort();
                owner.add(this);
                listeners.add(this);
              }
            });
    // One turn later the application's callbacks have run, and may have tried another port.
    owner.awaitAtStart(recorded.eventually(() -> Contexts.on(context, Future::succeededFuture)));
    return recorded;
  }

  int port() {
    return port;
  }

  boolean usesTls() {
    return tls;
  }

  Context context() {
    return context;
  }

  /** The application's request handler; requests passed to it directly are not counted. */
  Optional<Handler<HttpServerRequest>> handler() {
    return Optional.ofNullable(handler);
  }

  boolean isListening() {
    return !(server instanceof HttpServerInternal http
        ? http.isClosed()
        : ((NetServerInternal) server).isClosed());
  }

  boolean isDraining() {
    return draining;
  }

  private void handle(HttpServerRequest request) {
    owner.onRequest();
    if (closing) {
      endKeepAlive(request);
    }
    handler.handle(request);
    open.add(request);
    while (!open.isEmpty() && countIfDone(open.peek())) {
      open.remove();
    }
    scheduleSweep();
  }

  private boolean countIfDone(HttpServerRequest request) {
    HttpServerResponse response = request.response();
    boolean done = response.headWritten() || response.ended() || response.closed();
    if (done && response.getStatusCode() >= FIRST_SERVER_ERROR) {
      owner.onFailure();
    }
    return done;
  }

  private void scheduleSweep() {
    if (!sweepScheduled && !open.isEmpty()) {
      sweepScheduled = true;
      context.setTimer(
          SWEEP_MS,
          fired -> {
            sweepScheduled = false;
            open.removeIf(this::countIfDone);
            scheduleSweep();
          });
    }
  }

  private static void endKeepAlive(HttpServerRequest request) {
    if (request.version() == HttpVersion.HTTP_1_1
        && !request.headers().contains(HttpHeaders.UPGRADE)
        && !request.response().headWritten()) {
      request.response().headers().set(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
    }
  }

  /** Must be called for all servers that stop together before any {@link #shutDown}. */
  void markDraining() {
    draining = true;
  }

  /**
   * Stops accepting connections. Completes when the connections are closed; TCP connections that
   * are not drained are left to the verticle's stop().
   *
   * @param linger how long an idle connection may still send a request
   */
  Future<?> shutDown(Duration linger, Duration timeout) {
    Promise<Void> closed = Promise.promise();
    listeners.leave(
        port,
        linger,
        () ->
            Contexts.on(
                context,
                () -> {
                  if (server instanceof HttpServer http) {
                    closing = true;
                    open.forEach(TrackedServer::endKeepAlive);
                    http.shutdown(timeout).onComplete(closed);
                  } else if (drainsTcp) {
                    ((NetServer) server).shutdown(timeout).onComplete(closed);
                  } else {
                    closed.complete();
                  }
                  return Future.succeededFuture();
                }));
    return closed.future();
  }
}
