package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The verdict, the watch and liveness on a real host, for a service with one replica. */
@Timeout(600)
final class ReleaseIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** A file named after its version makes its requests throw; /sick fails its health path. */
  private static final String SOURCE =
      """
      public class Shop extends io.vertx.core.VerticleBase {
        private boolean sick;

        @Override
        public io.vertx.core.Future<?> start() {
          String version = System.getenv("VERSION");
          java.io.File broken = new java.io.File(config().getString("folder"), version);
          var router = io.vertx.ext.web.Router.router(vertx);
          router.get("/health").handler(call -> call.response().setStatusCode(sick ? 503 : 200).end());
          router.get("/sick").handler(call -> call.end("sick: " + (sick = true)));
          router.get("/pid").handler(call -> call.end("" + ProcessHandle.current().pid()));
          router.get("/").handler(call -> call.end(broken.exists() ? "" + Long.valueOf(version) : version));
          return vertx
              .createHttpServer()
              .requestHandler(router)
              .listen(config().getInteger("port"), "127.0.0.1");
        }
      }
      """;

  @AutoClose private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();

  private int port;

  @BeforeEach
  void deployShop() throws IOException {

    port = FreePorts.one();
    cluster.useSharedHost();
    Path classes = folder.resolve("classes");
    UserJar.compile(folder.resolve("Shop.java"), SOURCE, classes);
    Path jar = UserJar.pack(classes, folder.resolve("shop.jar"));
    String config = "{\"port\":%s,\"folder\":\"%s\"}".formatted(port, folder);
    cluster.mesh(
        0,
        "deploy",
        jar.toString(),
        "--verticle=Shop",
        "--clustered",
        "--health=/health",
        "--conf=" + config,
        "--env=VERSION=v1");
  }

  @Test
  void rollsBackAWorseVersionAndReplacesAnUnhealthyReplica() throws IOException {
    String original = HttpLoad.once(port, "/pid");
    try (HttpLoad load = new HttpLoad(port)) {
      Files.createFile(folder.resolve("v2"));
      assertThat(cluster.transcript(1, "deploy", "--name=shop", "--env=VERSION=v2"))
          .contains(
              "the new version is worse", "GET /", "NumberFormatException at Shop.", "--accept");
      assertThat(HttpLoad.once(port, "/pid")).as("the old JVM has stayed").isEqualTo(original);

      cluster.mesh(0, "deploy", "--name=shop", "--env=VERSION=v3", "--watch=10m");
      assertThat(cluster.mesh(0, "describe", "shop")).contains("watched for another");
      Files.createFile(folder.resolve("v3"));
      Awaitility.await("the rollback by the watch")
          .atMost(TIMEOUT)
          .until(() -> cluster.mesh(0, "procs", "--names").lines().count() == 1 && serves("v1"));
      assertThat(load.answers()).contains("200 v1", "200 v3");
    }

    String before = HttpLoad.once(port, "/pid");
    HttpLoad.once(port, "/sick");
    Awaitility.await("a fresh JVM")
        .atMost(TIMEOUT)
        .until(
            () -> HttpLoad.once(port, "/pid"), now -> now.startsWith("200") && !now.equals(before));
    assertThat(cluster.mesh(0, "events", "shop", "--full"))
        .contains("it is unhealthy", "503", "vert.x-eventloop-thread", "Heap by class");
  }

  private boolean serves(String version) {
    return HttpLoad.once(port, "/").equals("200 " + version);
  }
}
