package dev.vertxmesh.real;

import static dev.vertxmesh.real.OwningApplication.assertRanInTurn;
import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.MeshHandle;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** An owner on a machine of its own, whose actor runs on the second of two hosts. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class PartitionedOwnersIT {

  private static final int OWNER_MACHINE = 2;

  @TempDir private Path directory;

  private Path diary() {
    return directory.resolve("diary");
  }

  private TestJvm own(LanCluster cluster, String host, Duration lease) {
    JsonObject config = OwningApplication.config("shop", diary(), lease).put("host", host);
    return cluster.startApplication(OWNER_MACHINE).own(config);
  }

  private static void awaitStatus(LanCluster cluster, String status) {
    Awaitility.await(status)
        .atMost(RealCluster.GENEROUS)
        .ignoreExceptions()
        .untilAsserted(
            () ->
                assertThat(await(cluster.registry().meshes().get(Set.of("shop", "shop-procs"))))
                    .map(MeshRecord::status)
                    .containsExactly(status, status));
  }

  @Test
  void spawnWaitsForTheLeaseOfRanksThatAreCutOff() {
    Duration lease = Duration.ofSeconds(30);
    try (LanCluster cluster = LanCluster.start(2, 1, directory);
        TestJvm first = own(cluster, "host-1", lease).awaitOwned()) {
      cluster.machine(1).unplug();
      first.kill();
      cluster.awaitDataNodes(1);

      try (TestJvm second = own(cluster, "host-0", lease).awaitOwned()) {
        assertRanInTurn(diary(), 2);
        assertThat(second.text())
            .containsPattern(
                "previous 'shop-procs' is not confirmed by host host-1, .*waiting up to \\d+s");
      }
    }
  }

  @Test
  void ownerThatLeavesTheClusterForLessThanItsLeaseLosesNothing() {
    try (LanCluster cluster = LanCluster.start(2, 1, directory);
        TestJvm owner = own(cluster, "host-1", Duration.ofMinutes(3)).awaitOwned()) {
      ProcRecord proc = ProcessList.of(cluster.mesh(), "shop-procs").get(0);

      cluster.machine(OWNER_MACHINE).unplug();
      awaitStatus(cluster, "orphaned");
      eventually(() -> assertThat(owner.text()).contains("cannot reach host"));
      cluster.machine(OWNER_MACHINE).plug();
      awaitControlled(cluster);

      ProcessList.signal("STOP", owner.pid());
      awaitStatus(cluster, "orphaned");
      ProcessList.signal("CONT", owner.pid());
      awaitControlled(cluster);

      assertRanInTurn(diary(), 1);
      assertThat(ProcessList.isAlive(proc.pid())).isTrue();
    }
  }

  /** Waits until both controllers have polled their ranks again. */
  private static void awaitControlled(LanCluster cluster) {
    awaitStatus(cluster, "running");
    for (String name : List.of("shop", "shop-procs")) {
      eventually(
          () -> {
            MeshState state = await(cluster.mesh().find(name).compose(MeshHandle::state));
            assertThat(state.failures()).isEmpty();
            assertThat(state.lease().orElseThrow().left())
                .singleElement()
                .matches(one -> one.left().toSeconds() > 175);
          });
    }
  }
}
