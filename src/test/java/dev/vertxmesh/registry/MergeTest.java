package dev.vertxmesh.registry;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.MembershipChange.Kind;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class MergeTest {

  private static final String MERGE_DELAY = "delay.seconds\">";

  private static Path mergingSoon(Path folder) throws IOException {
    String shipped = Files.readString(Path.of("cluster-config", "loopback.xml"));
    assertThat(shipped).contains(MERGE_DELAY + "10<");
    return Files.writeString(
        folder.resolve("soon.xml"), shipped.replace(MERGE_DELAY + "10<", MERGE_DELAY + "4<"));
  }

  @Test
  @DisplayName("When two halves of a cluster merge, one receives MERGED, and the higher epoch wins")
  void merged(@TempDir Path folder) throws IOException, InterruptedException {
    Path file = mergingSoon(folder);
    int port = FreePorts.one();
    try (TestCluster cluster = TestCluster.of(0)) {
      ClusterOptions half = cluster.options(false).configFile(file);
      // Nobody listens yet where the large half looks, and the small one looks nowhere.
      List<String> places = List.of("127.0.0.1:" + port, "127.0.0.2-61:" + port);
      Vertx large = cluster.add(half.members(places));
      cluster.add(half.members(ClusteredVertx.memberAddresses(large)));
      Vertx small = cluster.add(half.members(List.of()).port(port));
      BlockingQueue<MembershipChange> merges = new LinkedBlockingQueue<>();
      for (Vertx node : cluster.nodes()) {
        Registry.of(node)
            .membership()
            .watch(
                change -> {
                  if (change.kind() == Kind.MERGED) {
                    merges.add(change);
                  }
                });
      }
      await(Registry.of(large).meshes().put(RegistryTest.mesh("m", "large", 7)));
      await(Registry.of(small).meshes().put(RegistryTest.mesh("m", "small", 8)));

      MembershipChange merge = merges.poll(60, TimeUnit.SECONDS);

      assertThat(merge).as("a change MERGED").isNotNull();
      assertThat(merge.dataMembersLeft()).isEqualTo(3);
      for (Vertx node : cluster.nodes()) {
        assertThat(Registry.of(node).membership().nodes()).hasSize(3).contains(merge.node());
        assertThat(await(Registry.of(node).meshes().get("m")))
            .contains(RegistryTest.mesh("m", "small", 8));
      }
    }
  }
}
