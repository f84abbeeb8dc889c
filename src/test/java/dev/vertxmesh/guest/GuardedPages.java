package dev.vertxmesh.guest;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.http.MeshRouter;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.auth.User;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BasicAuthHandler;
import io.vertx.ext.web.handler.SimpleAuthenticationHandler;
import java.util.Map;

/** A program that prints what a customer who is logged in gets from pages with several guards. */
public final class GuardedPages {

  private GuardedPages() {}

  public static void main(String[] arguments) {
    Vertx vertx = Vertx.vertx();
    try {
      ask(vertx);
    } finally {
      vertx.close().await();
    }
  }

  private static void ask(Vertx vertx) {
    Handler<RoutingContext> step = request -> vertx.setTimer(1, due -> request.next());
    Router login = Router.router(vertx);
    login.route().handler(BasicAuthHandler.create(any -> Future.failedFuture("no operator")));
    login.route().handler(step);
    Map<String, Handler<RoutingContext>> guards =
        Map.of("login", login::handleContext, "late", step, "role", RoutingContext::next);

    Mesh mesh = Mesh.create(vertx);
    Router shop = Router.router(vertx);
    shop.route()
        .handler(
            SimpleAuthenticationHandler.create()
                .authenticate(request -> Future.succeededFuture(User.fromName("carl"))));
    guards.forEach(
        (name, guard) -> shop.route("/" + name + "/*").subRouter(MeshRouter.create(mesh, guard)));
    int port =
        vertx.createHttpServer().requestHandler(shop).listen(0, "127.0.0.1").await().actualPort();
    var client = vertx.createHttpClient();
    for (String name : guards.keySet()) {
      int status =
          client
              .request(HttpMethod.GET, port, "127.0.0.1", "/" + name + "/")
              .compose(HttpClientRequest::send)
              .await()
              .statusCode();
      System.out.println(name + ": " + status);
    }
  }
}
