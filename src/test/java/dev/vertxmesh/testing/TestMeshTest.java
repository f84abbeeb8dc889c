package dev.vertxmesh.testing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Answer;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("the tests of an application have a mesh in their JVM")
@Tag("slow")
class TestMeshTest {

  private final TestMesh mesh = new TestMesh();

  /** A verticle of an application. */
  public static class Greeter extends VerticleBase {
    @Override
    public Future<?> start() {
      MeshContext place = MeshContext.of(context);
      String greeting = config().getString("greeting", "I am ") + place.rank();
      return vertx
          .eventBus()
          .consumer(place.inbox(), message -> message.reply(greeting))
          .completion();
    }
  }

  @AfterEach
  void close() {
    mesh.close();
  }

  @RepeatedTest(2)
  @DisplayName("spawned actors answer, and the next test can reuse their names")
  void spawns() {
    ActorMesh greeters =
        mesh.await(
            mesh.procs("pool")
                .spawn(ActorSpec.of("greeters", Greeter.class).perProc(Extent.of("actors", 3))));
    assertThat(mesh.await(greeters.ask("who?")).values())
        .extracting(Answer::body)
        .containsExactly("I am 0", "I am 1", "I am 2");
    assertThat(mesh.await(mesh.mesh().findActors("greeters")).ranks()).isEqualTo(3);
  }

  @Test
  @DisplayName("singletons and spawnOrFind run in this JVM, and a second call finds the first mesh")
  void residentMeshes() {
    for (int call = 0; call < 2; call++) {
      ActorMesh one =
          mesh.await(mesh.mesh().singleton(ActorSpec.of("one", Greeter.class).persistent()));
      ProcSpec pool =
          ProcSpec.named("pool").perHost(Extent.of("procs", 2)).restart(Restart.onFailure());
      ActorMesh found =
          mesh.await(
              mesh.mesh()
                  .spawnOrFind(0, pool)
                  .compose(procs -> procs.spawnOrFind(ActorSpec.of("found", Greeter.class))));
      assertThat(mesh.await(one.ask(0, "who?", String.class))).isEqualTo("I am 0");
      assertThat(mesh.await(found.ask(0, "who?", String.class))).isEqualTo("I am 0");
    }
    assertThat(mesh.await(mesh.mesh().list()))
        .extracting(MeshRecord::name)
        .containsExactly("found", "one", "one-proc", "pool");
  }

  @Test
  @DisplayName("two tests share neither names nor clustered maps, and one closes without the other")
  void isolated() {
    ActorMesh ours = spawnAndStore(mesh);
    try (TestMesh other = new TestMesh()) {
      spawnAndStore(other);
    }
    assertThat(mesh.await(ours.ask(0, "who?", String.class))).isEqualTo("I am 0");
  }

  @Test
  @DisplayName("an instance that tests share starts empty after each close")
  void reused() {
    spawnAndStore(mesh);
    mesh.close();
    spawnAndStore(mesh);
  }

  private static ActorMesh spawnAndStore(TestMesh test) {
    AsyncMap<String, String> map = test.await(test.vertx().sharedData().getClusterWideMap("state"));
    assertThat(test.await(map.putIfAbsent("key", "value"))).isNull();
    return test.await(test.procs("pool").spawn(ActorSpec.of("greeters", Greeter.class)));
  }

  @Test
  @DisplayName("a verticle that uses its MeshContext runs alone, on any Vertx")
  void alone() {
    Vertx vertx = Vertx.vertx();
    DeploymentOptions options =
        TestMesh.alone(
            "greeters", 2, Extent.of("actors", 4), new JsonObject().put("greeting", "Rank "));
    Future<Message<Object>> answer =
        vertx
            .deployVerticle(new Greeter(), options)
            .compose(up -> vertx.eventBus().request(TestMesh.inbox(options), "who?"));
    assertThat(mesh.await(answer).body()).isEqualTo("Rank 2");
    mesh.await(vertx.close());
  }
}
