package examples.tutorial;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import io.vertx.core.Vertx;
import io.vertx.ext.web.client.WebClient;
import io.vertx.junit5.VertxExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
class TutorialTest {

  private final int port = FreePorts.one();

  // tag::tutorial-test[]
  @Test
  void badRequestHarmsNobody(Vertx vertx) {
    Mesh.create(vertx).deployVerticle(() -> new Web(port)).await();
    WebClient client = WebClient.create(vertx);

    assertEquals(500, client.get(port, "localhost", "/?n=many").send().await().statusCode());
    assertEquals("42", client.get(port, "localhost", "/?n=21").send().await().bodyAsString());
  }

  // end::tutorial-test[]

  // tag::tutorial-singleton-test[]
  @Test
  void billingAnswers(Vertx vertx) {
    Mesh mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
    ActorMesh billing = mesh.singleton("billing", Billing::new).await();

    assertEquals(ProcessHandle.current().pid(), billing.ask(0, "where?").await());
  }
  // end::tutorial-singleton-test[]
}
