package dev.vertxmesh.runtime.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.ControllerStore.Durability;
import dev.vertxmesh.runtime.storage.StoredMesh.Claim;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The claims for a mesh that lives in memory, of which the disk has only the term. */
class ReplicaTest {

  private static final Path DIRECTORY = Path.of("state");

  private final ManualTimer timer = new ManualTimer();
  private final ManualDisk disk = new ManualDisk();

  private Replica start() {
    Replica replica =
        new Replica(
            timer, disk, "a", DIRECTORY, NoDisk.INSTANCE, new TermFile(timer, disk, DIRECTORY));
    Future<?> loaded = replica.load();
    disk.work();
    assertThat(loaded.succeeded()).isTrue();
    return replica;
  }

  private static StoredMesh claim(long term, String node) {
    return StoredMesh.of(Samples.clustered("pool"), Samples.controller("pool", false, 1))
        .with(Optional.of(new Claim(term, node)));
  }

  @Test
  void claimIsGrantedOnlyOnceItSurvivesAPowerCut() {
    Future<Void> granted = start().grant(claim(2, "b"), Durability.DISK);
    assertThat(granted.isComplete()).isFalse();

    disk.work();
    assertThat(granted.succeeded()).isTrue();

    disk.cutPower();
    assertThat(start().grant(claim(1, "c"), Durability.DISK).cause())
        .matches(ErrorCode.STALE_EPOCH::matches);
  }

  @Test
  void termIsGrantedToOneNode() {
    Replica replica = start();
    replica.grant(claim(1, "b"), Durability.DISK);
    disk.work();

    assertThat(replica.grant(claim(1, "b"), Durability.DISK).succeeded()).isTrue();
    assertThat(replica.grant(claim(1, "c"), Durability.DISK).cause())
        .matches(ErrorCode.STALE_EPOCH::matches);
  }

  @Test
  void failingDiskGrantsAClaimOnlyInMemory() {
    Replica replica = start();
    disk.failure = Optional.of(new IOException("No space left on device"));

    Future<Void> granted = replica.grant(claim(1, "b"), Durability.DISK);
    disk.work();

    assertThat(granted.cause())
        .matches(ErrorCode.FAILED::matches)
        .hasMessageContainingAll(TermFile.NAME, "No space left");
    assertThat(replica.grant(claim(1, "b"), Durability.MEMORY).succeeded()).isTrue();
  }

  @Test
  void slowDiskGrantsAClaimOnlyOnceItHasWrittenIt() {
    Replica replica = start();

    Future<Void> granted = replica.grant(claim(1, "b"), Durability.DISK);
    timer.fire();
    assertThat(granted.cause()).matches(ErrorCode.FAILED::matches);

    disk.work();
    assertThat(replica.grant(claim(1, "b"), Durability.DISK).succeeded()).isTrue();
  }
}
