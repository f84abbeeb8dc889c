package dev.vertxmesh;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.availability.Samples;
import dev.vertxmesh.runtime.process.Jdks;
import io.vertx.core.Deployable;
import io.vertx.core.Vertx;
import io.vertx.core.json.EncodeException;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An application that has Jackson 3, on a JDK on which Vert.x supports it. */
@Tag("slow")
class Jackson3Test {

  private static final String RESOURCE = "META-INF/services/io.vertx.core.spi.JsonFactory";

  @TempDir Path folder;

  /** Makes typed calls, and sends a date, which only Jackson 3 can encode without a module. */
  public static final class Application {

    public static void main(String[] arguments) {
      Vertx vertx = Vertx.vertx();
      try {
        Mesh mesh = Mesh.create(vertx);
        ActorMesh samples = mesh.supervise("samples", Samples.Verticle::new).await();
        Samples.assertEqualValues(samples.proxy(Samples.class));
        JsonObject order = new JsonObject(JsonObject.of("due", LocalDate.of(2030, 1, 2)).encode());
        System.out.println(mesh.supervise("echo", () -> echo(vertx)).await().ask(0, order).await());
      } catch (EncodeException onJackson2) {
        System.out.println("the date was refused");
      } finally {
        vertx.close().await();
      }
    }

    private static Deployable echo(Vertx vertx) {
      return context ->
          vertx
              .eventBus()
              .consumer(MeshContext.of(context).inbox(), message -> message.reply(message.body()))
              .completion();
    }
  }

  @Test
  void startWarnsWithARemedyThatWorks() throws Exception {
    String library = folder.resolve("dev/vertxmesh/vertx-mesh/0").toString();
    String[] excluded = {jarOf(Vertx.class), jarOf(tools.jackson.core.JsonParser.class), library};
    assertThat(run(excluded))
        .contains("the date was refused", RESOURCE, Jackson3Factory.class.getName());

    Files.createDirectories(folder.resolve(RESOURCE).getParent());
    Files.writeString(folder.resolve(RESOURCE), Jackson3Factory.class.getName());

    assertThat(run(excluded)).contains("{\"due\":\"2030-01-02\"}").doesNotContain(RESOURCE);
  }

  @Test
  void startIsQuietIfOnlyVertxHasBroughtJackson3() throws Exception {
    String library = folder.resolve("dev/vertxmesh/vertx-mesh/0").toString();

    assertThat(run(library, jarOf(Vertx.class)))
        .contains("the date was refused")
        .doesNotContain("Jackson 3");
  }

  @ParameterizedTest
  @CsvSource({
    "vertx-core/5:jackson-core/3:vertxmesh/vertx-mesh/0:jackson-core/2, true",
    "vertxmesh/vertx-mesh/0:jackson-core/2:vertx-core/5:jackson-core/3, true",
    "vertx-core/5:jackson-core/2:jackson-core/3:vertxmesh/vertx-mesh/0, false",
    "vertxmesh/vertx-mesh/0:vertx-core/5:jackson-core/2:jackson-core/3, false",
    "vertxmesh/vertx-mesh/0:vertx-core/5:jackson-core/3:jackson-core/2, false",
    "jackson-core/3:vertx-core/5:jackson-core/2:vertxmesh/vertx-mesh/0, false",
    "lib/vertx-core-5:lib/jackson-core-3:lib/vertx-mesh-0:lib/jackson-core-2, false",
    "shop-fat.jar, false"
  })
  void onlyAnApplicationThatHasExcludedJackson2IsWarned(String classPath, boolean excluded) {
    assertThat(JacksonCheck.hasExcludedJackson2(classPath)).isEqualTo(excluded);
  }

  private static String jarOf(Class<?> type) throws URISyntaxException {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()).toString();
  }

  /** Runs the application with these entries at the beginning of its class path. */
  private String run(String... first) throws Exception {
    Path log = folder.resolve("application.log");
    String classPath =
        String.join(
            File.pathSeparator,
            folder.toString(),
            String.join(File.pathSeparator, first),
            System.getProperty("java.class.path"));
    Process application =
        new ProcessBuilder(
                Jdks.java(25).toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath,
                Application.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(application.waitFor(2, TimeUnit.MINUTES)).as("it has exited").isTrue();
      return Files.readString(log);
    } finally {
      application.destroyForcibly();
    }
  }
}
