package examples.tutorial;

// tag::tutorial-billing[]
import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;

final class Billing extends VerticleBase {
  @Override
  public Future<?> start() {
    String inbox = MeshContext.of(context).inbox();
    long pid = ProcessHandle.current().pid();
    return vertx.eventBus().localConsumer(inbox, question -> question.reply(pid)).completion();
  }
}
// end::tutorial-billing[]
