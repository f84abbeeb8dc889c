package shop;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;

/** Books payments. One instance runs in the whole cluster. */
final class Billing extends VerticleBase {

  private final Database database;
  private MeshContext mesh;

  Billing(Database database) {
    this.database = database;
  }

  @Override
  public Future<?> start() {
    mesh = MeshContext.of(context);
    return vertx.eventBus().localConsumer(mesh.inbox(), this::book).completion();
  }

  private void book(Message<String> payment) {
    database
        .add("revenue", Long.parseLong(payment.body()), mesh.fencingToken())
        .map(revenue -> JsonObject.of("revenue", revenue, "pid", ProcessHandle.current().pid()))
        .onComplete(payment::reply, cause -> payment.fail(500, cause.getMessage()));
  }
}
