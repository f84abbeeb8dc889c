package dev.vertxmesh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("ActorSpec.deployment applies an option, or refuses it with the remedy")
class DeploymentOptionsTest {

  @Test
  void procsGetTheOptionsOfAClass() {
    SpawnMesh spec =
        request(
            new DeploymentOptions()
                .setInstances(3)
                .setConfig(JsonObject.of("size", 1))
                .setThreadingModel(ThreadingModel.WORKER)
                .setMaxWorkerExecuteTime(5)
                .setMaxWorkerExecuteTimeUnit(TimeUnit.SECONDS));

    assertThat(spec.extent().ranks()).isEqualTo(3);
    assertThat(spec.config()).isEqualTo(JsonObject.of("size", 1));
    assertThat(spec.threading()).isEqualTo(SpawnActors.Threading.WORKER);
    assertThat(spec.maxWorkerExecuteTime()).contains(Duration.ofSeconds(5));
  }

  @Test
  void refusesWhatCannotApply() {
    ActorSpec two =
        ActorSpec.of("two", () -> new VerticleBase() {})
            .deployment(new DeploymentOptions().setInstances(2));

    assertThatThrownBy(() -> OfferCheck.offer(OfferKind.SINGLETON, 1, two, "node"))
        .hasMessageContaining("remove setInstances()");
    assertThatThrownBy(() -> request(new DeploymentOptions().setWorkerPoolName("own")))
        .hasMessageContaining("use a supplier");
    assertThatThrownBy(() -> request(new DeploymentOptions().setInstances(0)))
        .hasMessageContaining("1 or more");
  }

  private static SpawnMesh request(DeploymentOptions options) {
    return ActorSpec.of("web", "example.Web")
        .deployment(options)
        .request(Optional.of("procs"), Optional.empty());
  }
}
