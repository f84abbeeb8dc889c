package shop;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;

/** Counts the orders of the customers whose names map to its rank. */
final class CustomersVerticle extends VerticleBase implements Customers {

  private final Database database;
  private MeshContext mesh;

  CustomersVerticle(Database database) {
    this.database = database;
  }

  @Override
  public Future<?> start() {
    mesh = MeshContext.of(context);
    return mesh.serve(Customers.class, this);
  }

  @Override
  public Future<Orders> order(String customer) {
    return database
        .add("orders of " + customer, 1, mesh.fencingToken())
        .map(orders -> new Orders(orders, mesh.rank()));
  }
}
