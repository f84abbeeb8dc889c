package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.NameRules;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class InternalNamesTest {

  @Test
  @DisplayName("the id of a proc has the name of its mesh, rank, epoch and incarnation")
  void proc() {
    assertThat(InternalNames.proc("pool", 3, 35, 1)).isEqualTo("pool.3.ez");
    assertThat(InternalNames.proc("pool", 3, 36, 2)).isEqualTo("pool.3.e10.2");
  }

  @Test
  @DisplayName("procs get distinct ids for any valid mesh name, however long")
  void longNames() {
    Set<String> ids = new TreeSet<>();
    for (int length = 80; length <= NameRules.MAX_LENGTH; length++) {
      String mesh = InternalNames.requireMesh("m".repeat(length));
      ids.add(InternalNames.proc(mesh, 0, 1L << 40, 1));
      ids.add(InternalNames.proc(mesh, 1_000_000, 1L << 40, 1_000_000));
    }
    assertThat(ids).hasSize(42).allMatch(NameRules::isLegal);
  }
}
