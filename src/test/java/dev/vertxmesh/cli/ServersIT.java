package dev.vertxmesh.cli;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.real.Lan;
import io.vertx.core.http.HttpClientOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Updates each kind of server under load: a good version fails no request, and a bad one is rolled
 * back. All share one host, which has a network namespace with the documented sysctl.
 */
@Tag("full")
final class ServersIT {

  private static final Path BUILT = Path.of("target/it-standalone/applications").toAbsolutePath();
  private static final Path NGINX = Path.of("/usr/sbin/nginx");
  private static final Path AB = Path.of("/usr/bin/ab");
  private static final Path WRK = Path.of("/usr/bin/wrk");
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final String ITEM = "/items/7";

  private static LocalCluster cluster;
  private static Path folder;
  private static Lan lan;

  private int port;
  private Path jar;

  @BeforeAll
  static void startHost() {
    assumeTrue(Lan.isPermitted(), "a network namespace needs root and the command ip");
    cluster = new LocalCluster();
    folder = cluster.folder();
    lan = Lan.of(1);
    lan.machine(0).setNetworkParameter("ipv4/tcp_migrate_req", 1);
    cluster.start(lan.machine(0).command(List.of(LocalCluster.LAUNCHER)), "alpha").awaitUp();
  }

  @AfterEach
  void stopService() {
    if (jar != null) {
      cluster.mesh(0, "stop", "shop" + port);
    }
  }

  @AfterAll
  static void killAll() {
    if (lan != null) {
      cluster.close();
      lan.close();
    }
  }

  @Test
  void updatesAndRollsBackSpringBoot() throws IOException {
    deploy("spring-boot/target/spring-boot.jar", "--health=/health");
    update(http(port));
    rollBack(http(port), "GET /items/{name}", "ShopApplication.fail");
  }

  /** After {@code Connection: close}, ab waits until the server closes, and wrk closes itself. */
  @Test
  void updatesTomcatUnderAbAndWrk() throws IOException {
    assumeTrue(Files.isExecutable(AB) && Files.isExecutable(WRK), "needs ab and wrk");
    deploy("spring-boot/target/spring-boot.jar", "--health=/health");
    // Both run until they are interrupted. Slow responses leave CPU time for the new replica.
    String url = "http://127.0.0.1:" + port + "/slow/20";
    try (MeshProcess ab = inNamespace(AB.toString(), "-k", "-l", "-c8", "-n1000000", url);
        MeshProcess wrk = inNamespace(WRK.toString(), "-t1", "-c8", "-d1h", "--timeout=30s", url)) {
      assertThat(deployVersion(true, "--env=VERSION=2", "--accept=latency:*"))
          .doesNotContain("not measured", "The agent", "interrupted");

      assertThat(report(ab))
          .containsPattern("Complete requests: +[1-9]")
          .containsPattern("Failed requests: +0\n")
          .doesNotContain("Non-2xx", "Write errors");
      assertThat(report(wrk))
          .containsPattern("[1-9]\\d* requests in")
          .doesNotContain("Non-2xx", "Socket errors");
    }
  }

  /** Interrupts a load generator, which then prints its report. */
  private static String report(MeshProcess load) {
    assertThat(load.handle().isAlive()).as(load::remarks).isTrue();
    assertThat(inNamespace("sh", "-c", "kill -INT " + load.handle().pid()).exitCode()).isZero();
    load.exitCode();
    return load.answers();
  }

  @Test
  void updatesAndRollsBackUndertow() throws IOException {
    deploy("undertow/target/undertow-fat.jar", "--jvm-option=-Dmetrics.port=" + FreePorts.one());
    update(http(port));
    rollBack(http(port), "GET /items/:id", "ShopServlet.doGet");
  }

  @Test
  void changesToAMinimalAgentUnderLoad() throws IOException {
    deploy("jetty/target/jetty-fat.jar");
    try (Callers callers = new Callers(lan.machine(0).address())) {
      callers.http("fresh", new HttpClientOptions().setKeepAlive(false), port, "/slow/20");
      awaitVersion(callers, "1");
      assertThat(deployVersion(true, "--agent-mode=minimal")).contains("not measured");
      assertThat(deployVersion(true, "--env=VERSION=2")).contains("not measured");
      awaitVersion(callers, "2");
      await(callers.stop());
      assertThat(callers.all()).allSatisfy(caller -> assertThat(caller.failures).isEmpty());
    }
  }

