package dev.vertxmesh.service.javaagent;

import static dev.vertxmesh.service.javaagent.FakeHost.PATIENCE;
import static dev.vertxmesh.service.javaagent.FakeHost.body;
import static dev.vertxmesh.service.javaagent.FakeHost.eventually;
import static dev.vertxmesh.service.javaagent.FakeHost.get;
import static dev.vertxmesh.service.javaagent.FakeHost.isRefused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.InstanceOfAssertFactories.INTEGER;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.protocol.ControlMessage.ThreadDumpPart;
import dev.vertxmesh.protocol.ReplicaMessages;
import dev.vertxmesh.protocol.ReplicaMessages.StartFailed;
import dev.vertxmesh.protocol.ReplicaMessages.State;
import dev.vertxmesh.protocol.ReplicaMessages.Thrown;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.process.Jdks;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.service.javaagent.FakeHost.Jvm;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.jar.JarFile;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the agent does for any application on the JVM. */
@Tag("slow")
class PlainApplicationTest {

  @TempDir Path directory;
  private FakeHost host;
  private int port;

  @BeforeEach
  void open() throws IOException {
    host = new FakeHost(directory);
    port = FreePorts.one();
  }

  @AfterEach
  void close() throws Exception {
    host.close();
  }

  private Jvm start(String kind) throws Exception {
    return host.start(PlainApplication.class, kind, port, directory);
  }

  private Set<String> answering(int requests) throws IOException {
    Set<String> pids = new HashSet<>();
    for (int request = 0; request < requests; request++) {
      pids.add(body(port, "/"));
    }
    return pids;
  }

  @ParameterizedTest
  @CsvSource({"socket, 17", "selector, 17", "socket, 25", "selector, 25"})
  @DisplayName(
      "A replica joins the shared port once healthy, and its health is still probed individually")
  void sharedPort(String kind, int jdk) throws Exception {
    host.java = Jdks.java(jdk).toString();
    host.health = Optional.of("/health");
    Jvm first = start(kind).ready();
    Path sick = Files.createFile(Files.createDirectory(directory.resolve("2")).resolve("sick"));
    Jvm second = host.start(PlainApplication.class, kind, port, sick.getParent());
    Optional<String> failing = Optional.of("GET /health: status 503");

    second.awaitOutput("port " + port);
    assertThat(eventually(second::state, state -> state.unhealthy().equals(failing)).ports())
        .containsExactly(port);
    assertThat(answering(40)).containsExactly(first.pid());

    Files.delete(sick);
    second.ready();
    assertThat(answering(60)).containsExactlyInAnyOrder(first.pid(), second.pid());

    Files.createFile(sick);
    eventually(second::state, state -> state.unhealthy().equals(failing));
    assertThat(first.state().unhealthy()).isEmpty();

    second.stop(PATIENCE);
    assertThat(second.output()).containsExactly("port " + port, "hook");
    assertThat(answering(10)).containsExactly(first.pid());
  }

  @Test
  @DisplayName("An application may bind one port twice with SO_REUSEPORT, and not without it")
  void twoSocketsOnOnePort() throws Exception {
    host.health = Optional.of("/health");
    Jvm first = start("twins");
    Jvm second = start("twins").ready();

    first.ready().awaitOutput("the third is refused");
    assertThat(answering(60)).containsExactlyInAnyOrder(first.pid(), second.pid());
    Files.createFile(directory.resolve("sick"));
    eventually(second::state, state -> state.unhealthy().orElse("").endsWith("status 503"));

    first.stop(PATIENCE);
    first.lastWords();
    assertThat(answering(20)).containsExactly(second.pid());
  }

