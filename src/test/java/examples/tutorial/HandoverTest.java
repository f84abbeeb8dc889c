package examples.tutorial;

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
class HandoverTest {
  // tag::tutorial-handover-test[]
  @Test
  void billingSurvivesAHandover(Vertx vertx) {
    MeshOptions options = new MeshOptions().arbiter(Arbiter.alone());
    Vertx old = Vertx.vertx();
    Mesh.create(old, options).singleton("billing", Billing::new).await().running().await();
    ActorMesh billing = Mesh.create(vertx, options).singleton("billing", Billing::new).await();

    old.close().await();

    billing.running().await();
    assertEquals(ProcessHandle.current().pid(), billing.ask(0, "where?").await());
  }
  // end::tutorial-handover-test[]
}
