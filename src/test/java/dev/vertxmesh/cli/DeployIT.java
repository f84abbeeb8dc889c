package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.real.Lan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/**
 * The lifecycle of an HTTP verticle that does not use vertx-mesh, on one real host. The host has a
 * network namespace with {@code tcp_migrate_req}, without which the kernel may reset a new
 * connection when a replica closes its port.
 */
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
final class DeployIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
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
              .listen(config().getInteger("port"));
        }
      }
      """;

  @AutoClose private final Lan lan = Lan.of(1);
  private final Lan.Machine machine = lan.machine(0);
  @AutoClose private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();

  private final int port = FreePorts.one();

  @Test
  void updatesWithoutDowntimeRollsBackAndSurvivesACrash() throws IOException {
    String first = jar("v1", 200);
    cluster.mesh(0, "deploy", first, "--conf={\"port\":" + port + "}", "--min-healthy=2s");
    assertThat(cluster.mesh(0, "deploy", first, "--json")).contains("unchanged");

    try (HttpLoad load = new HttpLoad(machine.address(), port, "/")) {
      cluster.mesh(0, "scale", "shop", "2");
      cluster.mesh(0, "deploy", jar("v2", 200));
      cluster.mesh(0, "scale", "shop", "1");
      assertThat(load.answers()).containsExactlyInAnyOrder("200 v1", "200 v2");
      assertThat(get("/")).isEqualTo("200 v2");

      assertThat(cluster.mesh(1, "deploy", jar("v3", 500), "--health=/"))
          .contains("rolled back", "500");
    }
    awaitAnswer("200 v2");

    cluster.killAll();
    startHost();
    awaitAnswer("200 v2");

    cluster.mesh(0, "scale", "shop", "0");
    assertThat(get("/")).contains("ConnectException");
    cluster.mesh(0, "scale", "shop", "1");
    assertThat(get("/")).isEqualTo("200 v2");

    String before = cluster.mesh(0, "procs", "--names");
    get("/quit");
    Awaitility.await("a fresh JVM")
        .atMost(TIMEOUT)
        .until(() -> !cluster.mesh(0, "procs", "--names").equals(before));
    awaitAnswer("200 v2");

    cluster.mesh(0, "stop", "shop");
    assertThat(cluster.mesh(0, "procs", "--json").strip()).matches("\\[\\s*]");
  }

  private String get(String path) {
    return HttpLoad.once(machine.address(), port, path);
  }

  private void awaitAnswer(String answer) {
    Awaitility.await().atMost(TIMEOUT).untilAsserted(() -> assertThat(get("/")).isEqualTo(answer));
  }

  @BeforeEach
  void startHost() {
    machine.setNetworkParameter("ipv4/tcp_migrate_req", 1);
    List<String> launcher = machine.command(List.of(LocalCluster.LAUNCHER));
    cluster
        .start(launcher, "alpha", "mesh.host.state-directory=" + folder.resolve("state"))
        .awaitUp();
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
}
