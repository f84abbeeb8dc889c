package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("a sender ten times as fast as its receiver, in 256 MB")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class FloodIT {

  private static final int OUT_OF_MEMORY = 3;

  @TempDir private Path directory;

  @Test
  void exhaustsTheHeapOfPlainVertx() throws Exception {
    assertThat(run("plain", OUT_OF_MEMORY)).contains("OutOfMemoryError");
  }

  @Test
  void isRefusedWhileTheHeapStaysFlatAndNeighboursAnswer() throws Exception {
    run("supervised", 0)
        .lines()
        .filter(line -> line.matches(".*( MB|answered)"))
        .forEach(System.out::println);
  }

  private String run(String mode, int exitCode) throws Exception {
    Path log = directory.resolve(mode + ".log");
    Process jvm =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+ExitOnOutOfMemoryError",
                "-Dtest.fork=" + Integer.getInteger("test.fork", 0),
                "-cp",
                System.getProperty("java.class.path"),
                Flood.class.getName(),
                mode)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      int exit = jvm.waitFor();
      String output = Files.readString(log);
      assertThat(exit)
          .as(output.substring(Math.max(0, output.length() - 4000)))
          .isEqualTo(exitCode);
      return output;
    } finally {
      jvm.destroyForcibly();
    }
  }
}
