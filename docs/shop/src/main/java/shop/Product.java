package shop;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;

/** Sells one product. It restarts with a new configuration when the price changes. */
final class Product extends VerticleBase {

  private final String name;
  private final Database database;
  private MeshContext mesh;

  Product(String name, Database database) {
    this.name = name;
    this.database = database;
  }

  @Override
  public Future<?> start() {
    mesh = MeshContext.of(context);
    return vertx.eventBus().localConsumer(mesh.inbox(), this::sell).completion();
  }

  private void sell(Message<Integer> quantity) {
    database
        .add("sales of " + name, quantity.body(), mesh.fencingToken())
        .map(sold -> JsonObject.of("sold", sold, "price", config().getLong("price")))
        .onComplete(quantity::reply, cause -> quantity.fail(500, cause.getMessage()));
  }
}
