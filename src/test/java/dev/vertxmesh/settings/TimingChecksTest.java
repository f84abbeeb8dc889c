package dev.vertxmesh.settings;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("timeouts that would stop healthy meshes are refused")
class TimingChecksTest {

  private static Settings settings(String name, String text) {
    return Settings.of(SettingsLayer.commandLine(Map.of(name, text)));
  }

  @ParameterizedTest
  @CsvSource({
    "mesh.orphan-timeout, 29s, mesh.orphan-timeout = 29s is less than 3 times",
    "mesh.supervision.watchdog-timeout, 10s, mesh.supervision.watchdog-timeout = 10s is not longer"
  })
  void inconsistentTimingsAreRefused(String name, String text, String words) {
    assertThatThrownBy(() -> settings(name, text).requireSound())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith(words)
        .hasMessageContaining("mesh.supervision.poll-frequency = 10s");
  }

  @ParameterizedTest
  @CsvSource({
    "mesh.orphan-timeout,30s",
    "mesh.orphan-timeout,0",
    "mesh.supervision.watchdog-timeout,10001ms"
  })
  void consistentTimingsAreAccepted(String name, String text) {
    assertThatCode(() -> settings(name, text).requireSound()).doesNotThrowAnyException();
  }
}
