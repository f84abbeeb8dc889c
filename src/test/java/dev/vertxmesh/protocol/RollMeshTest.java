package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RollMeshTest {

  private static final SpawnMesh PROCS =
      Json.read(
          SpawnMesh.class,
          "{\"mesh\": \"pool\", \"kind\": \"procs\", \"extent\": \"procs=1\", \"class-path\": [\"libs\"]}");

  private static RollMesh roll(String change) {
    return Json.read(RollMesh.class, "{\"mesh\": \"pool\", " + change + "}");
  }

  @Test
  @DisplayName("an uploaded jar takes the place of the one before, and other entries stay")
  void jar() {
    SpawnMesh first = PROCS.with(roll("\"jar\": \"a.jar@0123456789abcdef\""));
    assertThat(first.classPath()).containsExactly("a.jar@0123456789abcdef", "libs");
    SpawnMesh second = first.with(roll("\"jar\": \"b.jar@0123456789abcdef\""));
    assertThat(second.classPath()).containsExactly("b.jar@0123456789abcdef", "libs");
    assertThat(second.with(roll("\"at-most\": 2")).classPath()).isEqualTo(second.classPath());
    assertThat(second.with(roll("\"class-path\": [\"v2\"]")).classPath()).containsExactly("v2");
  }

  @Test
  @DisplayName("the jar must be the name of an upload, and never a path")
  void path() {
    assertThatThrownBy(() -> roll("\"jar\": \"/tmp/a.jar\""))
        .hasMessageContaining("field 'jar' is '/tmp/a.jar'");
  }
}
