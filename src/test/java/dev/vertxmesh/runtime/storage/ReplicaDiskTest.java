package dev.vertxmesh.runtime.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore.Durability;
import dev.vertxmesh.runtime.storage.StoredMesh.Claim;
import dev.vertxmesh.runtime.storage.StoredMesh.Revision;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a replica needs on its disk before it confirms a write, a claim or a catch-up. */
class ReplicaDiskTest {

  private static final String JAR = InternalNames.uploadedJar("app.jar", "a".repeat(16));
  private static final Path CACHED = Path.of("cache", JAR);

  private final ManualTimer timer = new ManualTimer();
  private final ManualDisk disk = new ManualDisk();
  private final Cache cache = new Cache();
  private Replica replica = start();

  private static final class Cache implements JarCache {

    Future<Path> jar = Future.succeededFuture(CACHED);
    Set<String> retained = Set.of();

    @Override
    public Future<Path> obtain(String name, Path backup) {
      return jar;
    }

    @Override
    public void retain(Set<String> jars) {
      retained = jars;
    }
  }

  private Replica start() {
    Replica started =
        new Replica(
            timer, disk, "a", Stores.DIRECTORY, cache, new TermFile(timer, disk, Stores.DIRECTORY));
    assertThat(await(started.load()).succeeded()).isTrue();
    return started;
  }

  private <T> Future<T> await(Future<T> call) {
    disk.work();
    return call;
  }

  private static StoredMesh withJar() {
    StoredMesh mesh = Samples.pool(1);
    mesh.controller().orElseThrow().state().mergeIn(ControllerRecord.listing(List.of(JAR)));
    return mesh;
  }

  @Test
  void jarIsOnTheDiskAndProtectedInTheCacheOnceItsMeshIsStored() throws IOException {
    disk.write(CACHED, new byte[] {1});

    assertThat(await(replica.store(withJar(), Durability.DISK)).succeeded()).isTrue();
    assertThat(disk.list(Stores.DIRECTORY.resolve("jars"))).containsExactly(JAR);
    assertThat(cache.retained).containsExactly(JAR);
  }

  @ParameterizedTest
  @CsvSource({"NOT_FOUND, true, true", "NOT_FOUND, false, false", "UNAVAILABLE, true, false"})
  void missingJarHoldsUpACatchUpUnlessNoVoterHasIt(
      ErrorCode answer, boolean allVoters, boolean isComplete) {
    cache.jar = Future.failedFuture(answer.because("no jar"));
    replica.learn(withJar());

    assertThat(await(replica.saveAll(allVoters)).result()).isEqualTo(isComplete);
  }

  @Test
  void restartedHostRefusesTheFirstWriteOfAnEarlierController() {
    await(replica.store(Samples.revision("b", false, 7, 2, 1), Durability.DISK));
    replica = start();

    assertThat(await(replica.store(Samples.revision("c", false, 7, 1, 9), Durability.DISK)).cause())
        .matches(ErrorCode.STALE_EPOCH::matches);
  }

  @Test
  void hostWithADamagedFileGrantsNoClaim() throws IOException {
    disk.write(Stores.DIRECTORY.resolve("meshes/pool.json"), new byte[] {'{'});
    replica = start();

    assertThat(
            await(
                    replica.grant(
                        Samples.pool(1).with(Optional.of(new Claim(1, "b"))), Durability.DISK))
                .cause())
        .hasMessageContaining("damaged file");
  }

  @Test
  void meshThatWasConfirmedInMemoryIsOnTheDiskAfterACatchUp() {
    await(replica.store(Samples.revision("a", true, 7, 0, 1), Durability.DISK));
    await(replica.store(Samples.revision("a", true, 7, 0, 2), Durability.MEMORY));
    await(replica.saveAll(true));

    assertThat(start().revision("pool").generation()).isEqualTo(2);
    assertThat(start().clusterIds()).containsExactly("cluster");
  }

  @Test
  void failedTombstoneIsWrittenAgainAlthoughAnEarlierWriteHasSucceeded() {
    replica.learn(Samples.pool(1));
    disk.submit(() -> disk.failure = Optional.of(new IOException("full")));
    replica.learn(StoredMesh.tombstone("pool", Samples.EPOCH, true));
    disk.work();
    disk.failure = Optional.empty();
    await(replica.saveAll(true));

    assertThat(start().isDeleted("pool", Samples.EPOCH)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"0, false", "2, true"})
  void completedSpawnOutlivesItsDeletionButOnlyALaterTermMayWrite(long term, boolean isAccepted) {
    await(replica.store(StoredMesh.tombstone(Samples.spawning(1)), Durability.DISK));
    replica = start();
    Future<Void> write = replica.store(Samples.revision("b", true, 7, term, 5), Durability.DISK);

    assertThat(await(write).succeeded()).isEqualTo(isAccepted);
    assertThat(start().revision("pool")).isEqualTo(new Revision(7, 2, 5));
  }

  @Test
  void writeThatTheDiskHasRefusedIsNotKeptInMemory() {
    await(replica.store(Samples.pool(1), Durability.DISK));
    disk.failure = Optional.of(new IOException("full"));

    assertThat(await(replica.store(Samples.pool(2), Durability.DISK)).failed()).isTrue();
    assertThat(replica.revision("pool").generation()).isOne();
  }

  @Test
  void deletionThatWasConfirmedInMemoryReachesTheDiskWithoutACatchUp() {
    await(replica.store(Samples.pool(1), Durability.DISK));
    await(replica.store(StoredMesh.tombstone("pool", 7, true), Durability.MEMORY));

    assertThat(start().isDeleted("pool", 7)).isTrue();
  }

  @Test
  void replacedMeshIsKeptWithItsJar() throws IOException {
    disk.write(CACHED, new byte[] {1});
    await(replica.store(withJar(), Durability.DISK));
    await(replica.store(Samples.revision("b", true, 8, 0, 1), Durability.DISK));
    MeshFiles kept =
        new MeshFiles(disk, StateDirectory.replaced(Stores.DIRECTORY).resolve("pool-7"));

    assertThat(kept.load()).extracting(StoredMesh::revision).containsExactly(withJar().revision());
    assertThat(disk.exists(kept.jar(JAR))).isTrue();
  }

  @Test
  void writeIsRefusedIfAJarThatItAddsIsMissing() {
    cache.jar = Future.failedFuture(ErrorCode.NOT_FOUND.because("no jar"));
    JsonObject spec =
        JsonObject.of(
            "mesh", "pool", "kind", "procs", "persistent", true, "class-path", List.of(JAR));
    ControllerRecord record =
        new ControllerRecord("pool", 7, 0, Json.read(SpawnMesh.class, spec), new JsonObject(), 1L);
    StoredMesh mesh = StoredMesh.of(Samples.listing("pool"), record);

    assertThat(await(replica.store(mesh, Durability.DISK)).cause()).hasMessageContaining("no jar");
    assertThat(start().all()).isEmpty();
  }

  @Test
  void jarThatALaterRevisionAddsIsProtectedInTheCache() {
    replica.learn(Samples.pool(0));
    replica.learn(withJar());

    assertThat(cache.retained).containsExactly(JAR);
  }
}
