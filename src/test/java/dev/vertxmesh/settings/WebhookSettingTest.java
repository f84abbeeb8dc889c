package dev.vertxmesh.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WebhookSettingTest {

  private static final String URL = "https://chat.example/hooks/T0ps3cr3t?key=a#b";

  @ParameterizedTest
  @ValueSource(strings = {URL, "\"" + URL + "\"", URL + " # operations"})
  void webhookUrlIsReadAndNeverShown(String text) {
    Settings settings = settings(text);
    assertThat(settings.get(MeshSettings.HOST_WEBHOOK)).isEqualTo(URL);
    assertThat(settings.shown() + " " + settings.warnings()).doesNotContain("T0ps3cr3t");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "chat.example/T0ps3cr3t",
        "ftp://chat.example/T0ps3cr3t",
        "https://chat.example/T0ps3cr3t x",
        "https://chat.example:70000/T0ps3cr3t",
        "https:///T0ps3cr3t"
      })
  void errorDoesNotQuoteTheWebhookUrl(String text) {
    StringWriter trace = new StringWriter();
    catchThrowable(() -> settings(text)).printStackTrace(new PrintWriter(trace));
    assertThat(trace.toString())
        .contains("mesh.host.webhook", "not a valid https://")
        .doesNotContain("T0ps3cr3t");
  }

  private static Settings settings(String text) {
    return Settings.of(SettingsLayer.commandLine(Map.of("mesh.host.webhook", text)));
  }
}
