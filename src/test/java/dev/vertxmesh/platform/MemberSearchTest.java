package dev.vertxmesh.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hazelcast.cluster.Address;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.registry.Registry;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class MemberSearchTest {

  private static MemberSearch of(HazelcastInstance member) {
    return (MemberSearch) ((HazelcastInstanceProxy) member).getOriginal().node.getJoiner();
  }

  @Test
  @DisplayName("a lost member is searched for, and contacted only if it is reachable")
  void lostMember() {
    try (TestCluster cluster = TestCluster.of(2)) {
      HazelcastInstance lost = Registry.hazelcast(cluster.node(1));
      Address address = lost.getCluster().getLocalMember().getAddress();
      MemberSearch search = of(Registry.hazelcast(cluster.node(0)));
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> search.getKnownMemberAddresses().containsKey(address));

      lost.getLifecycleService().terminate();

      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> search.getKnownMemberAddresses().get(address) < Long.MAX_VALUE);
      assertThat(search.getFilteredPossibleAddresses()).isEmpty();
    }
  }
}
