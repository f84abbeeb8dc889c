package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.host.notification.MockEndpoint;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.runtime.process.UserDirectory;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionEvaluationListener;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.EvaluatedCondition;
import org.awaitility.core.TimeoutEvent;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Standalone replicas outlive the JVM of their host, and its next run adopts them. */
final class AdoptionIT {

  private static final String WAITS = "mesh.host.detached-timeout=10m";
  private static final long LOG_LIMIT = 5 << 20;
  private static final String SOURCE =
      """
      package com.acme;

      import com.sun.net.httpserver.HttpServer;
      import java.io.File;
      import java.net.InetSocketAddress;

      public class Shop {
        public static void main(String[] arguments) throws Exception {
          long pid = ProcessHandle.current().pid();
          new File(System.getenv("FOLDER"), "started/" + pid).mkdirs();
          String word = System.getenv("WORD");
          while (word.equals("held") && !new File(System.getenv("FOLDER"), "released").exists()) {
            Thread.sleep(50);
          }
          int port = Integer.parseInt(System.getenv("PORT"));
          HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);
          server.createContext("/", exchange -> {
            byte[] answer = (word + " " + pid).getBytes();
            exchange.sendResponseHeaders(200, answer.length);
            exchange.getResponseBody().write(answer);
            exchange.close();
            switch (exchange.getRequestURI().getPath()) {
              case "/exit" -> new Thread(() -> System.exit(7)).start();
              case "/flood" -> new Thread(Shop::flood).start();
              default -> {}
            }
          });
          server.start();
        }

        /** Writes 100 MB, and pauses after the first ten until the test has killed the host. */
        static void flood() {
          for (int line = 0; line < 100_000; line++) {
            System.out.println("x".repeat(999));
            if (line == 10_000) {
              new File(System.getenv("FOLDER"), "flooding").mkdir();
            }
            while (line == 10_000 && !new File(System.getenv("FOLDER"), "released").exists()) {
              System.out.println("y".repeat(999));
              java.util.concurrent.locks.LockSupport.parkNanos(1_000_000);
            }
          }
          new File(System.getenv("FOLDER"), "flooded").mkdir();
        }
      }
      """;

  @AutoClose private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();
  private final int port = FreePorts.one();

  private Path jar;
  private final Path config = cluster.settingsFile("alpha");

  @BeforeEach
  void build() throws IOException {
    Path classes = UserJar.compile(folder.resolve("Shop.java"), SOURCE, folder.resolve("classes"));
    jar = UserJar.pack(classes, folder.resolve("shop.jar"));
  }

  @AfterEach
  void killAll() {
    cluster.killAll();
    replicas().forEach(ProcessHandle::destroyForcibly);
    await().until(() -> replicas().isEmpty());
  }

  @Test
  @Tag("full")
  void adoptsAReplicaThatWritesMuchWhileItsHostIsKilled() throws IOException {
    MeshProcess host = up(WAITS);
    String answer = deploy("first");

    try (HttpLoad load = new HttpLoad(port)) {
      HttpLoad.once(port, "/flood");
      await().until(() -> Files.exists(folder.resolve("flooding")));
      cluster.crash(host);
      Files.createFile(folder.resolve("released"));
      await().until(() -> Files.exists(folder.resolve("flooded")));
      // The older copy also gets what is written during a rotation, so it may exceed the limit.
      await().until(() -> logSize(".out") <= LOG_LIMIT);
      assertThat(logSize(".out.1")).isPositive();
      assertThat(doctor())
          .containsPattern("replicas +warning: running without a host: .*\\(pid " + pid(answer));

      up(WAITS);
      awaitRunning(answer);
      assertThat(load.answers()).containsExactly(answer);
    }
    assertThat(cluster.mesh(0, "logs", "shop")).contains("xxxx");
    assertThat(doctor()).contains("no replica runs without a host");

    HttpLoad.once(port, "/exit");
    awaitReplacement(answer);
    assertThat(cluster.mesh(0, "describe", "shop"))
        .contains("exited with non-zero code 7")
        .doesNotContain("its host crashed");
  }

  @Test
  @Tag("full")
  void recordsAndRestartsAReplicaThatHasExitedWithoutAHost() {
    MeshProcess host = up(WAITS);
    String answer = deploy("first");
    cluster.crash(host);
    await().until(() -> doctor().contains("running without a host"));
    HttpLoad.once(port, "/exit");
    await().until(() -> replicas().isEmpty());

    up(WAITS);

    awaitReplacement(answer);
    assertThat(cluster.mesh(0, "describe", "shop")).contains("exited with non-zero code 7");
  }

