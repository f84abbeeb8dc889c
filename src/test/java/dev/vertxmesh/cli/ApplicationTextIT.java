package dev.vertxmesh.cli;

import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.host.notification.MockEndpoint;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.Normalizer;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AfterProperty;
import net.jqwik.api.lifecycle.BeforeProperty;

/** The message of an exception reaches every view unchanged, even if it resembles our own words. */
@Tag("full")
final class ApplicationTextIT {

  private static final String SOURCE =
      """
      import java.nio.file.*;

      public class Web {
        public static void main(String[] arguments) throws Exception {
          if (arguments.length > 0) {
            throw new IllegalStateException(Files.readString(Path.of(arguments[0])));
          }
          new java.util.concurrent.CountDownLatch(1).await();
        }
      }
      """;

  private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();
  private final MockEndpoint webhook = new MockEndpoint();

  @BeforeProperty
  void deploy() throws IOException {
    MeshProcess host = cluster.start("alpha", "mesh.host.webhook=" + webhook.url());
    Path classes = UserJar.compile(folder.resolve("Web.java"), SOURCE, folder.resolve("classes"));
    Path jar = UserJar.pack(classes, folder.resolve("web.jar"));
    host.awaitUp();
    cluster.mesh(0, "deploy", jar.toString(), "--main=Web", "--env=PASSWORD=abc12345");
  }

  @AfterProperty
  void stop() {
    cluster.close();
    webhook.close();
  }

  /** They are short, because the tables of {@code describe} show 200 characters of a cause. */
  @Provide
  Arbitrary<String> texts() {
    return Arbitraries.shuffle(
            "\"web[3]\" is null",
            "rank 1:",
            "ranks 0-1 of web-procs",
            "proc web-procs.0.e1x",
            "mesh 'web'",
            "its proc stays",
            "$1 %s",
            "größe",
            "abc12345")
        .map(parts -> String.join(" ", parts.subList(0, 4)));
  }

  @Property(tries = 8, shrinking = ShrinkingMode.OFF)
  void exceptionTextIsPreservedInTheCliApiAndWebhook(@ForAll("texts") String text)
      throws IOException {
    Path file = Files.writeString(Files.createTempFile(folder, "text", ""), text);
    String shown = "IllegalStateException: " + text.replace("abc12345", "(masked:PASSWORD)");

    assertThat(cluster.mesh(1, "deploy", "--name=web", "--", file.toString()).lines())
        .anySatisfy(line -> assertThat(line).contains("rolled back", shown));
    assertThat(cluster.mesh(0, "events", "web")).contains(shown);
    assertThat(cluster.mesh(0, "describe", "web")).contains(shown);
    JsonObject answer = new JsonObject(cluster.mesh(0, "describe", "web", "--json"));
    assertThat(Json.rows(answer.getJsonObject("desired"), "versions"))
        .anySatisfy(version -> assertThat(version.getString("cause")).contains(shown));
    // The webhook quotes markup by its full-width forms, which this normalization undoes.
    eventually(
        () ->
            assertThat(webhook.messages())
                .map(
                    message ->
                        Normalizer.normalize(message.getString("text"), Normalizer.Form.NFKC))
                .anySatisfy(message -> assertThat(message).contains(shown)));
  }
}
