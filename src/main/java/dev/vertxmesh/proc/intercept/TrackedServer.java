package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Channels;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Duplicates;
import dev.vertxmesh.platform.RoutedRequest;
import dev.vertxmesh.platform.Servers;
import dev.vertxmesh.proc.restart.Connection;
import dev.vertxmesh.service.serving.Call;
import dev.vertxmesh.service.serving.Shedding;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.AttributeKey;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** An actor's HTTP or TCP server: records its requests and shuts it down gracefully. */
final class TrackedServer {

  private static final AttributeKey<Responses> RESPONSES =
      AttributeKey.valueOf(Responses.class, "responses");

  private final Object server;
  private final Endpoints owner;
  private final Gate gate;
  private final Listeners listeners;
  private final boolean tls;

  /** Whether an exception outside of all units would fail the actor, although it isolates. */
  private final boolean isolatesSockets;

  /** False for a verticle that stays available: no release check reads its requests. */
  private final boolean recordsRequests;

  /**
   * Whether a stop waits for TCP connections, as it does for services and start-first actors. Other
   * actors are unavailable while they stop, and must not wait for idle connections.
   */
  private final boolean drainsTcp;

  private final Set<Responses> connections = ConcurrentHashMap.newKeySet();
  private final Shedding shedding = new Shedding();
  private final Promise<Void> closed = Promise.promise();
  private final AtomicBoolean shuttingDown = new AtomicBoolean();

  /** The handler that was searched for routers, at its first request; confined to its context. */
  private Object inspectedHandler;

  private RouterFailures observedHandler;
  private boolean hasRouter;
  private boolean closing;
  private volatile Handler<HttpServerRequest> handler;
  private volatile Handler<NetSocket> connectHandler;
  private volatile Context context;
  private volatile int port;
  private volatile boolean draining;

  TrackedServer(Object server, boolean tls, Caller actor) {
    this.server = server;
    this.tls = tls;
    this.isolatesSockets = actor.isolates() && !actor.staysAvailable();
    this.recordsRequests = !actor.staysAvailable();
    this.gate = actor.gate();
    this.owner = actor.endpoints();
    this.drainsTcp = actor.startsFirst() || actor.isService();
    this.listeners = actor.listeners();
    this.context = Contexts.unwrap(Vertx.currentContext());
  }

  Object proxy(OwnedContext creator) {
    return Proxies.of(
        server,
        (method, arguments) ->
            switch (method.getName()) {
              case "listen" ->
                  creator.own(
                      () ->
                          onListen(
                              owner
                                  .receiver()
                                  .listen(() -> (Future<?>) method.invoke(server, arguments))));
              case "requestHandler" ->
                  arguments == null
                      ? handler
                      : intercept((HttpServer) method.invoke(server, arguments));
              case "webSocketHandshakeHandler" ->
                  ((HttpServer) server)
                      .webSocketHandshakeHandler(
                          arguments[0] == null
                              ? null
                              : Units.ofHandshakes(Proxies.handler(arguments[0])));
              case "connectHandler" ->
                  arguments == null
                      ? connectHandler
                      : intercept((NetServer) method.invoke(server, arguments));
              default -> method.invoke(server, arguments);
            });
  }

  private HttpServer intercept(HttpServer http) {
    handler = http.requestHandler();
    if (handler == null) {
      return http;
    }
    return http.requestHandler(
        recordsRequests
            ? Units.inPlaceOf(handler, this::handle)
            : Units.ofRequests(handler, Caller.ROUTERS));
  }

  private NetServer intercept(NetServer tcp) {
    connectHandler = tcp.connectHandler();
    if (connectHandler == null) {
      return tcp;
    }
    Handler<NetSocket> next = drainsTcp ? this::connect : connectHandler;
    return tcp.connectHandler(isolatesSockets ? socket -> asUnit(socket, next) : next);
  }

  /** Runs the handlers of a socket on a duplicated context, as Vert.x does for a WebSocket. */
  private static void asUnit(NetSocket socket, Handler<NetSocket> connect) {
    Context unit = Duplicates.of(Vertx.currentContext());
    Object proxy =
        Proxies.of(
            socket,
            (method, arguments) -> {
              if (method.getName().endsWith("andler")
                  && arguments != null
                  && arguments[0] != null) {
                Handler<Object> handler = Proxies.handler(arguments[0]);
                Handler<Object> inUnit = event -> Contexts.callAs(unit, event, handler);
                arguments[0] = inUnit;
              }
              return method.invoke(socket, arguments);
            });
    Contexts.callAs(unit, (NetSocket) proxy, connect);
  }

  /**
   * Passes a new socket to the application, with a shutdown handler that keeps it open during a
   * drain. Without a handler, Vert.x closes the socket as soon as its server shuts down. Vert.x
   * also calls the handler, with a zero timeout, in place of an ordinary close.
   */
  private void connect(NetSocket socket) {
    socket.shutdownHandler(
        timeout -> {
          // Vert.x 5.0 passes null, and calls this handler only if there is a timeout.
          if (Duration.ZERO.equals(timeout) || !draining) {
            socket.close();
          }
        });
    Channel channel = Servers.channelOf(socket);
    if (channel.isOpen()) {
      channel.pipeline().addFirst(new Unread());
    }
    connectHandler.handle(socket);
  }

