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
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class DowntimeLogTest {

  private static final Ranks RANK = Ranks.of(1);
  private static final Instant THEN = Instant.parse("2026-01-02T12:00:00Z");

  private EventLog log = newLog();

  private static EventLog newLog() {
    return new EventLog("shop", 7, new EventLog.Limits(10, 10, Duration.ZERO));
  }

  private void record(Kind kind, Status status, DetectedBy learned) {
    Subject subject = new Subject(Subject.Kind.HOST, "host alpha");
    log.record(
        new MeshEvent("shop", RANK, kind, subject, status, Cause.of(learned, "why"), THEN),
        Duration.ZERO);
  }

  private void failOver() {
    EventLog before = log;
    log = newLog();
    log.restore(before.save(10, Duration.ZERO), 0, Duration.ZERO);
  }

  /** What is said 30 s later, when the plan has counted 3 s. */
  private Duration told() {
    return log.downtime().of(RANK, ofSeconds(3), THEN.plusSeconds(30));
  }

  @Test
  void theTimeWithoutAControllerCountsOnce() {
    record(Kind.MOVING, Status.INITIALIZING, DetectedBy.POLL);
    assertThat(told()).hasSeconds(3);
    failOver();
    assertThat(told()).hasSeconds(30);
    record(Kind.MOVED, Status.RUNNING, DetectedBy.POLL);
    assertThat(told()).hasSeconds(3);
  }

  @Test
  void aRankThatWasGivenUpCountsFromItsNextRestart() {
    record(Kind.RESTARTING, Status.INITIALIZING, DetectedBy.POLL);
    record(Kind.GAVE_UP, Status.FAILED, DetectedBy.POLL);
    failOver();
    assertThat(told()).hasSeconds(3);
  }

  @Test
  void aTerminationThatNobodySawGivesALowerBound() {
    record(Kind.FAILED, Status.FAILED, DetectedBy.MEMBER_LEFT);
    assertThat(log.downtime().isLowerBound(RANK)).isTrue();
    record(Kind.RESTARTED, Status.RUNNING, DetectedBy.POLL);
    record(Kind.FAILED, Status.FAILED, DetectedBy.PROCESS_EXIT);
    assertThat(log.downtime().isLowerBound(RANK)).isFalse();
  }
}
