package shop;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;

/**
 * One customer's cart, for a shop without PostgreSQL. It starts at its first call, and stops after
 * two minutes without one.
 */
final class CartVerticle extends VerticleBase implements Cart {

  private final String customer;
  private final Database database;
  private MeshContext mesh;

  CartVerticle(String customer, Database database) {
    this.customer = customer;
    this.database = database;
  }

  @Override
  public Future<?> start() {
    mesh = MeshContext.of(context);
    return mesh.serve(Cart.class, this);
  }

  @Override
  public Future<Content> add(String product) {
    return Mesh.create(vertx)
        .proxy("products", Product.class, product)
        .sell(1)
        .compose(sales -> database.add("cart of " + customer, sales.price(), mesh.fencingToken()))
        .map(Content::new);
  }
}
