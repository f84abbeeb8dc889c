package dev.vertxmesh.real;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.awaitility.Awaitility;

/** A JVM that runs {@link TestMain}: a host, or a user's node that owns what it spawns. */
final class TestJvm implements AutoCloseable {

  private final Process process;
  private final Path output;
  private int orders;

  private TestJvm(Process process, Path output) {
    this.process = process;
    this.output = output;
  }

  /** Starts a user's node. */
  static TestJvm user(Path directory, Map<String, String> settings, Map<String, String> variables) {
    return start(directory, List.of(), variables, json(false, settings));
  }

  /**
   * Starts a host on loopback.
   *
   * @param members whom it joins; nobody if it founds the cluster
   */
  static TestJvm host(
      Path directory,
      Map<String, String> settings,
      Map<String, String> variables,
      List<String> members) {
    JsonObject arguments = json(true, settings).put("members", new JsonArray(members));
    return start(directory, List.of(), variables, arguments);
  }

  /** Starts a host whose settings say everything, by a command that runs a command. */
  static TestJvm host(Path directory, Map<String, String> settings, List<String> command) {
    return start(directory, command, Map.of(), json(true, settings));
  }

  /**
   * Starts an application that holds cluster data, and closes its Vert.x in a shutdown hook. It
   * deploys {@code mesh:host} or {@code mesh:proc} if the settings name a host or a proc.
   *
   * @param prefix a command that runs the JVM, or none
   * @param jvmOptions may replace the class path
   */
  static TestJvm application(
      Path directory, Map<String, String> settings, List<String> prefix, String... jvmOptions) {
    return start(
        directory, prefix, Map.of(), json(false, settings).put("application", true), jvmOptions);
  }

  private static JsonObject json(boolean host, Map<String, String> settings) {
    return new JsonObject()
        .put("host", host)
        .put("settings", new JsonObject(new HashMap<>(settings)));
  }

  private static TestJvm start(
      Path directory,
      List<String> prefix,
      Map<String, String> variables,
      JsonObject arguments,
      String... jvmOptions) {
    List<String> program = List.of(TestMain.class.getName(), arguments.encode());
    return start(directory, prefix, variables, List.of(jvmOptions), program);
  }

  /** Starts another main class, which takes no orders. */
  static TestJvm program(Path directory, List<String> jvmOptions, List<String> classAndArguments) {
    return start(directory, List.of(), Map.of(), jvmOptions, classAndArguments);
  }

  private static TestJvm start(
      Path directory,
      List<String> prefix,
      Map<String, String> variables,
      List<String> jvmOptions,
      List<String> program) {
    List<String> command = new ArrayList<>(prefix);
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    command.addAll(List.of("@launcher/jvm.options", "-cp", System.getProperty("java.class.path")));
    command.addAll(jvmOptions);
    command.addAll(program);
    try {
      Path output = Files.createTempFile(directory, "jvm", ".log");
      ProcessBuilder builder =
          new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
      builder.environment().putAll(variables);
      return new TestJvm(builder.start(), output);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  long pid() {
    return process.pid();
  }

  /** Waits until it is part of the cluster. */
  TestJvm awaitUp() {
    await(TestMain.UP);
    return this;
  }

  /** Where a host takes new members. */
  String memberAddress() {
    return await(TestMain.UP).substring(TestMain.UP.length());
  }

  /** Has it spawn procs: on all hosts, or on itself if it is one; waits until they run. */
  void spawnProcs(String name, int perHost, Optional<Duration> lease) {
    awaitDone(order(spawn("procs", name, perHost, lease)));
  }

  /** Has a host spawn procs on all hosts, and waits until they run. */
  void spawnProcsEverywhere(String name, int perHost, Duration lease) {
    awaitDone(order(spawn("procs", name, perHost, Optional.of(lease)).put("everywhere", true)));
  }

  /** Has it spawn actors, and waits until they run. */
  void spawnActors(
      String name, String procs, int perProc, Class<?> type, Optional<Duration> lease) {
    awaitDone(orderActors(name, procs, perProc, type, new JsonObject(), lease));
  }

  /** Has it spawn actors, and does not wait. */
  int orderActors(
      String name,
      String procs,
      int perProc,
      Class<?> type,
      JsonObject config,
      Optional<Duration> lease) {
    return order(
        spawn("actors", name, perProc, lease)
            .put("on", procs)
            .put("type", type.getName())
            .put("config", config));
  }

  private static JsonObject spawn(String kind, String name, int each, Optional<Duration> lease) {
    JsonObject order = new JsonObject().put("do", kind).put("mesh", name).put("each", each);
    lease.ifPresent(
        length -> order.put("lease", length.toMillis()).put("poll", length.toMillis() / 8));
    return order;
  }

  /** Has it deploy an {@link OwningApplication}, and does not wait. */
  TestJvm own(JsonObject config) {
    order(JsonObject.of("do", "own", "config", config));
    return this;
  }

  TestJvm awaitOwned() {
    await(OwningApplication.OWNS);
    return this;
  }

  /** Forms a mesh of one external proc. */
  void watchProc(String mesh, String proc) {
    awaitDone(order(JsonObject.of("do", "external", "mesh", mesh, "proc", proc)));
  }

  /** Moves the {@link SteppedClock} of this JVM forward. */
  void stepClock(Duration step) {
    awaitDone(order(JsonObject.of("do", "step-clock", "step", step.toMillis())));
  }

  void subscribe(String mesh) {
    awaitDone(order(new JsonObject().put("do", "subscribe").put("mesh", mesh)));
  }

  void stop(String mesh) {
    awaitDone(order(new JsonObject().put("do", "stop").put("mesh", mesh)));
  }

  private int order(JsonObject order) {
    try {
      process.getOutputStream().write((order.encode() + "\n").getBytes(StandardCharsets.UTF_8));
      process.getOutputStream().flush();
      return ++orders;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private void awaitDone(int order) {
    await(TestMain.DONE + order);
  }

  /** The first line that begins so. */
  private String await(String beginning) {
    return Awaitility.await(beginning)
        .atMost(RealCluster.GENEROUS)
        .pollInterval(RealCluster.GLANCE)
        .failFast(() -> assertThat(process.isAlive()).as("it lives: %s", text()).isTrue())
        .until(
            () -> text().lines().filter(line -> line.startsWith(beginning)).findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  /** What it has been told, in order. */
  List<ReceivedFailure> told() {
    return text().lines().flatMap(line -> ReceivedFailure.parse(line).stream()).toList();
  }

  /** All that it has printed. */
  String text() {
    try {
      return Files.readString(output);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** SIGKILL; returns once it is gone. */
  void kill() {
    process.destroyForcibly().onExit().join();
  }

  /** Has it end in order, by the end of its input. */
  void end() {
    try {
      process.getOutputStream().close();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Waits until it has ended by itself. */
  void awaitEnd() {
    ProcessList.awaitGone(pid());
  }

  int awaitExitCode() {
    awaitEnd();
    return process.onExit().join().exitValue();
  }

  /** Ends it by force. */
  @Override
  public void close() {
    kill();
  }
}
