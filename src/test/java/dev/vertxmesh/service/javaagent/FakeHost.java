package dev.vertxmesh.service.javaagent;

import static org.awaitility.Awaitility.await;

import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import dev.vertxmesh.protocol.ReplicaMessages;
import dev.vertxmesh.protocol.ReplicaMessages.AgentOptions;
import dev.vertxmesh.protocol.ReplicaMessages.Describe;
import dev.vertxmesh.protocol.ReplicaMessages.Note;
import dev.vertxmesh.protocol.ReplicaMessages.Scrape;
import dev.vertxmesh.protocol.ReplicaMessages.Scraped;
import dev.vertxmesh.protocol.ReplicaMessages.State;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import dev.vertxmesh.runtime.process.ProcessLauncher;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Launches real JVMs with the agent, and plays their host on the control socket. */
final class FakeHost implements AutoCloseable {

  static final Duration PATIENCE = Duration.ofSeconds(90);

  final Vertx vertx = Vertx.vertx();
  final ProcessLauncher launcher;
  String mesh = "mesh-" + UUID.randomUUID();
  Optional<String> health = Optional.empty();
  Optional<Duration> lease = Optional.empty();
  Duration hangTimeout = Duration.ZERO;
  Duration closeGrace = PATIENCE;
  Duration detachedTimeout = Duration.ZERO;
  long logLimit = Long.MAX_VALUE;
  boolean minimal;

  /** Without patience, any port will do in place of these. */
  List<Integer> expectedPorts = List.of(1);

  Duration portPatience = Duration.ZERO;

  /** The program that starts a replica; empty for that of this JVM. */
  String java = "";

  private final Path directory;
  private final List<Jvm> jvms = new ArrayList<>();

  FakeHost(Path directory) {
    this.directory = directory;
    this.launcher = new ProcessLauncher(vertx, directory, Path.of("/"));
  }

  /** Starts a main class of the tests. */
  Jvm start(Class<?> main, Object... arguments) throws Exception {
    List<String> words = new ArrayList<>(List.of(main.getName()));
    List.of(arguments).forEach(argument -> words.add(argument.toString()));
    return start(System.getProperty("java.class.path"), words);
  }