  @Test
  void reloadsWithoutAFailedRequest() throws IOException {
    MeshProcess host = up();
    String answer = deploy("first");
    String settings = Files.readString(config);

    try (HttpLoad load = new HttpLoad(port)) {
      Files.writeString(config, settings + "mesh.host.max-procs = many\n");
      assertThat(cluster.mesh(ExitCode.CONFLICT.number(), "reload"))
          .contains("keeps running unchanged", "mesh.host.max-procs");
      assertThat(hostRow().getLong("pid")).isEqualTo(host.handle().pid());

      Files.writeString(config, settings + "mesh.host.max-procs = 17\n");
      assertThat(cluster.mesh(0, "reload")).contains("Replicas adopted: 1.");
      long second = hostRow().getLong("pid");
      assertThat(hostRow().getInteger("max-procs")).isEqualTo(17);
      assertThat(cluster.mesh(0, "reload", "alpha")).contains("Replicas adopted: 1.");
      assertThat(hostRow().getLong("pid")).isNotIn(second, host.handle().pid());
      assertThat(load.answers()).containsExactly(answer);
    }
    assertThat(deploy("second")).startsWith("200 second");
    assertThat(replicas()).hasSize(1);

    List<ProcessHandle> descendants = host.handle().descendants().toList();
    assertThat(host.terminate().exitCode()).isZero();
    assertThat(descendants).noneMatch(AdoptionIT::runs);
    assertThat(replicas()).isEmpty();
    assertThat(records()).isEmpty();
  }

  @Test
  @Tag("full")
  void aReplicaExitsAfterTheDetachedTimeout() {
    String timeout = "mesh.host.detached-timeout=8s";
    MeshProcess host = up(timeout);
    String answer = deploy("first");

    long killed = System.nanoTime();
    cluster.crash(host);
    await().until(() -> replicas().isEmpty());
    assertThat(Duration.ofNanos(System.nanoTime() - killed)).isGreaterThan(Duration.ofSeconds(8));

    up(timeout);
    awaitReplacement(answer);
    assertThat(cluster.mesh(0, "describe", "shop")).contains("none has adopted it within 8");
  }

  @Test
  @Tag("full")
  void neverSignalsAnUnrelatedProcessThatHasTheRecordedPid() throws IOException {
    MeshProcess host = up(WAITS);
    String answer = deploy("first");

    try (MeshProcess twin =
        cluster.launch("up", "--config=" + config, "--set=mesh.cluster.port=" + FreePorts.one())) {
      assertThat(twin.exitCode()).as("a second host with this state directory").isNotZero();
    }
    assertThat(HttpLoad.once(port, "/")).isEqualTo(answer);
    assertThat(records()).hasSize(1);

    cluster.crash(host);
    try (MeshProcess stranger = MeshProcess.run(folder, List.of("setsid", "sleep", "600"))) {
      Path original = records().get(0);
      long pid = stranger.handle().pid();
      forge(original, 7, pid, Optional.empty());
      forge(original, 8, pid, Optional.of("an earlier boot"));
      Files.writeString(original, Files.readString(original).substring(0, 40));

      up(WAITS);

      awaitReplacement(answer);
      await().until(() -> records().size() == 1);
      assertThat(replicas()).hasSize(1);
      assertThat(runs(stranger.handle())).isTrue();
    }
  }

  /** Adds the record of a replica whose pid, and even start time, another process has now. */
  private static void forge(Path original, int incarnation, long pid, Optional<String> bootId)
      throws IOException {
    JsonObject stored = new JsonObject(Files.readString(original));
    JsonObject request = stored.getJsonObject("request").put("incarnation", incarnation);
    String token = UUID.randomUUID().toString();
    String startTicks = Files.readString(Path.of("/proc/" + pid + "/stat")).split(" ", -1)[21];
    JsonObject process = stored.getJsonObject("process");
    process.put("token", token).put("pid", pid).put("start-ticks", Long.parseLong(startTicks));
    bootId.ifPresent(other -> process.put("boot-id", other));
    String id = dev.vertxmesh.protocol.Json.readLenient(SpawnProcs.class, request).procId(0);
    Files.writeString(original.resolveSibling(id + "." + token + ".json"), stored.encode());
  }

