package examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.testing.TestMesh;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("how an application tests its verticles")
@Tag("slow")
class ScoresTest {

  private static final JsonObject QUESTION = new JsonObject().put("text", "four");

  // tag::test-mesh[]
  private final TestMesh mesh = new TestMesh();

  @AfterEach
  void close() {
    mesh.close();
  }

  @Test
  void scores() {
    ActorMesh scores =
        mesh.await(mesh.procs("pool").spawn(ActorSpec.of("scores", ScoreVerticle.class)));
    JsonObject answer = mesh.await(scores.ask(0, QUESTION, JsonObject.class));
    assertEquals(4, answer.getInteger("score"));
  }

  // end::test-mesh[]

  @Test
  void alone() {
    Vertx vertx = Vertx.vertx();
    // tag::alone[]
    DeploymentOptions rank2 = TestMesh.alone("scores", 2, Extent.of("actors", 4), new JsonObject());
    Future<Message<JsonObject>> answer =
        vertx
            .deployVerticle(new ScoreVerticle(), rank2)
            .compose(up -> vertx.eventBus().request(TestMesh.inbox(rank2), QUESTION));
    // end::alone[]
    assertEquals(2, mesh.await(answer).body().getInteger("rank"));
    mesh.await(vertx.close());
  }
}
