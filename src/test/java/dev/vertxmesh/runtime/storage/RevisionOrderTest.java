package dev.vertxmesh.runtime.storage;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore.Durability;
import dev.vertxmesh.registry.Lineage;
import dev.vertxmesh.registry.Remnant;
import dev.vertxmesh.runtime.ManualScheduler;
import dev.vertxmesh.runtime.storage.StoredMesh.Claim;
import dev.vertxmesh.runtime.storage.StoredMesh.Revision;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which writes and claims one replica accepts. It has generation 5 of epoch 7, term 1, from a. */
class RevisionOrderTest {

  private final ManualScheduler time = new ManualScheduler();
  private final ManualDisk disk = new ManualDisk();
  private final StoredMesh known = Samples.revision("a", true, 7, 1, 5);
  private Replica replica;

  @BeforeEach
  void start() {
    restart();
    assertThat(accepts(known)).isTrue();
  }

  private void restart() {
    disk.cutPower();
    replica =
        new Replica(
            time,
            disk,
            "a",
            Stores.DIRECTORY,
            NoDisk.INSTANCE,
            new TermFile(time, disk, Stores.DIRECTORY));
    assertThat(succeeds(replica.load())).isTrue();
  }

  private boolean succeeds(Future<?> call) {
    time.run(0);
    disk.work();
    assertThat(call.isComplete()).isTrue();
    return call.succeeded();
  }

  private boolean accepts(StoredMesh mesh) {
    return succeeds(replica.store(mesh, Durability.DISK));
  }

  private static StoredMesh claim(long epoch, long term, String node) {
    return Samples.revision("a", true, epoch, 0, 1).with(Optional.of(new Claim(term, node)));
  }

  @ParameterizedTest
  @CsvSource({
    "a, 7, 1, 5, true",
    "a, 7, 1, 4, true",
    "a, 7, 0, 9, false",
    "a, 6, 9, 9, false",
    "b, 7, 1, 5, false",
    "b, 7, 1, 6, true",
    "b, 7, 2, 1, true",
    "b, 8, 0, 1, true"
  })
  void writeIsRefusedFromAnEarlierTermOrARivalThatLags(
      String node, long epoch, long term, long generation, boolean isAccepted) {
    assertThat(accepts(Samples.revision(node, true, epoch, term, generation)))
        .isEqualTo(isAccepted);
    assertThat(known.revision().isAfter(replica.revision("pool"))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"7, 1, false", "7, 2, true", "6, 9, false", "8, 1, true"})
  void claimIsGrantedOnlyForALaterTermAndSurvivesAPowerCut(
      long epoch, long term, boolean isGranted) {
    assertThat(succeeds(replica.grant(claim(epoch, term, "b"), Durability.DISK)))
        .isEqualTo(isGranted);

    restart();
    assertThat(accepts(known)).isEqualTo(!isGranted);
  }

  @Test
  void writeIsRefusedIfAClaimOvertakesItOnTheWayToTheDisk() {
    Future<Void> write = replica.store(Samples.revision("a", true, 7, 1, 6), Durability.DISK);
    replica.grant(claim(7, 2, "b"), Durability.MEMORY);

    assertThat(succeeds(write)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"7, 2, b", "7, 3, b", "7, 4, c", "6, 4, b"})
  void claimYieldsOnlyToAHigherOneOfItsEpoch(long epoch, long term, String holder) {
    replica.learn(claim(7, 3, "b"));
    replica.learn(claim(epoch, term, "c"));

    assertThat(replica.get("pool").flatMap(StoredMesh::claim).map(Claim::node)).contains(holder);
  }

  @Test
  void claimDoesNotHideALaterTermThatHasWritten() {
    replica.learn(claim(7, 2, "b"));
    replica.learn(Samples.revision("c", true, 7, 3, 6));

    assertThat(accepts(Samples.revision("b", true, 7, 2, 7))).isFalse();
  }

  @Test
  void controllerFromAnOutdatedDiskIsRefusedAndOutrankedForGood() {
    StoredMesh commanded = Samples.revision("a", true, 7, 1, 6);
    ControllerRecord record = commanded.controller().orElseThrow();
    record
        .state()
        .mergeIn(
            ControllerRecord.listing(
                record.lineage().propose(new Lineage.Command("a", 6)).confirm()));
    assertThat(accepts(commanded)).isTrue();

    assertThat(accepts(Samples.revision("b", true, 7, 2, 9))).isFalse();
    restart();
    assertThat(replica.revision("pool")).isEqualTo(new Revision(7, 3, 6));
  }

  @Test
  void meshInMemoryKeepsItsPredecessorsDeletedAfterAPowerCut() {
    assertThat(accepts(Samples.revision("b", false, 9, 0, 1))).isTrue();
    restart();

    assertThat(replica.isDeleted("pool", 7)).isTrue();
    assertThat(replica.isDeleted("pool", 9)).isFalse();
    assertThat(replica.lastEpoch()).isEqualTo(9);
  }

  @Test
  void termOfALaterEpochDeletesAMeshInMemory() {
    StoredMesh replaced = Samples.revision("b", false, 8, 0, 1);
    replica.learn(replaced);
    replica.learn(new Terms.Entry("cluster", "pool", new Term(9, 0)));

    assertThat(accepts(replaced)).isFalse();
  }

  @Test
  void tombstoneOfAPersistentMeshIsNeverEvicted() {
    replica.learn(StoredMesh.tombstone("pool", 7, true));
    for (int mesh = 0; mesh <= Replica.MAX_TOMBSTONES; mesh++) {
      replica.learn(StoredMesh.tombstone("mesh" + mesh, 7, false));
    }

    assertThat(List.of("pool", "mesh0", "mesh1"))
        .filteredOn(name -> replica.isDeleted(name, 7))
        .containsExactly("pool", "mesh1");
  }

  @Test
  void tombstoneThatTheDiskHasRefusedIsWrittenLater() {
    disk.failure = Optional.of(new IOException("full"));
    replica.learn(StoredMesh.tombstone("pool", 7, true));
    succeeds(replica.saveAll(true));
    assertThat(replica.isFailing()).isTrue();

    disk.failure = Optional.empty();
    succeeds(replica.saveAll(true));
    assertThat(replica.isFailing()).isFalse();
    restart();
    assertThat(accepts(known)).isFalse();
  }

  @Test
  void copyWithoutRemnantsDoesNotEraseThem() {
    List<Remnant> remnants =
        List.of(new Remnant("x", "x", List.of("p"), true, false, false, ofSeconds(5)));
    replica.learn(known.withRemnants(remnants));
    replica.learn(known);

    assertThat(replica.remnants("pool")).isEqualTo(remnants);
  }
}