  @Test
  @Tag("full")
  void finishesAnUpdateDuringWhichItsHostWasKilled() throws IOException {
    MeshProcess host = up(WAITS);
    String answer = deploy("first");

    try (HttpLoad load = new HttpLoad(port);
        MeshProcess update = cluster.launch(deployment("held"))) {
      await().until(() -> replicas().size() == 2);
      cluster.crash(host);
      assertThat(update.exitCode()).isNotZero();

      up(WAITS);

      assertThat(replicas()).hasSize(2);
      assertThat(load.answers()).containsExactly(answer);
    }
    // Without tcp_migrate_req, Linux may reset a connection when the old replica closes its port.
    // ApplicationsIT checks that step under load, in a network namespace that has the setting.
    Files.createFile(folder.resolve("released"));

    await().until(() -> replicas().size() == 1 && HttpLoad.once(port, "/").contains("held"));
    awaitRunning(HttpLoad.once(port, "/"));
  }

  @Test
  @Tag("full")
  void keepsServingWhileItsHostIsFrozenForTwoMinutes() {
    MeshProcess host = up();
    String answer = deploy("first");

    try (HttpLoad load = new HttpLoad(port)) {
      signal(host, "STOP");
      await()
          .atMost(Duration.ofMinutes(3))
          .during(Duration.ofMinutes(2))
          .until(() -> replicas().size() == 1);
      signal(host, "CONT");

      awaitRunning(answer);
      await().during(Duration.ofSeconds(15)).until(() -> replicas().size() == 1);
      assertThat(load.answers()).containsExactly(answer);
    }
  }

  @Test
  void theServiceScriptRestartsAndReloadsTheHost() throws IOException {
    MeshProcess service = cluster.start(List.of(serviceScript()), "alpha", WAITS);
    service.awaitUp();
    String answer = deploy("first");

    try (HttpLoad load = new HttpLoad(port)) {
      ProcessHandle.of(hostRow().getLong("pid")).orElseThrow().destroyForcibly();
      await().until(() -> service.answers().split("Ctrl-C", -1).length == 3);
      awaitRunning(answer);
      assertThat(cluster.mesh(0, "reload")).contains("Replicas adopted: 1.");
      assertThat(service.handle().children().map(ProcessHandle::pid))
          .containsExactly(hostRow().getLong("pid"));
      assertThat(load.answers()).containsExactly(answer);
    }

    assertThat(service.terminate().exitCode()).isZero();
    assertThat(replicas()).isEmpty();
  }

  private String serviceScript() throws IOException {
    Path bin = Files.createDirectories(folder.resolve("bin"));
    Files.createSymbolicLink(bin.resolve("mesh"), Path.of("launcher/mesh").toAbsolutePath());
    return Files.copy(Path.of("src/dist/mesh-service"), bin.resolve("mesh-service")).toString();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("full")
  void aStopDuringAReloadStopsTheReplicasGracefully(boolean withScript) throws IOException {
    String program = withScript ? serviceScript() : LocalCluster.LAUNCHER;
    MeshProcess host = cluster.start(List.of(program), "alpha", WAITS).awaitUp();
    deploy("first");
    cluster.launch("reload");
    await().until(() -> host.remarks().contains("Reloading:"));

    assertThat(host.terminate().exitCode()).as(cluster::logs).isZero();

    assertThat(host.remarks()).containsPattern("proc shop-procs.*stopping → stopped");
    assertThat(replicas()).isEmpty();
    assertThat(records()).isEmpty();
  }

  @Test
  @Tag("full")
  void restartsAndReloadsAfterItsJdkWasUpdatedInPlace() throws IOException {
    Path jdk = copyOfJdk();
    try (MockEndpoint webhook = new MockEndpoint()) {
      List<String> launcher =
          List.of(
              "env", "JAVA_HOME=" + jdk, "JDK_JAVA_OPTIONS=-XX:+UseG1GC", LocalCluster.LAUNCHER);
      cluster.start(launcher, "alpha", "mesh.host.webhook=" + webhook.url()).awaitUp();
      String answer = deploy("first");

      // The update lacks bin/java for a while, and its spawn helper refuses the running JVM.
      Path java = Files.move(jdk.resolve("bin/java"), jdk.resolve("bin/java.new"));
      Files.writeString(jdk.resolve("lib/jspawnhelper"), "#!/bin/sh\nexit 1\n");
      Files.setLastModifiedTime(jdk.resolve("lib/modules"), FileTime.fromMillis(1_000));
      await().until(() -> hostEvents(webhook).equals(List.of("cannot-launch")));
      Files.move(java, jdk.resolve("bin/java"));
      await().until(() -> hostEvents(webhook).equals(List.of("cannot-launch", "recovered")));

      HttpLoad.once(port, "/exit");
      awaitReplacement(answer);
      awaitRunning(HttpLoad.once(port, "/"));
      MeshProcess reload = cluster.launch(launcher, "reload");
      assertThat(reload.exitCode()).as(cluster::logs).isZero();
      assertThat(reload.answers()).contains("Replicas adopted: 1.");
    }
  }

  private static List<String> hostEvents(MockEndpoint webhook) {
    return webhook.messages().stream()
        .filter(message -> message.containsKey("host"))
        .map(message -> message.getString("event"))
        .toList();
  }

  /** Copies this JVM's installation without any link, so that no change reaches the original. */
  private Path copyOfJdk() throws IOException {
    Path original = Path.of(System.getProperty("java.home"));
    Path copy = folder.resolve("jdk");
    for (String part : List.of("bin", "conf", "lib", "release")) {
      try (Stream<Path> files = Files.walk(original.resolve(part), FileVisitOption.FOLLOW_LINKS)) {
        for (Path file : files.filter(Files::isRegularFile).filter(Files::isReadable).toList()) {
          Path target = copy.resolve(original.relativize(file));
          Files.createDirectories(target.getParent());
          Files.copy(file, target);
        }
      }
    }
    return copy;
  }

  private ConditionFactory await() {
    return Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(250))
        .conditionEvaluationListener(
            new ConditionEvaluationListener<Object>() {
              @Override
              public void conditionEvaluated(EvaluatedCondition<Object> condition) {}

              @Override
              public void onTimeout(TimeoutEvent timeout) {
                System.err.println(cluster.logs());
              }
            });
  }

