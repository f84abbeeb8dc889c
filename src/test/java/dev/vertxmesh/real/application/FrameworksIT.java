package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import ledger.Entry.Kind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/**
 * The three calls work however the application is started. Maven builds {@code src/it/frameworks}.
 */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class FrameworksIT {

  private static final Path PROJECT = Path.of("target", "it-frameworks", "frameworks");

  @Test
  void theSingletonMovesThroughSpringBootGuiceInMavenAndAnOwnHazelcastOverTls() throws IOException {
    try (Fleet fleet = new Fleet("frameworks", 4, 12)) {
      fleet.set("event-bus-keys", fleet.keys());
      fleet.expect(
          fleet.run(
              "spring-boot",
              fleet.nextMachine(),
              List.of(Node.JAVA, "-Xmx256m"),
              "-jar",
              PROJECT.resolve("target/frameworks.jar").toString()));
      fleet.load();

      handOver(
          fleet,
          fleet.expect(fleet.run("guice-in-maven", fleet.nextMachine(), maven(), "exec:java")));
      handOver(fleet, fleet.set("own-hazelcast", true).launch("own-hazelcast"));
      handOver(fleet, fleet.launch("last"));

      fleet.assertNothingLost();
    }
  }

  /** Restarts the singleton in the older JVM by an exception, and then terminates that JVM. */
  private static void handOver(Fleet fleet, Node successor) {
    fleet.load();
    Node holder = fleet.awaitSettled();
    int mark = fleet.audit.mark();
    fleet.execute(successor, "throw billing");
    fleet.awaitEntry(mark, holder, "billing", Kind.STARTED);
    fleet.terminate(List.of(holder));
    assertThat(fleet.awaitSettled()).isEqualTo(successor);
  }

  private static List<String> maven() {
    return List.of(
        "mvn",
        "--offline",
        "--batch-mode",
        "--file=" + PROJECT,
        "-Dmaven.repo.local=" + Path.of("target", "it-repository").toAbsolutePath(),
        // Accepts the artifacts of that repository, wherever the build has taken them from.
        "-Daether.enhancedLocalRepository.trackingFilename=untracked");
  }
}
