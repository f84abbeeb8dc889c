package shop;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;

/** Counts the orders of the customers whose names map to its rank. */
final class Customers extends VerticleBase {

  private final Database database;
  private MeshContext mesh;

  Customers(Database database) {
    this.database = database;
  }

  @Override
  public Future<?> start() {
    mesh = MeshContext.of(context);
    return vertx.eventBus().localConsumer(mesh.inbox(), this::count).completion();
  }

  private void count(Message<String> order) {
    database
        .add("orders of " + order.body(), 1, mesh.fencingToken())
        .map(orders -> JsonObject.of("orders", orders, "rank", mesh.rank()))
        .onComplete(order::reply, cause -> order.fail(500, cause.getMessage()));
  }
}
