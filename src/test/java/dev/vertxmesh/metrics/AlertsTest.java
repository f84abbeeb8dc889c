package dev.vertxmesh.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("each alert fires and resolves when it should")
@Tag("slow")
class AlertsTest {

  private static final Path RULES = Path.of("docs/alerts/vertx-mesh.rules.yml");
  private static final Path CASES = Path.of("src/test/resources/alerts/vertx-mesh.test.yml");

  @Test
  @DisplayName("the alert test cases pass in promtool")
  void cases() throws IOException, InterruptedException {
    boolean installed =
        Stream.of(System.getenv("PATH").split(File.pathSeparator))
            .anyMatch(folder -> Files.isExecutable(Path.of(folder, "promtool")));
    assumeTrue(installed, "there is no promtool on the PATH: Debian's package prometheus has it");
    Process promtool =
        new ProcessBuilder("promtool", "test", "rules", CASES.toString())
            .redirectErrorStream(true)
            .start();
    String said = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(promtool.waitFor()).as(said).isZero();
  }

  @Test
  @DisplayName("every alert has a test case")
  void all() throws IOException {
    String cases = Files.readString(CASES);
    assertThat(Pattern.compile("- alert: (\\w+)").matcher(Files.readString(RULES)).results())
        .isNotEmpty()
        .allSatisfy(alert -> assertThat(cases).contains("alertname=\"" + alert.group(1) + "\""));
  }
}
