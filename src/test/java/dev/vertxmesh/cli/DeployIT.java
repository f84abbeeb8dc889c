package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The life of a deployed HTTP verticle that knows nothing of the mesh, on one real host. */
final class DeployIT {

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final String SOURCE =
      """
      package com.acme;

      import io.vertx.core.Future;
      import io.vertx.core.VerticleBase;

      public class Shop extends VerticleBase {
        private static boolean started;

        @Override
        public Future<?> start() {
          if (started) {
            return Future.failedFuture("it starts only once in a JVM");
          }
          started = true;
          return vertx
              .createHttpServer()
              .requestHandler(request -> {
                request.response().setStatusCode(STATUS).end("VERSION");
                if (request.path().equals("/quit")) {
                  vertx.undeploy(deploymentID());
                }
              })
              .listen(config().getInteger("port"), "127.0.0.1");
        }
      }
      """;

  private final String cluster = "deploy-" + UUID.randomUUID();

  @TempDir private Path folder;
  private int clusterPort;
  private int port;
  private MeshProcess host;

  @BeforeEach
  void startCluster() throws IOException {
    clusterPort = FreePorts.one();
    port = FreePorts.one();
    startHost();
  }

  @AfterEach
  void killAll() {
    List<ProcessHandle> procs = host.handle().descendants().toList();
    host.close();
    procs.forEach(ProcessHandle::destroyForcibly);
    host.exitCode();
    Awaitility.await().until(() -> procs.stream().noneMatch(ProcessHandle::isAlive));
  }

  @Test
  void updatesWithoutDowntimeRollsBackAndSurvivesACrash() throws IOException {
    String first = jar("v1", 200);
    mesh(0, "deploy", first, "--conf={\"port\":" + port + "}", "--min-healthy=2s");
    assertThat(mesh(0, "deploy", first, "--json")).contains("unchanged");

    try (HttpLoad load = new HttpLoad(port)) {
      mesh(0, "scale", "shop", "2");
      mesh(0, "deploy", jar("v2", 200));
      mesh(0, "scale", "shop", "1");
      assertThat(load.answers()).containsExactlyInAnyOrder("200 v1", "200 v2");
      assertThat(HttpLoad.once(port, "/")).isEqualTo("200 v2");

      assertThat(mesh(1, "deploy", jar("v3", 500), "--health=/")).contains("rolled back", "500");
    }
    awaitAnswer("200 v2");

    killAll();
    startHost();
    awaitAnswer("200 v2");

    mesh(0, "scale", "shop", "0");
    assertThat(HttpLoad.once(port, "/")).contains("ConnectException");
    mesh(0, "scale", "shop", "1");
    assertThat(HttpLoad.once(port, "/")).isEqualTo("200 v2");

    String before = mesh(0, "procs", "--names");
    HttpLoad.once(port, "/quit");
    Awaitility.await("a fresh JVM")
        .atMost(PATIENCE)
        .until(() -> !mesh(0, "procs", "--names").equals(before));
    awaitAnswer("200 v2");

    mesh(0, "stop", "shop");
    assertThat(mesh(0, "procs", "--json").strip()).matches("\\[\\s*]");
  }

  private void awaitAnswer(String answer) {
    Awaitility.await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(HttpLoad.once(port, "/")).isEqualTo(answer));
  }

  private void startHost() {
    host =
        start(
            "up",
            "--host=alpha",
            "--members=127.0.0.1:" + clusterPort,
            "--set=mesh.cluster.port=" + clusterPort,
            "--set=mesh.admin.enabled=false",
            "--set=mesh.host.directory=" + folder.resolve("host"),
            "--set=mesh.host.state-directory=" + folder.resolve("state"));
    host.awaitAnswer("Ctrl-C");
  }

  private String jar(String version, int status) throws IOException {
    Path classes = folder.resolve(version);
    String source = SOURCE.replace("VERSION", version).replace("STATUS", String.valueOf(status));
    UserJar.compile(folder.resolve("Shop.java"), source, classes);
    Files.writeString(
        Files.createDirectory(classes.resolve("META-INF")).resolve("MANIFEST.MF"),
        "Manifest-Version: 1.0\nMain-Verticle: com.acme.Shop\n");
    return UserJar.pack(classes, folder.resolve("shop-1." + version.substring(1) + "-fat.jar"))
        .toString();
  }

  private MeshProcess start(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--cluster=" + cluster);
    return MeshProcess.start(folder, all.toArray(String[]::new));
  }

  /** Returns the output of a command that exits with {@code code}; on failure, its errors. */
  private String mesh(int code, String... arguments) {
    try (MeshProcess command = start(arguments)) {
      assertThat(command.exitCode())
          .as(() -> command.answers() + command.remarks() + host.remarks())
          .isEqualTo(code);
      return code == 0 ? command.answers() : command.remarks();
    }
  }
}
