package dev.vertxmesh.logging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.ProcBootstrap;
import java.io.BufferedReader;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class StderrLoggingTest {

  @Test
  @DisplayName("an application without an SLF4J provider gets the warnings that matter on stderr")
  void applicationWithoutProvider(@TempDir Path folder) throws Exception {
    Path application = folder.resolve("Application.java");
    Files.writeString(
        application,
        """
        class Application {
          public static void main(String[] arguments) {
            dev.vertxmesh.logging.StderrLogging.logger(Application.class).warn("a {} failed", "proc");
          }
        }
        """);
    Process process =
        new ProcessBuilder(java(), "-cp", classPathWithoutProvider(), application.toString())
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    try (BufferedReader stderr = process.errorReader()) {
      assertThat(stderr.lines())
          .anyMatch(line -> line.endsWith("WARN Application - a proc failed"));
    }
  }

  private static String java() {
    return Path.of(System.getProperty("java.home"), "bin", "java").toString();
  }

  private static String classPathWithoutProvider() {
    return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry -> !entry.contains("logback") && !entry.contains("test-classes"))
        .collect(Collectors.joining(File.pathSeparator));
  }

  @Test
  @DisplayName("a proc whose class path has no SLF4J provider writes its warnings to stderr")
  void withoutProvider() throws Exception {
    ProcBootstrap bootstrap =
        new ProcBootstrap(
            "procs-0",
            "alpha",
            "procs",
            0,
            1,
            Extent.of("procs", 1),
            1,
            "mesh.controller.procs",
            Duration.ZERO,
            Map.of());
    ProcessBuilder builder =
        new ProcessBuilder(java(), "-cp", classPathWithoutProvider(), ProcBootstrap.MAIN_CLASS);
    builder.environment().put(ProcBootstrap.VARIABLE, Json.toJson(bootstrap).encode());
    Process proc = builder.redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
    try (BufferedReader stderr = proc.errorReader()) {
      assertThat(stderr.readLine())
          .contains("ERROR dev.vertxmesh.proc.ProcMain - this proc exits: no host launched it");
    } finally {
      proc.destroyForcibly();
    }
  }
}
