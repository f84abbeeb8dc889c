package dev.vertxmesh.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.model.Exit;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import dev.vertxmesh.runtime.process.LaunchedProcess.EndedBy;
import dev.vertxmesh.runtime.process.LaunchedProcess.ProcessExit;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ProcessLauncherTest {
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final Path ROOT = Path.of("/");

  @TempDir Path directory;
  private final List<LaunchedProcess> launched = new ArrayList<>();
  private Vertx vertx;
  private ProcessLauncher launcher;

  @BeforeEach
  void start() {
    vertx = Vertx.vertx();
    launcher = new ProcessLauncher(vertx, directory, ROOT);
  }

  @AfterEach
  void nothingIsLeftBehind() {
    launched.forEach(jvm -> get(jvm.kill()));
    get(launcher.close());
    get(vertx.close());
    assertThat(launched).noneMatch(jvm -> ProcessGroup.isAlive(jvm.pid()));
  }

  @Test
  @DisplayName("A launched JVM sends READY and heartbeats")
  void ready() {
    LaunchedProcess jvm = launch("ready");

    assertThat(get(jvm.ready())).isEqualTo("here\nI am");
    assertThat(jvm.startedAt())
        .isBetween(Instant.now().minusSeconds(60), Instant.now().plusSeconds(1));
    long first = jvm.lastBeat();
    await().atMost(LIMIT).until(() -> jvm.lastBeat() - first > 0);
  }

  @Test
  @DisplayName("The kernel kills a launched process before its launcher")
  void oomScore() throws IOException {
    assertThat(oomScore(launch("ready").pid()))
        .isEqualTo(Math.min(1000, oomScore(ProcessHandle.current().pid()) + 300));
  }

  private static int oomScore(long pid) throws IOException {
    return Integer.parseInt(Files.readAllLines(Path.of("/proc/" + pid + "/oom_score_adj")).get(0));
  }

  @Test
  @DisplayName("Hidden options reach the JVM without appearing in the process list")
  void hiddenOptions() throws IOException {
    List<String> command = new ArrayList<>(LaunchedMain.command("property", "secret"));
    command.add(1, LaunchPlan.hidden("-Dsecret=a \\ \"b\""));
    command.add(1, LaunchPlan.hidden("-Dother=hush"));
    LaunchedProcess jvm = launch(plan("hides").running(command));

    assertThat(get(jvm.ready())).isEqualTo("a \\ \"b\"");
    assertThat(Files.readString(Path.of("/proc/" + jvm.pid() + "/cmdline")))
        .contains("LaunchedMain")
        .doesNotContain("hush", "-Dsecret");
  }

  @Test
  @DisplayName("A proc rejects deep serialized objects from the cluster, and reads its own")
  void deepObjects() {
    assertThat(get(launch("sets").ready())).isEqualTo("map refused, message refused, own read");
  }

  @Test
  @DisplayName("A JVM that exhausts its metaspace exits as out of memory")
  void metaspace() {
    assertThat(get(launch("classes").ended())).isEqualTo(new Exit(3));
  }

  @Test
  @DisplayName("Under the locale C, or one that is missing, a JVM reads and writes UTF-8")
  void localeWithoutAccents() {
    String encoding = System.setProperty("native.encoding", "ANSI_X3.4-1968");
    try {
      LaunchPlan plan = plan("property", "property", "sun.jnu.encoding");
      Map<String, String> missing = Map.of("LC_ALL", "xx_XX.UTF-8");
      assertThat(get(launch(plan.withEnvironment(missing)).ready())).isEqualTo("UTF-8");
    } finally {
      System.setProperty("native.encoding", encoding);
    }
  }

  @Test
  @DisplayName("A JVM has the language of its own locale, whether that is installed or not")
  void ownLocale() {
    LaunchPlan plan = plan("property", "property", "user.language");
    assertThat(get(launch(plan.withEnvironment(Map.of("LANG", "ko_KR.UTF-8"))).ready()))
        .isEqualTo("ko");
  }

  @Test
  @DisplayName("The inherited LC_ALL does not override the locale of a process")
  void inheritedLocale() throws IOException {
    Map<String, String> environment = new HashMap<>(Map.of("LC_ALL", "C.UTF-8", "LC_TIME", "C"));
    assertThat(Locales.merge(environment, Map.of("LANG", "C.utf8"))).isEmpty();
    assertThat(environment).isEqualTo(Map.of("LANG", "C.utf8"));
  }

  @Test
  @DisplayName("An overlong socket path falls back to the user's directory in /tmp")
  void longPath() {
    launcher = new ProcessLauncher(vertx, directory.resolve("d".repeat(100)), ROOT);
    List<String> command = List.of("sh", "-c", "echo $MESH_LIFELINE_SOCKET");

    LaunchedProcess process = launch(plan("socket").running(command));

    Path socket = Path.of(get(process.ended().compose(exit -> process.tail(1))).get(0));
    assertThat(socket.getParent()).isEqualTo(UserDirectory.in(Path.of("/tmp")).resolve("run"));
    assertThat(socket).exists();
    get(launcher.close());
    assertThat(socket).doesNotExist();
  }

  @Test
  @DisplayName("A port conflict error points to inherited JVM options such as JAVA_TOOL_OPTIONS")
  void sharedPort() {
    List<String> output =
        List.of("ERROR: transport error 202: bind failed: Address already in use");
    Map<String, String> agent = Map.of("JAVA_TOOL_OPTIONS", "-agentlib:jdwp=address=5005");
    assertThat(LaunchedProcess.portConflictAdvice(agent, output))
        .contains("JAVA_TOOL_OPTIONS", "port 0");
    assertThat(LaunchedProcess.portConflictAdvice(agent, List.of("no class"))).isEmpty();
    assertThat(LaunchedProcess.portConflictAdvice(Map.of("JAVA_TOOL_OPTIONS", "-Xmx1g"), output))
        .endsWith("in its JVM options");
  }

  @Test
  @DisplayName(
      "Logs and their directory are made owner-only, even if the directory was world-readable")
  void ownLogs() throws IOException {
    Path logs = Files.createDirectory(directory.resolve("logs"));
    Files.setPosixFilePermissions(logs, PosixFilePermissions.fromString("rwxr-xr-x"));
    LaunchPlan plan = LaunchPlan.of("writes", logs, List.of("echo", "secret"));
    get(launch(plan).ended());

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(logs)))
        .isEqualTo("rwx------");
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(logs.resolve("writes.out"))))
        .isEqualTo("rw-------");
  }

  @Test
  @DisplayName("The final message is delivered before the exit and its code")
  void lastWords() {
    LaunchedProcess jvm = launch("last-words");
    Queue<String> heard = new ConcurrentLinkedQueue<>();
    jvm.onMessage(message -> heard.add(message.verb() + " " + message.text()));
    jvm.ended().onSuccess(exit -> heard.add(exit.toString()));

    assertThat(get(jvm.ended())).isEqualTo(new Exit(7));
    await()
        .atMost(LIMIT)
        .untilAsserted(
            () ->
                assertThat(heard)
                    .containsExactly("LAST_WORDS goodbye", "exited with non-zero code 7"));
    assertThat(get(jvm.terminate(LIMIT))).isEqualTo(EndedBy.ITSELF);
  }

  @Test
  @DisplayName("The planned number of output lines is available when the exit is reported")
  void remains() {
    List<String> command = List.of("sh", "-c", "seq 1 30; exit 3");
    LaunchedProcess jvm = launch(plan("counts").running(command).with(LIMIT, 25));

    ProcessExit left = get(jvm.ended().compose(exit -> jvm.exitDetails()));

    assertThat(left.exit()).isEqualTo(new Exit(3));
    assertThat(left.output()).hasSize(25).startsWith("6").endsWith("30");
    assertThat(left.lastLines(2)).containsExactly("29", "30");
    assertThat(left.crashReport()).isEmpty();
  }

  @Test
  @DisplayName("An OOM kill immediately after the launch is recognized")
  void noMemoryAtAll() throws IOException {
    Path machine = directory.resolve("machine");
    Files.createDirectories(machine.resolve("sys/fs/cgroup"));
    Path own = Files.createDirectories(machine.resolve("proc/self")).resolve("cgroup");
    Files.writeString(own, "0::/\n");
    Path events = machine.resolve("sys/fs/cgroup/memory.events");
    Files.writeString(events, "oom_kill 0\n");
    launcher = new ProcessLauncher(vertx, directory, machine);
    List<String> command = List.of("sh", "-c", "echo oom_kill 1 > " + events + "; kill -9 $$");

    LaunchedProcess process = launch(plan("killed").running(command));

    assertThat(get(process.exitDetails()).lackedMemory()).isTrue();
  }

  @Test
  @DisplayName("A JVM that is killed externally is reported with signal 9")
  void killedByHand() {
    LaunchedProcess jvm = launch("ready");
    get(jvm.ready());

    handle(jvm.pid()).orElseThrow().destroyForcibly();
    Exit exit = get(jvm.ended());

    assertThat(exit.signal()).hasValue(9);
    assertThat(get(jvm.terminate(LIMIT))).isEqualTo(EndedBy.ITSELF);
  }

  @Test
  @DisplayName(
      "The error for a failed command includes the process name, exit code and last output")
  void commandFails() {
    LaunchedProcess silent = launch(plan("bad-0").running(List.of("false")));
    LaunchedProcess talking =
        launch(plan("bad-1").running(List.of("sh", "-c", "echo no such thing >&2; exit 3")));

    assertThatExceptionOfType(LaunchException.class)
        .isThrownBy(() -> get(silent.ready()))
        .withMessageContainingAll("'bad-0'", "non-zero code 1", "it wrote nothing");
    assertThatExceptionOfType(LaunchException.class)
        .isThrownBy(() -> get(talking.ready()))
        .withMessageContainingAll("'bad-1'", "non-zero code 3", "no such thing");
  }

  @Test
  @DisplayName("The error for a missing executable includes its path")
  void noSuchProgram() {
    LaunchedProcess jvm = launch(plan("proc").running(List.of("/no/such/java")));

    assertThatExceptionOfType(LaunchException.class)
        .isThrownBy(() -> get(jvm.ready()))
        .withMessageContainingAll("'proc'", "/no/such/java");
  }

  @Test
  @DisplayName("A log directory that is a file: the start fails and says so")
  void unusableLogDirectory() throws IOException {
    Path file = Files.createFile(directory.resolve("file"));

    assertThatExceptionOfType(LaunchException.class)
        .isThrownBy(() -> get(launcher.launch(LaunchPlan.of("proc", file, List.of("true")))))
        .withMessageContainingAll("'proc'", file.toString());
  }

  @Test
  @DisplayName("A start that hangs on the disk fails, says where, and is killed if it ends later")
  void startHangs() {
    CompletableFuture<Void> diskAnswers = new CompletableFuture<>();
    CompletableFuture<Long> started = new CompletableFuture<>();
    Predicate<ProcessIdentity> record =
        identity -> {
          diskAnswers.join();
          if (identity.pid() != 0) {
            started.complete(identity.pid());
          }
          return true;
        };
    LaunchPlan plan = plan("hangs").running(List.of("sleep", "1000"));
    launcher.startLimit = Duration.ofMillis(100);

    try {
      assertThatExceptionOfType(LaunchException.class)
          .isThrownBy(() -> get(launcher.launch(plan, record)))
          .withMessageContainingAll("'hangs'", "within 100ms", plan.logDirectory().toString());
    } finally {
      diskAnswers.complete(null);
    }

    long pid = get(Future.fromCompletionStage(started));
    await().atMost(LIMIT).until(() -> handle(pid).isEmpty());
  }

  @Test
  @DisplayName("A JVM that is not ready in time is reported with its output, and keeps running")
  void notReadyInTime() {
    LaunchedProcess jvm =
        launch(
            plan("silent")
                .running(List.of("sh", "-c", "echo waiting for nothing; exec sleep 1000"))
                .with(Duration.ofSeconds(2), 0));

    assertThatExceptionOfType(LaunchException.class)
        .isThrownBy(() -> get(jvm.ready()))
        .withMessageContainingAll("'silent'", "within 2s", "a load of", "waiting for nothing");
    assertThat(jvm.ended().isComplete()).isFalse();
  }

  @Test
  @DisplayName("A start that uses CPU or writes output gets three times the timeout of an idle one")
  void slowStart() {
    Duration timeout = Duration.ofSeconds(30);
    assertThat(looks(timeout, 1000, 0, 0, 0, 0, 0)).as("hangs after its start").isEqualTo(3);
    assertThat(looks(timeout, 0, 0, 0, 0, 0, 0)).as("never begins").isEqualTo(3);
    assertThat(looks(timeout, 200, 200, 200, 0, 0, 0)).as("hangs late").isEqualTo(5);
    int[] busy = new int[20];
    Arrays.fill(busy, 200);
    assertThat(looks(timeout, busy)).as("always busy").isEqualTo(9);
  }

  /** How often a process is looked at, which computes for so long between two looks. */
  private static int looks(Duration timeout, int... milliseconds) {
    LaunchedProcess.StartProgress progress = new LaunchedProcess.StartProgress(timeout);
    assertThat(progress.period()).isEqualTo(timeout.dividedBy(3));
    int looks = 1;
    long sum = milliseconds[0];
    while (progress.shouldKeepWaiting(Duration.ofMillis(sum))) {
      sum += milliseconds[looks];
      looks++;
    }
    return looks;
  }

  @Test
  @DisplayName("A JVM that honours SIGTERM exits within the grace period")
  void endsByTerm() {
    LaunchedProcess jvm = launch("ready");
    get(jvm.ready());

    assertThat(get(jvm.terminate(LIMIT))).isEqualTo(EndedBy.TERM);
    assertThat(get(jvm.ended()).signal()).hasValue(15);
    assertThat(get(jvm.kill())).as("ended already").isEqualTo(EndedBy.TERM);
  }

  @Test
  @DisplayName("A JVM that ignores TERM is killed when the grace is over")
  void ignoresTerm() {
    LaunchedProcess jvm = launch("deaf");
    get(jvm.ready());

    long begin = System.nanoTime();
    assertThat(get(jvm.terminate(Duration.ofMillis(500)))).isEqualTo(EndedBy.KILL);

    assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(Duration.ofMillis(500));
    assertThat(get(jvm.ended()).signal()).hasValue(9);
  }

  @Test
  @DisplayName("kill() cuts the grace short")
  void killDuringGrace() {
    LaunchedProcess jvm = launch("deaf");
    get(jvm.ready());

    Future<EndedBy> ending = jvm.terminate(Duration.ofDays(1));
    jvm.kill();

    assertThat(get(ending)).isEqualTo(EndedBy.KILL);
  }

  @Test
  @DisplayName("Terminating a JVM terminates its descendants, even in separate sessions")
  void childrenGoWhenEnded() {
    LaunchedProcess jvm = launch("parent");
    long[] children = pids(get(jvm.ready()));
    assertThat(ProcessGroup.members(jvm.pid())).contains(children[0]).doesNotContain(children[1]);

    assertThat(get(jvm.terminate(LIMIT))).isEqualTo(EndedBy.TERM);

    assertThat(ProcessGroup.isAlive(jvm.pid())).isFalse();
    assertThat(ProcessGroup.isAlive(children[1])).isFalse();
    await().atMost(LIMIT).until(() -> handle(children[0]).isEmpty());
  }

  @Test
  @DisplayName("A JVM's descendants are terminated when it dies, even in separate sessions")
  void childrenGoWhenKilled() {
    LaunchedProcess jvm = launch("parent");
    long[] children = pids(get(jvm.ready()));

    handle(jvm.pid()).orElseThrow().destroyForcibly();

    get(jvm.ended());
    await().atMost(LIMIT).until(() -> handle(children[0]).isEmpty());
    await().atMost(LIMIT).until(() -> !ProcessGroup.isAlive(children[1]));
  }

  @Test
  @DisplayName("A deleted directory is recreated without affecting running processes")
  void directoryRemoved() throws IOException {
    LaunchedProcess first = launch("ready");
    get(first.ready());
    delete(directory);

    get(launch(plan("second", "ready")).ready());

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)))
        .isEqualTo("rwx------");
    get(first.send(new ControlMessage(Verb.STOP, "still heard")));
    assertThat(get(first.ended())).isEqualTo(new Exit(5));
  }

  private static void delete(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  @Test
  @DisplayName("The socket of a killed launcher is removed, that of a living one stays")
  void staleSockets() throws IOException {
    Path run = Files.createDirectories(directory.resolve("run"));
    Path stale = run.resolve("control-1.sock");
    Path live = run.resolve("control-2.sock");
    ServerSocketChannel.open(StandardProtocolFamily.UNIX)
        .bind(UnixDomainSocketAddress.of(stale))
        .close();
    try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(live));
      for (Path socket : List.of(stale, live)) {
        Files.setLastModifiedTime(socket, FileTime.from(Instant.now().minusSeconds(60)));
      }

      get(launch("ready").ready());

      assertThat(stale).doesNotExist();
      assertThat(live).exists();
    }
  }

  @Test
  @DisplayName("A launcher reports why it cannot start processes until the problem is fixed")
  void problem() throws IOException {
    LaunchPlan trial = plan("trial").running(List.of("true"));
    Path file = Files.createFile(directory.resolve("run"));
    assertThat(get(launcher.problem(trial)))
        .hasValueSatisfying(why -> assertThat(why).contains("run"));
    Files.delete(file);
    assertThat(get(launcher.problem(trial))).isEmpty();

    Path logs = Files.createFile(directory.resolve("logs"));
    assertThatExceptionOfType(LaunchException.class).isThrownBy(() -> launch("a"));
    assertThat(get(launcher.problem(trial))).isPresent();
    Files.delete(logs);
    assertThat(get(launcher.problem(trial.running(List.of("sh", "-c", "echo bad; exit 1")))))
        .hasValueSatisfying(why -> assertThat(why).contains("non-zero code 1: bad"));
    assertThat(get(launcher.problem(trial))).isEmpty();
    assertThat(directory.resolve("logs/trial.out")).exists();
  }

  @Test
  @DisplayName(
      "After an in-place JDK update, launches fail with the reason, but processes can still be"
          + " terminated")
  void updatedJava() throws IOException {
    Path java = copyOfJava(directory.resolve("java"));
    List<String> command =
        new ArrayList<>(LaunchedMain.command("updated", directory.resolve("h").toString()));
    command.set(0, java.toString());

    String[] told = get(launch(plan("updated").running(command)).ready()).split("\n", -1);
    delete(directory.resolve("java"));

    String why = "Java was updated or removed under this JVM: start it again";
    assertThat(told[0]).startsWith("Cannot start 'trial': ").endsWith(why);
    assertThat(told[1]).startsWith("Cannot start 'sleeps': ").endsWith(why);
    assertThat(told[2]).startsWith("Cannot start 'trial': ").endsWith(why);
    assertThat(told).endsWith("ended by TERM", "fine");
  }

  /** An installation of this JVM's Java whose files can be replaced; gives its {@code java}. */
  private static Path copyOfJava(Path home) throws IOException {
    Path own = Path.of(System.getProperty("java.home"));
    Files.createDirectories(home.resolve("bin"));
    Files.createDirectories(home.resolve("lib/server"));
    for (String copied : List.of("bin/java", "lib/libjli.so", "lib/server/libjvm.so")) {
      Files.copy(own.resolve(copied), home.resolve(copied));
    }
    for (Path folder : List.of(Path.of(""), Path.of("lib"), Path.of("lib/server"))) {
      try (Stream<Path> files = Files.list(own.resolve(folder))) {
        for (Path file : files.toList()) {
          Path link = home.resolve(own.relativize(file));
          if (!Files.exists(link)) {
            Files.createSymbolicLink(link, file);
          }
        }
      }
    }
    return home.resolve("bin/java");
  }

  @Test
  @DisplayName("A process inherits no secrets")
  void secretsStay() {
    Map<String, String> environment = new HashMap<>();
    environment.put("MESH_ADMIN_TOKEN", "a secret token");
    environment.put("MESH_ORPHAN_TIMEOUT", "7s");

    ProcessLauncher.removeSecrets(environment);

    assertThat(environment).containsOnlyKeys("MESH_ORPHAN_TIMEOUT");
  }

  @Test
  @DisplayName("The Vert.x file cache of a process is deleted when it exits")
  void cache() {
    LaunchedProcess process = launch("vertx");
    Path cache = Path.of(get(process.ready()));
    assertThat(cache).startsWith(directory).exists();

    get(process.kill());

    await().atMost(LIMIT).until(() -> !Files.exists(cache));
  }

  @Test
  @DisplayName(
      "When the host is killed, its proc terminates itself and a child that left its group")
  void hostIsKilled() {
    LaunchedProcess host = launch(plan("host", "host", directory.resolve("h").toString()));
    long[] pids = pids(get(host.ready()));
    long proc = pids[0];
    long daemon = pids[2];
    assertThat(ProcessGroup.isAlive(proc)).isTrue();

    get(host.kill());

    await().atMost(LIMIT).until(() -> !ProcessGroup.isAlive(proc));
    await().atMost(LIMIT).until(() -> handle(daemon).isEmpty());
  }

  @Test
  @DisplayName("When the launcher closes its proc exits, and the socket is gone")
  void launcherCloses() throws IOException {
    LaunchedProcess jvm = launch("ready");
    get(jvm.ready());
    Path run = directory.resolve("run");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(run)))
        .isEqualTo("rwx------");

    get(launcher.close());

    assertThat(get(jvm.ended()).signal()).hasValue(9);
    try (Stream<Path> left = Files.list(run)) {
      assertThat(left).isEmpty();
    }
  }

  @Test
  @DisplayName("The host can send messages to its proc")
  void hostSpeaks() {
    LaunchedProcess jvm = launch("ready");
    get(jvm.ready());

    get(jvm.send(new ControlMessage(Verb.STOP, "enough")));

    assertThat(get(jvm.ended())).isEqualTo(new Exit(5));
  }

  @Test
  @DisplayName("The tail shows only one run of a JVM, and stdout only if stderr is empty")
  void tailOfOneRun() {
    LaunchedProcess first = launch(plan("w").running(List.of("sh", "-c", "echo one >&2")));
    get(first.ended());
    LaunchedProcess second = launch(plan("w").running(List.of("sh", "-c", "echo two; echo three")));
    get(second.ended());

    assertThat(get(second.tail(1))).containsExactly("three");
    assertThat(directory.resolve("logs/w.err")).hasContent("one");
  }

  private LaunchedProcess launch(String behaviour) {
    return launch(plan(behaviour));
  }

  private LaunchedProcess launch(LaunchPlan plan) {
    LaunchedProcess jvm = get(launcher.launch(plan));
    launched.add(jvm);
    return jvm;
  }

  @Test
  @DisplayName("Termination completes quietly even if Vert.x closes meanwhile")
  void closedMeanwhile() {
    Queue<Throwable> escaped = new ConcurrentLinkedQueue<>();
    Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> escaped.add(failure));
    try {
      Vertx closing = Vertx.vertx();
      LaunchedProcess jvm = get(new ProcessLauncher(closing, directory, ROOT).launch(plan("deaf")));
      get(jvm.ready());
      Future<EndedBy> unheard = jvm.terminate(Duration.ofMillis(500));
      get(closing.close());

      await()
          .dontCatchUncaughtExceptions()
          .atMost(LIMIT)
          .until(() -> !ProcessGroup.isAlive(jvm.pid()) && threadsOf(jvm).isEmpty());
      assertThat(escaped).isEmpty();
      assertThat(unheard.isComplete()).isFalse();
    } finally {
      Thread.setDefaultUncaughtExceptionHandler(before);
    }
  }

  private static long[] pids(String ready) {
    return Stream.of(ready.split(" ", -1)).mapToLong(Long::parseLong).toArray();
  }

  private static List<String> threadsOf(LaunchedProcess jvm) {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.startsWith("mesh-") && name.endsWith(jvm.name()))
        .toList();
  }

  private LaunchPlan plan(String name) {
    return plan(name, name);
  }

  private LaunchPlan plan(String name, String... arguments) {
    return LaunchPlan.of(name, directory.resolve("logs"), LaunchedMain.command(arguments));
  }

  private static Optional<ProcessHandle> handle(long pid) {
    return ProcessHandle.of(pid).filter(ProcessHandle::isAlive);
  }

  private static <T> T get(Future<T> future) {
    try {
      return future.await(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (java.util.concurrent.TimeoutException e) {
      throw new AssertionError("Nothing came of it within " + LIMIT, e);
    }
  }
}
