package dev.vertxmesh.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("ValueMesh")
class ValueMeshTest {

  private final ValueMesh<String> mesh = new ValueMesh<>(List.of("up", "down", "down", "up"));

  @Test
  @DisplayName("gives the value of each rank, and refuses other ranks")
  void values() {
    assertThat(mesh).containsExactly("up", "down", "down", "up");
    assertThat(mesh.ranks()).isEqualTo(4);
    assertThat(mesh.get(1)).isEqualTo("down");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> mesh.get(4))
        .withMessage("there is no rank 4: the ranks are 0 to 3");
    assertThatIllegalArgumentException().isThrownBy(() -> mesh.get(-1));
    assertThatIllegalArgumentException().isThrownBy(() -> new ValueMesh<>(List.of()));
  }

  @Test
  @DisplayName("ranksOf returns the ranks whose values match a predicate")
  void ranksOf() {
    assertThat(mesh.ranksOf("down"::equals)).hasToString("1-2");
    assertThat(mesh.ranksOf("nowhere"::equals)).isEqualTo(Ranks.none());
  }
}
