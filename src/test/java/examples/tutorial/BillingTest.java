package examples.tutorial;

// tag::tutorial-singleton-test[]
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
class BillingTest {
  @Test
  void billingAnswers(Vertx vertx) {
    Mesh mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
    ActorMesh billing = mesh.singleton("billing", Billing::new).await();

    assertEquals(ProcessHandle.current().pid(), billing.ask(0, "where?").await());
  }
}
// end::tutorial-singleton-test[]
