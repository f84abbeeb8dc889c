package dev.vertxmesh.runtime.storage;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore.Durability;
import dev.vertxmesh.registry.ControllerStore.Fenced;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Remnant;
import dev.vertxmesh.runtime.storage.Stores.Node;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What three hosts confirm, and what the next controller then reads. */
class ReplicationTest {

  private final Stores stores = new Stores();
  private Node a = stores.host("a", new ManualDisk());
  private Node b = stores.host("b", new ManualDisk());
  private Node c = stores.host("c", new ManualDisk());
  private boolean persistent = true;

  @BeforeEach
  void start() {
    stores.run(0);
  }

  private void useApplication() {
    persistent = false;
    a = stores.application("a");
    b = stores.application("b");
    c = stores.application("c");
  }

  private StoredMesh revision(long epoch, long takeovers, long generation) {
    return Samples.revision("a", persistent, epoch, takeovers, generation);
  }

  private MeshRecord listing() {
    return revision(7, 0, 1).listing().orElseThrow();
  }

  private ControllerRecord record(long generation) {
    return revision(7, 0, generation).controller().orElseThrow();
  }

  private static Future<Boolean> put(Node node, StoredMesh mesh) {
    return node.store.put(
        mesh.listing().orElseThrow(), mesh.controller().orElseThrow(), Durability.DISK);
  }

  private void confirm(long generation) {
    assertThat(stores.result(put(a, revision(7, 0, generation)))).isTrue();
  }

  private void cutOff(Node lost) {
    Stream.of(a, b, c).forEach(node -> node.isCutOff = node.equals(lost));
  }

