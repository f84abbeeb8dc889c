package dev.vertxmesh.real;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.docs.MarkdownPage;
import dev.vertxmesh.docs.MarkdownPage.Block;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("the examples of launchers and controllers run as written, in the binary archive")
class ArchiveExamplesIT {

  @TempDir Path folder;

  private Terminal terminal;

  @BeforeEach
  void unpack() throws IOException {
    terminal = new Terminal(folder);
    String unpack = "tar -xzf target/vertx-mesh-bin.tar.gz -C ~/\ncd ~/vertx-mesh\n";
    terminal.run(List.of(new Block("", "shell", "", unpack)));
    Path configs = folder.resolve("vertx-mesh/cluster-config");
    terminal.isolate(configs.resolve("loopback.xml"));
    terminal.isolate(configs.resolve("event-bus.xml"));
  }

  @AfterEach
  void close() {
    terminal.close();
    ProcessList.awaitNoneLeft();
  }

  @Test
  @Tag("full")
  void threeWaysInWorkAndStopWithoutAnError() {
    terminal.run(MarkdownPage.of("docs/hosts/controllers.md").blocks());
    assertStopsWithoutAnError();
  }

  @Test
  void launcherCommandOfTheReadmeStartsAHostThatStopsWithoutAnError() {
    terminal.startHost(HowToIT.launcherCommand());
    assertStopsWithoutAnError();
  }

  private void assertStopsWithoutAnError() {
    terminal.close();
    assertThat(terminal.output())
        .contains("host alpha: stopping → stopped")
        .doesNotContain(" ERROR ", "SEVERE");
  }
}
