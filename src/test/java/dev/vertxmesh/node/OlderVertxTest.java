package dev.vertxmesh.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.Mesh;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class OlderVertxTest {

  /** Tries each way to start the library, and prints the outcome. */
  static final class Application {
    public static void main(String[] arguments) {
      Vertx vertx = Vertx.vertx();
      List<Supplier<Future<?>>> starts =
          List.of(
              () -> Future.succeededFuture().map(begin -> Mesh.create(vertx)),
              () -> vertx.deployVerticle("mesh:host"),
              () -> vertx.deployVerticle("mesh:proc"),
              () -> ClusteredVertx.start(new ClusterOptions()));
      for (Supplier<Future<?>> start : starts) {
        System.out.println(
            "outcome: " + start.get().map("started").otherwise(Throwable::getMessage).await());
      }
      System.exit(0);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = "4.5.21")
  @Timeout(120)
  void everyEntryPointNamesTheFoundAndSupportedVertxVersions(String version, @TempDir Path first)
      throws IOException {
    Files.writeString(
        Files.createDirectories(first.resolve("META-INF/vertx")).resolve("vertx-version.txt"),
        version + "\n");
    Process application =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                first + File.pathSeparator + System.getProperty("java.class.path"),
                Application.class.getName())
            .redirectErrorStream(true)
            .start();

    assertThat(application.inputReader().lines().filter(line -> line.startsWith("outcome: ")))
        .hasSize(4)
        .allSatisfy(
            line ->
                assertThat(line).contains("cannot run on Vert.x " + version, "5.0, 5.1 or 5.2"));
  }
}
