package dev.vertxmesh.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LaunchPlanTest {

  private static final String SAMPLING = "-XX:PerfDataSamplingInterval=1000";

  @TempDir private Path home;

  @Test
  @DisplayName("A JVM gets the standard options that its version knows, also through a link")
  void optionsByVersion() throws IOException {
    Path java = Files.createDirectories(home.resolve("bin")).resolve("java");
    Files.createFile(java);
    Path link = Files.createSymbolicLink(home.resolve("java"), java);

    assertThat(LaunchPlan.standardOptions(link.toString()))
        .as("of an unknown version")
        .contains("-XX:+ExitOnOutOfMemoryError")
        .doesNotContain(SAMPLING)
        .allMatch(option -> option.startsWith("-"));
    Files.writeString(home.resolve("release"), "IMPLEMENTOR=\"x\"\nJAVA_VERSION=\"17.0.15\"\n");
    assertThat(LaunchPlan.standardOptions(link.toString())).contains(SAMPLING);
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"25\"\n");
    assertThat(LaunchPlan.standardOptions(java.toString())).doesNotContain(SAMPLING);
    assertThat(LaunchPlan.standardOptions("").contains(SAMPLING))
        .isEqualTo(Runtime.version().feature() < 25);
  }
}
