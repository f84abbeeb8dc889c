package dev.vertxmesh.application.vote;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.quorum.Voter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class LocalProcessesTest {

  private static Voter voter(String machine, String process) {
    return Voter.diskless("a", "a", machine, Duration.ofSeconds(15), Instant.EPOCH)
        .withLock(process);
  }

  @Test
  void zombieHasExited() throws IOException, InterruptedException {
    Process parent = new ProcessBuilder("sh", "-c", "sleep 600 & exec cat").start();
    try {
      Awaitility.await().until(() -> parent.info().command().orElse("").endsWith("cat"));
      ProcessHandle child = parent.children().findAny().orElseThrow();
      Voter voter = voter("10.0.0.1", LocalProcesses.identify(child));
      LocalProcesses processes = new LocalProcesses("10.0.0.1");
      processes.watch(List.of(voter));
      assertThat(processes.hasExited(voter)).isFalse();

      child.destroyForcibly();
      Awaitility.await().until(() -> processes.hasExited(voter));
      assertThat(Path.of("/proc/" + child.pid())).exists();
    } finally {
      parent.children().forEach(ProcessHandle::destroyForcibly);
      parent.destroyForcibly().waitFor();
    }
  }

  @Test
  void exitCountsOnlyForAProcessThatWasSeenOnThisMachine()
      throws IOException, InterruptedException {
    LocalProcesses processes = new LocalProcesses("10.0.0.1");
    Process child = new ProcessBuilder("cat").start();
    String identity = LocalProcesses.identify(child.toHandle());
    Voter local = voter("10.0.0.1", identity);
    Voter otherMachine = voter("10.0.0.2", identity);
    Voter otherNamespace = voter("10.0.0.1", identity + "0");
    Voter reusedPid = voter("10.0.0.1", identity.replaceFirst(" [0-9]+ ", " 1 "));
    List<Voter> all =
        List.of(local, otherMachine, otherNamespace, reusedPid, voter("10.0.0.1", ""));
    try {
      processes.watch(all);
      assertThat(all).noneMatch(processes::hasExited);
    } finally {
      child.destroyForcibly().waitFor();
    }

    assertThat(all).filteredOn(processes::hasExited).containsExactly(local);
    LocalProcesses late = new LocalProcesses("10.0.0.1");
    late.watch(all);
    assertThat(all).noneMatch(late::hasExited);
  }
}