  @ParameterizedTest
  @CsvSource({"17, false", "25, true"})
  @DisplayName("The last response arrives intact despite partial writes, and no request follows it")
  void fullSocket(int jdk, boolean bareLineFeeds) throws Exception {
    host.java = Jdks.java(jdk).toString();
    String numbers = IntStream.range(0, 4000).boxed().toList().toString();
    String content = "a\r\n\r\n" + numbers;
    String response =
        "HTTP/1.1 200 -\r\nSet-Cookie: %s|Content-Length: %s|Connection: keep-alive||%s"
            .formatted(numbers, content.length(), content)
            .replace("|", bareLineFeeds ? "\n" : "\r\n");
    Files.writeString(directory.resolve("response"), response);
    Jvm jvm = start("narrow").ready();
    try (Socket client = new Socket()) {
      client.setReceiveBufferSize(1);
      client.setSoTimeout((int) PATIENCE.toMillis());
      client.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      FakeHost.write(client, PlainApplication.SLOW.repeat(10));
      jvm.awaitOutput("slow");
      jvm.stop(Duration.ofMillis(100));
      jvm.lastWords();
      Files.createFile(directory.resolve("go"));
      jvm.awaitOutput("full");

      assertThat(FakeHost.readAll(client)).isEqualTo(response.replace("keep-alive", "close"));
    }
    jvm.awaitOutput("disconnected");
    assertThat(get(jvm.process.tail(100))).doesNotContainSubsequence("full", "slow");
  }

  @Test
  @DisplayName("A shed connection is closed, and a request behind its last response never runs")
  void pipelinedBehindTheLastResponse() throws Exception {
    Jvm jvm = start("selector").ready();
    try (Socket client = FakeHost.connect(port)) {
      FakeHost.exchange(client, "/");
      jvm.state(1);
      FakeHost.write(client, "POST /pause HTTP/1.1\r\nContent-Length: 4\r\n\r\nab");
      assertThat(FakeHost.readThrough(client, "\r\n\r\n")).contains("Connection: close");
      FakeHost.write(client, "cdPUT / HTTP/1.1\r\nContent-Length: 1\r\n\r\nx");
      Files.createFile(directory.resolve("go"));

      assertThat(FakeHost.readAll(client)).isEqualTo(jvm.pid());
    }
    jvm.stop(PATIENCE);
    assertThat(jvm.output()).containsExactly("port " + port, "slow", "hook");
  }

