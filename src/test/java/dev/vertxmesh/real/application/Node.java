package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.real.Lan;
import dev.vertxmesh.real.ProcessList;
import dev.vertxmesh.real.RealCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A JVM on a machine of a {@link Lan}. */
record Node(String name, Lan.Machine machine, Process process, Path log) {

  static final String JAVA = Path.of(System.getProperty("java.home"), "bin", "java").toString();

  static Node start(
      String name,
      Lan.Machine machine,
      Path directory,
      Map<String, String> variables,
      List<String> command) {
    Path log = directory.resolve(name + ".log");
    // An exit can only be proved to JVMs that share this directory, so each machine has its own.
    String memory = directory.resolve("shm-" + machine.number()).toString();
    String script = "mkdir -p \"$0\" && mount --bind \"$0\" /dev/shm && exec \"$@\"";
    List<String> isolated =
        new ArrayList<>(List.of("unshare", "--mount", "sh", "-c", script, memory));
    isolated.addAll(command);
    ProcessBuilder builder =
        new ProcessBuilder(machine.command(isolated))
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    // The build may run in a pod itself.
    builder.environment().keySet().removeIf(variable -> variable.startsWith("KUBERNETES_"));
    builder.environment().putAll(variables);
    try {
      return new Node(name, machine, builder.start(), log);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  void send(String line) {
    try {
      process.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
      process.getOutputStream().flush();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  void signal(String signal) {
    ProcessList.signal(signal, process.pid());
  }

  void kill() {
    process.destroyForcibly().onExit().join();
  }

  void awaitExit() {
    assertThat(process.onExit())
        .as(() -> "the exit of " + tail())
        .succeedsWithin(RealCluster.GENEROUS);
  }

  String output() {
    try {
      return new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** The end of the output, for the message of a failed test. */
  String tail() {
    String output = output();
    return log + ":\n" + output.substring(Math.max(0, output.length() - 2_000));
  }
}
