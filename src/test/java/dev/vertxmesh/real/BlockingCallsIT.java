package dev.vertxmesh.real;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("nothing blocks an event loop")
class BlockingCallsIT {

  private static final String OURS = "dev.vertxmesh.";

  @TempDir Path directory;

  @Test
  @DisplayName(
      "Only the deliberately sleeping test verticle blocks an event loop in a host or proc")
  void busyDay() throws Exception {
    Path guards = Files.createDirectory(directory.resolve("guards"));
    Path output = directory.resolve("output");

    Process day = start(guards, output);

    boolean over = day.waitFor(RealCluster.GENEROUS.toMillis() * 2, TimeUnit.MILLISECONDS);
    day.destroyForcibly().waitFor();
    assertThat(over && day.exitValue() == 0).as(Files.readString(output)).isTrue();
    List<List<String>> found = EventLoopGuard.found(guards);
    assertThat(found).as("a host and two workers").hasSize(3);
    assertThat(found.stream().flatMap(List::stream))
        .filteredOn(call -> call.contains(OURS) && !call.contains(BusyDayMain.Sleeper.PROBE))
        .isEmpty();
    assertThat(found)
        .filteredOn(
            calls -> calls.stream().anyMatch(call -> call.contains(BusyDayMain.Sleeper.PROBE)))
        .as("guards that see the one who sleeps")
        .hasSize(3);
  }

  private Process start(Path guards, Path output) throws Exception {
    ProcessBuilder command =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                BusyDayMain.class.getName(),
                directory.resolve("host").toString())
            .redirectErrorStream(true)
            .redirectOutput(new File(output.toString()));
    command
        .environment()
        .put(
            "JAVA_TOOL_OPTIONS",
            "-XX:TieredStopAtLevel=1 " + EventLoopGuard.javaToolOptions(guards));
    return command.start();
  }
}
