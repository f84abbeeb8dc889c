package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.host.notification.MockEndpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Neither the values of a service nor the paths of its clients appear in reports about it. */
final class SecretsIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String[] SECRETS = {"abc12345", "tiger", "0pen5esame"};
  private static final String FEED = "/feeds/FqLxTzbRkVwHs/calendar.ics";
  private static final String SOURCE =
      """
      import io.vertx.core.*;

      public class Shop extends VerticleBase {
        public static void main(String[] arguments) {
          if (java.util.List.of(arguments).contains("migrate") || is("broken")) {
            throw failure();
          }
          Vertx.vertx().deployVerticle(new Shop());
        }

        static boolean is(String mode) {
          return mode.equals(System.getenv("MODE"));
        }

        static RuntimeException failure() {
          return new IllegalStateException("no driver for " + System.getenv("DB_URL") + " with "
              + System.getProperty("db.password") + " or 0pen" + "5esame in prod");
        }

        @Override
        public Future<?> start() {
          if (is("broken")) {
            throw failure();
          }
          var router = io.vertx.ext.web.Router.router(vertx);
          router.get("/feeds/*").handler(call -> call.response().setStatusCode(is("worse") ? 500 : 200).end());
          router.get("/handled").handler(call -> { throw failure(); });
          router.get("/uncaught").handler(call -> call.end()
              .onComplete(sent -> vertx.setTimer(1, due -> { throw failure(); })));
          return vertx.createHttpServer().requestHandler(router)
              .listen(Integer.parseInt(System.getenv("PORT")), "127.0.0.1");
        }
      }
      """;

  @AutoClose private static LocalCluster cluster;
  @AutoClose private static MockEndpoint endpoint;
  private static MeshProcess host;

  @TempDir private Path folder;
  private final int port = FreePorts.one();
  private final String service = "shop" + port;
  private Path jar;

  @BeforeAll
  static void startHost() {
    cluster = new LocalCluster();
    endpoint = new MockEndpoint();
    host = cluster.up("alpha", "mesh.host.webhook=" + endpoint.url());
  }

  @AfterEach
  void stopService() {
    cluster.stopServices();
  }

  @BeforeEach
  void build() throws IOException {
    Path classes = UserJar.compile(folder.resolve("Shop.java"), SOURCE, folder.resolve("classes"));
    jar = UserJar.pack(classes, Files.createDirectory(folder.resolve("app")).resolve("shop.jar"));
  }

  @Test
  void secretsOfAStandaloneServiceAreMasked() throws IOException {
    for (String library : System.getProperty("java.class.path").split(":", -1)) {
      if (library.matches(".*/(vertx-(core|web|auth)|netty-|jackson-core)[^/]*\\.jar")) {
        Files.copy(Path.of(library), jar.resolveSibling(Path.of(library).getFileName()));
      }
    }
    deploy(jar.getParent(), "--standalone", "--main=Shop");
    assertMasked(
        cluster.transcript(
            1, "deploy", "--name=" + service, "--env=MODE=next", "--before-update=migrate"));
    assertNothingLeaks();
  }

  @Test
  @Tag("full")
  void secretsOfAClusteredServiceAreMasked() {
    deploy(jar, "--clustered", "--verticle=Shop");
    assertNothingLeaks();
  }

  private void deploy(Path upload, String runtime, String entryPoint) {
    cluster.transcript(
        0,
        "deploy",
        upload.toString(),
        runtime,
        entryPoint,
        "--name=" + service,
        "--env=PORT=" + port,
        "--env=PROFILE=prod",
        "--env=DB_URL=jdbc:x://db?password=abc12345",
        "--env=BROKER=amqp://ann:0pen5esame@broker",
        "--jvm-option=-Ddb.password=tiger");
  }

  private void assertNothingLeaks() {
    HttpLoad.once(port, "/handled");
    await()
        .atMost(TIMEOUT)
        .until(() -> cluster.transcript(0, "describe", service).contains("/handled"));
    assertThat(cluster.transcript(0, "describe", service, "--json")).doesNotContain(SECRETS);
    HttpLoad.once(port, "/uncaught");

    assertMasked(cluster.transcript(1, "deploy", "--name=" + service, "--env=MODE=broken"));
    await().atMost(TIMEOUT).until(() -> notifications().contains("no driver"));

    try (HttpLoad load = new HttpLoad(port, FEED)) {
      cluster.transcript(1, "deploy", "--name=" + service, "--env=MODE=worse");
      assertThat(load.answers()).isNotEmpty();
    }
    await().atMost(TIMEOUT).until(() -> notifications().contains("is worse"));

    assertMasked(notifications());
    assertThat(notifications()).contains("GET /feeds/＊").doesNotContain("FqLxTzbRkVwHs");
    assertMasked(cluster.transcript(0, "events", service, "--full"));
    assertMasked(cluster.transcript(0, "describe", service, "--json"));
    assertThat(host.answers() + host.remarks()).doesNotContain(SECRETS);
  }

  private static void assertMasked(String text) {
    assertThat(text)
        .contains(
            "no driver for (masked:DB_URL) with (masked:-Ddb.password) or (masked:BROKER) in prod")
        .doesNotContain(SECRETS);
  }

  private String notifications() {
    return endpoint.messages().stream()
        .filter(message -> service.equals(message.getString("service", service)))
        .map(message -> message.getString("text"))
        .toList()
        .toString();
  }
}
