package dev.vertxmesh.real;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.docs.MarkdownPage.Block;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;

/**
 * Runs the blocks of a page as a reader would, in a cluster of their own: {@code shell} is a
 * script, which is waited for; {@code shell stays} is one that runs on until the page is done;
 * {@code text} is what the script before it must print, its lines in that order, each {@code …}
 * standing for anything. A block with a file name after its language is saved under that name.
 * Scripts keep the directory and the path of those before them. The ports and the home directory of
 * the page are other ones here.
 */
final class Terminal implements AutoCloseable {

  private static final String STAYS = "stays";
  private static final String ANYTHING = "…";
  private static final String ADMIN_PORT = "MESH_ADMIN_PORT";
  private static final String CLUSTER_NAME = "MESH_CLUSTER_NAME";
  private static final String CLUSTER_PORT = "MESH_CLUSTER_PORT";
  private static final String CLUSTER_MEMBERS = "MESH_CLUSTER_MEMBERS";
  private static final int CLUSTER_PORTS = 20;
  private static final String SAMPLE_PORT = "PORT";
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private final Path folder;
  private final Map<String, String> environment;
  private final List<Script> staying = new ArrayList<>();
  private final Path session;
  private final List<Script> scripts = new ArrayList<>();

  /** A script that was started. */
  private record Script(String text, Process process, Path log) {

    String output() {
      try {
        return Files.readString(log);
      } catch (IOException unreadable) {
        throw new UncheckedIOException(unreadable);
      }
    }

    void awaitEnd() {
      try {
        assertThat(process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS))
            .as("it ends: %s\n%s", text, output())
            .isTrue();
      } catch (InterruptedException stopped) {
        Thread.currentThread().interrupt();
        throw new AssertionError(stopped);
      }
    }

    /** As Ctrl-C does, what runs in the foreground gets the signal. */
    void interrupt() {
      List<ProcessHandle> children = process.children().toList();
      children.forEach(ProcessHandle::destroy);
      process.destroy();
      Awaitility.await()
          .atMost(PATIENCE)
          .until(() -> children.stream().noneMatch(ProcessHandle::isAlive));
      awaitEnd();
    }
  }

  Terminal(Path folder) {
    this.folder = folder;
    this.session = folder.resolve("session.sh");
    String clusterPort = Integer.toString(FreePorts.firstOf(CLUSTER_PORTS));
    this.environment =
        Map.of(
            CLUSTER_NAME,
            "how-to-" + UUID.randomUUID(),
            CLUSTER_PORT,
            clusterPort,
            CLUSTER_MEMBERS,
            "127.0.0.1:" + clusterPort,
            "MESH_HOST_DIRECTORY",
            folder.resolve("h").toString(),
            "MESH_HOST_SPAWN_READY_TIMEOUT",
            "100s",
            "MESH_PROC_SPAWN_MAX_IDLE",
            "100s",
            "XDG_CACHE_HOME",
            folder.resolve("cache").toString(),
            SAMPLE_PORT,
            Integer.toString(FreePorts.one()),
            ADMIN_PORT,
            Integer.toString(FreePorts.one()));
  }

  /** Runs all blocks, in order. */
  void run(List<Block> blocks) {
    Script last = null;
    for (Block block : blocks) {
      if (block.language().equals("shell")) {
        last = start(block);
      } else if (block.language().equals("text")) {
        awaitOutput(last, block.text());
      } else if (!block.info().isEmpty()) {
        String save = "cat > %s <<'END'\n%sEND\n".formatted(block.info(), block.text());
        start(new Block("", "shell", "", save));
      }
    }
  }

  /** Runs a command that stays, and waits until its host accepts procs. */
  void startHost(String command) {
    awaitOutput(
        start(new Block("", "shell", STAYS, command)),
        "…host alpha: starting…running: accepts up to\n…HTTP API of cluster");
  }

  /** Gives a copy of a shipped cluster configuration the name and the ports of this cluster. */
  void isolate(Path config) throws IOException {
    String name = ">vertx-mesh-${user.name}<";
    String port = ">5701<";
    String text = Files.readString(config);
    assertThat(text).contains(name, port);
    Files.writeString(
        config,
        text.replace(name, ">" + environment.get(CLUSTER_NAME) + "<")
            .replace(port, ">" + environment.get(CLUSTER_PORT) + "<"));
  }

  /** What all scripts have printed. */
  String output() {
    return scripts.stream().map(Script::output).collect(Collectors.joining());
  }

  private Script start(Block block) {
    Path log = folder.resolve("script-" + scripts.size() + ".txt");
    String typed =
        block
            .text()
            .replace(":8888", ":" + environment.get(SAMPLE_PORT))
            .replace("~/", folder + "/");
    String text = "[ ! -f %1$s ] || . %1$s\n%2$s".formatted(session, typed);
    if (!block.info().equals(STAYS)) {
      text += "printf 'cd %q; PATH=%q' \"$PWD\" \"$PATH\" > " + session;
    }
    ProcessBuilder bash = new ProcessBuilder("bash", "-euo", "pipefail", "-c", text);
    bash.environment().putAll(environment);
    if (typed.contains("-Dvertx.hazelcast.config")) {
      // The isolated file has a range of ports, which several launchers share.
      bash.environment().keySet().removeAll(List.of(CLUSTER_PORT, CLUSTER_MEMBERS));
    }
    try {
      Process process = bash.redirectErrorStream(true).redirectOutput(log.toFile()).start();
      Script script = new Script(block.text(), process, log);
      scripts.add(script);
      if (block.info().equals(STAYS)) {
        staying.add(script);
      } else {
        script.awaitEnd();
        assertThat(process.exitValue()).as("%s\n%s", block.text(), script.output()).isZero();
      }
      return script;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Asserts that a script has run the command after "$ ", and printed the lines below it. */
  void assertHasShown(Block transcript) {
    String[] parts = transcript.text().substring("$ ".length()).split("\n", 2);
    assertThat(scripts)
        .filteredOn(script -> script.text().contains(parts[0]))
        .map(Script::output)
        .anyMatch(patternOf(parts[1]).asPredicate());
  }

  private static Pattern patternOf(String expected) {
    StringBuilder regex = new StringBuilder();
    for (String line : expected.lines().toList()) {
      regex.append("(?m)^");
      for (String part : line.split(ANYTHING, -1)) {
        regex.append(Pattern.quote(part)).append(".*");
      }
      regex.append("$(?s:.*?)");
    }
    return Pattern.compile(regex.toString());
  }

  private static void awaitOutput(Script script, String expected) {
    Pattern pattern = patternOf(expected);
    Awaitility.await()
        .atMost(RealCluster.GENEROUS)
        .failFast(
            () ->
                assertThat(script.process().isAlive() || pattern.matcher(script.output()).find())
                    .as("%s printed\n%s\nand not\n%s", script.text(), script.output(), expected)
                    .isTrue())
        .until(() -> pattern.matcher(script.output()).find());
  }

  /** Ends what still runs, the last started first. */
  @Override
  public void close() {
    for (int i = staying.size() - 1; i >= 0; i--) {
      staying.get(i).interrupt();
    }
  }
}
