package dev.vertxmesh.subscription;

import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.controller.event.EventLog;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ControllerMessages.Receipt;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class EventSequencerTest {

  private static final EventLog.Limits LIMITS = new EventLog.Limits(100, 0, Duration.ZERO);

  private final EventLog journal = new EventLog("scores", 7, LIMITS);
  private final EventSequencer sequencer = new EventSequencer("scores", false);

  @Test
  @DisplayName("notices in sequence are delivered, and duplicates are dropped")
  void order() {
    sequencer.take(journal.replay());
    Notice first = fail(0);
    assertThat(sequencer.take(first)).containsExactlyElementsOf(first.failures());
    assertThat(sequencer.take(first)).isEmpty();
    Notice second = fail(1);
    assertThat(sequencer.take(second)).containsExactlyElementsOf(second.failures());
    assertThat(sequencer.isBehind()).isFalse();
  }

  @Test
  @DisplayName("a notice that comes too early waits for those before it")
  void gap() {
    sequencer.take(journal.replay());
    Notice first = fail(0);
    Notice second = fail(1);
    assertThat(sequencer.take(second)).isEmpty();
    assertThat(sequencer.isBehind()).isTrue();
    assertThat(sequencer.last()).isZero();
    assertThat(sequencer.take(first)).hasSize(2).first().isEqualTo(first.failures().get(0));
    assertThat(sequencer.isBehind()).isFalse();
  }

  @Test
  @DisplayName("a heartbeat shows that notices are missing")
  void heartbeat() {
    sequencer.take(journal.replay());
    Notice lost = fail(0);
    assertThat(sequencer.take(journal.heartbeat())).isEmpty();
    assertThat(sequencer.isBehind()).isTrue();
    assertThat(sequencer.take(lost)).hasSize(1);
    assertThat(sequencer.isBehind()).isFalse();
  }

  @Test
  @DisplayName("a replay delivers only events that were not delivered before")
  void replay() {
    sequencer.take(journal.replay());
    MeshEvent event = FakeController.failed("proc died");
    sequencer.take(journal.record(new MeshEvent("scores", Ranks.of(0, 1), event), Duration.ZERO));
    journal.record(new MeshEvent("scores", Ranks.of(2), event), Duration.ZERO);
    assertThat(sequencer.take(journal.replay()))
        .containsExactly(new MeshEvent("scores", Ranks.of(2), event));
    assertThat(sequencer.take(journal.replay())).isEmpty();
    assertThat(sequencer.present())
        .containsExactly(new MeshEvent("scores", Ranks.of(0, 1, 2), event));
  }

  @Test
  @DisplayName("events of a newer epoch wait for its replay of the current state")
  void newerEpoch() {
    sequencer.take(journal.replay());
    Notice old = fail(0);
    sequencer.take(old);
    EventLog successor = new EventLog("scores", 8, LIMITS);
    successor.record(old.failures().get(0), Duration.ZERO);
    Notice news =
        successor.record(
            new MeshEvent("scores", Ranks.of(5), FakeController.failed("later")), Duration.ZERO);
    assertThat(sequencer.take(news)).isEmpty();
    assertThat(sequencer.isUnknownEpoch()).isTrue();
    assertThat(sequencer.take(successor.replay())).isEqualTo(news.failures());
    assertThat(sequencer.isUnknownEpoch()).isFalse();
    assertThat(sequencer.present())
        .as("what newcomers are told is what the newer controller tells")
        .containsExactlyElementsOf(successor.replay().failures());
    assertThat(sequencer.take(fail(1))).as("the old epoch is not heard any more").isEmpty();
  }

  @Test
  @DisplayName(
      "a new subscriber does not receive terminations from an earlier mesh of the same name")
  void respawned() {
    sequencer.take(journal.replay());
    sequencer.take(fail(0));
    assertThat(sequencer.take(new EventLog("scores", 8, LIMITS).replay())).isEmpty();
    assertThat(sequencer.present()).isEmpty();
  }

  @Test
  @DisplayName("the termination of the mesh is detected, even from a replay")
  void end() {
    journal.record(
        new MeshEvent("scores", Ranks.none(), FakeController.of(MeshEvent.Kind.ENDED, "all")),
        Duration.ZERO);
    List<MeshEvent> news = sequencer.take(journal.replay());
    assertThat(news).hasSize(1);
    assertThat(sequencer.hasEnded()).isTrue();
  }

  @Test
  @DisplayName("a restart discards earlier terminations, so memory stays bounded")
  void restarts() {
    sequencer.take(journal.replay());
    sequencer.take(fail(0));
    MeshEvent restarted = FakeController.of(MeshEvent.Kind.RESTARTED, "it runs again");
    Notice back = journal.record(new MeshEvent("scores", Ranks.of(0), restarted), Duration.ZERO);
    assertThat(sequencer.take(back)).containsExactlyElementsOf(back.failures());
    assertThat(sequencer.present()).isEmpty();
    assertThat(sequencer.take(journal.replay())).isEmpty();
  }

  @Test
  @DisplayName("a rank that new keys reuse keeps only its latest termination")
  void reusedRank() {
    sequencer.take(journal.replay());
    for (int key = 0; key < 10; key++) {
      journal.forget(Ranks.of(0));
      MeshEvent removed = FakeController.of(MeshEvent.Kind.STOPPED, "key " + key + " was removed");
      Notice stop = journal.record(new MeshEvent("scores", Ranks.of(0), removed), Duration.ZERO);
      assertThat(sequencer.take(stop)).containsExactlyElementsOf(stop.failures());
      assertThat(sequencer.present()).containsExactlyElementsOf(stop.failures());
      assertThat(sequencer.take(journal.replay())).isEmpty();
    }
  }

  @Test
  void overtakenReplayInventsNoRestart() {
    sequencer.take(journal.replay());
    Notice replay = journal.replay();
    Notice later = fail(0);
    sequencer.take(later);

    assertThat(sequencer.take(replay)).isEmpty();
    assertThat(sequencer.present()).isEqualTo(later.failures());
  }

  @Test
  void senderFollowsAbridgedNoticesWithoutAGap() {
    EventSequencer sender = new EventSequencer("scores", true);
    sender.take(journal.replay());
    MeshEvent failure = fail(0).failures().get(0);
    MeshEvent restart =
        new MeshEvent("scores", Ranks.of(0), FakeController.of(MeshEvent.Kind.RESTARTED, "back"));
    Notice first = Receipt.routesOf(new Notice("scores", 7, 1, false, nCopies(100, failure)));
    Notice second = Receipt.routesOf(new Notice("scores", 7, 2, false, List.of(failure, restart)));

    assertThat(first.failures()).hasSize(1);
    assertThat(second.failures()).containsExactly(restart);
    assertThat(sender.take(first)).isEmpty();
    assertThat(sender.take(second)).containsExactly(restart);
    assertThat(sender.isBehind()).isFalse();
  }

  private Notice fail(int rank) {
    return journal.record(
        new MeshEvent("scores", Ranks.of(rank), FakeController.failed("rank " + rank)),
        Duration.ZERO);
  }
}
