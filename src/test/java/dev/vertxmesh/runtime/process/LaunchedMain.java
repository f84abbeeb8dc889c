package dev.vertxmesh.runtime.process;

import com.hazelcast.internal.serialization.SerializationService;
import com.hazelcast.internal.serialization.impl.DefaultSerializationServiceBuilder;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.impl.CodecManager;
import io.vertx.core.eventbus.impl.codecs.SerializableCodec;
import io.vertx.core.impl.SerializableUtils;
import java.io.ObjectInputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/** What the tests launch: behaves as its first argument says. */
public final class LaunchedMain {
  /** They live for a second, and spend less of it on their start. */
  private static final List<String> QUICK =
      List.of(
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          "-Dvertx.cacheDirBase=${cache}",
          "-Dlogback.configurationFile=dev/vertxmesh/runtime/process/proc-logback.xml");

  private static final Set<Object> SETS = new HashSet<>();

  static {
    Set<Object> outer = SETS;
    Set<Object> twin = new HashSet<>();
    for (int depth = 0; depth < 100; depth++) {
      Set<Object> next = new HashSet<>();
      Set<Object> nextTwin = new HashSet<>(Set.of("another"));
      outer.addAll(List.of(next, nextTwin));
      twin.addAll(List.of(next, nextTwin));
      outer = next;
      twin = nextTwin;
    }
  }

  private static final CountDownLatch NEVER = new CountDownLatch(1);

  private LaunchedMain() {}

  /** Runs this class on the class path of this JVM. */
  static List<String> command(String... arguments) {
    String[] words = new String[arguments.length + 1];
    words[0] = LaunchedMain.class.getName();
    System.arraycopy(arguments, 0, words, 1, arguments.length);
    List<String> classPath =
        List.of(System.getProperty("java.class.path").split(java.io.File.pathSeparator));
    List<String> options = new ArrayList<>(QUICK);
    if (List.of("sets", "classes").contains(words[1])) {
      options.addAll(LaunchPlan.standardOptions(""));
    }
    if (words[1].equals("classes")) {
      options.add("-XX:MaxMetaspaceSize=16m");
    }
    return LaunchPlan.java("", options, classPath, words);
  }

  /** As an application does that makes classes and keeps them. */
  private static void defineClasses() {
    List<Object> kept = new ArrayList<>();
    while (kept.size() < Integer.MAX_VALUE) {
      ClassLoader loader = new ClassLoader(LaunchedMain.class.getClassLoader()) {};
      kept.add(Proxy.newProxyInstance(loader, new Class<?>[] {Runnable.class}, (a, b, c) -> null));
    }
  }

  /** Each set is in the next one twice: to hash the last takes for ever. */
  /** Deserializes deep objects as a clustered map, the event bus and an application would. */
  private static String readSets() {
    SerializationService maps = new DefaultSerializationServiceBuilder().build();
    CodecManager codecs = new CodecManager();
    codecs.serializableCheck(name -> true);
    SerializableCodec codec = new SerializableCodec(codecs);
    Buffer wire = Buffer.buffer();
    codec.encodeToWire(wire, SETS);
    Object graph = "leaf";
    for (int depth = 0; depth < 25; depth++) {
      graph = new AtomicReference<>(graph);
    }
    byte[] own = SerializableUtils.toBytes(graph);
    return "map %s, message %s, own %s"
        .formatted(
            outcome(() -> maps.toObject(maps.toData(new AtomicReference<>(SETS)))),
            outcome(() -> codec.decodeFromWire(0, wire)),
            outcome(() -> SerializableUtils.fromBytes(own, ObjectInputStream::new)));
  }

  private static String outcome(Runnable read) {
    try {
      read.run();
      return "read";
    } catch (RuntimeException failure) {
      return failure.toString().contains("REJECTED") ? "refused" : failure.toString();
    }
  }