  @Test
  @DisplayName("A large scrape passes through a nearly full heap with few garbage collections")
  void scrapeInAFullHeap() throws Exception {
    String metrics =
        IntStream.range(0, 90_000)
            .mapToObj(
                shop ->
                    "orders{city=\"Łódź🙂\",shop=\"" + shop + "\"} " + shop * 7919 % 1009 + "\n")
            .collect(Collectors.joining());
    Files.writeString(directory.resolve("body"), metrics);
    Jvm jvm = start("crowded").ready();

    ApplicationMetrics scraped = jvm.scrape("/metrics");

    assertThat(scraped.failure()).isEmpty();
    assertThat(scraped.text().equals(metrics)).as("the text is unchanged").isTrue();
    jvm.stop(PATIENCE);
    assertThat(jvm.output())
        .filteredOn(line -> line.startsWith("collections "))
        .map(line -> Integer.parseInt(line.substring("collections ".length())))
        .singleElement(INTEGER)
        .isLessThan(15);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName("A minimal agent shares the port and waits for clients, but touches no traffic")
  void minimal(boolean vertx) throws Exception {
    host.health = Optional.of("/health");
    host.minimal = true;
    Jvm jvm =
        vertx
            ? host.start(VertxApplication.class, port, FreePorts.one(), directory).ready()
            : start("selector").ready();
    try (Socket client = FakeHost.connect(port)) {
      FakeHost.exchange(client, "/");
      Evidence before = jvm.state(1).evidence().orElseThrow();
      assertThat(FakeHost.exchange(client, "/")).doesNotContain("connection: close");
      State state = jvm.state();
      assertThat(state.warnings()).isEmpty();
      assertThat(state.requests()).isZero();
      assertThat(state.evidence().orElseThrow().unread().orElseThrow())
          .isGreaterThan(before.unread().orElseThrow());

      FakeHost.write(client, "GET /slow HTTP/1.1\r\nHost: test\r\n\r\n");
      jvm.awaitOutput("slow");
      Jvm successor = start("socket").ready();
      jvm.stop(PATIENCE.multipliedBy(2));
      eventually(jvm::state, stopping -> stopping.ports().isEmpty());
      long beat = jvm.process.lastBeat();
      eventually(jvm.process::lastBeat, later -> later - beat > Duration.ofSeconds(1).toNanos());
      assertThat(answering(10)).containsExactly(successor.pid());
      Files.createFile(directory.resolve("go"));
      assertThat(FakeHost.response(client)).contains(" 200 ").doesNotContain("connection: close");
    }
    assertThat(jvm.lastWords()).isEqualTo("it is replaced");
  }

  @Test
  @DisplayName("A hook that fails on an unknown version of a library becomes a warning")
  void failingHook() throws Exception {
    Jvm jvm = start("mismatched").ready();

    assertThat(body(port, "/")).isEqualTo(jvm.pid());
    assertThat(jvm.state().warnings()).anyMatch(warning -> warning.contains("cannot observe"));
  }

  @Test
  @DisplayName("The agent is inert in a child and a grandchild that have the replica's options")
  void descendants() throws Exception {
    Jvm jvm = start("forking");

    eventually(
        () -> get(jvm.process.tail(100)),
        lines -> lines.contains("port " + port) || jvm.process.ended().isComplete());
    assertThat(get(jvm.process.tail(100))).contains("child exited with 0");
    assertThat(jvm.ready().state().ports()).containsExactly(port);
  }

  @Test
  @DisplayName("The agent runs in a JVM that a script starts without exec, but not in its children")
  void wrapperScript() throws Exception {
    Path script = directory.resolve("java");
    Files.writeString(script, "#!/bin/sh\n'" + LaunchPlan.program("") + "' \"$@\"\nexit $?\n");
    assertThat(script.toFile().setExecutable(true)).isTrue();
    host.java = script.toString();

    Jvm jvm = start("forking").ready();

    jvm.awaitOutput("child exited with 0");
    assertThat(jvm.state().ports()).containsExactly(port);
    assertThat(body(port, "/")).isNotEqualTo(jvm.pid());
  }

  @ParameterizedTest
  @CsvSource({"socket, /slow", "selector, /slow", "selector, /pause"})
  @DisplayName("A stop closes the port, waits for the open request, and then runs shutdown hooks")
  void drain(String kind, String path) throws Exception {
    Jvm jvm = start(kind).ready();
    try (Socket slow = FakeHost.connect(port)) {
      FakeHost.write(slow, "GET " + path + " HTTP/1.1\r\nHost: test\r\nConnection: close\r\n\r\n");
      jvm.awaitOutput("slow");

      jvm.stop(PATIENCE);
      eventually(() -> isRefused(port), refused -> refused);
      long beat = jvm.process.lastBeat();
      eventually(jvm.process::lastBeat, later -> later - beat > Duration.ofSeconds(2).toNanos());
      Files.createFile(directory.resolve("go"));

      assertThat(FakeHost.readAll(slow)).startsWith("HTTP/1.1 200").endsWith(jvm.pid());
    }
    assertThat(jvm.lastWords()).isEqualTo("it is replaced");
    assertThat(jvm.output()).containsExactly("port " + port, "slow", "hook");
    assertThat(get(jvm.process.ended())).isEqualTo(new Exit(143));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName("The port of another mesh is not shared: the start fails, and names it")
  void otherMesh(boolean withHealthPath) throws Exception {
    Jvm owner = start("socket").ready();
    host.mesh = "another-" + host.mesh;
    host.health = Optional.of("/health").filter(path -> withHealthPath);

    StartFailed failed = start("socket").note(StartFailed.class, any -> true);

    assertThat(failed.cause().message()).contains("cannot bind TCP port " + port, "in use");
    assertThat(answering(10)).containsExactly(owner.pid());
  }

  @ParameterizedTest
  @ValueSource(ints = {17, 25})
  @DisplayName(
      "Plain HTTP/1 is recorded, shed and drained on any server; other traffic is only counted")
  void plainHttp(int jdk) throws Exception {
    host.java = Jdks.java(jdk).toString();
    String content = IntStream.range(0, 5000).boxed().toList().toString();
    Files.writeString(directory.resolve("body"), content);
    Jvm jvm = start("channel").ready();
    try (Socket other = FakeHost.connect(port)) {
      FakeHost.write(other, "HELLO\n\n");
      FakeHost.response(other);
    }
    try (Socket kept = FakeHost.connect(port)) {
      FakeHost.write(kept, "PROXY TCP4 127.0.0.2 127.0.0.1 7 80\r\n");
      FakeHost.write(kept, "HEAD /a HTTP/1.1\r\n\r\nGET /fail?x=1 HTTP/1.1\r\n\r\n");
      FakeHost.readThrough(kept, "\r\n\r\n");
      assertThat(FakeHost.response(kept)).contains("connection: keep-alive");
      jvm.state(1);
      FakeHost.write(kept, "GET /items/7 HTTP/1.1\r\n\r\n");
      assertThat(FakeHost.readThrough(kept, "]"))
          .isEqualTo(
              "HTTP/1.1 200 -\r\nContent-Length: %s\r\nConnection: close\r\n\r\n%s",
              content.length(), content);
    }
    State state = jvm.state();
    assertThat(state.warnings()).isEmpty();
    assertThat(state.evidence().orElseThrow().unread()).contains(1L);
    assertThat(state.evidence().orElseThrow().routes())
        .extracting(Route::name, Route::requests, Route::failed)
        .containsExactlyInAnyOrder(
            tuple("HEAD /a", 1L, 0L), tuple("GET /fail", 1L, 1L), tuple("GET /items/:id", 1L, 0L));

    try (Socket paused = FakeHost.connect(port)) {
      FakeHost.write(paused, "GET /pause HTTP/1.1\r\n\r\n");
      FakeHost.readThrough(paused, "\r\n\r\n");
      jvm.stop(PATIENCE);
      long beat = jvm.process.lastBeat();
      eventually(jvm.process::lastBeat, later -> later - beat > Duration.ofSeconds(2).toNanos());
      Files.createFile(directory.resolve("go"));
      assertThat(FakeHost.readAll(paused)).isEqualTo(content);
    }
    jvm.lastWords();
    assertThat(jvm.notes(ReplicaMessages.Interrupted.class)).isEmpty();
  }

  @Test
  @DisplayName("A response on the metrics port does not pass the health check for the main port")
  void metricsPortFirst() throws Exception {
    int metrics = FreePorts.one();
    host.health = Optional.of("/health");
    host.expectedPorts = List.of(metrics, port);
    host.portPatience = PATIENCE;
    Path sick = Files.createFile(directory.resolve("sick"));
    Jvm jvm = host.start(PlainApplication.class, "metrics", port, directory, metrics);

    eventually(jvm::state, state -> state.unhealthy().orElseThrow().endsWith(port + " yet"));
    Files.createFile(directory.resolve("go"));
    eventually(jvm::state, state -> state.unhealthy().orElseThrow().endsWith("status 503"));
    assertThat(jvm.process.ready().isComplete()).isFalse();
    Files.delete(sick);

    assertThat(jvm.ready().state().ports()).containsExactlyInAnyOrder(metrics, port);
  }

  @Test
  void udpPortThatIsOnlyLoggedAsTakenFailsTheStart() throws Exception {
    try (DatagramSocket taken = new DatagramSocket()) {
      String number = String.valueOf(taken.getLocalPort());

      StartFailed failed =
          host.start(PlainApplication.class, "optional-udp", port, directory, number)
              .note(StartFailed.class, any -> true);

      assertThat(failed.cause().message()).contains("cannot bind UDP port " + number);
    }
  }

  @Test
  void applicationMayTakeAnotherUdpPort() throws Exception {
    try (DatagramSocket taken = new DatagramSocket()) {
      String number = String.valueOf(taken.getLocalPort());

      assertThat(
              host.start(
                      PlainApplication.class,
                      "optional-udp",
                      port,
                      directory,
                      number,
                      FreePorts.one())
                  .ready()
                  .state()
                  .ports())
          .containsExactly(port);
    }
  }

  @Test
  @DisplayName("A UDP port that is taken fails the start as a conflict")
  void udp() throws Exception {
    try (DatagramSocket taken = new DatagramSocket()) {
      port = taken.getLocalPort();

      StartFailed failed = start("udp").note(StartFailed.class, any -> true);

      assertThat(failed.cause().message()).contains("cannot bind UDP port " + port);
    }
  }

  @Test
  @DisplayName("A program without a port is ready when it has stayed up, and owns its logging")
  void withoutPort() throws Exception {
    host.expectedPorts = List.of();
    Jvm jvm = start("worker").ready();

    State state = jvm.state();
    assertThat(state.ports()).isEmpty();
    assertThat(state.unhealthy()).isEmpty();
    assertThat(state.warnings()).isEmpty();
    assertThat(state.heapUsed()).isBetween(1L, state.heapMax());
    assertThat(state.threads()).isPositive();
    assertThat(jvm.note(Thrown.class, any -> true).cause().message())
        .contains("NumberFormatException", "seven");
    jvm.awaitOutput("OwnLogManager");

    jvm.send(ThreadDumpPart.ask(7));
    eventually(
        () -> jvm.messages.stream().flatMap(one -> ThreadDumpPart.of(one).stream()).toList(),
        parts -> parts.stream().anyMatch(part -> part.text().contains("PlainApplication.main")));
  }

  @ParameterizedTest
  @ValueSource(ints = {17, 25})
  @DisplayName("A replica that is expected to listen is not ready before it does")
  void slowStarter(int jdk) throws Exception {
    host.java = Jdks.java(jdk).toString();
    Jvm jvm = start("late");
    jvm.awaitOutput("closed a port");
    assertThat(jvm.state().ports()).isEmpty();
    Optional<String> waiting = Optional.of("the application listens on no port yet");
    eventually(jvm::state, state -> state.unhealthy().equals(waiting));
    assertThat(jvm.process.ready().isComplete()).isFalse();

    Files.createFile(directory.resolve("go"));

    assertThat(jvm.ready().state().ports()).containsExactly(port);
  }

  @Test
  @DisplayName("Without its host a replica shuts down gracefully, and terminates its children")
  void hostGone() throws Exception {
    Jvm jvm = start("parent").ready();
    ProcessHandle child =
        ProcessHandle.of(jvm.process.pid()).orElseThrow().children().findFirst().orElseThrow();

    get(host.launcher.close());

    assertThat(jvm.output()).contains("hook");
    assertThat(get(jvm.process.ended())).isEqualTo(new Exit(143));
    eventually(() -> child.info().command(), Optional::isEmpty);
  }

  @Test
  @DisplayName("A shutdown hook that never returns does not let a replica outlive its host")
  void stubborn() throws Exception {
    host.closeGrace = Duration.ofSeconds(1);
    Jvm jvm = start("stubborn").ready();

    get(host.launcher.close());

    assertThat(get(jvm.process.ended())).isEqualTo(new Exit(137));
  }

  @Test
  @DisplayName("A replica is killed when its lease expires, without shutdown hooks")
  void lease() throws Exception {
    Jvm jvm = start("socket").ready();

    jvm.send(new ReplicaMessages.Lease(Ticker.sinceBoot().now().plusSeconds(1)).message());

    assertThat(jvm.output()).doesNotContain("hook");
    assertThat(get(jvm.process.ended())).isEqualTo(new Exit(137));
  }

  @Test
  @DisplayName("The application can see only the hooks, and a damaged jar is installed again")
  void jars() throws IOException {
    List<String> options = JavaAgent.jvmOptions(directory);
    String manifest = options.get(0).replaceAll("-agentlib:instrument=|=.*", "");
    Path boot;
    try (JarFile agent = new JarFile(manifest)) {
      boot = directory.resolve(agent.getManifest().getMainAttributes().getValue("Boot-Class-Path"));
    }
    Files.writeString(boot, "damaged");

    assertThat(JavaAgent.jvmOptions(directory)).isEqualTo(options);

    try (JarFile visible = new JarFile(boot.toFile());
        JarFile agent = new JarFile(manifest)) {
      assertThat(visible.stream().map(ZipEntry::getName))
          .isNotEmpty()
          .allMatch(name -> name.startsWith("dev/vertxmesh/service/javaagent/boot/"));
      assertThat(agent.stream().map(ZipEntry::getName)).containsExactly(JarFile.MANIFEST_NAME);
    }
  }
}
