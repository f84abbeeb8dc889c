package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.real.ClassArchive;
import dev.vertxmesh.real.RealCluster;
import dev.vertxmesh.real.application.Release;
import dev.vertxmesh.runtime.process.UserDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What a service has written stays. The host has the default directories, within a home and a
 * temporary directory of the test.
 */
class ServiceDataIT {

  private static final String SOURCE =
      """
      import com.sun.net.httpserver.HttpServer;
      import java.net.InetSocketAddress;
      import java.nio.file.*;

      public class Shop {
        public static void main(String[] arguments) throws Exception {
          int port = Integer.parseInt(arguments[0]);
          HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);
          server.createContext("/", call -> {
            Path orders = Path.of("data/orders.txt").toAbsolutePath();
            orders.toFile().getParentFile().mkdirs();
            Files.writeString(orders, call.getRequestURI().getPath().substring(1),
                StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            String pid = "pid " + ProcessHandle.current().pid();
            byte[] text = (pid + " [" + Files.readString(orders) + "]").getBytes();
            call.sendResponseHeaders(200, text.length);
            call.getResponseBody().write(text);
            call.close();
          });
          server.createContext("/save", call -> {
            Path orders = Path.of("orders.txt");
            String saved = Files.exists(orders) ? Files.readString(orders) : "";
            Path draft = Files.writeString(Path.of("draft"), saved + "x");
            Files.move(draft, orders, StandardCopyOption.ATOMIC_MOVE);
            byte[] text = ("[" + saved.length() + "]").getBytes();
            call.sendResponseHeaders(200, text.length);
            call.getResponseBody().write(text);
            call.close();
          });
          server.start();
        }
      }
      """;

  private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();
  private final Path home = folder.resolve("home");
  private final Map<String, Integer> ports =
      Map.of("jar", FreePorts.one(), "directory", FreePorts.one());
  private Path temporary = folder.resolve("tmp");
  private Path classes;

  @BeforeEach
  void compile() throws IOException {
    classes = UserJar.compile(folder.resolve("Shop.java"), SOURCE, folder.resolve("classes"));
    Files.writeString(
        Files.createDirectory(classes.resolve("META-INF")).resolve("MANIFEST.MF"),
        "Manifest-Version: 1.0\nMain-Class: Shop\n");
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
    if (Files.exists(temporary)) {
      UserDirectory.delete(temporary);
    }
  }

  private MeshProcess start(String launcher) throws IOException {
    Files.createDirectories(temporary);
    String options = ClassArchive.launcherOptions() + " -Djava.io.tmpdir=" + temporary;
    return cluster.start(
        List.of(
            "env",
            "--unset=XDG_STATE_HOME",
            "HOME=" + home,
            "XDG_CACHE_HOME=/dev/null",
            "JAVA_TOOL_OPTIONS=" + options,
            launcher),
        "alpha",
        "mesh.host.directory=",
        "mesh.host.archive-idle=0",
        "mesh.host.detached-timeout=5m");
  }

  private MeshProcess reboot() throws IOException {
    cluster.killAll();
    UserDirectory.delete(temporary);
    return start(LocalCluster.LAUNCHER).awaitUp();
  }

  private String deploy(int code, String service, int version) throws IOException {
    Files.writeString(classes.resolve("version"), "" + version);
    Path directory = Files.createDirectories(folder.resolve("shop"));
    Path jar = UserJar.pack(classes, directory.resolve("shop.jar"));
    return cluster.transcript(
        code,
        "deploy",
        (service.equals("jar") ? jar : directory).toString(),
        "--name=" + service,
        "--min-healthy=0s",
        "--watch=0s",
        "--",
        "" + ports.get(service));
  }

  private void deployBoth(int version) throws IOException {
    for (String service : ports.keySet()) {
      deploy(0, service, version);
    }
  }

  /** Adds an order to each service once it answers, and expects these orders. */
  private List<String> order(String order, String expected) {
    for (int port : ports.values()) {
      await().atMost(RealCluster.GENEROUS).until(() -> HttpLoad.once(port, "/").startsWith("200"));
    }
    List<String> answers =
        ports.values().stream().map(port -> HttpLoad.once(port, "/" + order)).toList();
    assertThat(answers).as(cluster::logs).allMatch(answer -> answer.contains("[" + expected + "]"));
    return answers;
  }

