package shop;

import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.PfxOptions;
import io.vertx.core.parsetools.RecordParser;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** An HTTP server, and optionally a TLS and a TCP server. Compiles with Vert.x 4.5 and 5. */
final class Servers extends AbstractVerticle {

  private final Options options;
  private final Consumer<Router> moreRoutes;
  private final String identity;
  private boolean healthy;

  private Servers(Options options, Consumer<Router> moreRoutes) {
    this.options = options;
    this.moreRoutes = moreRoutes;
    this.identity = options.text("version").orElse("1") + " " + ProcessHandle.current().pid();
  }

  /** Deploys two instances, which share their ports, and exits if they cannot start. */
  static void deploy(Vertx vertx, String[] arguments, Consumer<Router> moreRoutes) {
    Options options = new Options(List.of(arguments));
    vertx
        .deployVerticle(
            () -> new Servers(options, moreRoutes), new DeploymentOptions().setInstances(2))
        .onSuccess(id -> System.out.println("started"))
        .onFailure(
            failure -> {
              failure.printStackTrace();
              System.exit(1);
            });
  }

  @Override
  public void start(Promise<Void> started) {
    Router router = routes();
    List<Future<?>> servers = new ArrayList<>();
    servers.add(listen(new HttpServerOptions(), router, options.number("port").orElse(8080)));
    options.number("tls-port").ifPresent(port -> servers.add(listen(tls(), router, port)));
    options
        .number("tcp-port")
        .ifPresent(
            port -> servers.add(vertx.createNetServer().connectHandler(this::answer).listen(port)));
    vertx.setTimer(options.number("healthy-after").orElse(1), timer -> healthy = true);
    Future.all(servers).<Void>mapEmpty().onComplete(started);
  }

  private Router routes() {
    Router router = Router.router(vertx);
    router.get("/").handler(this::identify);
    router.get("/health").handler(this::identify);
    router
        .get("/slow/:millis")
        .handler(
            request ->
                vertx.setTimer(
                    Long.parseLong(request.pathParam("millis")), timer -> identify(request)));
    router
        .get("/throw")
        .handler(
            request -> {
              throw new IllegalStateException("thrown by a route");
            });
    router
        .get("/throw-later")
        .handler(
            request -> {
              identify(request);
              vertx.runOnContext(
                  nothing -> {
                    throw new IllegalStateException("thrown on the event loop");
                  });
            });
    router
        .get("/transport")
        .handler(request -> request.end(vertx.isNativeTransportEnabled() ? "native" : "nio"));
    router
        .get("/socket")
        .handler(
            request ->
                request
                    .request()
                    .toWebSocket()
                    .onSuccess(
                        socket ->
                            socket.textMessageHandler(text -> socket.writeTextMessage(identity))));
    moreRoutes.accept(router);
    return router;
  }

  private void identify(RoutingContext request) {
    request.response().setStatusCode(healthy ? 200 : 503).end(identity);
  }

  /** Answers a line, which holds a delay in milliseconds, after that delay, and hangs up. */
  private void answer(NetSocket socket) {
    RecordParser.newDelimited("\n", socket)
        .handler(
            line ->
                vertx.setTimer(
                    Long.parseLong(line.toString().strip()),
                    timer -> socket.write(identity + "\n").onComplete(written -> socket.close())));
  }

  private HttpServerOptions tls() {
    PfxOptions keys =
        new PfxOptions().setPath(options.text("keystore").orElseThrow()).setPassword("password");
    return new HttpServerOptions().setSsl(true).setUseAlpn(true).setKeyCertOptions(keys);
  }

  private Future<?> listen(HttpServerOptions server, Router router, int port) {
    return vertx.createHttpServer(server).requestHandler(router).listen(port);
  }
}
