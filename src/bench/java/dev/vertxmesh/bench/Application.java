package dev.vertxmesh.bench;

import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;

/** A clustered application of identical JVMs on loopback. Closing it kills them. */
final class Application implements AutoCloseable {

  /** Answers {@code count}: the JVMs that this one knows to have fully joined. */
  static final String MEMBERS = "members";

  /** Answers {@code pid}: the JVM of the singleton. */
  static final String HOLDER = "holder";

  /** Answers {@code count}: the keys that this JVM serves itself. */
  static final String LOCAL_KEYS = "local-keys";

  /** Runs a {@link ClosedLoop} of asks over all keys. */
  static final String ASK_KEYS = "ask-keys";

  static final String CALL_TYPED = "call-typed";
  static final String CALL_WITH_BEAN = "call-with-bean";
  static final String ASK_AS_TYPED = "ask-as-typed";

  static final JsonObject NOTHING = new JsonObject();
  static final Duration LIMIT = Duration.ofMinutes(3);

  /** What each JVM runs. */
  enum Program {
    SUPERVISE(VertxApplicationMain.class),
    SINGLETON(VertxApplicationMain.class),
    /** A singleton that gets plain requests instead of asks. */
    PLAIN_SINGLETON(VertxApplicationMain.class),
    BAD_INPUT(VertxApplicationMain.class),
    MANY_SINGLETONS(VertxApplicationMain.class),
    SPREAD(VertxApplicationMain.class),
    PER_KEY(VertxApplicationMain.class),
    /** Calls {@code supervise}, {@code singleton} and {@code spread}. */
    THREE_CALLS(VertxApplicationMain.class),
    /** Deploys the verticles of {@link #THREE_CALLS} without vertx-mesh. */
    PLAIN(VertxApplicationMain.class),
    /** The first JVM deploys a verticle with the high availability of Vert.x. */
    VERTX_HA(VertxApplicationMain.class),
    PEKKO_SINGLETON(PekkoApplicationMain.class),
    PEKKO_REMEMBERED(PekkoApplicationMain.class),
    PEKKO_SHARDING(PekkoApplicationMain.class),
    ENTITIES(EntitiesMain.class),
    PEKKO_ENTITIES(PekkoApplicationMain.class),
    DURABLE(DurableMain.class),
    PEKKO_DURABLE(PekkoDurableMain.class),
    BROKER_KEYS(BrokerMain.class),
    /** Its keys forget each failure after a millisecond. */
    BROKER_KEYS_WITHOUT_BACKOFF(BrokerMain.class),
    BROKER_PLAIN(BrokerMain.class),
    BROKER_PEKKO(BrokerMain.class);

    private final Class<?> main;

    Program(Class<?> main) {
      this.main = main;
    }
  }

  private final String cluster = "bench-" + UUID.randomUUID();
  private final List<Peer> jvms = new ArrayList<>();
  private final Path directory;
  private final Program program;
  private final List<String> jvmOptions;
  private final Map<String, String> environment;
  private int started;

  Application(
      Path directory, Program program, List<String> jvmOptions, Map<String, String> environment)
      throws IOException {
    this.directory = Files.createDirectories(directory);
    this.program = program;
    this.jvmOptions = new ArrayList<>(jvmOptions);
    this.environment = environment;
  }

  /** The running JVMs, oldest first. */
  List<Peer> jvms() {
    return List.copyOf(jvms);
  }

  /** Sets a system property of the JVMs that start from now on. */
  void set(String property, Object value) {
    jvmOptions.add("-D" + property + "=" + value);
  }

  /** Starts one more JVM, and waits until its program has started. */
  Peer start() throws IOException {
    List<String> command =
        new ArrayList<>(List.of(program.main.getName(), program.name(), cluster));
    jvms.forEach(running -> command.addAll(running.awaitUp()));
    Peer jvm = Peer.start("jvm-" + ++started, command, directory, jvmOptions, environment);
    jvms.add(jvm);
    jvm.awaitUp();
    return jvm;
  }

  /** Starts JVMs until there are {@code size}, and waits until each knows the others. */
  Application growTo(int size) throws IOException {
    while (jvms.size() < size) {
      start();
    }
    awaitAll(MEMBERS, answer -> answer.getInteger("count") == size);
    return this;
  }

  /** Repeats a query until each JVM gives an expected answer. */
  void awaitAll(String query, Predicate<JsonObject> expected) {
    for (Peer jvm : jvms) {
      await(query + " in " + directory.resolve(jvm.name()))
          .atMost(LIMIT)
          .pollInSameThread()
          .until(() -> jvm.order(query, NOTHING), expected);
    }
  }

  /** Sends SIGTERM to a JVM, and waits for its exit. */
  void terminate(Peer jvm) {
    jvm.terminate();
    jvms.remove(jvm);
  }

  /** Returns the JVM of the singleton, and starts a {@link GapProbe} in each of the others. */
  Peer probeSingleton(Duration interval) {
    long pid = jvms.get(0).order(HOLDER, NOTHING).getLong("pid");
    Peer holder = jvms.stream().filter(jvm -> jvm.pid() == pid).findFirst().orElseThrow();
    others(holder)
        .forEach(jvm -> jvm.order(GapProbe.START, JsonObject.of("millis", interval.toMillis())));
    return holder;
  }

  /** Waits until the singleton has moved, and returns what the probes have seen together. */
  Outage outage(Peer formerHolder) {
    List<JsonObject> results =
        others(formerHolder).stream().map(jvm -> jvm.order(GapProbe.FINISH, NOTHING)).toList();
    return new Outage(
        results.stream().mapToLong(result -> result.getLong("gap")).max().orElseThrow(),
        results.stream().mapToInt(result -> result.getInteger("sent")).sum(),
        results.stream().mapToInt(result -> result.getInteger("failed")).sum());
  }

  /** The longest gap between two answers to one JVM, and the asks of all JVMs. */
  record Outage(long nanos, int sent, int failed) {}

  private List<Peer> others(Peer one) {
    return jvms.stream().filter(jvm -> jvm.pid() != one.pid()).toList();
  }

  @Override
  public void close() {
    jvms.forEach(Peer::kill);
    jvms.clear();
  }
}