  /** Counts the reads on a TCP connection, whose protocol is unknown. */
  private final class Unread extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext channel, Object bytes) {
      owner.recorder().unread();
      channel.fireChannelRead(bytes);
    }
  }

  private Future<?> onListen(Future<?> bound) {
    context = Contexts.unwrap(context.owner().getOrCreateContext());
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
    return !Servers.isClosed(server);
  }

  /** The requests whose responses have not begun. */
  Stream<Call> openRequests() {
    return connections.stream().flatMap(Responses::openRequests);
  }

  /** Ends a shutdown before its timeout. */
  void closeConnections() {
    connections.forEach(Responses::closeConnection);
  }

  boolean isDraining() {
    return draining;
  }

  /** Whether it has begun to shut down, and still has connections. */
  boolean isClosing() {
    return shuttingDown.get() && !closed.future().isComplete();
  }

  void shed(double share) {
    shedding.shed(share);
  }

  private void handle(HttpServerRequest request) {
    if (Capability.CHANNELS.isAvailable()) {
      handle(request, responses(request));
    } else if (gate.isOpen()) {
      Units.handle(request, () -> handler.handle(request));
    } else {
      refuse(request);
    }
  }

  private static void refuse(HttpServerRequest request) {
    request.response().setStatusCode(HttpResponseStatus.SERVICE_UNAVAILABLE.code()).end();
  }

  private void handle(HttpServerRequest request, Responses responses) {
    if (responses.isClosing()) {
      return;
    }
    if (!gate.isOpen()) {
      responses.endKeepAlive(request);
      refuse(request);
      return;
    }
    Call call =
        owner.recorder().request(request.method().name(), request.uri(), responses.keptAlive());
    Handler<HttpServerRequest> application = handler;
    if (inspectedHandler != application) {
      inspectedHandler = application;
      hasRouter = Capability.ROUTES.isAvailable() && RoutedRequest.observeRoutersOf(application);
      observedHandler = new RouterFailures(application, Caller.ROUTERS);
    }
    responses.shedIfDue(request);
    if (closing) {
      responses.endKeepAlive(request);
    }
    try {
      HttpServerRequest routed = hasRouter ? RoutedRequest.of(request, new Routing(call)) : request;
      Units.handle(request, () -> observedHandler.handle(routed));
    } catch (Throwable escaped) {
      call.threw(escaped);
      throw escaped;
    } finally {
      responses.await(request, call);
    }
  }

  private record Routing(Call call) implements RoutedRequest.Listener {
    @Override
    public void routed(String mountPoint, String path, boolean exact) {
      call.routed(mountPoint, path, exact);
    }

    @Override
    public void caught(Throwable failure, int status) {
      call.caught(failure, status);
    }
  }

  private Responses responses(HttpServerRequest request) {
    Channel channel = Channels.of(request);
    Responses known = channel.attr(RESPONSES).get();
    if (known != null) {
      return known;
    }
    Responses responses = new Responses(channel, context, shedding.add());
    channel.attr(RESPONSES).set(responses);
    connections.add(responses);
    Connection.onLeave(
        channel,
        () -> {
          channel.attr(RESPONSES).set(null);
          connections.remove(responses);
          responses.onClose();
        });
    return responses;
  }

  /**
   * Marks this server as draining. All servers that stop together must be marked before the first
   * {@link #shutDown}.
   */
  void markDraining() {
    draining = true;
  }

  /**
   * Completes when a shutdown has closed the connections; TCP connections that are not drained are
   * left to the verticle's stop().
   */
  Future<?> closed() {
    return closed.future();
  }

  /**
   * Stops accepting connections, unless that has already happened.
   *
   * @param linger how long an idle connection may still send a request
   */
  void shutDown(Duration linger, Duration timeout) {
    if (!shuttingDown.getAndSet(true)) {
      listeners.leave(
          port, new LingeringShutdown.Delay(linger, timeout), () -> beginShutdown(timeout));
    }
  }

  /** Shuts down without touching the listening socket, which a successor takes over. */
  void shutDownBesideSuccessor(Duration timeout) {
    if (!shuttingDown.getAndSet(true)) {
      beginShutdown(timeout);
    }
  }

  private Future<?> beginShutdown(Duration timeout) {
    return Contexts.on(
        context,
        () -> {
          if (server instanceof HttpServer http) {
            closing = true;
            connections.forEach(Responses::endKeepAlive);
            http.shutdown(timeout.toMillis(), TimeUnit.MILLISECONDS).onComplete(closed);
          } else if (drainsTcp) {
            ((NetServer) server)
                .shutdown(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .onComplete(closed);
          } else {
            closed.complete();
          }
          return Future.succeededFuture();
        });
  }
}
