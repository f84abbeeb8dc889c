package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.awaitFailure;
import static dev.vertxmesh.real.SharedCluster.ELSEWHERE;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Answer;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.real.RealActors.Obedient;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("cluster singletons in applications with several instances")
class SingletonIT {

  @Test
  @DisplayName(
      "two applications share one singleton, which restarts; a different specification is refused")
  void oneOfAll() {
    List<Future<ActorMesh>> instances =
        List.of(
            MESH.singleton("billing", Obedient.class),
            ELSEWHERE.singleton("billing", Obedient.class));
    List<Long> pids = instances.stream().map(RealCluster::await).map(SingletonIT::pid).toList();
    assertThat(pids.get(0)).isEqualTo(pids.get(1));

    assertThat(awaitFailure(MESH.singleton(ActorSpec.of("billing", PlainActor.class))))
        .hasMessageStartingWith(
            "mesh 'billing' already exists with a different specification (type)");

    JsonObject config = new JsonObject().put("password", "secret");
    assertThat(awaitFailure(MESH.singleton(ActorSpec.of("billing", Obedient.class).config(config))))
        .hasMessageContaining("config.password")
        .hasMessageNotContaining("secret");
    Stream.of(MESH, ELSEWHERE)
        .map(
            mesh ->
                mesh.singleton(
                    ActorSpec.of("billing", Obedient.class).config(config).updateExisting()))
        .toList()
        .forEach(RealCluster::await);
    await(MESH.singleton(ActorSpec.of("billing", Obedient.class).config(config)));

    assertThat(
            await(Registry.of(SharedCluster.VERTX).controllers().get("billing-proc"))
                .orElseThrow()
                .order()
                .fastFailover())
        .contains(true);

    ProcessList.kill(pids.get(0));
    ActorMesh billing = await(instances.get(1));
    RealCluster.eventually(() -> assertThat(pid(billing)).isNotEqualTo(pids.get(0)));
    await(billing.stop("the test is over"));
    await(MESH.findProcs("billing-proc").compose(proc -> proc.stop("the test is over")));
  }

  @Test
  @DisplayName("a singleton that does not start leaves no proc behind")
  void cleansUp() {
    assertThat(awaitFailure(MESH.singleton(ActorSpec.of("absent", "com.acme.Absent"))))
        .hasMessageContaining("com.acme.Absent");
    assertThat(await(MESH.list()))
        .noneMatch(mesh -> mesh.name().startsWith("absent") && mesh.isRunning());
  }

  private static long pid(ActorMesh billing) {
    Answer answer = await(billing.ask(Ranks.of(0), "who", RealCluster.GENEROUS)).get(0);
    assertThat(answer.succeeded()).as("%s", answer).isTrue();
    return ((JsonObject) answer.orThrow()).getLong("pid");
  }
}