  @Test
  void filesSurviveUpdatesARollbackAndAReboot() throws Exception {
    start(LocalCluster.LAUNCHER).awaitUp();
    deployBoth(1);
    order("a", "a");
    deployBoth(2);
    order("b", "ab");
    cluster.mesh(0, "rollback", "directory");
    order("c", "abc");
    MeshProcess host = reboot();
    order("d", "abcd");

    // A limit of the size of files makes writes fail as a full disk does.
    byte[] ballast = new byte[3 << 20];
    new Random(1).nextBytes(ballast);
    Files.write(classes.resolve("ballast"), ballast);
    String pid = "--pid=" + host.handle().pid();
    assertThat(new ProcessBuilder("prlimit", pid, "--fsize=1000000").start().waitFor()).isZero();
    assertThat(deploy(1, "jar", 3))
        .contains("host alpha cannot store shop.jar in " + temporary, "free space there");
  }

  @Test
  void updateLosesNothingThatWasSavedByRenaming() throws Exception {
    start(LocalCluster.LAUNCHER).awaitUp();
    deploy(0, "directory", 1);
    List<String> confirmed = new CopyOnWriteArrayList<>();
    Runnable save =
        () ->
            Optional.of(HttpLoad.once(ports.get("directory"), "/save"))
                .filter(answer -> answer.startsWith("200"))
                .ifPresent(confirmed::add);
    save.run();
    ScheduledExecutorService customer = Executors.newSingleThreadScheduledExecutor();
    ScheduledFuture<?> saving = customer.scheduleWithFixedDelay(save, 0, 50, TimeUnit.MILLISECONDS);
    String output;
    try {
      output = deploy(0, "directory", 2);
      cluster.mesh(0, "rollback", "directory");
      int before = confirmed.size();
      await().atMost(RealCluster.GENEROUS).until(() -> confirmed.size() > before);
      assertThat(saving.isDone()).isFalse();
    } finally {
      customer.shutdownNow();
    }

    assertThat(List.copyOf(confirmed)).doesNotHaveDuplicates();
    assertThat(output).contains("the update is stop-first");
  }

  @ParameterizedTest(name = "from a temporary directory in memory: {0}")
  @ValueSource(booleans = {false, true})
  @Tag("full")
  void filesOfTheEarlierLayoutMoveWhileTheirReplicasRun(boolean isInMemory) throws IOException {
    if (isInMemory) {
      temporary = Files.createTempDirectory(Path.of("/dev/shm"), "mesh-test");
    }
    // The last release with that layout.
    MeshProcess earlier = start(Release.build("0.10.0", "9a402787").launcher()).awaitUp();
    deployBoth(1);
    List<String> replicas = order("a", "a");
    cluster.crash(earlier);

    start(LocalCluster.LAUNCHER).awaitUp();
    assertThat(order("", "a")).as("the same processes").isEqualTo(replicas);
    order("b", "ab");
    deploy(0, "directory", 2);
    order("c", "abc");
    if (isInMemory) {
      cluster.killAll();
      killDuringTheMove();
      start(LocalCluster.LAUNCHER).awaitUp();
    }

    reboot();
    order("d", "abcd");
    assertThat(cluster.logs()).containsOnlyOnce("the data of services has moved");
  }

  /** Many files make the copy last long enough. */
  private void killDuringTheMove() throws IOException {
    Path data =
        UserDirectory.in(temporary).resolve(cluster.name()).resolve("alpha/services/alpha/jar");
    for (int number = 0; number < 2000; number++) {
      Files.writeString(data.resolve("data/" + number), "x");
    }
    Path state = home.resolve(".local/state/mesh").resolve(cluster.name()).resolve("alpha");
    Path part = state.resolve(".mesh-part-services.1");
    MeshProcess host = start(LocalCluster.LAUNCHER);
    await()
        .pollInterval(Duration.ofMillis(1))
        .atMost(RealCluster.GENEROUS)
        .until(() -> Files.exists(part));
    cluster.crash(host);
    assertThat(part).exists();
  }
}
