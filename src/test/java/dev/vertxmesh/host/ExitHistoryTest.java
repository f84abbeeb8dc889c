package dev.vertxmesh.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.host.service.ExitHistory;
import dev.vertxmesh.protocol.HostMessages.LogStream;
import dev.vertxmesh.protocol.HostMessages.ReplicaExit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ExitHistoryTest {

  private static final int DAY = 86_400;

  @TempDir private Path logs;
  @TempDir private Path state;

  private ExitHistory open() throws IOException {
    ExitHistory history = new ExitHistory(state, new ProcLogs.Folder(logs, 1 << 20, 10));
    history.open(Set.of());
    return history;
  }

  private static ReplicaExit exit(int second, boolean failed) {
    Instant time = Instant.ofEpochSecond(second);
    String cause = "the process (pid " + second + ") exited";
    return new ReplicaExit("p" + second, "shop", 0, "alpha", "shop.jar", time, time, failed, cause);
  }

  @Test
  void theCauseAndTheLastLinesOutliveTheLogsAndTheHost() throws IOException {
    Path log = Files.writeString(logs.resolve("p1.err"), "line\n".repeat(100_000) + "boom\n");
    open().exited(exit(1, true));
    Files.delete(log);

    ExitHistory later = open();
    assertThat(later.of("shop")).containsExactly(exit(1, true));
    assertThat(later.of("till")).isEmpty();
    assertThat(later.tail("p1", LogStream.ERR).orElseThrow())
        .startsWith("line\n")
        .endsWith("boom\n")
        .hasSizeLessThanOrEqualTo(ExitHistory.TAIL_BYTES);
  }

  @Test
  @DisplayName("earlier crashes stay in the history despite many updates and a crash loop")
  void neitherUpdatesNorACrashLoopDisplaceYesterdaysCrash() throws IOException {
    ExitHistory history = open();
    history.exited(exit(1, true));
    history.exited(exit(DAY, true));
    for (int round = 0; round < 30; round++) {
      history.exited(exit(2 * DAY + 30 * round, true));
      history.exited(exit(2 * DAY + 30 * round + 1, false));
    }
    assertThat(open().of("shop"))
        .contains(exit(1, true), exit(DAY, true), exit(2 * DAY, true), exit(2 * DAY + 870, true));
    assertThat(state.toFile().list()).hasSize(2 * ExitHistory.MAX_PER_KIND);
  }

  @Test
  void replicaStoredAsRunningIsRecordedAsLostWithItsHost() throws IOException {
    ExitHistory history = open();
    history.started(exit(1, false));
    Files.writeString(logs.resolve("p1.out"), "serving\n");
    assertThat(history.of("shop")).isEmpty();

    ExitHistory later = open();
    assertThat(later.of("shop"))
        .singleElement()
        .matches(lost -> lost.failed() && lost.cause().contains("its host crashed"));
    assertThat(later.tail("p1", LogStream.OUT)).contains("serving\n");
  }

  @Test
  void readsFormat1AndIgnoresDamagedFiles() throws IOException {
    Files.writeString(state.resolve("cut.json"), "{\"format\": 1, \"exit\": {\"pr");
    Files.writeString(
        state.resolve("p1.json"),
        """
        {"format": 1, "running": false, "out": "bye", "err": "", "exit": {
          "proc": "p1", "service": "shop", "replica": 0, "host": "alpha", "jar": "shop.jar",
          "started": "1970-01-01T00:00:01Z", "ended": "1970-01-01T00:00:01Z", "failed": true,
          "cause": "the process (pid 1) exited"}}
        """);
    assertThat(open().of("shop")).containsExactly(exit(1, true));
    assertThat(open().tail("p1", LogStream.OUT)).contains("bye");
  }
}
