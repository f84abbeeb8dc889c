package dev.vertxmesh.availability;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.MeshContext;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * A verticle that answers with its instance number on the event bus, over HTTP and over TCP, and
 * throws for the input "bad". A test sets the fields before it deploys the verticle.
 */
final class Echo {

  static final String HOST = "127.0.0.1";
  private static final AtomicInteger NAMES = new AtomicInteger();

  final String name = "echo-" + NAMES.incrementAndGet();
  final int httpPort = FreePorts.one();
  final int tcpPort = FreePorts.one();
  final AtomicInteger instances = new AtomicInteger();
  final AtomicInteger stops = new AtomicInteger();
  final Queue<String> received = new ConcurrentLinkedQueue<>();

  /** Work that reached an instance after it had thrown, or on the context of another one. */
  final AtomicInteger violations = new AtomicInteger();

  final Map<Integer, Context> contexts = new ConcurrentHashMap<>();
  volatile boolean injected;
  volatile boolean local;
  volatile boolean listens;
  volatile HttpServerOptions httpOptions = new HttpServerOptions();

  /** The last step of start(), by instance number. */
  volatile Function<Integer, Future<?>> start = number -> Future.succeededFuture();

  /** The last step of stop(). */
  volatile Future<Void> stop = Future.succeededFuture();

  Instance create() {
    return new Instance(this);
  }

  static class Instance extends VerticleBase {
    private final Echo echo;
    private int number;
    private boolean threw;
    private MessageConsumer<String> consumer;
    private HttpServer http;

    Instance(Echo echo) {
      this.echo = echo;
    }

    @Override
    public Future<?> start() {
      number = echo.instances.incrementAndGet();
      echo.contexts.put(number, context);
      context.put("instance", this);
      Vertx own = echo.injected ? context.owner() : vertx;
      consumer =
          echo.local
              ? own.eventBus().localConsumer(echo.name, this::onMessage)
              : own.eventBus().consumer(echo.name, this::onMessage);
      return consumer
          .completion()
          .compose(registered -> echo.listens ? listen(own) : Future.succeededFuture())
          .compose(listening -> echo.start.apply(number));
    }

    private Future<Void> listen(Vertx own) {
      http = own.createHttpServer(echo.httpOptions).requestHandler(this::onRequest);
      return http.listen(echo.httpPort, HOST)
          .compose(
              listening ->
                  own.createNetServer()
                      .connectHandler(socket -> socket.write(answer("connect") + "\n"))
                      .listen(echo.tcpPort, HOST))
          .mapEmpty();
    }

    /** Closes by hand what Vert.x would close anyway, as many verticles do. */
    @Override
    public Future<?> stop() {
      return consumer
          .unregister()
          .compose(done -> http == null ? Future.succeededFuture() : http.close())
          .andThen(done -> echo.stops.incrementAndGet())
          .compose(done -> echo.stop);
    }

    private void onMessage(Message<String> message) {
      echo.received.add(message.body());
      if (message.body().equals("pause")) {
        consumer.pause();
      } else if (message.body().equals("break")) {
        MeshContext.of(context).fail(new IllegalStateException("planted"));
      }
      respond(message.body(), message::reply);
    }

    private void onRequest(HttpServerRequest request) {
      request.body().onSuccess(body -> respond(body.toString(), request.response()::end));
    }

    private void respond(String input, Handler<String> reply) {
      String answer = answer(input);
      if (input.equals("slow")) {
        vertx.setTimer(10, due -> reply.handle(answer));
      } else {
        reply.handle(answer);
      }
    }

    private String answer(String input) {
      if (threw || Vertx.currentContext().get("instance") != this) {
        echo.violations.incrementAndGet();
      }
      if (input.equals("bad")) {
        threw = true;
        throw new IllegalArgumentException("planted");
      }
      return String.valueOf(number);
    }
  }
}
