package dev.vertxmesh.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("process settings apply wherever no others are given")
class ProcessSettingsTest {

  private static final String FILE = MeshSettings.CLUSTER_CONFIG.name();
  private static final String TIMEOUT = MeshSettings.ASK_TIMEOUT.name();

  @AfterEach
  void forget() {
    System.clearProperty(FILE);
    System.clearProperty(TIMEOUT);
  }

  @Test
  @DisplayName(
      "a joining client applies system properties, even if it is given the default settings")
  void client() {
    System.setProperty(FILE, "/nowhere/cluster.xml");
    assertThat(ClientNode.join().cause()).hasMessageContaining("/nowhere/cluster.xml");
    assertThat(ClientNode.join(Settings.defaults()).cause())
        .hasMessageContaining("/nowhere/cluster.xml");
    System.setProperty(TIMEOUT, "soon");
    assertThat(ClientNode.join().cause()).hasMessageContaining("mesh.ask.timeout = \"soon\"");
  }

  @Test
  @DisplayName("an actor that creates a Mesh has the settings that the host gave its proc")
  void actor() {
    Settings proc = ProcNode.settings(Map.of(TIMEOUT, "7s"));
    assertThat(proc.get(MeshSettings.ASK_TIMEOUT)).hasSeconds(7);
    assertThat(Settings.fromProcess(Optional.empty(), Map.of()).get(MeshSettings.ASK_TIMEOUT))
        .hasSeconds(7);
  }
}
