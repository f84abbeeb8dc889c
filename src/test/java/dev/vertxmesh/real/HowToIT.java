package dev.vertxmesh.real;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.docs.MarkdownPage;
import dev.vertxmesh.docs.MarkdownPage.Block;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
    Path config = Files.copy(Path.of(shipped), folder.resolve("cluster.xml"));
    try (Terminal terminal = new Terminal(folder)) {
      terminal.isolate(config);
      terminal.startHost(launcherCommand().replace(shipped, config.toString()));
    }
  }

  static String launcherCommand() {
    return MarkdownPage.of("README.md").blocks("shell").stream()
        .map(Block::text)
        .filter(text -> text.contains("mesh:host"))
        .findFirst()
        .orElseThrow();
  }
}