  private static void fillDisks(Node... nodes) {
    Stream.of(nodes).forEach(node -> node.disk.failure = Optional.of(new IOException("full")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"persistent", "resident", "offered"})
  void successorReadsTheLastConfirmedWriteAndFencesItsAuthor(String kind) {
    persistent = kind.equals("persistent");
    if (kind.equals("offered")) {
      useApplication();
    }
    confirm(1);
    cutOff(c);
    confirm(2);
    cutOff(a);
    assertThat(stores.result(c.store.fence(listing()))).isEqualTo(new Fenced(1, record(2)));

    cutOff(c);
    assertThat(stores.result(put(a, revision(7, 0, 3)))).isFalse();
  }

  @Test
  void eachSuccessorGetsAHigherTerm() {
    confirm(1);
    cutOff(c);
    assertThat(stores.result(b.store.fence(listing())).takeovers()).isEqualTo(1);
    cutOff(b);
    assertThat(stores.result(c.store.fence(listing())).takeovers()).isEqualTo(2);

    assertThat(stores.result(put(c, revision(7, 2, 2)))).isTrue();
    assertThat(stores.refusal(a.store.fence(listing()))).isEqualTo(ErrorCode.STALE_EPOCH);
  }

  @Test
  void minorityNeitherWritesNorReadsNorTakesOver() {
    confirm(1);
    cutOff(a);

    assertThat(
            List.of(
                put(a, revision(7, 0, 2)),
                a.store.find("pool"),
                a.store.fence(listing()),
                a.store.remove(record(2), List.of())))
        .extracting(stores::refusal)
        .containsOnly(ErrorCode.UNAVAILABLE);
  }

  @Test
  void confirmedWriteSurvivesAPowerCutAndTheLossOfADisk() {
    cutOff(c);
    confirm(1);
    cutOff(a);
    b = b.restart();
    c = c.restart();

    assertThat(stores.result(c.store.find("pool"))).contains(record(1));
    assertThat(c.listings.cached()).containsExactly(listing());
    assertThat(c.controllers.cached()).containsExactly(record(1));
    assertThat(b.reservedEpoch).isEqualTo(7);
  }

  @Test
  void fullDisksRefuseACommandButStillFenceItsController() {
    confirm(1);
    fillDisks(b, c);
    assertThat(stores.refusal(put(a, revision(7, 0, 2)))).isEqualTo(ErrorCode.FAILED);

    cutOff(a);
    assertThat(stores.result(b.store.fence(listing())).takeovers()).isOne();
    cutOff(b);
    assertThat(stores.result(put(a, revision(7, 0, 3)))).isFalse();
  }

  @Test
  void hostThatMissedAStopDoesNotBringTheMeshBack() {
    confirm(1);
    cutOff(c);
    assertThat(stores.result(a.store.remove(record(1), List.of()))).isTrue();
    assertThat(a.controllers.cached()).isEmpty();
    c = c.restart();
    cutOff(c);
    stores.run(11);
    assertThat(c.listings.cached()).as("before it has read from a majority").isEmpty();

    cutOff(a);
    assertThat(stores.result(c.store.find("pool"))).isEmpty();
    assertThat(stores.refusal(c.store.fence(listing()))).isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(stores.refusal(put(c, revision(7, 0, 2)))).isEqualTo(ErrorCode.NOT_FOUND);
  }

  @Test
  void stoppedMeshThatAMergeListsAgainIsStoppedAgain() {
    confirm(1);
    stores.result(b.listings.put(listing()));
    assertThat(b.commands).isEmpty();

    stores.result(a.store.remove(record(1), List.of()));
    stores.result(b.listings.put(listing()));
    stores.result(b.controllers.put(record(1)));
    stores.result(c.listings.put(Samples.clustered("pool")));

    assertThat(b.commands).containsExactly(Action.STOP);
    assertThat(b.controllers.cached()).isEmpty();
    assertThat(c.listings.cached()).as("the listing of a node that has left").isEmpty();
  }

  @Test
  void laterEpochNeitherReplacesNorDeletesARunningMesh() {
    cutOff(c);
    confirm(1);
    cutOff(a);
    StoredMesh later = revision(8, 0, 1);

    assertThat(stores.refusal(put(c, later))).isEqualTo(ErrorCode.CONFLICT);
    assertThat(stores.refusal(c.store.remove(later.controller().orElseThrow(), List.of())))
        .isEqualTo(ErrorCode.CONFLICT);
    assertThat(stores.result(c.store.get("pool"))).contains(record(1));
  }

  @Test
  void damagedFileProvesNothingUntilTheOtherHostsHaveRestoredIt() throws IOException {
    cutOff(c);
    confirm(1);
    b.disk.write(Stores.DIRECTORY.resolve("meshes/pool.json"), new byte[] {'{'});
    b = b.restart();
    cutOff(a);
    assertThat(List.of(b.store.find("pool"), c.store.find("pool"), put(c, revision(8, 0, 1))))
        .allSatisfy(
            call -> assertThat(stores.await(call).cause()).hasMessageContaining("damaged file"));

    a.isCutOff = false;
    assertThat(stores.result(b.store.find("pool"))).contains(record(1));
    cutOff(a);
    assertThat(stores.result(c.store.fence(listing())).record()).isEqualTo(record(1));
  }

  @Test
  void nextMeshOfANameInheritsTheInstancesThatMayStillRun() {
    Remnant first = new Remnant("x", "x", List.of("p"), true, false, false, ofSeconds(5));
    Remnant second = new Remnant("y", "y", List.of("q"), true, false, false, ofSeconds(5));
    confirm(1);
    cutOff(c);
    stores.result(a.store.remove(record(1), List.of(first, second)));
    stores.result(a.store.remove(record(1), List.of(second)));
    cutOff(a);
    stores.result(put(c, revision(8, 0, 1)));

    stores.run(4);
    assertThat(stores.result(c.store.remnants("pool")))
        .extracting(Remnant::node)
        .containsExactly("x", "y");
    stores.run(2);
    assertThat(stores.result(c.store.remnants("pool"))).isEmpty();
  }

  @Test
  void newVoterHasCaughtUpOnlyOnceItsDiskHasWhatAMajorityHas() {
    cutOff(c);
    confirm(1);
    c.quorum.awaitsCatchUp = true;
    stores.run(11);
    fillDisks(c);
    cutOff(a);
    stores.run(2);
    assertThat(c.quorum.awaitsCatchUp).isTrue();

    c.disk.failure = Optional.empty();
    stores.run(2);
    assertThat(c.quorum.awaitsCatchUp).isFalse();
  }

  @Test
  void newVoterLearnsTheTermOfAMeshThatAllHostsHaveForgotten() {
    persistent = false;
    cutOff(c);
    confirm(1);
    stores.result(b.store.fence(listing()));
    b = b.restart();
    cutOff(a);
    c.quorum.awaitsCatchUp = true;
    stores.run(2);

    c = c.restart();
    cutOff(b);
    a.isCutOff = true;
    a = stores.host("a", new ManualDisk());
    assertThat(stores.result(put(a, revision(7, 0, 2)))).isFalse();
    assertThat(c.reservedEpoch).isEqualTo(7);
  }

  @Test
  void copyInTheRegistryNeverOverrulesTheReplicas() {
    persistent = false;
    confirm(1);
    stores.result(a.listings.put(listing()));
    stores.result(a.controllers.put(record(2)));

    assertThat(stores.result(a.store.replicated("pool"))).contains(record(1));
  }

  @ParameterizedTest
  @CsvSource({"7, 0, true", "7, 1, false", "8, 0, false"})
  void recordOfAControllerWithoutAStoreIsAdoptedOnlyInTheListedTerm(
      long epoch, long takeovers, boolean isAdopted) {
    persistent = false;
    a.listings.put(listing());
    a.controllers.put(revision(epoch, takeovers, 1).controller().orElseThrow());

    assertThat(stores.result(a.store.replicated("pool")).isPresent()).isEqualTo(isAdopted);
  }

  @ParameterizedTest
  @CsvSource({"false, true, false", "false, false, true", "true, true, true"})
  void removalFromTheRegistryDeletesOnlyAMeshInMemoryAndOnlyWithQuorum(
      boolean onDisk, boolean hasQuorum, boolean survives) {
    persistent = onDisk;
    confirm(1);
    b.quorum.holds = hasQuorum;
    stores.result(b.controllers.remove(record(1)));

    assertThat(stores.result(a.store.find("pool")).isPresent()).isEqualTo(survives);
  }

  @Test
  void nameIsReportedFreeOnlyOnceNewEpochsExceedTheTokensOfItsLastMesh() {
    ControllerRecord last = record(1);
    last.state().mergeIn(ControllerRecord.listing(SpawnActors.fencingToken(12, 3)));
    stores.result(put(a, StoredMesh.of(listing(), last)));
    stores.result(a.store.remove(last, List.of()));

    long reserved = stores.result(b.store.find("pool").map(free -> b.reservedEpoch));
    assertThat(reserved).isEqualTo(12);
  }

  @Test
  void onlyAStoppedMeshHasATombstone() {
    assertThat(stores.result(b.store.hasTombstone("pool"))).isFalse();
    confirm(1);
    assertThat(stores.result(b.store.hasTombstone("pool"))).isFalse();

    stores.result(a.store.remove(record(1), List.of()));
    assertThat(stores.result(b.store.hasTombstone("pool"))).isTrue();
  }

  @Test
  void meshThatWasDeletedAsAnInterruptedSpawnIsLeftToItsController() {
    stores.result(a.store.remove(Samples.spawning(1), List.of()));
    stores.result(b.listings.put(listing()));
    stores.result(c.listings.put(Samples.clustered("pool")));

    assertThat(b.commands).isEmpty();
    assertThat(c.listings.cached()).as("the listing of a node that has left").isEmpty();
  }

  @Test
  void failoverOfAnEarlierMeshDoesNotFenceTheNextOneOfItsName() {
    stores.result(put(a, revision(8, 0, 1)));

    assertThat(stores.refusal(b.store.fence(listing()))).isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(stores.result(put(a, revision(8, 0, 2)))).isTrue();
  }

  @Test
  void fencedControllerIsRefusedAlsoAmongHostsWithoutARoster() {
    persistent = false;
    confirm(1);
    stores.result(b.store.fence(listing()));
    a.quorum.hasRoster = false;

    assertThat(stores.result(put(a, revision(7, 0, 2)))).isFalse();
    assertThat(stores.result(put(a, revision(7, 1, 2)))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void hostWithoutARosterReportsAFreeNameOnlyWithQuorum(boolean hasQuorum) {
    cutOff(a);
    a.quorum.hasRoster = false;
    a.quorum.holds = hasQuorum;

    assertThat(stores.await(a.store.find("pool")).succeeded()).isEqualTo(hasQuorum);
  }

  @Test
  void claimThatTheOtherHostsHaveGrantedSurvivesTheirPowerCut() {
    confirm(1);
    cutOff(a);
    stores.result(b.store.fence(listing()));
    b = b.restart();
    cutOff(c);

    assertThat(stores.result(put(a, revision(7, 0, 2)))).isFalse();
  }

  @Test
  void quorumLearnsToWhichClusterTheMeshesOnTheDiskBelong() {
    confirm(1);
    b = b.restart();
    stores.run(0);

    assertThat(b.quorum.storedClusters).containsExactly("cluster");
  }

  @Test
  void registryCanRefuseOnlyTheFirstRecordOfAMesh() {
    a.controllers.refusesWrites = true;

    assertThat(stores.result(put(a, revision(7, 0, 1)))).isFalse();
    assertThat(stores.result(put(a, revision(7, 0, 2)))).isTrue();
  }

  @Test
  void hostWithAFullDiskRemembersItsOwnStop() {
    confirm(1);
    fillDisks(a);
    stores.result(a.store.remove(record(1), List.of()));

    assertThat(stores.result(a.store.hasTombstone("pool"))).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"true, false, false", "false, true, false", "false, false, true"})
  void registryAloneConfirmsOnlyAMeshInMemoryWithoutARoster(
      boolean onDisk, boolean hasRoster, boolean isConfirmed) {
    persistent = onDisk;
    a.quorum.hasRoster = hasRoster;
    cutOff(a);

    assertThat(stores.await(put(a, revision(7, 0, 1))).succeeded()).isEqualTo(isConfirmed);
    assertThat(stores.await(a.store.remove(record(1), List.of())).succeeded())
        .isEqualTo(isConfirmed);
  }

  @Test
  void successorGivesUpIfALaterTermWritesDuringItsClaim() {
    confirm(1);
    a.disk.onSubmitted = () -> {};
    Future<Fenced> claim = c.store.fence(listing());
    stores.run(1);
    stores.result(put(b, revision(7, 2, 2)));

    assertThat(stores.refusal(claim)).isEqualTo(ErrorCode.STALE_EPOCH);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void jarIsNotGivenUpWhileAnUnreachableVoterMayHaveIt(boolean isAnyUnreachable) {
    c.quorum.unreachable = isAnyUnreachable ? List.of("d") : List.of();
    ControllerRecord record = record(1);
    String jar = InternalNames.uploadedJar("app.jar", "a".repeat(16));
    record.state().mergeIn(ControllerRecord.listing(List.of(jar)));
    stores.result(put(a, StoredMesh.of(listing(), record)));
    stores.run(11);
    c.quorum.awaitsCatchUp = true;
    stores.run(11);

    assertThat(c.quorum.awaitsCatchUp).isEqualTo(isAnyUnreachable);
  }

  @Test
  void repairListsAConfirmedMeshAndStopsItAgainOnceItIsDeleted() {
    confirm(1);
    stores.run(11);
    assertThat(b.listings.cached()).containsExactly(listing());

    stores.result(a.store.remove(record(1), List.of()));
    stores.run(11);
    assertThat(b.commands).contains(Action.STOP);
  }

  @Test
  void replicaDoesNotHideALaterRecordInTheRegistry() {
    confirm(1);
    stores.result(b.controllers.put(record(2)));

    assertThat(stores.result(b.store.get("pool"))).contains(record(2));
  }

  @Test
  void replacedMeshIsStoppedOnlyOnceAMajorityHasItsSuccessor() {
    stores.result(put(a, revision(8, 0, 1)));
    cutOff(b);
    stores.result(b.listings.put(listing()));
    assertThat(b.commands).isEmpty();

    stores.result(c.listings.put(listing()));
    assertThat(c.commands).containsExactly(Action.STOP);
  }

  @ParameterizedTest
  @CsvSource({"0, old, a", "1, rival, rival", "2, later, later"})
  void listingIsRestoredOnlyOverAnEarlierTerm(long takeovers, String node, String listed) {
    stores.result(put(a, revision(7, 1, 1)));
    b.listings.put(Samples.listing("pool", node).withTakeovers(takeovers));
    stores.result(b.store.find("pool"));

    assertThat(b.listings.cached()).extracting(MeshRecord::node).containsExactly(listed);
  }

  @Test
  void withdrawnSingletonThatAMergeListsAgainIsStoppedUnlessItHasASuccessor() {
    useApplication();
    MeshRecord withdrawn = Samples.offered(7).listing().orElseThrow();
    stores.result(a.store.remove(record(1), List.of()));
    stores.result(b.listings.put(withdrawn));
    assertThat(b.commands).containsExactly(Action.STOP);

    stores.result(put(a, Samples.offered(8)));
    stores.result(c.listings.put(withdrawn));
    assertThat(c.commands).isEmpty();
    assertThat(c.listings.cached()).extracting(MeshRecord::epoch).containsExactly(8L);
  }

  @Test
  void hostDoesNotStopASingletonThatHasTheNameOfItsDeletedMesh() {
    stores.result(a.store.remove(record(1), List.of()));
    stores.result(b.listings.put(Samples.offered(7).listing().orElseThrow()));

    assertThat(b.commands).isEmpty();
  }

  @Test
  void jvmThatHasMissedAClaimTakesTheTermAboveIt() {
    useApplication();
    confirm(1);
    cutOff(c);
    stores.result(b.store.fence(listing()));
    cutOff(b);

    assertThat(stores.result(c.store.fence(listing())).takeovers()).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"false, false, false", "false, true, true", "true, false, true"})
  void persistentMeshIsNotCopiedFromTheRegistryBeforeThereIsAVoterList(
      boolean holds, boolean hasVoters, boolean isCopied) {
    a.quorum.holds = holds;
    a.quorum.voters = hasVoters ? a.quorum.voters : List.of();
    a.listings.put(listing());
    stores.result(a.controllers.put(record(1)));

    assertThat(stores.result(a.store.replicated("pool")).isPresent()).isEqualTo(isCopied);
  }

  @Test
  void remnantsReachAHostThatHasTheirTombstoneOnlyFromTheRegistry() {
    persistent = false;
    confirm(1);
    cutOff(c);
    stores.result(
        a.store.remove(
            record(1),
            List.of(new Remnant("x", "x", List.of("p"), true, false, false, ofSeconds(60)))));
    stores.result(c.controllers.remove(record(1)));
    cutOff(a);
    stores.result(c.store.find("pool"));

    assertThat(stores.result(c.store.remnants("pool"))).hasSize(1);
  }

  @Test
  void revisionIsNotConfirmedWithoutTheJarThatItAdds() {
    JsonObject record = Json.toJson(record(1));
    record
        .getJsonObject("order")
        .put("class-path", List.of(InternalNames.uploadedJar("app.jar", "a".repeat(16))));

    assertThat(
            stores
                .await(put(a, StoredMesh.of(listing(), Json.read(ControllerRecord.class, record))))
                .cause())
        .hasMessageContaining("no host has app.jar")
        .matches(ErrorCode.FAILED::matches);
  }

  @Test
  void applicationDoesNotStopAMeshOfHostsThatHasTheNameOfItsWithdrawnOne() {
    useApplication();
    stores.result(a.store.remove(record(1), List.of()));
    stores.result(b.listings.put(listing()));

    assertThat(b.commands).isEmpty();
  }

  @Test
  void hostWithoutQuorumDoesNotListAMeshAgainThatItsSideHasRemoved() {
    persistent = false;
    confirm(1);
    cutOff(b);
    b.quorum.holds = false;
    stores.result(b.controllers.remove(record(1)));

    assertThat(stores.result(b.store.replicated("pool"))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void damagedFileIsRestoredByOneOtherHostOnlyIfThereIsNoThird(boolean hasThird)
      throws IOException {
    confirm(1);
    b.disk.write(Stores.DIRECTORY.resolve("meshes/other.json"), new byte[] {'{'});
    b = b.restart();
    b.quorum.voters = List.of("a", "b");
    b.quorum.winsTies = false;
    b.quorum.unreachable = hasThird ? List.of("c") : List.of();

    assertThat(stores.await(b.store.find("other")).failed()).isEqualTo(hasThird);
  }

  @Test
  void voterThatIsNewFromItsStartLearnsTheTermsWithItsFirstRead() {
    persistent = false;
    cutOff(c);
    confirm(1);
    stores.result(b.store.fence(listing()));
    b = b.restart();
    c = c.restart();
    cutOff(a);
    c.quorum.awaitsCatchUp = true;
    c.quorum.onCaughtUp = () -> c.isCutOff = true;
    stores.run(11);

    assertThat(c.quorum.awaitsCatchUp).isFalse();
    assertThat(c.reservedEpoch).isEqualTo(7);
  }
}
