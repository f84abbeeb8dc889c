package dev.vertxmesh.proc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.LogLines;
import dev.vertxmesh.protocol.ProcMessages.ProcBootstrap;
import dev.vertxmesh.runtime.process.ControlSocket;
import dev.vertxmesh.runtime.process.LaunchTicket;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class ProcMainTest {

  @TempDir private Path directory;

  private final Vertx vertx = Vertx.vertx();
  private final BlockingQueue<String> ends = new LinkedBlockingQueue<>();
  private ServerSocketChannel host;
  private SocketChannel line;
  private Duration lease = Duration.ZERO;
  private BufferedReader lines;

  /** Notes how the JVM would have ended. */
  private final ProcMain.Jvm jvm =
      new ProcMain.Jvm() {
        @Override
        public void exitGracefully(int code, Duration limit) {
          ends.add("in order " + code);
        }

        @Override
        public void exit(int code) {
          ends.add("exit " + code);
        }

        @Override
        public void killGroup() {
          ends.add("group");
        }
      };

  @BeforeEach
  void listen() throws IOException {
    host = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    host.bind(UnixDomainSocketAddress.of(directory.resolve("host")));
    Files.createFile(directory.resolve("ticket"));
  }

  @AfterEach
  void close() throws IOException {
    host.close();
    ProcBench.get(vertx.close());
  }

  @Test
  @DisplayName("A proc sends READY with its address, and exits with code 0 after a stop")
  void stops() throws Exception {
    begin(() -> Future.succeededFuture(vertx));
    assertThat(next(Verb.READY)).isEqualTo("mesh.proc.workers-1");
    StopAll stop = new StopAll("over", Duration.ofSeconds(1));
    ProcBench.get(
        new EventBusClient(vertx)
            .ask("mesh.proc.workers-1", Action.STOP_ALL, stop, Ack.class, Duration.ofSeconds(5)));
    assertThat(next(Verb.LAST_WORDS)).isEqualTo("asked to stop: over; all actors have stopped");
    assertThat(end()).isEqualTo("in order 0");
  }

  @Test
  @DisplayName("A second JVM with the environment of a proc exits alone, without connecting")
  void descendant() throws Exception {
    begin(() -> Future.succeededFuture(vertx));
    next(Verb.READY);

    worker(() -> Future.succeededFuture(vertx)).begin();

    assertThat(end()).isEqualTo("exit 1");
    host.configureBlocking(false);
    assertThat(host.accept()).isNull();
  }

  @ParameterizedTest(name = "limit {0} ms: {1}")
  @CsvSource({"60000, hook ran", "300, ''"})
  @DisplayName("A graceful shutdown runs the JVM's shutdown hooks, within a time limit")
  void shutdownHooks(String limit, String printed) throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath = System.getProperty("java.class.path");
    Process process =
        new ProcessBuilder(java, "-cp", classPath, Hooked.class.getName(), limit).start();
    assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip())
        .isEqualTo(printed);
    assertThat(process.waitFor()).isEqualTo(7);
  }

  /** Has a hook that ends, unless the limit is short. */
  static final class Hooked {
    public static void main(String[] arguments) {
      Duration limit = Duration.ofMillis(Long.parseLong(arguments[0]));
      Thread hook =
          new Thread(
              () -> {
                if (limit.toSeconds() == 0) {
                  LockSupport.park();
                }
                System.out.println("hook ran");
              });
      Runtime.getRuntime().addShutdownHook(hook);
      ProcMain.Jvm.own().exitGracefully(7, limit);
    }
  }

  @Test
  @DisplayName("A proc obeys the STOP of its host")
  void stoppedByHost() throws Exception {
    begin(() -> Future.succeededFuture(vertx));
    next(Verb.READY);
    say(Verb.STOP, "the host stops");
    assertThat(end()).isEqualTo("in order 0");
  }

  @Test
  @DisplayName("A proc whose control socket closes reports that, and terminates its process group")
  void hostGone() throws Exception {
    try (LogLines log = LogLines.of(ProcMain.class)) {
      begin(() -> Future.succeededFuture(vertx));
      next(Verb.READY);
      line.close();
      assertThat(end()).isEqualTo("group");
      assertThat(ends).isEmpty();
      assertThat(log.lines())
          .last()
          .isEqualTo("ERROR this proc exits with its process group: its host has gone");
    }
  }

  @Test
  @DisplayName("A proc whose lease expires says so, in its log and to its host")
  void leaseLapses() throws Exception {
    lease = Duration.ofMillis(200);
    String reason =
        "lease expired: no message from controller mesh.controller.workers for 200 ms;"
            + " all actors have stopped";
    try (LogLines log = LogLines.of(ProcMain.class)) {
      begin(() -> Future.succeededFuture(vertx));
      assertThat(next(Verb.LAST_WORDS)).isEqualTo(reason);
      assertThat(end()).isEqualTo("exit 1");
      assertThat(log.lines()).last().isEqualTo("INFO this proc exits: " + reason);
    }
  }

  @Test
  @DisplayName("A proc exits if its control socket closes while it is joining the cluster")
  void hostGoneEarly() throws Exception {
    begin(() -> Promise.<Vertx>promise().future());
    next(Verb.HELLO);
    line.close();
    assertThat(end()).isEqualTo("group");
  }

  @Test
  @DisplayName("A proc exits at once if its host is already gone at startup")
  void hostNeverThere() throws Exception {
    host.close();
    worker(() -> Future.succeededFuture(vertx)).begin();
    assertThat(end()).isEqualTo("group");
  }

  @Test
  @DisplayName("A proc that cannot join the cluster says so, and exits with code 1")
  void cannotJoin() throws Exception {
    begin(() -> Future.failedFuture(new IllegalStateException("no cluster")));
    assertThat(next(Verb.LAST_WORDS)).contains("no cluster");
    assertThat(end()).isEqualTo("exit 1");
  }

  @Test
  @DisplayName("Cluster traffic between a proc and its host uses the control socket")
  void nodeAndHost() throws Exception {
    begin(() -> Promise.<Vertx>promise().future());
    assertThat(next(Verb.CLUSTER)).isEqualTo("let me in");
    say(Verb.CLUSTER, "come in");
    assertThat(end()).isEqualTo("come in");
  }

  private void say(Verb verb, String text) throws IOException {
    String message = new ControlMessage(verb, text).encode() + "\n";
    line.write(ByteBuffer.wrap(message.getBytes(StandardCharsets.UTF_8)));
  }

  private void begin(Supplier<Future<Vertx>> starter) throws IOException {
    worker(starter).begin();
    accept();
  }

  private void accept() throws IOException {
    line = host.accept();
    lines = new BufferedReader(Channels.newReader(line, StandardCharsets.UTF_8));
  }

  private ProcMain worker(Supplier<Future<Vertx>> starter) {
    return worker(bootstrap(), starter);
  }

  private ProcBootstrap bootstrap() {
    return new ProcBootstrap(
        "workers-1",
        "alpha",
        "workers",
        1,
        1,
        Extent.of("procs", 2),
        5,
        "mesh.controller.workers",
        lease,
        Map.of());
  }

  private ProcMain worker(ProcBootstrap bootstrap, Supplier<Future<Vertx>> starter) {
    Settings settings =
        Settings.of(SettingsLayer.commandLine(Map.of("mesh.lifeline.close-grace", "500ms")));
    Map<String, String> environment =
        Map.of(
            ControlSocket.SOCKET_VARIABLE,
            directory.resolve("host").toString(),
            ControlSocket.TOKEN_VARIABLE,
            "token",
            LaunchTicket.VARIABLE,
            directory.resolve("ticket").toString());
    ProcMain.Node node =
        new ProcMain.Node() {
          @Override
          public Future<Vertx> join(Consumer<String> tellHost) {
            tellHost.accept("let me in");
            return starter.get();
          }

          @Override
          public void onHostMessage(String message) {
            ends.add(message);
          }
        };
    return new ProcMain(
        bootstrap, settings, node, any -> ProcRegistration.none(), environment, jvm);
  }

  private String next(Verb verb) throws IOException {
    String text = lines.readLine();
    ControlMessage message = ControlMessage.decode(text);
    return message.verb() == verb ? message.text() : next(verb);
  }

  private String end() throws InterruptedException {
    return ends.poll(10, TimeUnit.SECONDS);
  }
}
