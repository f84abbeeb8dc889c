package dev.vertxmesh.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.config.Config;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProcessOptionsTest {

  private static final Settings SETTINGS =
      Settings.of(
          SettingsLayer.environment(
              Map.of(
                  "MESH_CLUSTER_NAME", "staging",
                  "MESH_CLUSTER_INTERFACE", "192.0.2.1",
                  "MESH_CLUSTER_KEYS", "/run/secrets/keys.p12",
                  "MESH_CLUSTER_EVENT_BUS_PORT", "9000",
                  "MESH_CLUSTER_JOIN_TIMEOUT", "90s")));

  @Test
  void withAnArbiterTheSettingsFillWhatTheCodeLeavesUnset() {
    ClusterOptions given = new ClusterOptions().arbiter("shop", Arbiter.alone()).clusterName("own");

    ClusterOptions options = ProcessOptions.complete(given, SETTINGS);

    assertThat(options.clusterName).contains("own");
    assertThat(options.networkInterface).contains("192.0.2.1");
    assertThat(options.keys).contains(Path.of("/run/secrets/keys.p12"));
    assertThat(options.eventBusPort).isEqualTo(9000);
    assertThat(options.joinDeadline).isEqualTo(Duration.ofSeconds(90));
    assertThat(given.keys).as("the caller's options").isEmpty();
  }

  @Test
  void withoutAnArbiterTheSettingsApplyToo() {
    ClusterOptions options = ProcessOptions.complete(new ClusterOptions(), SETTINGS);

    Config config = HazelcastConfigs.load(options);
    assertThat(config.getClusterName()).isEqualTo("staging");
    assertThat(HazelcastConfigs.boundAddress(config)).contains("192.0.2.1");
    assertThat(options.keys).contains(Path.of("/run/secrets/keys.p12"));
  }

  @ParameterizedTest
  @CsvSource({
    "192.0.2.2:5701, , false, it has no keys",
    "127.0.0.1 192.0.2.2, , false, it has no keys",
    "192.0.2.2, 127.0.0.1, true, its interface is loopback",
    "shop.invalid, , true, Check the names"
  })
  void nodeThatWouldStayApartFromItsMembersDoesNotStart(
      String members, String networkInterface, boolean insecure, String cause) {
    ClusterOptions options =
        new ClusterOptions().members(List.of(members.split(" "))).insecure(insecure);
    options.networkInterface = Optional.ofNullable(networkInterface);

    assertThatThrownBy(() -> TestCluster.await(ClusteredVertx.start(options)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("cannot reach the members", cause);
  }

  @ParameterizedTest
  @CsvSource({"hazelcast.socket.server.bind.any, true", "hazelcast.local.localAddress, 192.0.2.1"})
  void propertyThatOverridesTheInterfaceLeavesLoopback(String name, String value) {
    Config config = HazelcastConfigs.load(new ClusterOptions());
    assertThat(HazelcastConfigs.isLocal(config)).isTrue();

    assertThat(HazelcastConfigs.isLocal(config.setProperty(name, value))).isFalse();
  }

  @Test
  void membersBeyondLoopbackGetTheRulesOfALanAndKeepTheirClusterName() {
    Config local = HazelcastConfigs.load(new ClusterOptions());
    Config lan =
        HazelcastConfigs.load(
            new ClusterOptions().members(List.of("192.0.2.2:5701")).networkInterface("192.0.2.1"));

    assertThat(lan.getClusterName()).isEqualTo(local.getClusterName());
    assertThat(lan.getProperty("hazelcast.partial.member.disconnection.resolution.heartbeat.count"))
        .isEqualTo("5");
  }
}
