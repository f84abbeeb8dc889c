package dev.vertxmesh.cli;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.cli.Callers.Caller;
import dev.vertxmesh.real.Lan;
import dev.vertxmesh.runtime.process.Jdks;
import io.vertx.core.Future;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Deploys each application of {@code src/it/applications} with two replicas, and updates it under
 * load. All share one host, which has a network namespace with the documented sysctl.
 *
 * <p>The applications answer with their version and their process id.
 */
final class ApplicationsIT {

  private static final Path BUILT = Path.of("target/it-standalone/applications").toAbsolutePath();
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int REPLICAS = 2;
  private static final short GOING_AWAY = 1001;

  private static LocalCluster cluster;
  private static Lan lan;

  @TempDir private Path folder;
  private final int port = FreePorts.one();
  private final int tlsPort = FreePorts.one();
  private final int tcpPort = FreePorts.one();
  private final Callers callers = new Callers(lan.machine(0).address());
  private Path java;

  @BeforeAll
  static void startHost() throws IOException {
    assumeTrue(Lan.isPermitted(), "a network namespace needs root and the command ip");
    String jdk17 = "mesh.host.java=" + Jdks.java(17);
    String jdk25 = "mesh.host.jdks=" + Jdks.java(25).getParent().getParent();
    cluster = new LocalCluster();
    lan = Lan.of(1);
    lan.machine(0).setNetworkParameter("ipv4/tcp_migrate_req", 1);
    List<String> launcher = lan.machine(0).command(List.of(LocalCluster.LAUNCHER));
    cluster.start(launcher, "alpha", jdk17, jdk25).awaitUp();
  }

  @AfterEach
  void stopService() {
    callers.close();
    cluster.stopServices();
  }

  @AfterAll
  static void killAll() {
    if (lan != null) {
      cluster.close();
      lan.close();
    }
  }

  @ParameterizedTest(name = "Vert.x 4.5 on JDK {0}")
  @ValueSource(ints = {17, 25})
  @Tag("full")
  void updatesAVertx4Application(int jdk) throws IOException {
    updateAllProtocols(jdk, BUILT.resolve("vertx4/target/vertx4-fat.jar"));
  }

  @Test
  void updatesAVertx5ApplicationOnJdk25() throws IOException {
    vertx5(25);
  }

  @Test
  @Tag("full")
  void updatesAVertx5ApplicationOnJdk17() throws IOException {
    vertx5(17);
  }

  /** Vert.x 5.0 with epoll and Micrometer. */
  private void vertx5(int jdk) throws IOException {
    updateAllProtocols(jdk, BUILT.resolve("vertx5/target/vertx5-fat.jar"));

    assertThat(await(callers.once(port, "/transport"))).isEqualTo("native");
    await(callers.once(port, "/throw-later"));
    Awaitility.await("the application's own metrics and exception handler")
        .atMost(TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(await(callers.once(port, "/metrics")))
                    .contains("vertx_http_server_requests_total", "shop_exceptions_total 1"));
  }

  @ParameterizedTest(name = "a generated Vert.x 5 project with a local codec on JDK {0}")
  @ValueSource(ints = {17, 25})
  @Tag("full")
  void updatesAGeneratedVertxProject(int jdk) throws IOException {
    Path jar = BUILT.resolve("generated/target/generated-fat.jar");
    deploy(jdk, jar, "--standalone", "--conf={\"port\":\"" + port + "\"}");
    callHttp1();
    callers.http("h2c", http2(), port, "/");

    updateWithoutFailure(jar);
  }

  @ParameterizedTest(name = "Quarkus on JDK {0}")
  @ValueSource(ints = {17, 25})
  @Tag("full")
  void updatesAQuarkusApplication(int jdk) throws IOException {
    Path directory = BUILT.resolve("quarkus/target/quarkus-app");
    deploy(jdk, directory, "--main=quarkus-run.jar", "--env=PORT=" + port);
    callHttp1();
    callers.http("h2c", http2(), port, "/");

    updateWithoutFailure(directory);
  }

  @ParameterizedTest(name = "Spring Boot on JDK {0}")
  @ValueSource(ints = {17, 25})
  @Tag("full")
  void updatesASpringBootApplication(int jdk) throws IOException {
    Path jar = BUILT.resolve("spring-boot/target/spring-boot.jar");
    deploy(jdk, jar, "--health=/health", "--", "--server.port=" + port);
    callHttp1();

    updateWithoutFailure(jar);
  }

  private void updateAllProtocols(int jdk, Path jar) throws IOException {
    deploy(
        jdk,
        jar,
        "--health=/health",
        "--",
        "--port",
        Integer.toString(port),
        "--tls-port",
        Integer.toString(tlsPort),
        "--tcp-port",
        Integer.toString(tcpPort),
        "--keystore",
        keystore().toString(),
        "--healthy-after",
        "1000");
    callHttp1();
    callers.http("h2c", http2(), port, "/");
    callers.http("TLS, fresh", tls(new HttpClientOptions().setKeepAlive(false)), tlsPort, "/");
    callers.http("TLS, kept alive", tls(new HttpClientOptions()), tlsPort, "/");
    callers.http("h2", tls(http2()), tlsPort, "/");
    callers.http("h2, slow", tls(http2()), tlsPort, "/slow/700");
    callers.tcp("TCP, slow", tcpPort, "700");
    Future<Short> closed = await(callers.webSocket(port, "/socket"));

    updateWithoutFailure(jar);
    assertThat(await(closed)).as("the close frame of the WebSocket").isEqualTo(GOING_AWAY);
    assertThatThrownBy(() -> await(callers.once(port, "/throw"))).hasMessageContaining("500");
  }

