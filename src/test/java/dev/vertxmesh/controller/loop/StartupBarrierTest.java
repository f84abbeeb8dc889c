package dev.vertxmesh.controller.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.Vocabulary;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("why a mesh did not come up")
class StartupBarrierTest {

  private static MeshEvent failure(int rank, String message) {
    MeshEvent event =
        MeshEvent.ended(
            new Subject(Subject.Kind.ACTOR, "scores[" + rank + "]"),
            Status.FAILED,
            Cause.of(DetectedBy.START, message),
            Instant.EPOCH);
    return new MeshEvent("scores", Ranks.of(rank), event);
  }

  @Test
  @DisplayName("ranks with the same cause are reported together, in runs")
  void together() {
    List<MeshEvent> causes =
        StartupBarrier.together(
            List.of(
                failure(1, "no class X"),
                failure(4, "no memory"),
                failure(0, "no class X"),
                failure(2, "no class X")));

    assertThat(causes).extracting(MeshEvent::ranks).containsExactly(Ranks.range(0, 3), Ranks.of(4));
    assertThat(StartupBarrier.describe(causes, Vocabulary.MESH))
        .isEqualTo("ranks 0-2: no class X; rank 4: scores[4]: no memory");
  }

  @Test
  @DisplayName("with many causes, only the first are reported, followed by the number of others")
  void many() {
    List<MeshEvent> causes =
        IntStream.range(0, 12).mapToObj(rank -> failure(rank, "cause " + rank)).toList();

    assertThat(StartupBarrier.describe(causes, Vocabulary.MESH))
        .contains("cause 9")
        .doesNotContain("cause 10")
        .endsWith("; and 2 more causes");
  }
}
