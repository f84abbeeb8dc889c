package dev.vertxmesh.bench;

import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * HTTP requests over 32 keep-alive connections to a service in each runtime, and the start and
 * memory of a standalone replica. Floor: the same jar under {@code java -jar}. Short rounds
 * alternate. CPU time is that of the server.
 */
final class HttpJob implements Job {

  static final String START = "start until the first answer";
  static final String MEMORY = "private memory when idle";
  static final String LOAD = "HTTP, 32 connections: ";
  static final String STANDALONE = "standalone";

  private static final String CLUSTERED = "clustered";
  private static final int CONNECTIONS = 32;
  private static final double KIB = 1024;

  @Override
  public String id() {
    return "J17";
  }

  @Override
  public String label() {
    return "http";
  }

  @Override
  public String title() {
    return "a deployed HTTP application, beside java -jar";
  }

  @Override
  public void run(Run run) throws Exception {
    Path jar = pack(run.directory().resolve("hello.jar"));
    Peer host =
        run.cluster(
                MeshSettings.HOST_JAR_LIMIT.name(),
                "1MB",
                MeshSettings.HOST_ARCHIVE_IDLE.name(),
                "1h")
            .start("host", HttpRole.class);
    compareStarts(run, host, jar);
    compareThroughput(run, host, jar);
  }

  /** Measures from the creation of each process to its first answer, and then its idle memory. */
  private void compareStarts(Run run, Peer host, Path jar) throws IOException {
    Starts plain = new Starts();
    Starts standalone = new Starts();
    for (int round = 0; round < run.size(1, 9); round++) {
      int port = freePort();
      Process process = startPlain(run, jar, port);
      try {
        plain.add(run, host.order(HttpRole.PID, JsonObject.of("port", port)));
      } finally {
        process.destroyForcibly().onExit().join();
      }
      standalone.add(run, deploy(host, jar, freePort(), STANDALONE));
      host.order(HttpRole.UNDEPLOY, JsonObject.of("runtime", STANDALONE));
    }
    compare(run, START, "s", Run.SECOND, standalone.nanos, plain.nanos, Goal.J17_START);
    compare(run, MEMORY, "MiB", KIB, standalone.kib, plain.kib, Goal.J17_MEMORY);
  }

  private static final class Starts {
    private final Samples nanos = new Samples();
    private final Samples kib = new Samples();

    void add(Run run, JsonObject firstAnswer) {
      nanos.add(firstAnswer.getLong("age"));
      Gauge.rest(Duration.ofSeconds(run.size(0, 3)));
      kib.add(Gauge.ownKib(firstAnswer.getLong("pid")));
    }
  }

  private void compare(
      Run run, String what, String unit, double scale, Samples ours, Samples plain, Goal goal) {
    double value = ours.median() / scale;
    double floor = plain.median() / scale;
    run.figure(Figure.of(id(), what, value, unit, ours.size()).over(floor));
    run.figure(
        Figure.of(id(), what + ", above java -jar", value - floor, unit, ours.size())
            .aimedAt(goal.target()));
  }

  private void compareThroughput(Run run, Peer host, Path jar) throws IOException {
    int clusteredPort = freePort();
    deploy(host, jar, clusteredPort, CLUSTERED);
    int standalonePort = freePort();
    deploy(host, jar, standalonePort, STANDALONE);
    int plainPort = freePort();
    Process process = startPlain(run, jar, plainPort);
    try {
      Throughput plain = server(run, host, plainPort);
      Throughput clustered = server(run, host, clusteredPort);
      Throughput standalone = server(run, host, standalonePort);
      Throughput.alternate(run.size(0, 40), run.size(1, 41), List.of(plain, clustered, standalone));
      clustered.report(run, id(), LOAD + CLUSTERED, plain, Optional.of(Goal.J17_RATE));
      standalone.report(run, id(), LOAD + STANDALONE, plain, Optional.of(Goal.J17_STANDALONE_RATE));
    } finally {
      process.destroyForcibly();
    }
  }

  private static JsonObject deploy(Peer host, Path jar, int port, String runtime) {
    return host.order(
        HttpRole.DEPLOY, JsonObject.of("jar", jar.toString(), "port", port, "runtime", runtime));
  }

  static Throughput server(Run run, Peer host, int port) {
    JsonObject args =
        JsonObject.of("port", port, "inFlight", CONNECTIONS, "millis", run.size(100, 400));
    return new Throughput(
        () -> host.order(HttpRole.LOAD, args), host.order(HttpRole.PID, args).getLong("pid"));
  }

  private static Process startPlain(Run run, Path jar, int port) throws IOException {
    return startPlain(run, jar, List.of("--conf", JsonObject.of("port", port).encode()));
  }

  static Process startPlain(Run run, Path jar, List<String> arguments) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    ProcessBuilder builder = new ProcessBuilder(java, "-jar", jar.toString());
    builder.command().addAll(arguments);
    builder.environment().putAll(run.environment());
    return builder
        .redirectErrorStream(true)
        .redirectOutput(run.directory().resolve("plain.log").toFile())
        .start();
  }

  static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }

  private static Path pack(Path jar) throws IOException {
    Manifest manifest = new Manifest();
    Attributes main = manifest.getMainAttributes();
    main.putValue("Manifest-Version", "1.0");
    main.putValue("Main-Class", "io.vertx.launcher.application.VertxApplication");
    main.putValue("Main-Verticle", HelloVerticle.class.getName());
    main.putValue("Class-Path", libraries());
    String entry = HelloVerticle.class.getName().replace('.', '/') + ".class";
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest);
        InputStream bytes = ClassLoader.getSystemResourceAsStream(entry)) {
      out.putNextEntry(new JarEntry(entry));
      bytes.transferTo(out);
    }
    return jar;
  }

  /** Vert.x and its launcher, without the mesh. */
  private static String libraries() {
    return Pattern.compile(File.pathSeparator)
        .splitAsStream(System.getProperty("java.class.path"))
        .map(Path::of)
        .filter(
            path ->
                path.getFileName()
                    .toString()
                    .matches("(vertx-core|vertx-launcher-application|netty|jackson|picocli)-.*"))
        .map(path -> path.toUri().toString())
        .collect(Collectors.joining(" "));
  }
}
