package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.json.JsonObject;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SpawnMeshTest {

  @Test
  void aBuilderHasTheDefaultsOfJson() {
    assertThat(new SpawnMesh.Builder("web", MeshKind.PROCS).build())
        .isEqualTo(Json.read(SpawnMesh.class, JsonObject.of("mesh", "web", "kind", "procs")));
    assertThat(new RollMesh.Builder("web").build())
        .isEqualTo(Json.read(RollMesh.class, JsonObject.of("mesh", "web")));
  }

  @Test
  void isolateIsAlsoReadFromAFieldOfItsOwn() {
    JsonObject request =
        JsonObject.of(
            "mesh", "m", "kind", "actors", "on", "p", "type", "T", "on-escape", "isolate");
    SpawnMesh mesh = Json.read(SpawnMesh.class, request);
    SpawnActors actors =
        mesh.spawnActors(1, "c", Duration.ZERO, Extent.unity(), Ranks.of(0), 1, Optional.empty());

    assertThat(actors.onEscape()).contains(EscapeAction.ISOLATE);
    JsonObject written = Json.toJson(mesh);
    assertThat(written.getString("on-escape")).isEqualTo("isolate");
    assertThat(Json.read(SpawnMesh.class, written)).isEqualTo(mesh);
    written.put("on-escape", "report").put("isolate", true);
    assertThat(Json.read(SpawnMesh.class, written)).isEqualTo(mesh);
  }

  /** The compiler does not notice a new component that a copy would lose. */
  @Test
  void aCopyHasEveryComponent() {
    Stream<String> read =
        new ClassFileImporter()
                .importClass(SpawnMesh.class)
                .getMethod("edit", Consumer.class)
                .getFieldAccesses()
                .stream()
                .filter(access -> access.getTargetOwner().isEquivalentTo(SpawnMesh.class))
                .map(access -> access.getName());
    assertThat(read)
        .containsExactlyInAnyOrderElementsOf(
            Arrays.stream(SpawnMesh.class.getRecordComponents())
                .map(RecordComponent::getName)
                .toList());
  }

  @Test
  void backoffIsWrittenBesideThePolicy() {
    String text = "always 9/1m backoff=100ms..10s";
    JsonObject written =
        Json.toJson(
            Json.read(
                SpawnMesh.class, JsonObject.of("mesh", "web", "kind", "procs", "restart", text)));

    assertThat(written.getMap())
        .containsEntry("restart", "always 9/1m")
        .containsEntry("backoff", "100ms..10s");
    assertThat(Json.read(SpawnMesh.class, written).withReplicas(2).restart())
        .contains(Restart.parse(text));

    JsonObject state = Json.toJson(new MeshState.Restarts(Restart.parse(text), 0, Ranks.none()));
    assertThat(state.getString("policy")).isEqualTo("always 9/1m");
    assertThat(Json.readLenient(MeshState.Restarts.class, state).policy()).hasToString(text);
  }

  @Test
  void backoffThatWouldBeIgnoredIsRefused() {
    JsonObject spec = JsonObject.of("mesh", "web", "kind", "procs", "backoff", "1s..2s");
    assertThatThrownBy(() -> Json.read(SpawnMesh.class, spec))
        .hasMessageContaining("only for a mesh with a restart policy");
    spec.put("restart", "always backoff=1s..3s");
    assertThatThrownBy(() -> Json.read(SpawnMesh.class, spec))
        .hasMessageContaining("give only one");
  }
}
