package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShopTest {

  @TempDir private Path logs;
  @TempDir private Path watched;

  @Test
  void singletonStopsBeforeItsBeansInAReloadAndAtSigterm() throws IOException {
    Process shop = start();
    try {
      awaitEvents(1);
      Files.writeString(watched.resolve("changed.txt"), "DevTools reloads the application.");
      awaitEvents(4);
      shop.destroy();
      awaitEvents(6);

      assertThat(events())
          .containsExactly(
              "> billing started",
              "> billing stopped",
              "> database closed",
              "> billing started",
              "> billing stopped",
              "> database closed");
    } finally {
      shop.destroyForcibly();
      System.out.println(Files.readString(logs.resolve("log")));
    }
  }

  private Process start() throws IOException {
    int port;
    try (ServerSocket free = new ServerSocket(0)) {
      port = free.getLocalPort();
    }
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Dport=" + port,
            "-cp",
            watched + File.pathSeparator + System.getProperty("java.class.path"),
            Shop.class.getName())
        .redirectErrorStream(true)
        .redirectOutput(logs.resolve("log").toFile())
        .start();
  }

  private void awaitEvents(int count) {
    await().atMost(Duration.ofMinutes(2)).until(() -> events().size() >= count);
  }

  private List<String> events() throws IOException {
    return Files.readAllLines(logs.resolve("log")).stream()
        .filter(line -> line.startsWith("> "))
        .toList();
  }
}
