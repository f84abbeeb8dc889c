package dev.vertxmesh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.EscapeAction;
import dev.vertxmesh.testing.TestMesh;
import examples.ScoreSupervisor;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@DisplayName("controllers as verticles")
class ControllerVerticleTest {

  private static TestMesh test;
  private static ProcMesh pool;

  /** What the next {@link Parent} deploys, and how its start ends after that. */
  private static volatile ActorMeshController child;

  private static volatile Future<?> startOfParent;

  /** Deploys the controller through another verticle, and replies to every ask. */
  public static final class Parent extends VerticleBase {
    @Override
    public Future<?> start() {
      vertx.eventBus().localConsumer(MeshContext.of(context).inbox(), ask -> ask.reply("alive"));
      return vertx
          .deployVerticle(between -> vertx.deployVerticle(child))
          .compose(deployed -> startOfParent);
    }
  }

  @BeforeAll
  static void start() {
    test = new TestMesh();
    pool = test.procs("pool");
  }

  @AfterAll
  static void close() {
    test.close();
  }

  private static ActorSpec leaves(String name) {
    return TreeNode.tree(name, "pool", 1).restart(Restart.never());
  }

  private static Future<ActorMesh> parentOf(ActorSpec spec, Future<?> start) {
    child = new ActorMeshController(pool, spec);
    startOfParent = start;
    return pool.spawn(
        ActorSpec.of(spec.name + "-parent", Parent.class).onEscape(EscapeAction.REPORT));
  }

  private static ActorMesh parentOf(ActorSpec spec) {
    return test.await(parentOf(spec, Future.succeededFuture()));
  }

  private static List<String> meshes() {
    return test.await(test.mesh().list()).stream().map(MeshRecord::name).toList();
  }

  private static String deployByName(JsonObject config) {
    return test.await(
        test.vertx()
            .deployVerticle(
                ActorMeshController.class.getName(), new DeploymentOptions().setConfig(config)));
  }

  private static JsonObject configuration(String name) {
    return JsonObject.of("mesh", name, "on", "pool", "type", TreeNode.class.getName())
        .put("config", JsonObject.of("levels", 1));
  }

  @Test
  @DisplayName(
      "a mesh stops with the verticle that has deployed its controller, and frees its name")
  void stopsWithItsParent() {
    for (int round = 0; round < 2; round++) {
      String parent = test.await(test.vertx().deployVerticle(new ScoreSupervisor()));
      ActorMesh scores = test.await(test.mesh().findActors("scores"));
      JsonObject question = JsonObject.of("text", "hello");
      assertThat(test.await(scores.ask(question))).allMatch(Answer::succeeded);
      test.await(test.vertx().undeploy(parent));
      assertThat(test.await(scores.ask(question))).noneMatch(Answer::succeeded);
    }
  }

  @Test
  @DisplayName("a controller is one deployment, so a closing Vert.x does not undeploy it twice")
  void oneDeployment() {
    Set<String> before = Set.copyOf(test.vertx().deploymentIDs());
    String controller = deployByName(configuration("listed"));

    assertThat(test.vertx().deploymentIDs())
        .filteredOn(id -> !before.contains(id))
        .as("the controller and its actor")
        .contains(controller)
        .hasSize(2);
    test.await(test.vertx().undeploy(controller));
  }

  @Test
  @DisplayName("deployed by its class name, a controller reads its configuration")
  void configured() {
    String controller = deployByName(configuration("named"));
    ActorMesh named = test.await(test.mesh().findActors("named"));
    assertThatThrownBy(() -> deployByName(configuration("named"))).hasMessageContaining("is taken");
    assertThat(test.await(named.ask(0, "who", Long.class))).isPositive();
    test.await(test.vertx().undeploy(controller));
    assertThat(meshes()).doesNotContain("named");
  }

  @Test
  @DisplayName("a wrong specification fails the deployment, and spawns nothing")
  void refused() {
    assertThatThrownBy(() -> deployByName(new JsonObject())).hasMessageContaining("mesh");
    assertThatThrownBy(() -> deployByName(JsonObject.of("mesh", "wrong", "kind", "procs")))
        .hasMessageContaining("controls a mesh of actors, not of procs");
    assertThatThrownBy(() -> deployByName(configuration("wrong").put("persistent", true)))
        .hasMessageContaining("cannot be resident or persistent");
    ActorMeshController resident = new ActorMeshController(pool, leaves("wrong").resident());
    assertThatThrownBy(() -> test.await(test.vertx().deployVerticle(resident)))
        .hasMessageContaining("cannot be resident");
    assertThatThrownBy(resident::mesh).hasMessageContaining("no mesh yet");
    assertThat(meshes()).doesNotContain("wrong");
  }

  @Test
  @DisplayName(
      "a failure without a restart fails the supervising actor, even one that survives exceptions")
  void escalates() {
    ActorMesh parent = parentOf(leaves("unhandled"));
    test.await(child.mesh().cast(0, "throw"));
    await().until(() -> !meshes().contains("unhandled"));
    MeshEvent failure = test.await(parent.ask("")).get(0).cause().orElseThrow();
    assertThat(failure.cause().thrown().orElseThrow().root().message()).isEqualTo("planted");
  }

  @Test
  @DisplayName("with a failure handler, a failure is not escalated to the parent")
  void handled() {
    Promise<MeshEvent> failure = Promise.promise();
    ActorMesh parent = parentOf(leaves("handled").onFailure(failure::tryComplete));
    test.await(child.mesh().cast(0, "throw"));
    assertThat(test.await(failure.future()).isFailure()).isTrue();
    assertThat(test.await(parent.ask(0, ""))).isEqualTo("alive");
  }

  @Test
  @DisplayName("ranks that an operator kills or stops do not fail the supervising actor")
  void requested() {
    ActorMesh parent = parentOf(leaves("requested"));
    ActorMesh found = test.await(test.mesh().findActors("requested"));
    test.await(found.kill(Ranks.of(0), "test", Duration.ofSeconds(30)));
    test.await(found.stop("test"));
    assertThat(test.await(parent.ask(0, ""))).isEqualTo("alive");
  }

  @Test
  @DisplayName("a parent whose start fails leaves no mesh behind")
  void parentDoesNotStart() {
    assertThatThrownBy(
            () -> test.await(parentOf(leaves("orphan"), Future.failedFuture("no database"))))
        .hasMessageContaining("no database");
    await().until(() -> !meshes().contains("orphan"));
  }
}
