package dev.vertxmesh.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.config.Config;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.protocol.LogLines;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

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

  @AutoClose private final LogLines log = LogLines.of(ProcessOptions.class);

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
    assertThat(log.lines()).isEmpty();
  }

  @Test
  void programOfTheLastReleaseStaysInItsClusterAndIsWarned() {
    ClusterOptions options = ProcessOptions.complete(new ClusterOptions(), SETTINGS);

    Config config = HazelcastConfigs.load(options);
    assertThat(config.getClusterName()).startsWith("vertx-mesh-");
    assertThat(HazelcastConfigs.isLocal(config)).isTrue();
    assertThat(options.keys).isEmpty();
    assertThat(log.lines())
        .singleElement()
        .asString()
        .contains("MESH_CLUSTER_NAME", "MESH_CLUSTER_INTERFACE", "MESH_CLUSTER_KEYS");
  }

  @Test
  void keysApplyToANodeThatCouldNotStartWithoutThem() {
    ClusterOptions given = new ClusterOptions().clusterName("shop").networkInterface("192.0.2.7");

    assertThat(ProcessOptions.complete(given, SETTINGS).keys).isPresent();
    assertThat(log.lines()).isEmpty();
    assertThat(ProcessOptions.complete(given.insecure(true), SETTINGS).keys).isEmpty();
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
