package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.notification.MockEndpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Neither the values of a service nor the paths of its clients appear in reports about it. */
final class SecretsIT {

  private static final Duration PATIENCE = Duration.ofMinutes(2);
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

  private final String cluster = "secrets-" + UUID.randomUUID();
  private final MockEndpoint endpoint = new MockEndpoint();

  @TempDir private Path folder;
  private MeshProcess host;
  private Path jar;
  private int port;

  @BeforeEach
  void start() throws IOException {
    port = FreePorts.one();
    int member = FreePorts.one();
    host =
        launch(
            "up",
            "--members=127.0.0.1:" + member,
            "--set=mesh.cluster.port=" + member,
            "--set=mesh.admin.enabled=false",
            "--set=mesh.host.webhook=" + endpoint.url(),
            "--set=mesh.host.directory=" + folder.resolve("host"));
    Path classes = UserJar.compile(folder.resolve("Shop.java"), SOURCE, folder.resolve("classes"));
    jar = UserJar.pack(classes, Files.createDirectory(folder.resolve("app")).resolve("shop.jar"));
    host.awaitAnswer("Ctrl-C");
  }

  @AfterEach
  void killAll() {
    List<ProcessHandle> replicas = host.handle().descendants().toList();
    host.close();
    replicas.forEach(ProcessHandle::destroyForcibly);
    endpoint.close();
    host.exitCode();
    await().atMost(PATIENCE).until(() -> replicas.stream().noneMatch(ProcessHandle::isAlive));
  }

  @Test
  void standalone() throws IOException {
    for (String library : System.getProperty("java.class.path").split(":", -1)) {
      if (library.matches(".*/(vertx-(core|web|auth)|netty-|jackson-core)[^/]*\\.jar")) {
        Files.copy(Path.of(library), jar.resolveSibling(Path.of(library).getFileName()));
      }
    }
    deploy(jar.getParent(), "--standalone", "--main=Shop");
    assertMasked(mesh(1, "deploy", "--name=shop", "--env=MODE=next", "--before-update=migrate"));
    assertNothingLeaks();
  }

  @Test
  void clustered() {
    deploy(jar, "--clustered", "--verticle=Shop");
    assertNothingLeaks();
  }

  private void deploy(Path upload, String runtime, String entryPoint) {
    mesh(
        0,
        "deploy",
        upload.toString(),
        runtime,
        entryPoint,
        "--name=shop",
        "--env=PORT=" + port,
        "--env=PROFILE=prod",
        "--env=DB_URL=jdbc:x://db?password=abc12345",
        "--env=BROKER=amqp://ann:0pen5esame@broker",
        "--jvm-option=-Ddb.password=tiger");
  }

  private void assertNothingLeaks() {
    HttpLoad.once(port, "/handled");
    await().atMost(PATIENCE).until(() -> mesh(0, "describe", "shop").contains("/handled"));
    assertThat(mesh(0, "describe", "shop", "--json")).doesNotContain(SECRETS);
    HttpLoad.once(port, "/uncaught");

    assertMasked(mesh(1, "deploy", "--name=shop", "--env=MODE=broken"));
    await().atMost(PATIENCE).until(() -> notifications().contains("no driver"));

    try (HttpLoad load = new HttpLoad(port, FEED)) {
      mesh(1, "deploy", "--name=shop", "--env=MODE=worse");
      assertThat(load.answers()).isNotEmpty();
    }
    await().atMost(PATIENCE).until(() -> notifications().contains("is worse"));

    assertMasked(notifications());
    assertThat(notifications()).contains("GET /feeds/＊").doesNotContain("FqLxTzbRkVwHs");
    assertMasked(mesh(0, "events", "shop", "--full"));
    assertMasked(mesh(0, "describe", "shop", "--json"));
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
        .map(message -> message.getString("text"))
        .toList()
        .toString();
  }

  private MeshProcess launch(String command, String... arguments) {
    return MeshProcess.start(
        folder,
        Stream.concat(Stream.of(command, "--cluster=" + cluster), Stream.of(arguments))
            .toArray(String[]::new));
  }

  /** Returns all that a command prints, which must exit with {@code code}. */
  private String mesh(int code, String command, String... arguments) {
    try (MeshProcess process = launch(command, arguments)) {
      assertThat(process.exitCode())
          .as(() -> process.answers() + process.remarks() + host.remarks())
          .isEqualTo(code);
      return process.answers() + process.remarks();
    }
  }
}
