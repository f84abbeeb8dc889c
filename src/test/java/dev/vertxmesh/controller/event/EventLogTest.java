package dev.vertxmesh.controller.event;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.runtime.Samples;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class EventLogTest {

  private static final MeshEvent CRASH = Samples.ended(Status.FAILED, "no model");
  private static final MeshEvent OTHER_CRASH = Samples.ended(Status.FAILED, "no memory");
  private static final MeshEvent STOP = Samples.ended(Status.STOPPED, "asked");
  private static final MeshEvent END = Samples.event(Kind.ENDED, Status.STOPPED);
  private static final MeshEvent AWAY = Samples.event(Kind.OUT_OF_REACH, Status.UNKNOWN);

  private static final Duration START = Duration.ofSeconds(100);
  private static final Duration HOUR = Duration.ofHours(1);

  private final EventLog log = log(3, 10, HOUR);

  private static EventLog log(int notices, int ends, Duration retention) {
    return new EventLog("scores", 7, new EventLog.Limits(notices, ends, retention));
  }

  private static MeshEvent told(MeshEvent event, int... ranks) {
    return new MeshEvent("scores", Ranks.of(ranks), event);
  }

  @Test
  @DisplayName("notices are numbered from 1; heartbeat and replay do not count")
  void numbers() {
    assertThat(log.heartbeat().sequence()).isZero();
    assertThat(log.record(told(CRASH, 1), START).id()).isEqualTo("scores/7/1");
    assertThat(log.heartbeat().sequence()).isEqualTo(1);
    assertThat(log.replay().sequence()).isEqualTo(1);
    assertThat(log.record(told(CRASH, 2), START).sequence()).isEqualTo(2);
    assertThat(log.heartbeat().isHeartbeat()).isTrue();
  }

  @Test
  @DisplayName("a new subscriber gets an empty replay if nothing has happened")
  void emptyReplay() {
    assertThat(log.replay().failures()).isEmpty();
    assertThat(log.replay().replay()).isTrue();
  }

  @Test
  @DisplayName("a replay lists each cause once, with all its ranks")
  void replayWithTwoCauses() {
    log.record(told(CRASH, 2), START);
    log.record(told(OTHER_CRASH, 0), START);
    log.record(told(CRASH, 5), START);
    assertThat(log.replay().failures()).containsExactly(told(CRASH, 2, 5), told(OTHER_CRASH, 0));
  }

  @Test
  @DisplayName("after a crash, a stop is replayed as a stop of the whole mesh")
  void stopIsMeshWide() {
    log.record(told(CRASH, 2), START);
    log.record(told(STOP), START);
    log.record(told(END), START);
    assertThat(log.replay().failures()).containsExactly(told(CRASH, 2), told(STOP), told(END));
    assertThat(log.replay().failures().get(1).concerns(Ranks.of(0))).isTrue();
    assertThat(log.replay().isFinal()).isTrue();
    assertThat(log.stop()).contains(told(STOP));
  }

  @Test
  @DisplayName("a failure of the whole mesh is a failure, not a stop")
  void meshWideFailure() {
    log.record(told(CRASH), START);
    assertThat(log.stop()).isEmpty();
    assertThat(log.latestProblem()).contains(told(CRASH));
    assertThat(log.replay().failures()).containsExactly(told(CRASH));
  }

  @Test
  @DisplayName("changes of reachability are published, but not replayed")
  void reachIsNotReplayed() {
    log.record(told(AWAY, 1), START);
    assertThat(log.since(0)).hasSize(1);
    assertThat(log.replay().failures()).isEmpty();
    assertThat(log.latestProblem()).isEmpty();
  }

  @Test
  @DisplayName("missed notices are returned in order")
  void since() {
    log.record(told(CRASH, 1), START);
    Notice second = log.record(told(CRASH, 2), START);
    Notice third = log.record(told(STOP, 3), START);
    assertThat(log.since(1)).containsExactly(second, third);
    assertThat(log.since(3)).isEmpty();
    assertThat(log.since(99)).isEmpty();
    assertThat(log.since(0)).hasSize(3);
  }

  @Test
  @DisplayName("a subscriber that missed more notices than are retained gets a replay")
  void gapBeyondLimit() {
    for (int rank = 0; rank < 4; rank++) {
      log.record(told(CRASH, rank), START);
    }
    assertThat(log.since(0)).containsExactly(log.replay());
    assertThat(log.since(1)).extracting(Notice::sequence).containsExactly(2L, 3L, 4L);
  }

  @Test
  @DisplayName("a log that retains no notices returns a replay instead of the missed ones")
  void keepsNothing() {
    EventLog none = log(0, 10, HOUR);
    none.record(told(CRASH, 1), START);
    assertThat(none.since(0)).containsExactly(none.replay());
    assertThat(none.since(1)).isEmpty();
  }

  @Test
  @DisplayName("the latest failure has its cause and all its ranks, and stops are ignored")
  void trouble() {
    log.record(told(STOP, 4), START);
    assertThat(log.latestProblem()).isEmpty();
    log.record(told(CRASH, 1), START);
    log.record(told(OTHER_CRASH, 2), START);
    assertThat(log.latestProblem()).contains(told(OTHER_CRASH, 2));
  }

  @Test
  @DisplayName(
      "only the first 300 causes keep their stack traces, in both the notices and the replay")
  void manyCauses() {
    List<MeshEvent> told = new ArrayList<>();
    for (int rank = 0; rank < 5_000; rank++) {
      Cause cause = Cause.thrown(DetectedBy.ESCAPE, new IllegalStateException("cause " + rank));
      MeshEvent end = MeshEvent.ended(Samples.ACTOR, Status.FAILED, cause, Samples.NOON);
      told.addAll(log.record(told(end, rank), START).failures());
    }

    assertThat(log.replay().failures()).isEqualTo(told);
    assertThat(told)
        .filteredOn(end -> !end.cause().thrown().orElseThrow().stack().isEmpty())
        .hasSize(300);
    assertThat(told.get(4_999).toString()).endsWith("IllegalStateException: cause 4999");
    assertThat(log.latestTerminations(1_000, START))
        .allMatch(end -> end.cause().thrown().isPresent());

    log.record(
        new MeshEvent(
            "scores", Ranks.range(0, 5_000), Samples.event(Kind.RESTARTED, Status.RUNNING)),
        START);
    assertThat(log.record(told.get(0), START).failures()).containsExactly(told.get(0));
  }

  @Test
  @DisplayName("only terminations are retained, in order and grouped by event")
  void keepsEnds() {
    EventLog log = log(3, 10, HOUR);
    log.record(end("first", Ranks.of(0)), START);
    log.record(end("second", Ranks.of(1)), START.plusSeconds(1));
    log.record(end("first", Ranks.of(2)), START.plusSeconds(2));
    log.record(happened(Kind.OUT_OF_REACH), START);
    log.record(happened(Kind.STALLED), START);
    MeshEvent over = happened(Kind.ENDED);
    log.record(over, START);

    assertThat(log.latestTerminations(1_000, START.plusSeconds(2)))
        .containsExactly(end("first", Ranks.of(0, 2)), end("second", Ranks.of(1)), over);
    assertThat(log.forgotten()).isZero();
  }

  @Test
  @DisplayName("beyond the limit, the oldest event is dropped and counted")
  void boundedInNumber() {
    EventLog log = log(3, 2, HOUR);
    for (int rank = 0; rank < 5; rank++) {
      log.record(end("rank " + rank, Ranks.of(rank)), START);
    }

    assertThat(log.latestTerminations(1_000, START))
        .containsExactly(end("rank 3", Ranks.of(3)), end("rank 4", Ranks.of(4)));
    assertThat(log.forgotten()).isEqualTo(3);
  }

  @Test
  @DisplayName("events older than the retention are dropped and counted")
  void boundedInAge() {
    EventLog log = log(3, 10, HOUR);
    log.record(end("old", Ranks.of(0)), START);
    log.record(end("new", Ranks.of(1)), START.plusSeconds(1));

    assertThat(log.latestTerminations(1_000, START.plus(HOUR))).hasSize(2);
    assertThat(log.latestTerminations(1_000, START.plus(HOUR).plusSeconds(1)))
        .containsExactly(end("new", Ranks.of(1)));
    assertThat(log.forgotten()).isOne();
  }

  @Test
  @DisplayName("retention can be unlimited in age, or keep nothing")
  void extremes() {
    EventLog ageless = log(3, 1, Duration.ZERO);
    ageless.record(end("old", Ranks.of(0)), START);
    assertThat(ageless.latestTerminations(1_000, START.plus(Duration.ofDays(300)))).hasSize(1);

    EventLog none = log(3, 0, HOUR);
    none.record(end("old", Ranks.of(0)), START);
    assertThat(none.latestTerminations(1_000, START)).isEmpty();
    assertThat(none.forgotten()).isOne();
  }

  private static MeshEvent end(String message, Ranks ranks) {
    return new MeshEvent("scores", ranks, Samples.ended(Status.FAILED, message));
  }

  private static MeshEvent happened(Kind kind) {
    MeshEvent event = Samples.event(kind, Status.UNKNOWN);
    return new MeshEvent("scores", Ranks.none(), event);
  }
}
