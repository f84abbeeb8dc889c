package examples.tutorial;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;

// tag::tutorial-billing[]
final class Billing extends VerticleBase {
  @Override
  public Future<?> start() {
    String inbox = MeshContext.of(context).inbox();
    long pid = ProcessHandle.current().pid();
    return vertx.eventBus().localConsumer(inbox, question -> question.reply(pid)).completion();
  }
}
// end::tutorial-billing[]
