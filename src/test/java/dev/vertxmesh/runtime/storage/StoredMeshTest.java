package dev.vertxmesh.runtime.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.Lineage;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  private static StoredMesh deleted(Lineage lineage) {
    return StoredMesh.tombstone(writtenBy("a", 3, lineage).controller().orElseThrow());
  }

  @Test
  void confirmedSpawnOverrulesItsDeletionAsAnInterruptedOne() {
    StoredMesh tombstone = Replication.Write.of(deleted(Lineage.upTo(0)), null).mesh();
    StoredMesh spawned = writtenBy("b", 5, SPAWNED);

    StoredMesh merged = tombstone.merge(spawned);

    assertThat(spawned.revives(tombstone)).isTrue();
    assertThat(merged.controller().orElseThrow().takeovers()).isEqualTo(2);
    assertThat(merged).isEqualTo(spawned.merge(tombstone)).isEqualTo(merged.merge(tombstone));
  }

  @Test
  void unconfirmedSpawnStaysDeleted() {
    StoredMesh tombstone = deleted(Lineage.upTo(0));
    StoredMesh proposed = writtenBy("b", 5, Lineage.upTo(0).propose(new Lineage.Command("b", 5)));

    assertThat(proposed.revives(tombstone)).isFalse();
    assertThat(tombstone.merge(proposed.with(Optional.of(new StoredMesh.Claim(2, "c")))))
        .isEqualTo(tombstone);
  }

  @Test
  void deletionAfterACompletedSpawnIsFinal() {
    assertThat(deleted(SPAWNED).merge(writtenBy("b", 13, SCALED))).isEqualTo(deleted(SPAWNED));
  }

  @Test
  void commandOfTheSameControllerKeepsItsTerm() {
    StoredMesh later = writtenBy("a", 13, SCALED);

    assertThat(writtenBy("a", 10, SPAWNED).merge(later)).isEqualTo(later);
  }

  @Test
  void deletionByTheControllerThatBeganTheSpawnIsFinal() {
    StoredMesh tombstone = StoredMesh.tombstone(Samples.spawning(0));

    assertThat(tombstone.merge(writtenBy("b", 5, SPAWNED))).isEqualTo(tombstone);
  }

  @ParameterizedTest
  @ValueSource(longs = {6, 8})
  void meshOfAnotherEpochRevivesNoTombstone(long epoch) {
    assertThat(Samples.revision("b", true, epoch, 0, 1).revives(deleted(Lineage.upTo(0))))
        .isFalse();
  }

  @Test
  void commandsAreDisplacedOnlyByALaterMeshOrAStateThatLacksThem() {
    StoredMesh scaled = writtenBy("a", 13, SCALED);

    assertThat(
            List.of(
                writtenBy("b", 14, SPAWNED),
                deleted(SPAWNED),
                StoredMesh.tombstone("pool", 8, true)))
        .allMatch(scaled::isDisplacedBy);
    assertThat(List.of(writtenBy("b", 14, SCALED), deleted(SCALED)))
        .noneMatch(scaled::isDisplacedBy);
  }

  @Test
  void claimKeepsItsNodeUntilItsTermHasWritten() {
    StoredMesh claimed =
        Samples.revision("a", false, 7, 0, 1).with(Optional.of(new StoredMesh.Claim(1, "b")));

    assertThat(claimed.after(new Term(7, 1))).isEqualTo(claimed);
    assertThat(claimed.merge(Samples.revision("b", false, 7, 1, 2)).claim()).isEmpty();
  }
}