  private void awaitRunning(String answer) {
    await()
        .until(
            () ->
                cluster
                    .mesh(0, "procs", "--json")
                    .matches("(?s).*\"pid\" ?: ?" + pid(answer) + "\\b.*"));
    await().until(() -> cluster.mesh(0, "services").matches("(?s).*shop .* 1/1 .*"));
  }

  private void awaitReplacement(String answer) {
    await()
        .until(
            () -> HttpLoad.once(port, "/"),
            next -> next.startsWith("200 ") && !next.equals(answer));
  }

  private static String pid(String answer) {
    return answer.substring(answer.lastIndexOf(' ') + 1);
  }

  private String doctor() {
    MeshProcess doctor =
        cluster.launch(
            "doctor", "--config=" + config, "--set=mesh.cluster.port=" + FreePorts.one());
    assertThat(doctor.exitCode()).as(cluster::logs).isZero();
    return doctor.answers();
  }

  private JsonObject hostRow() {
    return new JsonArray(cluster.mesh(0, "hosts", "--json")).getJsonObject(0);
  }

  /** The running processes of the application, whoever their parent is. */
  private List<ProcessHandle> replicas() {
    return files(folder.resolve("started")).stream()
        .flatMap(file -> ProcessHandle.of(Long.parseLong(file.getFileName().toString())).stream())
        .filter(process -> process.info().commandLine().orElse("").contains(folder.toString()))
        .toList();
  }

  /** A process that has exited has no command line, also while nobody has reaped it. */
  private static boolean runs(ProcessHandle process) {
    return process.isAlive() && process.info().commandLine().isPresent();
  }

  private List<Path> records() {
    return files(folder.resolve("alpha/state").resolve(cluster.name()).resolve("alpha/replicas"));
  }

  private long logSize(String ending) {
    return files(folder.resolve("alpha/logs/alpha")).stream()
        .filter(file -> file.toString().endsWith(ending))
        .mapToLong(file -> file.toFile().length())
        .max()
        .orElseThrow();
  }

  private static List<Path> files(Path directory) {
    try {
      return UserDirectory.list(directory);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private void signal(MeshProcess host, String signal) {
    List<String> command = List.of("sh", "-c", "kill -s " + signal + " " + host.handle().pid());
    assertThat(MeshProcess.run(folder, command).exitCode()).isZero();
  }

  /** Returns the answer of the new replica. */
  private String deploy(String word) {
    cluster.mesh(0, deployment(word));
    return HttpLoad.once(port, "/");
  }

  private String[] deployment(String word) {
    return new String[] {
      "deploy",
      jar.toString(),
      "--name=shop",
      "--standalone",
      "--main=com.acme.Shop",
      "--env=PORT=" + port,
      "--env=FOLDER=" + folder,
      "--env=WORD=" + word
    };
  }

  private MeshProcess up(String... settings) {
    return cluster.up(
        "alpha",
        Stream.concat(Stream.of("mesh.host.log-limit=" + LOG_LIMIT + "B"), Stream.of(settings))
            .toArray(String[]::new));
  }
}
