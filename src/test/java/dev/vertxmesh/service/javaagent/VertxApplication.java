package dev.vertxmesh.service.javaagent;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.PfxOptions;
import io.vertx.ext.web.Router;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A Vert.x application with its own {@code main}. Arguments: an HTTP port, a TCP port, and a
 * directory of signals as for {@link PlainApplication}. With a file {@code keys.p12} there it uses
 * TLS; with {@code wait} its verticle starts only at {@code go}; with {@code fail} it fails then.
 * With {@code warm-up} it listens, calls itself, and completes its start at {@code go}.
 */
public final class VertxApplication extends VerticleBase {

  private final int httpPort;
  private final int tcpPort;
  private final Path signals;
  private HttpClient client;

  private VertxApplication(String[] arguments) {
    httpPort = Integer.parseInt(arguments[0]);
    tcpPort = Integer.parseInt(arguments[1]);
    signals = Path.of(arguments[2]);
  }

  public static void main(String[] arguments) {
    Vertx.vertx()
        .exceptionHandler(failure -> System.out.println("handled " + failure.getMessage()))
        .deployVerticle(new VertxApplication(arguments));
  }

  @Override
  public Future<?> start() {
    vertx.eventBus().consumer("orders", message -> message.fail(1, "sold out"));
    HttpServerOptions options = new HttpServerOptions();
    if (has("keys.p12")) {
      options
          .setSsl(true)
          .setUseAlpn(true)
          .setKeyCertOptions(
              new PfxOptions().setPath(signals + "/keys.p12").setPassword("changeit"));
    }
    return (has("wait") ? go() : Future.<Void>succeededFuture())
        .compose(now -> has("fail") ? Future.failedFuture("no database") : Future.succeededFuture())
        .compose(now -> vertx.createNetServer().connectHandler(this::serve).listen(tcpPort))
        .compose(tcp -> vertx.createHttpServer(options).requestHandler(router()).listen(httpPort))
        .onSuccess(http -> System.out.println("port " + http.actualPort()))
        .compose(http -> has("warm-up") ? warmUp() : Future.succeededFuture());
  }

  private Future<Void> warmUp() {
    client = vertx.createHttpClient();
    return client
        .request(HttpMethod.GET, httpPort, "localhost", "/")
        .compose(request -> request.send().compose(HttpClientResponse::body))
        .onSuccess(pid -> System.out.println("warmed up " + pid))
        .compose(pid -> go());
  }

  private boolean has(String signal) {
    return Files.exists(signals.resolve(signal));
  }

  private Future<Void> go() {
    Promise<Void> go = Promise.promise();
    vertx.setPeriodic(
        10,
        timer -> {
          if (has("go") && vertx.cancelTimer(timer)) {
            go.complete();
          }
        });
    return go.future();
  }

  private void serve(NetSocket socket) {
    socket.handler(
        request -> {
          if (request.toString().equals("subscribe")) {
            socket.shutdownHandler(now -> socket.write("goodbye").eventually(socket::close));
            socket.write("ok");
          } else {
            go().onSuccess(now -> socket.write("answer"));
          }
          System.out.println("tcp " + request);
        });
  }

  private Router router() {
    Router shop = Router.router(vertx);
    shop.get("/orders/:name").handler(context -> context.end(context.pathParam("name")));
    Router router = Router.router(vertx);
    router.route("/shop/*").subRouter(shop);
    router.get("/").handler(context -> context.end(Long.toString(ProcessHandle.current().pid())));
    router
        .get("/health")
        .handler(
            context ->
                context.response().setStatusCode(PlainApplication.healthStatus(signals)).end());
    router
        .get("/slow")
        .handler(
            context -> {
              System.out.println("slow");
              go().onSuccess(now -> context.end("done"));
            });
    router.get("/throw").handler(context -> Integer.parseInt("route"));
    router
        .get("/throw-later")
        .handler(
            context -> {
              vertx.runOnContext(now -> Integer.parseInt("later"));
              context.end();
            });
    router
        .get("/order")
        .handler(
            context -> vertx.eventBus().request("orders", "").onComplete(any -> context.end()));
    router.get("/block").handler(context -> PlainApplication.awaitFile(signals.resolve("go")));
    router
        .get("/socket")
        .handler(
            context ->
                context.request().toWebSocket().onSuccess(socket -> socket.handler(socket::write)));
    return router;
  }
}
