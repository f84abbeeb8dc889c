package dev.vertxmesh.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.Lineage;
import org.junit.jupiter.api.Test;

class StoredMeshTest {

  private static final Lineage SPAWNED =
      Lineage.upTo(0).propose(new Lineage.Command("first", 1)).confirm();
  private static final Lineage SCALED = SPAWNED.propose(new Lineage.Command("first", 6)).confirm();

  private static StoredMesh writtenBy(String node, long generation, Lineage lineage) {
    ControllerRecord record = Samples.controller("pool", true, generation);
    record.state().mergeIn(ControllerRecord.listing(lineage));
    return StoredMesh.of(Samples.listing("pool", node).withTakeovers(1), record.withTakeovers(1));
  }

  @Test
  void confirmedCommandSupersedesARivalControllerOfTheSameTerm() {
    StoredMesh later = writtenBy("b", 13, SCALED);
    StoredMesh outdated = writtenBy("a", 10, SPAWNED);

    StoredMesh merged = outdated.merge(later);

    assertThat(merged).isEqualTo(later.merge(outdated));
    assertThat(merged.takeovers()).isEqualTo(2);
    assertThat(merged.controller().orElseThrow().lineage()).isEqualTo(SCALED);
  }

  @Test
  void commandOfTheSameControllerKeepsItsTerm() {
    StoredMesh later = writtenBy("a", 13, SCALED);

    assertThat(writtenBy("a", 10, SPAWNED).merge(later)).isEqualTo(later);
  }
}
