package dev.vertxmesh.real;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.docs.MarkdownPage;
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
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("each tutorial does what it says, command by command")
@Tag("full")
class HowToIT {

  @TempDir Path folder;

  private final MarkdownPage readme = MarkdownPage.of("README.md");

  @AfterEach
  void leavesNoProcess() {
    ProcessList.awaitNoneLeft();
  }

  @Test
  void gettingStartedPrintsTheRollbackThatTheReadmeShows() {
    try (Terminal terminal = new Terminal(folder)) {
      terminal.run(MarkdownPage.of("docs/services/getting-started.md").blocks());
      assertThat(readme.blocks("text")).isNotEmpty().allSatisfy(terminal::assertHasShown);
    }
  }

  @Test
  void javaTutorial() {
    try (Terminal terminal = new Terminal(folder)) {
      terminal.run(MarkdownPage.of("docs/hosts/tutorial.md").blocks());
    }
  }

  @Test
  void launcherCommandOfTheReadmeStartsAHost() throws IOException {
    String shipped = "cluster-config/loopback.xml";
    String command =
        readme.blocks("shell").stream()
            .map(Block::text)
            .filter(text -> text.contains(shipped))
            .findFirst()
            .orElseThrow();
    String isolated =
        Files.readString(Path.of(shipped))
            .replace(">vertx-mesh-${user.name}<", ">readme-" + UUID.randomUUID() + "<")
            .replace(">5701<", ">" + FreePorts.firstOf(20) + "<");
    assertThat(isolated).contains(">readme-").doesNotContain(">5701<");
    Path config = Files.writeString(folder.resolve("cluster.xml"), isolated);

    try (Terminal terminal = new Terminal(folder)) {
      terminal.run(
          List.of(
              new Block("", "shell", Terminal.STAYS, command.replace(shipped, config.toString())),
              new Block("", "text", "", "…host alpha: starting…running: accepts up to")));
    }
  }

  /**
   * Runs the blocks of a page as a reader would, in a cluster of their own: {@code shell} is a
   * script, which is waited for; {@code shell stays} is one that runs on until the page is done;
   * {@code text} is what the script before it must print, its lines in that order, each {@code …}
   * standing for anything. Scripts keep the directory and the path of those before them. The ports
   * and the home directory of the page are other ones here.
   */
  private static final class Terminal implements AutoCloseable {

    private static final String STAYS = "stays";
    private static final String ANYTHING = "…";
    private static final String ADMIN_PORT = "MESH_ADMIN_PORT";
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
        process.children().forEach(ProcessHandle::destroy);
        process.destroy();
        awaitEnd();
      }
    }

    Terminal(Path folder) {
      this.folder = folder;
      this.session = folder.resolve("session.sh");
      String clusterPort = Integer.toString(FreePorts.one());
      this.environment =
          Map.of(
              "MESH_CLUSTER_NAME",
              "how-to-" + UUID.randomUUID(),
              "MESH_CLUSTER_PORT",
              clusterPort,
              "MESH_CLUSTER_MEMBERS",
              "127.0.0.1:" + clusterPort,
              "MESH_HOST_DIRECTORY",
              folder.resolve("h").toString(),
              "MESH_HOST_SPAWN_READY_TIMEOUT",
              "100s",
              "MESH_PROC_SPAWN_MAX_IDLE",
              "100s",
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
        }
      }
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
}
