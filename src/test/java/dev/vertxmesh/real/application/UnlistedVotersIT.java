package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** What a JVM beyond loopback logs about the guarantee of a single instance. */
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class UnlistedVotersIT {

  @Test
  void jvmWarnsOnceForAllItsNames() throws IOException {
    assertThat(warnings(fleet -> {}))
        .singleElement()
        .asString()
        .contains(" WARN ", "MeshOptions.nodes", "MeshOptions.arbiter");
  }

  @Test
  void jvmWithAListDoesNotWarn() throws IOException {
    assertThat(warnings(Fleet::withNodeList)).isEmpty();
  }

  private static List<String> warnings(Consumer<Fleet> setup) throws IOException {
    try (Fleet fleet = new Fleet("unlisted-voters", 1, 2)) {
      setup.accept(fleet);
      fleet.start("a");
      return fleet
          .awaitSettled()
          .output()
          .lines()
          .filter(line -> line.contains("can run twice"))
          .toList();
    }
  }
}