  public static void main(String[] arguments) throws Exception {
    ControlSocket lifeline = connect();
    switch (arguments[0]) {
      case "ready" -> lifeline.send(Verb.READY, "here\nI am");
      case "property" -> lifeline.send(Verb.READY, System.getProperty(arguments[1]));
      case "classes" -> defineClasses();
      case "sets" -> lifeline.send(Verb.READY, readSets());
      case "deaf" -> {
        Runtime.getRuntime().addShutdownHook(new Thread(LaunchedMain::waitForEver));
        lifeline.send(Verb.READY, "");
      }
      case "parent" -> {
        Process child = new ProcessBuilder("sleep", "1000").start();
        Process daemon = new ProcessBuilder("setsid", "sleep", "1000").start();
        while (!ProcessGroup.isAlive(daemon.pid())) {
          Thread.onSpinWait();
        }
        lifeline.send(Verb.READY, child.pid() + " " + daemon.pid());
      }
      case "vertx" -> {
        Vertx vertx = Vertx.vertx();
        vertx.fileSystem().readFileBlocking("META-INF/MANIFEST.MF");
        try (Stream<Path> files =
            Files.list(Path.of(System.getProperty("vertx.cacheDirBase")).getParent())) {
          lifeline.send(
              Verb.READY, files.filter(Files::isDirectory).findFirst().orElseThrow().toString());
        }
      }
      case "last-words" -> {
        lifeline.send(Verb.LAST_WORDS, "goodbye");
        lifeline.flush(Duration.ofSeconds(10));
        Runtime.getRuntime().halt(7);
      }
      case "updated" -> lifeline.send(Verb.READY, startsAfterUpdate(Path.of(arguments[1])));
      case "host" -> lifeline.send(Verb.READY, launchParent(arguments[1]));
      default -> throw new IllegalArgumentException("What is " + arguments[0] + "?");
    }
    waitForEver();
  }

  private static ControlSocket connect() throws Exception {
    LaunchTicket.redeem(System.getenv());
    return ControlSocket.fromEnvironment(
            System.getenv(),
            Duration.ofMillis(20),
            message -> System.exit(5),
            ProcessGroup::killOwnGroup)
        .orElseThrow();
  }

  /**
   * Starts and ends processes while the Java of this JVM is updated, and then is as it was.
   *
   * @return what each start came to
   */
  private static String startsAfterUpdate(Path directory) throws Exception {
    ProcessLauncher launcher = new ProcessLauncher(Vertx.vertx(), directory, Path.of("/"));
    LaunchPlan plan = LaunchPlan.of("sleeps", directory, List.of("sleep", "1000"));
    LaunchPlan trial = LaunchPlan.of("trial", directory, List.of("true"));
    Path helper = Path.of(System.getProperty("java.home"), "lib", "jspawnhelper");
    Path modules = helper.resolveSibling("modules");
    LaunchedProcess before = launcher.launch(plan).await(20, TimeUnit.SECONDS);
    Path kept = Files.move(helper, helper.resolveSibling("kept"));
    Files.createSymbolicLink(helper, Path.of("/bin/false"));
    Path old = Files.readSymbolicLink(modules);
    Files.delete(modules);

    List<String> told = new ArrayList<>();
    told.add(launcher.problem(trial).await(20, TimeUnit.SECONDS).orElse("fine"));
    told.add(launcher.launch(plan).map("fine").otherwise(Throwable::getMessage).await());
    told.add(launcher.problem(trial).await(20, TimeUnit.SECONDS).orElse("fine"));
    told.add("ended by " + before.terminate(Duration.ofSeconds(20)).await(20, TimeUnit.SECONDS));
    Files.move(kept, helper, StandardCopyOption.REPLACE_EXISTING);
    told.add(launcher.problem(trial).await(20, TimeUnit.SECONDS).orElse("fine"));
    Files.createSymbolicLink(modules, old);
    return String.join("\n", told);
  }

  /** Gives its pid, and those of its children. */
  private static String launchParent(String directory) throws TimeoutException {
    ProcessLauncher launcher = new ProcessLauncher(Vertx.vertx(), Path.of(directory), Path.of("/"));
    LaunchPlan plan = LaunchPlan.of("proc", Path.of(directory), command("parent"));
    LaunchedProcess jvm = launcher.launch(plan).await(20, TimeUnit.SECONDS);
    return jvm.pid() + " " + jvm.ready().await(20, TimeUnit.SECONDS);
  }

  private static void waitForEver() {
    try {
      NEVER.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