  @Test
  void updatesJettyDirectlyAndBehindNginxAndRollsItBack() throws IOException {
    assumeTrue(Files.isExecutable(NGINX), "needs nginx");
    deploy("jetty/target/jetty-fat.jar");
    int withKeepAlive = FreePorts.one();
    int withoutKeepAlive = FreePorts.one();
    try (MeshProcess nginx = startNginx(withKeepAlive, withoutKeepAlive)) {
      Awaitility.await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> assertThat(folder.resolve("nginx.pid")).as(nginx::remarks).exists());
      update(http(port).andThen(http(withKeepAlive)).andThen(http(withoutKeepAlive)));
      rollBack(http(withKeepAlive), "GET /items/:id", "ShopServlet.doGet");
      rollBack(http(withoutKeepAlive), "GET /items/:id", "ShopServlet.doGet");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"grpc-java", "vertx-grpc"})
  @DisplayName("a gRPC server is updated and rolled back under load")
  void grpc(String server) throws IOException {
    String method = "/shop.Shop/Identify";
    Consumer<Callers> load =
        callers -> {
          callers.grpc("fresh", port, method, false);
          callers.grpc("kept alive 1", port, method, true);
          callers.grpc("kept alive 2", port, method, true);
        };
    deploy(server + "/target/" + server + "-fat.jar");
    update(load);
    rollBack(load, "POST " + method, "Main.identity");
  }

  private static Consumer<Callers> http(int server) {
    return callers -> {
      callers.http("fresh " + server, new HttpClientOptions().setKeepAlive(false), server, ITEM);
      callers.http("kept alive " + server, new HttpClientOptions(), server, ITEM);
      callers.http("asynchronous " + server, new HttpClientOptions(), server, "/slow/300");
    };
  }

  private void deploy(String application, String... options) throws IOException {
    port = FreePorts.one();
    jar = BUILT.resolve(application);
    List<String> all = new ArrayList<>(List.of(options));
    all.addAll(
        List.of(
            "--standalone",
            "--jvm-option=-Dserver.port=" + port,
            "--start-timeout=100s",
            "--min-healthy=1s"));
    deployVersion(true, all.toArray(String[]::new));
  }

  private void update(Consumer<Callers> load) {
    // A first replica has no predecessor, and is ready with its first port.
    try (Callers early = new Callers(lan.machine(0).address())) {
      load.accept(early);
      awaitVersion(early, "1");
      await(early.stop());
    }
    try (Callers callers = new Callers(lan.machine(0).address())) {
      load.accept(callers);
      awaitVersion(callers, "1");
      assertThat(deployVersion(true, "--env=VERSION=2"))
          .doesNotContain("not measured", "The agent");
      awaitVersion(callers, "2");
      await(callers.stop());
      assertThat(callers.all())
          .allSatisfy(caller -> assertThat(caller.failures).as(caller.toString()).isEmpty());
    }
  }

  private void rollBack(Consumer<Callers> load, String route, String frame) {
    try (Callers callers = new Callers(lan.machine(0).address())) {
      load.accept(callers);
      awaitVersion(callers, "2");
      // The verdict ends the trial early.
      assertThat(deployVersion(false, "--env=VERSION=bad", "--min-healthy=60s"))
          .contains("rolled back", route, "IllegalStateException at " + frame);
      callers.all().forEach(caller -> caller.answers.clear());
      awaitVersion(callers, "2");
    }
  }

  private static void awaitVersion(Callers callers, String version) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(callers.all())
                    .allMatch(
                        caller ->
                            caller.answers.stream()
                                .anyMatch(answer -> answer.startsWith(version + " "))));
  }

  private String deployVersion(boolean succeeds, String... options) {
    List<String> all = new ArrayList<>(List.of("deploy", jar.toString(), "--name=shop" + port));
    all.addAll(List.of(options));
    return cluster.transcript(succeeds ? 0 : 1, all.toArray(String[]::new));
  }

  /** It repeats no request, so that it hides no failure. */
  private MeshProcess startNginx(int withKeepAlive, int withoutKeepAlive) throws IOException {
    String configuration =
        """
        daemon off;
        master_process off;
        pid nginx.pid;
        events {}
        http {
          access_log off;
          proxy_next_upstream off;
          upstream kept { server 127.0.0.1:%1$s; keepalive 4; }
          server {
            listen %2$s;
            location / {
              proxy_pass http://kept;
              proxy_http_version 1.1;
              proxy_set_header Connection "";
            }
          }
          server {
            listen %3$s;
            location / { proxy_pass http://127.0.0.1:%1$s; }
          }
        }
        """
            .formatted(port, withKeepAlive, withoutKeepAlive);
    Path file = Files.writeString(folder.resolve("nginx.conf"), configuration);
    return inNamespace(
        NGINX.toString(), "-p", folder.toString(), "-c", file.toString(), "-e", "stderr");
  }

  private static MeshProcess inNamespace(String... command) {
    return MeshProcess.run(folder, lan.machine(0).command(List.of(command)));
  }
}
