package dev.vertxmesh.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.MeshState;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MeshSummaryTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      nullValues = "-",
      textBlock =
          """
          0-5 running                           | - | -   | -   | running     | 6 actors running
          0 running                             | - | -   | -   | running     | 1 actor running
          0-2 running, 3-5 failed               | - | -   | -   | failed      | 3 of 6 actors running, 3 failed
          0-2 running, 3-5 failed               | - | -   | 3-5 | restarting  | 3 of 6 actors running, 3 restarting
          0-2 running, 3-5 initializing         | - | -   | 3-5 | restarting  | 3 of 6 actors running, 3 restarting
          0-2 running, 3-5 failed               | - | -   | 3-4 | failed      | 3 of 6 actors running, 1 failed, 2 restarting
          0-5 running                           | 1 | -   | -   | unreachable | 5 of 6 actors running, 1 unreachable
          0-5 running                           | 1 | 1-2 | -   | unreachable | 4 of 6 actors running, 1 unreachable, 1 stalled
          0-3 running, 4-5 stopped              | 4 | 5   | -   | running     | 4 of 6 actors running, 2 stopped
          0-3 stopped, 4-5 timeout              | - | -   | -   | timed-out   | 0 of 6 actors running, 2 timed out, 4 stopped
          0-5 stopped                           | - | -   | -   | stopped     | 6 actors stopped
          0-1 not-exist, 2 initializing         | - | -   | -   | starting    | 0 of 3 actors running, 1 starting, 2 missing
          0-99998 running, 99999 unknown        | - | -   | -   | unknown     | 99,999 of 100,000 actors running, 1 unknown
          """)
  @DisplayName(
      "each rank is counted once by its most severe condition, and the worst determines the state")
  void summary(
      String statuses,
      String unreachable,
      String stalled,
      String restarting,
      String state,
      String sentence) {
    assertThat(
            MeshSummary.of(
                mesh(statuses, ranks(unreachable), ranks(stalled), ranks(restarting), 1)))
        .isEqualTo(new MeshSummary(state, sentence));
  }

  @Test
  void aFirstStartDoesNotCountAsARestart() {
    MeshState starting =
        mesh("0 initializing, 1 not-exist", Ranks.none(), Ranks.none(), Ranks.range(0, 2), 0);
    assertThat(
            ClusterJson.meshWithoutEvents(FakeCluster.SCORES, starting, List.of())
                .getString("restarting"))
        .isEmpty();
    assertThat(MeshSummary.of(starting))
        .isEqualTo(new MeshSummary("starting", "2 actors starting"));
  }

  private static Ranks ranks(String text) {
    return text == null ? Ranks.none() : Ranks.parse(text);
  }

  private static MeshState mesh(
      String statuses, Ranks unreachable, Ranks stalled, Ranks restarting, int restarts) {
    List<MeshState.StatusRun> runs =
        Arrays.stream(statuses.split(", "))
            .map(run -> run.split(" "))
            .map(run -> new MeshState.StatusRun(Ranks.parse(run[0]), Status.parse(run[1])))
            .toList();
    int size = runs.stream().mapToInt(run -> run.ranks().size()).sum();
    return new MeshState(
        "scores",
        MeshKind.ACTORS,
        1,
        Extent.of("actors", size),
        List.of(),
        Status.RUNNING,
        "",
        runs,
        unreachable,
        stalled,
        Ranks.none(),
        0,
        0,
        List.of(),
        0L,
        Optional.empty(),
        Optional.of(new MeshState.Restarts(Restart.onFailure(), restarts, restarting)),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }
}
