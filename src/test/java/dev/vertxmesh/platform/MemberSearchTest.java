package dev.vertxmesh.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hazelcast.cluster.Address;
import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import com.hazelcast.spi.discovery.DiscoveryNode;
import com.hazelcast.spi.discovery.SimpleDiscoveryNode;
import com.hazelcast.spi.discovery.integration.DiscoveryService;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.registry.Registry;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class MemberSearchTest {

  private static MemberSearch of(HazelcastInstance member) {
    return (MemberSearch) ((HazelcastInstanceProxy) member).getOriginal().node.getJoiner();
  }

  /** Reports one member, as the DNS of Kubernetes would. */
  private record Discovery(Address member) implements DiscoveryService {
    @Override
    public Iterable<DiscoveryNode> discoverNodes() {
      return List.of(new SimpleDiscoveryNode(member));
    }

    @Override
    public Map<String, String> discoverLocalMetadata() {
      return Map.of();
    }

    @Override
    public void start() {}

    @Override
    public void destroy() {}
  }

  private static final class OpenToAll implements MemberExtension.Admission {
    @Override
    public Optional<SSLEngine> takeEngine(Socket socket) {
      return Optional.empty();
    }

    @Override
    public void init(Properties properties) {}

    @Override
    public void onAccept(Socket socket) {}

    @Override
    public void onConnect(Socket socket) {}
  }

  @Test
  void memberThatUsesDiscoveryJoinsWithOurMergeRules() {
    try (TestCluster cluster = TestCluster.of(1)) {
      Address first = MemberChannel.nodeOf(cluster.node(0)).getThisAddress();
      Config config = cluster.config(true).setProperty("hazelcast.discovery.enabled", "true");
      JoinConfig join = config.getNetworkConfig().getJoin();
      join.getTcpIpConfig().setEnabled(false).clear();
      join.getDiscoveryConfig().setDiscoveryServiceProvider(settings -> new Discovery(first));

      HazelcastInstance member =
          MemberExtension.start(
              config, own -> new OpenToAll(), Optional.empty(), MemberHints.NONE, address -> {});
      try {
        assertThat(member.getCluster().getMembers()).hasSize(2);
        assertThat(of(member).getPossibleAddresses()).containsExactly(first);
      } finally {
        member.shutdown();
      }
    }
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
