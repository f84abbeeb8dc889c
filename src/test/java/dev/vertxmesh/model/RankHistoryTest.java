package dev.vertxmesh.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RankHistoryTest {

  private final RankHistory history = new RankHistory();

  private MeshEvent event(Kind kind, Status status, Ranks ranks, String why) {
    Subject subject = new Subject(Subject.Kind.ACTOR, "an actor");
    Cause cause = Cause.of(DetectedBy.START, why);
    return new MeshEvent("scores", ranks, kind, subject, status, cause, Instant.EPOCH);
  }

  private void fails(Ranks ranks, String why) {
    history.add(event(Kind.FAILED, Status.FAILED, ranks, why));
  }

  private void restarts(Ranks ranks, String why) {
    history.add(event(Kind.RESTARTING, Status.INITIALIZING, ranks, why));
  }

  private List<String> texts() {
    return history.events().stream()
        .map(event -> event.ranks() + ": " + event.cause().message())
        .toList();
  }

  @Test
  @DisplayName("a rank that keeps failing retains only its last attempt")
  void attempts() {
    fails(Ranks.of(3), "another rank");
    for (int attempt = 1; attempt <= 100; attempt++) {
      fails(Ranks.of(0, 1), "failure " + attempt);
      restarts(Ranks.of(0, 1), "restart " + attempt);
    }
    assertThat(texts()).containsExactly("3: another rank", "0-1: failure 100", "0-1: restart 100");
  }

  @Test
  @DisplayName("when one of several restarted ranks fails again, the others keep their history")
  void oneByOne() {
    fails(Ranks.of(0, 1), "both");
    restarts(Ranks.of(0, 1), "restart 1");
    fails(Ranks.of(1), "again");
    restarts(Ranks.of(1), "restart 2");
    assertThat(texts()).containsExactly("0: both", "0: restart 1", "1: again", "1: restart 2");
  }

  @Test
  @DisplayName("an event is recorded once per rank, and cleared when the rank runs again")
  void once() {
    MeshEvent end = event(Kind.FAILED, Status.FAILED, Ranks.of(0, 1), "one cause");
    assertThat(history.add(end)).isPresent();
    assertThat(history.add(end)).isEmpty();
    assertThat(history.add(end.withRanks(Ranks.of(1, 2))).orElseThrow().ranks())
        .isEqualTo(Ranks.of(2));
    history.forget(Ranks.of(0, 2));
    assertThat(history.ranks()).isEqualTo(Ranks.of(1));
  }
}
