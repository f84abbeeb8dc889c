package dev.vertxmesh.application.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Ranks;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MeshClientStateTest {

  @Test
  @DisplayName("groups ranks by agent, with one entry per agent")
  void agents() {
    List<String> members = List.of("a", "b", "c");
    assertThat(MeshClientState.agentsOf(Ranks.parse("1,3-8,11"), members, 4))
        .containsExactly(
            Map.entry("a", Ranks.parse("1,3")),
            Map.entry("b", Ranks.parse("4-7")),
            Map.entry("c", Ranks.parse("8,11")));
    assertThat(MeshClientState.agentsOf(Ranks.of(5), members, 4)).containsOnlyKeys("b");
    assertThat(MeshClientState.agentsOf(Ranks.none(), members, 4)).isEmpty();
  }
}