  /** {@code words} follow the class path on the command line. */
  Jvm start(String classPath, List<String> words) throws Exception {
    List<String> options = new ArrayList<>(JavaAgent.jvmOptions(directory.resolve("agent")));
    options.addAll(List.of("-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    List<String> command =
        LaunchPlan.java(java, options, List.of(classPath), words.toArray(String[]::new));
    AgentOptions agent =
        new AgentOptions(
            mesh,
            health,
            expectedPorts,
            portPatience,
            Duration.ofMillis(200),
            hangTimeout,
            closeGrace,
            lease,
            detachedTimeout,
            logLimit,
            minimal);
    LaunchPlan plan =
        LaunchPlan.of("replica-" + jvms.size(), directory.resolve("logs"), command)
            .withEnvironment(Map.of(AgentOptions.VARIABLE, agent.encode()))
            .with(Duration.ZERO, 100);
    Jvm jvm = new Jvm(get(launcher.launch(plan)));
    jvms.add(jvm);
    return jvm;
  }

  @Override
  public void close() throws TimeoutException {
    for (Jvm jvm : jvms) {
      get(jvm.process.kill());
    }
    get(vertx.close());
  }

  static <T> T get(Future<T> future) throws TimeoutException {
    return future.await(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  static <T> T eventually(Callable<T> value, Predicate<T> wanted) {
    return await().atMost(PATIENCE).pollInterval(Duration.ofMillis(25)).until(value, wanted);
  }

  static Socket connect(int port) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout((int) PATIENCE.toMillis());
    return socket;
  }

  static boolean isRefused(int port) {
    try {
      connect(port).close();
      return false;
    } catch (IOException refused) {
      return true;
    }
  }

  static void write(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
  }

  /** All that arrives until the server closes the connection. */
  static String readAll(Socket socket) throws IOException {
    return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }

  /** Reads a response that has a length or chunks, and returns its head in lower case. */
  static String response(Socket socket) throws IOException {
    String head = readThrough(socket, "\r\n\r\n").toLowerCase(Locale.ROOT);
    Matcher length = Pattern.compile("content-length: (\\d+)").matcher(head);
    if (length.find()) {
      socket.getInputStream().skipNBytes(Long.parseLong(length.group(1)));
    } else {
      readThrough(socket, "0\r\n\r\n");
    }
    return head;
  }

  static String readThrough(Socket socket, String end) throws IOException {
    DataInputStream bytes = new DataInputStream(socket.getInputStream());
    StringBuilder text = new StringBuilder();
    while (text.indexOf(end, text.length() - end.length()) < 0) {
      text.append((char) bytes.readUnsignedByte());
    }
    return text.toString();
  }

  /** Requests a path as a proxy does, and returns what {@link #response} does. */
  static String exchange(Socket socket, String path) throws IOException {
    write(socket, "GET " + path + " HTTP/1.1\r\nHost: test\r\nX-Forwarded-For: 127.0.0.2\r\n\r\n");
    return response(socket);
  }

  /** The body of the response to a request on a fresh connection. */
  static String body(int port, String path) throws IOException {
    try (Socket socket = connect(port)) {
      write(socket, "GET " + path + " HTTP/1.1\r\nHost: test\r\nConnection: close\r\n\r\n");
      String response = readAll(socket);
      return response.substring(response.indexOf("\r\n\r\n") + 4);
    }
  }

  /** One launched JVM, and all that its agent has said. */
  static final class Jvm {
    final LaunchedProcess process;
    final List<ControlMessage> messages = new CopyOnWriteArrayList<>();
    private final List<Note> notes = new CopyOnWriteArrayList<>();
    private long questions;

    private Jvm(LaunchedProcess process) {
      this.process = process;
      ReplicaMessages.Reader reader = new ReplicaMessages.Reader();
      process.onMessage(
          message -> {
            reader.read(message).ifPresent(notes::add);
            messages.add(message);
          });
    }

    Jvm ready() throws TimeoutException {
      get(process.ready());
      return this;
    }

    String pid() {
      return Long.toString(process.pid());
    }

    /** Sends a message as soon as the agent has connected. */
    void send(ControlMessage message) throws TimeoutException {
      eventually(process::lastSeenAt, Optional::isPresent);
      get(process.send(message));
    }

    void stop(Duration timeout) throws TimeoutException {
      send(new ReplicaMessages.Stop(timeout, "it is replaced").message());
    }

    State state() throws TimeoutException {
      return state(0);
    }

    State state(double shed) throws TimeoutException {
      long question = ++questions;
      send(new Describe(question, true, shed).message());
      return note(State.class, state -> state.question() == question);
    }

    ApplicationMetrics scrape(String url) throws TimeoutException {
      return scrape(new Scrape(++questions, url)).inflate();
    }

    ApplicationMetrics scrape(Scrape request) throws TimeoutException {
      send(request.message());
      return note(Scraped.class, answer -> answer.question() == request.question()).metrics();
    }

    <T extends Note> List<T> notes(Class<T> type) {
      return notes.stream().filter(type::isInstance).map(type::cast).toList();
    }

    <T extends Note> T note(Class<T> type, Predicate<T> wanted) {
      return eventually(() -> notes(type).stream().filter(wanted).findFirst(), Optional::isPresent)
          .orElseThrow();
    }

    String lastWords() {
      return eventually(
              () -> messages.stream().filter(one -> one.verb() == Verb.LAST_WORDS).findFirst(),
              Optional::isPresent)
          .orElseThrow()
          .text();
    }

    void awaitOutput(String line) {
      eventually(() -> get(process.tail(100)), lines -> lines.contains(line));
    }

    /** Waits for the exit, and returns all that it printed. */
    List<String> output() throws TimeoutException {
      return get(process.exitDetails()).output().stream()
          .filter(line -> !line.startsWith("Picked up JAVA_TOOL_OPTIONS"))
          .toList();
    }
  }
}
