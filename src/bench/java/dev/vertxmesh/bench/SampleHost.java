package dev.vertxmesh.bench;

import static org.awaitility.Awaitility.await;

import dev.vertxmesh.runtime.process.UserDirectory;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A host of {@code mesh up} in a cluster of its own, to which {@code mesh deploy} sends the sample
 * of the manual. The variable {@code BENCH_LAUNCHER} names the launcher of another checkout.
 */
final class SampleHost implements AutoCloseable {

  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final Duration POLL = Duration.ofMillis(10);
  private static final Path CHECKOUT =
      Path.of(System.getProperty("bench.directory", "target/bench"), "../..")
          .toAbsolutePath()
          .normalize();
  private static final Path SAMPLE = CHECKOUT.resolve("target/bench/sample");
  private static final Path CACHE = CHECKOUT.resolve("target/bench/cache");
  private static final String JAR = SAMPLE.resolve("target/hello.jar").toString();
  static final String LAUNCHER =
      System.getenv().getOrDefault("BENCH_LAUNCHER", CHECKOUT + "/launcher/mesh");

  private static boolean prepared;

  private final Run run;
  private final String cluster = "bench-" + UUID.randomUUID().toString().substring(0, 8);
  private final Path directory = Files.createTempDirectory("mesh-bench");
  private final Process host;
  private int port;

  /** The sample under {@code java -jar}: the time until its first answer, and its memory then. */
  record Plain(long nanos, long kib) {}

  SampleHost(Run run) throws IOException {
    this.run = run;
    int members = HttpJob.freePort();
    host =
        command(
                run,
                LAUNCHER,
                "up",
                "--cluster=" + cluster,
                "--members=127.0.0.1:" + members,
                "--set=mesh.cluster.port=" + members,
                "--set=mesh.admin.port=0",
                "--set=mesh.host.directory=" + directory,
                "--set=mesh.host.state-directory=" + directory.resolve("state"))
            .redirectOutput(directory.resolve("up.txt").toFile())
            .start();
  }

  /** Builds the sample, and lets the launcher write its class archives, as its first use does. */
  static synchronized void prepare(Run run) throws IOException, InterruptedException {
    if (prepared) {
      return;
    }
    finish(command(run, "cp", "-rT", CHECKOUT + "/docs/sample", SAMPLE.toString()).start());
    finish(command(run, "mvn", "-q", "-B", "-f", SAMPLE.toString(), "package").start());
    if (!run.quick()) {
      try (SampleHost first = new SampleHost(run)) {
        first.create(1);
      }
      await().atMost(LIMIT).ignoreExceptions().until(SampleHost::hasArchives);
    }
    prepared = true;
  }

  private static boolean hasArchives() throws IOException {
    try (Stream<Path> files = Files.walk(Files.createDirectories(CACHE))) {
      return files.noneMatch(file -> file.getFileName().toString().startsWith("loading."));
    }
  }

  static Plain plain(Run run) throws IOException {
    int port = HttpJob.freePort();
    ProcessBuilder java = command(run, System.getProperty("java.home") + "/bin/java", "-jar", JAR);
    java.environment().put("PORT", Integer.toString(port));
    long begin = System.nanoTime();
    Process process = java.start();
    try {
      return new Plain(untilAnswer(port, begin), Gauge.proportionalKib(process.pid()));
    } finally {
      process.destroyForcibly().onExit().join();
    }
  }

  /** Deploys as soon as the host is up, and returns the nanoseconds until the first answer. */
  long create(int replicas) throws IOException, InterruptedException {
    await()
        .atMost(LIMIT)
        .failFast("the host has exited", () -> !host.isAlive())
        .until(() -> Files.readString(directory.resolve("up.txt")).contains("Ctrl-C"));
    port = HttpJob.freePort();
    long begin = System.nanoTime();
    Process command = deploy("--replicas=" + replicas);
    long nanos = untilAnswer(port, begin);
    finish(command);
    return nanos;
  }

  /** Deploys another version, and returns the nanoseconds that the command has taken. */
  long update() throws IOException, InterruptedException {
    long begin = System.nanoTime();
    finish(deploy("--env=VERSION=" + begin));
    return System.nanoTime() - begin;
  }

  /** Kills the only replica, and returns the nanoseconds until the next one answers. */
  long kill() {
    ProcessHandle replica =
        host.children()
            .filter(child -> child.info().commandLine().orElse("").contains(" -jar "))
            .findFirst()
            .orElseThrow();
    long begin = System.nanoTime();
    replica.destroyForcibly();
    await().atMost(LIMIT).pollInterval(POLL).until(() -> !replica.isAlive());
    return untilAnswer(port, begin);
  }

  int port() {
    return port;
  }

  long pid() {
    return host.pid();
  }

  private Process deploy(String option) throws IOException {
    return command(
            run, LAUNCHER, "deploy", JAR, "--cluster=" + cluster, "--env=PORT=" + port, option)
        .start();
  }

  private static ProcessBuilder command(Run run, String... words) {
    Redirect log = Redirect.appendTo(run.directory().resolve("commands.log").toFile());
    ProcessBuilder builder = new ProcessBuilder(words).redirectOutput(log).redirectError(log);
    builder.environment().put("XDG_CACHE_HOME", CACHE.toString());
    if (run.quick()) {
      // Writing class archives would take longer than the job.
      builder.environment().put("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1 -Xshare:auto");
    }
    return builder;
  }

  private static void finish(Process command) throws InterruptedException {
    try {
      if (!command.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS) || command.exitValue() != 0) {
        throw new IllegalStateException("a command has failed: see the job's commands.log");
      }
    } finally {
      command.destroyForcibly();
    }
  }

  private static long untilAnswer(int port, long begin) {
    await().atMost(LIMIT).pollInSameThread().pollInterval(POLL).until(() -> answers(port));
    return System.nanoTime() - begin;
  }

  private static boolean answers(int port) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) LIMIT.toMillis());
      socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
      String status = "HTTP/1.0 200";
      byte[] answer = socket.getInputStream().readNBytes(status.length());
      return status.equals(new String(answer, StandardCharsets.UTF_8));
    } catch (IOException notYet) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    List<ProcessHandle> replicas = host.descendants().toList();
    host.destroy();
    host.onExit().completeOnTimeout(host, 20, TimeUnit.SECONDS).join().destroyForcibly();
    replicas.forEach(ProcessHandle::destroyForcibly);
    UserDirectory.delete(directory);
  }
}
