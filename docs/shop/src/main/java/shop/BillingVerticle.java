package shop;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;

/** Books payments. One instance runs in the whole cluster. */
final class BillingVerticle extends VerticleBase implements Billing {

  private final Database database;
  private MeshContext mesh;

  BillingVerticle(Database database) {
    this.database = database;
  }

  @Override
  public Future<?> start() {
    mesh = MeshContext.of(context);
    return mesh.serve(Billing.class, this);
  }

  @Override
  public Future<Receipt> book(String amount) {
    return database
        .add("revenue", Long.parseLong(amount), mesh.fencingToken())
        .map(revenue -> new Receipt(revenue, ProcessHandle.current().pid()));
  }
}
