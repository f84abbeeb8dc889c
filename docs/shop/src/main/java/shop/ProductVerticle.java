package shop;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;

/** Sells one product. It restarts with a new configuration when the price changes. */
final class ProductVerticle extends VerticleBase implements Product {

  private final String name;
  private final Database database;
  private MeshContext mesh;

  ProductVerticle(String name, Database database) {
    this.name = name;
    this.database = database;
  }

  @Override
  public Future<?> start() {
    mesh = MeshContext.of(context);
    return mesh.serve(Product.class, this);
  }

  @Override
  public Future<Sales> sell(int quantity) {
    return database
        .add("sales of " + name, quantity, mesh.fencingToken())
        .map(sold -> new Sales(sold, config().getLong("price")));
  }
}
