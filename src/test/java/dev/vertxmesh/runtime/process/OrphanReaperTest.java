package dev.vertxmesh.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.runtime.process.OrphanReaper.PidFile;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class OrphanReaperTest {
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final Duration GRACE = Duration.ofMillis(100);

  @TempDir Path directory;
  private final List<LaunchedProcess> launched = new ArrayList<>();
  private final List<Long> groups = new ArrayList<>();
  private Vertx vertx;
  private ProcessLauncher launcher;
  private Path ofHost;

  @BeforeEach
  void start() {
    vertx = Vertx.vertx();
    launcher = new ProcessLauncher(vertx, directory, Path.of("/"));
    ofHost = directory.resolve("h");
  }

  @AfterEach
  void nothingIsLeftBehind() {
    launched.forEach(jvm -> get(jvm.kill()));
    groups.forEach(group -> ProcessGroup.signal(group, ProcessGroup.Signal.KILL));
    get(launcher.close());
    get(vertx.close());
    groups.forEach(OrphanReaperTest::awaitReaped);
  }

  @Test
  @DisplayName("A frozen proc of a killed host is terminated together with its child")
  void orphan() throws Exception {
    LaunchedProcess host = host();
    long proc = Long.parseLong(get(host.ready()).split(" ", -1)[0]);
    groups.add(proc);
    assertThat(ProcessGroup.members(proc)).hasSize(2);
    signal("STOP", proc);
    assertThat(new OrphanReaper(ofHost).reap(GRACE)).as("while its host lives").isEmpty();

    get(host.kill());
    assertThat(ProcessGroup.members(proc)).as("it cannot end itself").hasSize(2);
    List<String> ended = new OrphanReaper(ofHost).reap(GRACE);

    assertThat(ended).containsExactly("proc (pid " + proc + ")");
    awaitReaped(proc);
    assertThat(records(ofHost)).isEmpty();
    assertThat(new OrphanReaper(ofHost).reap(GRACE)).as("a second time").isEmpty();
  }

  @Test
  @DisplayName("Descendants of a dead host's dead proc are terminated, even in separate sessions")
  void startedByTheDead() throws Exception {
    LaunchedProcess host = host();
    String[] pids = get(host.ready()).split(" ", -1);
    long proc = Long.parseLong(pids[0]);
    long child = Long.parseLong(pids[1]);
    long daemon = Long.parseLong(pids[2]);
    signal("STOP", host.pid());
    assertThat(ProcessHandle.of(proc).orElseThrow().destroyForcibly()).isTrue();

    get(host.kill());
    assertThat(isAlive(child)).isTrue();
    assertThat(isAlive(daemon)).isTrue();
    assertThat(new OrphanReaper(ofHost).reap(GRACE)).containsExactly("proc (pid " + proc + ")");

    await().atMost(LIMIT).until(() -> !isAlive(child) && !isAlive(daemon));
  }

  private static boolean isAlive(long pid) {
    return ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isPresent();
  }

  /** The dead stay in the table of processes until the system has taken note of their end. */
  private static void awaitReaped(long group) {
    await().atMost(LIMIT).until(() -> !ProcessGroup.isAlive(group));
  }

  @Test
  @DisplayName("A process that has reused the pid is left alone")
  void reusedPid() throws Exception {
    LaunchedProcess stranger = launch(plan("stranger", "ready"));
    get(stranger.ready());
    PidFile own = record(directory);
    new PidFile("old", own.pid(), "a token", own.launcher(), own.launcherStart() - 1).write(ofHost);

    assertThat(new OrphanReaper(ofHost).reap(GRACE)).isEmpty();

    assertThat(ProcessGroup.isAlive(stranger.pid())).isTrue();
    assertThat(records(ofHost)).as("nothing is left of it").isEmpty();
  }

  @Test
  @DisplayName(
      "A launcher that had our pid before a container restart is recognized by its start time")
  void samePidAgain() throws Exception {
    LaunchedProcess left = launch(plan("left", "ready"));
    get(left.ready());
    PidFile own = record(directory);
    assertThat(new OrphanReaper(directory).reap(GRACE)).as("this very launcher lives").isEmpty();
    new PidFile("left", own.pid(), own.token(), own.launcher(), own.launcherStart() - 1)
        .write(ofHost);

    assertThat(new OrphanReaper(ofHost).reap(GRACE))
        .containsExactly("left (pid " + left.pid() + ")");

    assertThat(get(left.ended()).signal()).hasValue(9);
  }

  @Test
  @DisplayName("A pid file is owner-only, and exists only while its JVM runs")
  void recorded() throws Exception {
    LaunchedProcess jvm = launch(plan("ready", "ready"));
    get(jvm.ready());

    PidFile record = record(directory);
    assertThat(record.name()).isEqualTo("ready");
    assertThat(record.pid()).isEqualTo(jvm.pid());
    assertThat(record.launcher()).isEqualTo(ProcessHandle.current().pid());
    assertThat(Files.readString(Path.of("/proc/self/stat")))
        .as("its start, as no change of the clock moves it")
        .contains(" " + record.launcherStart() + " ");
    Path folder = PidFile.folder(directory);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(folder)))
        .isEqualTo("rwx------");

    get(jvm.kill());
    await().atMost(LIMIT).until(() -> records(directory).isEmpty());
  }

  @Test
  @DisplayName("A record that cannot be written, as on a full disk, leaves nothing")
  void unwritable() throws IOException {
    Path inTheWay = PidFile.folder(ofHost).resolve("a.1.json");
    Files.createDirectories(inTheWay.resolve("full"));

    new PidFile("a", 1, "a token", 1, 1).write(ofHost);

    assertThat(records(ofHost)).containsExactly(inTheWay);
  }

  @Test
  @DisplayName(
      "A second host of the same name removes the caches of dead hosts, but not of the running one")
  void caches() throws IOException {
    Path folder = Files.createDirectories(PidFile.folder(ofHost));
    long living = ProcessHandle.current().parent().orElseThrow().pid();
    Path first = Files.createDirectory(folder.resolve("alpha." + living + ".cache-1"));
    Path dead = Files.createDirectory(folder.resolve("alpha.999999999.cache-2"));
    Files.writeString(dead.resolve("file"), "cached");

    Path own = new OrphanReaper(ofHost).emptyCache("alpha");

    assertThat(records(ofHost)).containsExactly(first);
    assertThat(own).isEqualTo(folder.resolve("alpha." + ProcessHandle.current().pid() + ".cache"));
  }

  @Test
  @DisplayName("A file that is not a pid file is left alone")
  void unreadable() throws IOException {
    Path folder = Files.createDirectories(PidFile.folder(ofHost));
    Files.writeString(folder.resolve("empty.json"), "");
    Files.writeString(
        folder.resolve("odd.json"),
        "{'name':'a','pid':'many','token':'t','launcher':1,'launcher-start':1}".replace('\'', '"'));
    Files.writeString(
        folder.resolve("short.json"),
        "{'pid':1,'launcher':1,'launcher-start':1}".replace('\'', '"'));

    assertThat(new OrphanReaper(ofHost).reap(GRACE)).isEmpty();
    assertThat(new OrphanReaper(directory.resolve("none")).reap(GRACE)).isEmpty();
    assertThat(records(ofHost)).hasSize(3);
  }

  private LaunchedProcess host() {
    return launch(plan("host", "host", ofHost.toString()));
  }

  private LaunchedProcess launch(LaunchPlan plan) {
    LaunchedProcess jvm = get(launcher.launch(plan));
    launched.add(jvm);
    return jvm;
  }

  private LaunchPlan plan(String name, String... arguments) {
    return LaunchPlan.of(name, directory.resolve("logs"), LaunchedMain.command(arguments));
  }

  private static PidFile record(Path directory) throws IOException {
    return PidFile.read(records(directory).get(0));
  }

  private static List<Path> records(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(PidFile.folder(directory))) {
      return files.toList();
    }
  }

  private static void signal(String signal, long pid) throws Exception {
    Process kill = new ProcessBuilder("/bin/sh", "-c", "kill -s " + signal + " " + pid).start();
    assertThat(kill.waitFor()).isZero();
  }

  private static <T> T get(Future<T> future) {
    try {
      return future.await(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new AssertionError("Nothing came of it within " + LIMIT, e);
    }
  }
}
