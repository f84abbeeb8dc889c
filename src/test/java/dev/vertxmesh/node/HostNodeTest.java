package dev.vertxmesh.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.config.Config;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class HostNodeTest {

  @TempDir Path directory;

  @Test
  @DisplayName("A host whose Hazelcast is shut down externally is not alive, and exits")
  void clusterLost() throws IOException, InterruptedException {
    Settings settings =
        Settings.of(
            SettingsLayer.commandLine(
                Map.of(
                    "mesh.cluster.name", "lost-" + UUID.randomUUID(),
                    "mesh.host.name", "alpha",
                    "mesh.host.directory", directory.toString(),
                    "mesh.cleanup-timeout", "5s",
                    "mesh.admin.port", "0")));
    HostNode host = TestCluster.await(HostNode.start(settings));
    assertThat(live(host)).contains("\"status\":\"up\"");

    Registry.hazelcast(host.vertx()).getLifecycleService().terminate();

    assertThatThrownBy(() -> TestCluster.await(host.lost()))
        .hasMessageContaining("host alpha stops: its Hazelcast instance was shut down");
    assertThat(live(host)).contains("Hazelcast has stopped in this process");
    TestCluster.await(host.stop("it has lost its cluster"));
  }

  @ParameterizedTest
  @DisplayName("a multi-machine cluster refuses an orphan timeout that is too short for a failover")
  @CsvSource({"lan.xml,26s,false", "lan.xml,27s,true", "lan.xml,0,true", "loopback.xml,25s,true"})
  void leaseAndTakeover(String file, String lease, boolean isSound) {
    Settings settings =
        Settings.of(SettingsLayer.commandLine(Map.of("mesh.orphan-timeout", lease)));
    Config config =
        HazelcastConfigs.load(new ClusterOptions().configFile(Path.of("cluster-config", file)));
    ThrowingCallable check = () -> HostNode.requireTakeover(settings, config);
    if (isSound) {
      assertThatCode(check).doesNotThrowAnyException();
    } else {
      assertThatThrownBy(check)
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContainingAll("mesh.orphan-timeout = 26s", "15 s", "10s", "27 s at least");
    }
  }

  @ParameterizedTest
  @DisplayName("a lone host becomes ready only after it has had time to discover other hosts")
  @CsvSource({"loopback.xml,0", "lan.xml,10", "kubernetes.xml,50"})
  void searchesFirst(String file, int seconds) {
    Config config =
        HazelcastConfigs.load(new ClusterOptions().configFile(Path.of("cluster-config", file)));
    assertThat(HazelcastConfigs.search(config)).hasSeconds(seconds);
    assertThat(NodeApi.searching(1, Duration.ofSeconds(7).plusMillis(300)))
        .contains("this host is alone, and keeps searching for other hosts for 8s");
    assertThat(NodeApi.searching(2, Duration.ofSeconds(7))).isEmpty();
    assertThat(NodeApi.searching(1, Duration.ZERO)).isEmpty();
  }

  private static String live(HostNode host) throws IOException, InterruptedException {
    URI uri = URI.create(host.url().orElseThrow() + "health/live");
    return HttpClient.newHttpClient()
        .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
        .body();
  }
}
