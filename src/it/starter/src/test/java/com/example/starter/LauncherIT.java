package com.example.starter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.launcher.application.VertxApplication;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class LauncherIT {

  private static final Pattern STARTED = Pattern.compile("started on port (\\d+)\\.");

  @TempDir Path folder;

  @Test
  void launcherRunsTheMainVerticle() throws Exception {
    run(
        "-cp",
        System.getProperty("java.class.path"),
        VertxApplication.class.getName(),
        MainVerticle.class.getName());
  }

  @Test
  void shadedJarRuns() throws Exception {
    run("-jar", "target/starter-fat.jar");
  }

  private void run(String... arguments) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(System.getProperty("java.home") + "/bin/java", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of(arguments));
    Path log = folder.resolve("application.log");
    Process application =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      while (ports(log).size() < 2) {
        assertTrue(application.isAlive(), "the application has exited");
        Thread.sleep(50);
      }
      new Visitor(ports(log).get(0)).checkSupervision();

      application.destroy();
      application.waitFor();

      String output = Files.readString(log);
      assertEquals(
          ports(log).size(),
          output.lines().filter(line -> line.contains("HTTP server stopped.")).count(),
          "SIGTERM stops each instance");
      assertFalse(output.contains("NoClassDefFoundError"), "a class is missing");
    } finally {
      application.destroyForcibly();
      System.out.println(Files.readString(log));
    }
  }

  /** The port of each instance that has started. */
  private static List<Integer> ports(Path log) throws IOException {
    return STARTED
        .matcher(Files.readString(log))
        .results()
        .map(line -> Integer.valueOf(line.group(1)))
        .toList();
  }
}
