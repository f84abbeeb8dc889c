package shop;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Books payments, and reports the revenue. One instance runs in the whole cluster. */
final class Billing extends VerticleBase {

  private static final Logger LOG = LoggerFactory.getLogger(Billing.class);

  private final Database database;

  Billing(Database database) {
    this.database = database;
  }

  // tag::shop-billing[]
  @Override
  public Future<?> start() {
    vertx.setPeriodic(5_000, timer -> report());
    return vertx.eventBus().localConsumer(MeshContext.of(context).inbox(), this::book).completion();
  }

  private void book(Message<String> payment) {
    database
        .add("revenue", Long.parseLong(payment.body()))
        .map(revenue -> JsonObject.of("revenue", revenue, "pid", ProcessHandle.current().pid()))
        .onComplete(payment::reply, cause -> payment.fail(500, cause.getMessage()));
  }

  // end::shop-billing[]

  private void report() {
    database
        .add("revenue", 0)
        .onSuccess(revenue -> LOG.info("The revenue is {}", revenue))
        .onFailure(cause -> LOG.warn("Cannot read the revenue", cause));
  }
}
