package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.runtime.process.UserDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a user sees of failed starts and crashes, for a service of each runtime on a real host. */
final class DailyUseIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final List<String> SERVICES = List.of("standalone", "clustered");
  private static final String SOURCE =
      """
      package com.acme;

      import com.sun.net.httpserver.HttpServer;
      import io.vertx.core.Future;
      import io.vertx.core.VerticleBase;
      import java.net.InetSocketAddress;

      public class Shop extends VerticleBase {
        @Override
        public Future<?> start() {
          return vertx.createHttpServer()
              .requestHandler(request -> {
                if (request.path().equals("/crash")) {
                  Program.crash();
                }
                request.response().setStatusCode(404).end();
              })
              .listen(Program.prepare(), "127.0.0.1");
        }
      }

      class Program {
        static int prepare() {
          System.out.println("opening " + System.getenv("DATABASE"));
          if (System.getenv("DATABASE").equals("missing")) {
            throw new IllegalStateException("no database");
          }
          return Integer.parseInt(System.getenv("PORT"));
        }

        static void crash() {
          System.err.println("the cart is corrupt");
          Runtime.getRuntime().halt(7);
        }

        public static void main(String[] arguments) throws Exception {
          HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", prepare()), 0);
          server.createContext("/crash", exchange -> crash());
          server.start();
        }
      }
      """;

  @AutoClose private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();

  @Test
  void failuresAreExplainedAndTheirLogsSurviveAReboot() throws IOException {
    cluster.up("alpha");
    String jar = jar();
    for (String service : SERVICES) {
      int port = FreePorts.one();
      String deploy = "deploy %s --name=%s --%2$s --env=PORT=%s".formatted(jar, service, port);
      assertFailedStart(mesh(1, deploy + " --env=DATABASE=missing"));
      assertInTermsOfReplicas(mesh(0, deploy + " --env=DATABASE=orders"));

      HttpLoad.once(port, "/crash");
      await().atMost(TIMEOUT).until(() -> mesh(0, "events " + service).contains("0 restarted"));
      assertThat(mesh(0, "logs " + service))
          .containsSubsequence(
              service + "/0: the cart is corrupt", "--- replica 0", "code 7", "opening orders");

      assertFailedStart(mesh(1, deploy + " --env=DATABASE=missing"));
      assertThat(mesh(0, "services")).containsPattern(service + " .* 1/1 +running +" + port);
      assertThat(mesh(0, "scale " + service + " 0")).contains("0 replicas");
      assertInTermsOfReplicas(mesh(0, "events " + service));
      assertInTermsOfReplicas(mesh(0, "describe " + service));
      assertThat(mesh(0, "describe " + service)).startsWith(service + ": scaled to 0 replicas");
    }

    cluster.killAll();
    UserDirectory.delete(folder.resolve("alpha/logs"));
    cluster.up("alpha");
    for (String service : SERVICES) {
      await().atMost(TIMEOUT).until(() -> mesh(0, "services --names").contains(service));
      assertThat(mesh(0, "logs " + service + " --since 1d"))
          .containsSubsequence("opening missing", "the cart is corrupt", "crashed at", "code 7");
      String previous = mesh(0, "logs " + service + " --previous");
      assertThat(previous)
          .containsSubsequence("opening missing", "no database", "crashed at", "stopped at");
    }
  }

  @Test
  @Tag("full")
  void wrongHealthPathIsNamedLongBeforeTheTimeout() throws IOException {
    cluster.useSharedHost();
    String jar = jar();
    for (String service : SERVICES) {
      String deploy =
          "deploy %s --name=%s --%2$s --env=DATABASE=orders --env=PORT=%s"
              .formatted(jar, service, FreePorts.one());
      assertWrongPathIsNamed(deploy, service);
      mesh(0, deploy);
      assertWrongPathIsNamed(deploy, service);
    }
  }

  @Test
  void aServiceMayBeCreatedWithoutReplicas() throws IOException {
    cluster.useSharedHost();
    String jar = jar();
    for (String service : SERVICES) {
      int port = FreePorts.one();
      String deploy = "deploy %s --name=%s --%2$s --env=DATABASE=orders --env=PORT=%s --replicas=0";

      assertThat(mesh(0, deploy.formatted(jar, service, port))).contains("created: 0 replicas");
      assertThat(HttpLoad.once(port, "/")).contains("ConnectException");

      mesh(0, "scale " + service + " 1");
      assertThat(HttpLoad.once(port, "/")).startsWith("404");
    }
  }

  private void assertWrongPathIsNamed(String deploy, String service) {
    String line = deploy + " --health=/helth --start-timeout=30m";
    try (MeshProcess command = cluster.launch(line.split(" "))) {
      await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(command.remarks())
                      .contains("GET /helth: status 404, so the health path seems wrong"));
      mesh(0, "stop " + service);
      assertThat(command.exitCode()).isNotZero();
    }
  }

  private static void assertFailedStart(String output) {
    assertThat(output)
        .contains("IllegalStateException: no database", "opening missing", "Program.prepare(");
    assertInTermsOfReplicas(output);
  }

  private static void assertInTermsOfReplicas(String output) {
    assertThat(output.lines())
        .as(output)
        .anyMatch(line -> line.contains("replica"))
        .noneMatch(line -> line.matches("(?i).*\\b(ranks?|procs?|actors?|class path)\\b.*"));
  }

  private String jar() throws IOException {
    Path classes = UserJar.compile(folder.resolve("Shop.java"), SOURCE, folder.resolve("classes"));
    Files.writeString(
        Files.createDirectory(classes.resolve("META-INF")).resolve("MANIFEST.MF"),
        "Manifest-Version: 1.0\nMain-Verticle: com.acme.Shop\nMain-Class: com.acme.Program\n");
    return UserJar.pack(classes, folder.resolve("shop-1.0.jar")).toString();
  }

  /** Returns both streams of a command that exits with {@code code}. */
  private String mesh(int code, String line) {
    return cluster.transcript(code, line.split(" "));
  }
}
