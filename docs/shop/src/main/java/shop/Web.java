package shop;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.healthchecks.HealthCheckHandler;

/** Serves the HTTP API and the health checks. One instance runs in each JVM. */
final class Web extends VerticleBase {

  private final int port;
  private final Mesh mesh;
  private final ActorMesh billing;
  private final ActorMesh customers;

  Web(int port, Mesh mesh, ActorMesh billing, ActorMesh customers) {
    this.port = port;
    this.mesh = mesh;
    this.billing = billing;
    this.customers = customers;
  }

  @Override
  public Future<?> start() {
    Router router = Router.router(vertx);
    router.post("/payments/:amount").handler(this::pay);
    router.post("/orders/:customer").handler(this::order);
    // tag::shop-health[]
    HealthCheckHandler ready = HealthCheckHandler.create(vertx).register("mesh", mesh.readiness());
    HealthCheckHandler live = HealthCheckHandler.create(vertx).register("mesh", mesh.liveness());
    router.get("/health/ready").handler(ready);
    router.get("/health/live").handler(live);
    // end::shop-health[]
    return vertx.createHttpServer().requestHandler(router).listen(port);
  }

  // tag::shop-asks[]
  private void pay(RoutingContext request) {
    respond(request, billing.ask(0, request.pathParam("amount"), JsonObject.class));
  }

  private void order(RoutingContext request) {
    String customer = request.pathParam("customer");
    respond(request, customers.askKey(customer, customer, JsonObject.class));
  }

  // end::shop-asks[]

  private static void respond(RoutingContext request, Future<JsonObject> answer) {
    answer
        .onFailure(cause -> request.response().setStatusCode(500))
        .otherwise(cause -> JsonObject.of("error", cause.getMessage()))
        .onSuccess(request::json);
  }
}
