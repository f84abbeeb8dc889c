package dev.vertxmesh.platform;

import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.config.Config;
import com.hazelcast.config.DiscoveryStrategyConfig;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.kubernetes.HazelcastKubernetesDiscoveryStrategyFactory;
import dev.vertxmesh.platform.MemberDiscovery.Endpoint;
import io.vertx.spi.cluster.hazelcast.ConfigUtil;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemberDiscoveryTest {

  private final Config config = new Config();
  private final JoinConfig join = config.getNetworkConfig().getJoin();

  private List<String> listed() {
    return MemberDiscovery.listed(config).orElseThrow().stream().map(Endpoint::toString).toList();
  }

  @Test
  void expandsRangesAndKeepsNamesAndPorts() {
    join.getTcpIpConfig()
        .setEnabled(true)
        .addMember("10.0.0.1-2:5702, shop-1.example.org")
        .addMember("[fd00::1]:5701")
        .addMember("fd00::2")
        .setRequiredMember("10.0.0.9");

    assertThat(listed())
        .containsExactly(
            "10.0.0.1:5702",
            "10.0.0.2:5702",
            "shop-1.example.org",
            "[fd00::1]:5701",
            "fd00::2",
            "10.0.0.9");
  }

  @Test
  void readsTheAdvancedNetworkAsItWasGiven() {
    JoinConfig advanced = config.getAdvancedNetworkConfig().setEnabled(true).getJoin();
    advanced.getTcpIpConfig().setEnabled(true).addMember("shop");
    MemberDiscovery.rememberMembers(config);
    advanced.getTcpIpConfig().setMembers(List.of("10.0.0.1:5701", "10.0.0.1:5702"));

    assertThat(listed()).containsExactly("shop");
  }

  @Test
  void wildcardEnumeratesNothing() {
    join.getTcpIpConfig().setEnabled(true).addMember("10.0.0.1").addMember("10.0.1.*");

    assertThat(MemberDiscovery.listed(config)).isEmpty();
  }

  /** In a pod, Hazelcast then detects Kubernetes, and takes the whole namespace for members. */
  @Test
  void defaultsOfVertxAndOfHazelcastNameNobody() {
    assertThat(List.of(config, ConfigUtil.loadConfig()))
        .noneMatch(MemberDiscovery::usesKubernetes)
        .allMatch(defaults -> MemberDiscovery.listed(defaults).isEmpty());
  }

  @Test
  void recognizesKubernetesAmongTheDiscoveryStrategies() {
    List<DiscoveryStrategyConfig> kubernetes =
        List.of(
            new DiscoveryStrategyConfig(
                "com.hazelcast.kubernetes.HazelcastKubernetesDiscoveryStrategy"),
            new DiscoveryStrategyConfig(new HazelcastKubernetesDiscoveryStrategyFactory()));
    for (DiscoveryStrategyConfig strategy : kubernetes) {
      join.getDiscoveryConfig().setDiscoveryStrategyConfigs(List.of(strategy));
      assertThat(MemberDiscovery.usesKubernetes(config)).isTrue();
    }

    join.getDiscoveryConfig()
        .setDiscoveryStrategyConfigs(List.of(new DiscoveryStrategyConfig("com.acme.Registry")));
    assertThat(MemberDiscovery.usesKubernetes(config)).isFalse();
  }
}
