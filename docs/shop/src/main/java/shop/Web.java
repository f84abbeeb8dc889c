package shop;

import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.http.MeshRouter;
import dev.vertxmesh.http.MeshRouterOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.AuthorizationHandler;
import io.vertx.ext.web.handler.BasicAuthHandler;
import io.vertx.ext.web.healthchecks.HealthCheckHandler;
import java.util.function.Function;

/** Serves the HTTP API, the dashboard and the health checks. One instance runs in each JVM. */
final class Web extends VerticleBase {

  private static final DeliveryOptions THIS_JVM = new DeliveryOptions().setLocalOnly(true);

  private final int port;
  private final Database database;
  private final Billing billing;
  private final Function<String, Customers> customers;
  private final KeyedMesh products;

  Web(
      int port,
      Database database,
      Billing billing,
      Function<String, Customers> customers,
      KeyedMesh products) {
    this.port = port;
    this.database = database;
    this.billing = billing;
    this.customers = customers;
    this.products = products;
  }

  @Override
  public Future<?> start() {
    Router router = Router.router(vertx);
    router.post("/payments/:amount").handler(this::pay);
    router.post("/orders/:customer").handler(this::order);
    router.put("/products/:product/:price").handler(this::setPrice);
    router.post("/sales/:product").handler(this::sell);
    router.post("/carts/:customer/:product").handler(this::addToCart);
    Mesh mesh = Mesh.create(vertx);
    // tag::shop-page[]
    router.route("/mesh/*").handler(BasicAuthHandler.create(new Operators()));
    AuthorizationHandler guard = AuthorizationHandler.create(Operators.ROLE);
    MeshRouterOptions options = new MeshRouterOptions().actions(true);
    router.route("/mesh/*").subRouter(MeshRouter.create(mesh, guard, options));
    // end::shop-page[]
    // tag::shop-health[]
    HealthCheckHandler ready =
        HealthCheckHandler.create(vertx).register("mesh", mesh.localReadiness());
    HealthCheckHandler live = HealthCheckHandler.create(vertx).register("mesh", mesh.liveness());
    router.get("/health/ready").handler(ready);
    router.get("/health/live").handler(live);
    // end::shop-health[]
    return vertx.createHttpServer().requestHandler(router).listen(port);
  }

  private void pay(RoutingContext request) {
    String amount = request.pathParam("amount");
    Future<Billing.Receipt> booked = billing.book(amount);
    booked.onSuccess(revenue -> vertx.eventBus().send(Printer.ADDRESS, amount, THIS_JVM));
    respond(request, booked);
  }

  private void order(RoutingContext request) {
    String customer = request.pathParam("customer");
    respond(request, customers.apply(customer).order(customer));
  }

  private void setPrice(RoutingContext request) {
    String product = request.pathParam("product");
    String price = request.pathParam("price");
    // A key that is too long would make perKey refuse the whole table.
    if (product.length() > 256 || !price.matches("\\d{1,9}")) {
      request.fail(400);
      return;
    }
    Future<Void> stored = database.setPrice(product, Long.parseLong(price));
    respond(
        request, stored.compose(done -> products.refresh()).map(JsonObject.of("product", product)));
  }

  private void sell(RoutingContext request) {
    respond(request, products.proxy(Product.class, request.pathParam("product")).sell(1));
  }

  private void addToCart(RoutingContext request) {
    Cart cart = Mesh.create(vertx).proxy("carts", Cart.class, request.pathParam("customer"));
    respond(request, cart.add(request.pathParam("product")));
  }

  private static void respond(RoutingContext request, Future<?> answer) {
    answer
        .map(JsonObject::mapFrom)
        .onFailure(cause -> request.response().setStatusCode(500))
        .otherwise(cause -> JsonObject.of("error", cause.getMessage()))
        .onSuccess(request::json);
  }
}
