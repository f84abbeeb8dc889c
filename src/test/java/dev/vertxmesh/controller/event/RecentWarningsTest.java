package dev.vertxmesh.controller.event;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RecentWarningsTest {

  private final RecentWarnings log = new RecentWarnings();

  private void threw(String proc, String place, String message, int second) {
    RuntimeException thrown = new IllegalStateException(message);
    thrown.setStackTrace(
        new StackTraceElement[] {new StackTraceElement("Shop", place, "Shop.java", 1)});
    Subject subject = new Subject(Subject.Kind.PROC, "proc " + proc);
    Cause cause = Cause.thrown(DetectedBy.ESCAPE, thrown).says(message);
    Instant time = Instant.ofEpochSecond(second);
    log.add(
        new MeshEvent("shop", Ranks.of(0), Kind.THREW, subject, Status.RUNNING, cause, time),
        Optional.of(proc),
        ofSeconds(second));
  }

  @Test
  void aRepetitionReplacesItsPredecessorAndDisplacesNothingElse() {
    threw("bad", "greet", "once", 0);
    for (int second = 1; second <= 100; second++) {
      threw("good", "pay", "order " + second, second);
    }
    assertThat(log.report(ofSeconds(100)).events())
        .extracting(one -> one.event().cause().message())
        .containsExactly("once", "order 100");
  }

  @Test
  void aProcIsThrowingForAMinuteAlsoIfItsEventWasDisplaced() {
    threw("first", "greet", "boom", 0);
    for (int place = 0; place < RecentWarnings.MAX_EVENTS; place++) {
      threw("second", "place" + place, "bang", 10);
    }
    assertThat(log.report(ofSeconds(59)).events()).hasSize(RecentWarnings.MAX_EVENTS);
    assertThat(log.report(ofSeconds(59)).throwing())
        .isEqualTo(Map.of("first", "boom", "second", "bang"));
    assertThat(log.report(ofSeconds(60)).throwing()).containsOnlyKeys("second");
  }
}