  private void callHttp1() {
    HttpClientOptions fresh = new HttpClientOptions().setKeepAlive(false);
    for (int connection = 1; connection <= 4; connection++) {
      callers.http("kept alive " + connection, new HttpClientOptions(), port, "/");
    }
    callers.http("kept alive, slow", new HttpClientOptions(), port, "/slow/700");
    callers.http("fresh", fresh, port, "/");
    callers.http("fresh, slow", fresh, port, "/slow/700");
  }

  private static HttpClientOptions http2() {
    return new HttpClientOptions()
        .setProtocolVersion(HttpVersion.HTTP_2)
        .setHttp2ClearTextUpgrade(false);
  }

  private static HttpClientOptions tls(HttpClientOptions options) {
    return options.setSsl(true).setUseAlpn(true).setTrustAll(true).setVerifyHost(false);
  }

  private void deploy(int jdk, Path application, String... options) throws IOException {
    assertThat(application).as("built by mvn verify").exists();
    java = Jdks.java(jdk);
    List<String> all =
        new ArrayList<>(
            List.of(
                "--java=" + jdk,
                "--replicas=" + REPLICAS,
                "--min-healthy=1s",
                "--start-timeout=100s"));
    all.addAll(List.of(options));
    meshDeploy(application, all);
  }

  /** Deploys version 2, stops the callers once each has reached it, and expects no failure. */
  private void updateWithoutFailure(Path application) throws IOException {
    awaitAllCallersAt("1");
    List<ProcessHandle> old = awaitReplicas("1");

    meshDeploy(nextRelease(application), List.of("--env=VERSION=2"));

    awaitAllCallersAt("2");
    awaitReplicas("2");
    Awaitility.await("the exit of the old replicas")
        .atMost(TIMEOUT)
        .until(() -> old.stream().noneMatch(ProcessHandle::isAlive));
    await(callers.stop());
    System.out.println(application.getFileName() + " on " + java + ": " + callers.all());
    assertThat(callers.all())
        .allSatisfy(caller -> assertThat(caller.failures).as(caller.toString()).isEmpty());
  }

  private void awaitAllCallersAt(String version) {
    for (Caller caller : callers.all()) {
      Awaitility.await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(caller.answers)
                      .as(() -> caller + " " + caller.failures.stream().limit(3).toList())
                      .anyMatch(answer -> answer.startsWith(version + " ")));
    }
  }

  /** Waits until all replicas of a version have answered, and checks their JDK. */
  private List<ProcessHandle> awaitReplicas(String version) {
    List<ProcessHandle> replicas =
        Awaitility.await("answers of all replicas of version " + version)
            .atMost(TIMEOUT)
            .until(() -> answering(version), found -> found.size() == REPLICAS);
    assertThat(replicas)
        .allSatisfy(replica -> assertThat(replica.info().command()).contains(java.toString()));
    return replicas;
  }

  private List<ProcessHandle> answering(String version) {
    return callers.all().stream()
        .flatMap(caller -> caller.answers.stream())
        .filter(answer -> answer.startsWith(version + " "))
        .distinct()
        .map(answer -> Long.parseLong(answer.substring(version.length() + 1)))
        .map(pid -> ProcessHandle.of(pid).orElseThrow())
        .toList();
  }

  private void meshDeploy(Path application, List<String> options) {
    List<String> all =
        new ArrayList<>(List.of("deploy", application.toString(), "--name=shop" + port));
    all.addAll(options);
    cluster.mesh(0, all.toArray(String[]::new));
  }

  /** Copies a jar or a directory, and adds a file, so that it is uploaded as another version. */
  private Path nextRelease(Path application) throws IOException {
    Path copy = folder.resolve(application.getFileName());
    try (Stream<Path> files = Files.walk(application)) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(application.relativize(file)));
      }
    }
    if (Files.isDirectory(copy)) {
      Files.writeString(copy.resolve("release.txt"), "2");
    } else {
      try (FileSystem jar = FileSystems.newFileSystem(copy)) {
        Files.writeString(jar.getPath("release.txt"), "2");
      }
    }
    return copy;
  }

  private Path keystore() {
    List<String> command =
        new ArrayList<>(
            List.of(Path.of(System.getProperty("java.home"), "bin/keytool").toString()));
    command.addAll(
        List.of(
            "-genkeypair -keyalg EC -dname CN=shop -storepass password -keystore shop.p12"
                .split(" ")));
    try (MeshProcess keytool = MeshProcess.run(folder, command)) {
      assertThat(keytool.exitCode()).as(keytool::remarks).isZero();
    }
    return folder.resolve("shop.p12");
  }
}
