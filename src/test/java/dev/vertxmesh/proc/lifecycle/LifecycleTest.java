package dev.vertxmesh.proc.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.proc.lifecycle.Lifecycle.Unprocessed;
import dev.vertxmesh.protocol.LifecycleMessages.MovedCast;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LifecycleTest {

  private final Lifecycle<Cast> actor = new Lifecycle<>(false);
  private final Lifecycle<Cast> singleton = new Lifecycle<>(true);
  private final Cast first = new Cast();
  private final Cast second = new Cast();
  private final Cast third = new Cast();

  private static final class Cast extends InboxMessage {
    @Override
    protected boolean isCast() {
      return true;
    }

    @Override
    protected Optional<MovedCast> encode(int rank) {
      return Optional.empty();
    }

    @Override
    protected boolean expire() {
      return false;
    }

    @Override
    protected void refuse(MeshEvent end, long epoch, boolean mayResend) {
      throw new AssertionError("a cast is never refused");
    }
  }

  private void fillInbox() {
    actor.trackInbox();
    List.of(first, second, third).forEach(actor::enqueue);
  }

  @Test
  void unprocessedMessagesOfAFailedInstanceAreReclaimed() {
    fillInbox();
    assertThat(actor.begin(first)).isTrue();

    actor.terminate();

    assertThat(actor.begin(second)).isFalse();
    assertThat(actor.settle(second)).isFalse();
    assertThat(actor.reclaimInbox()).isEqualTo(new Unprocessed<>(List.of(second, third), 0));
  }

  @Test
  @DisplayName("a message is not redelivered if its processing began before it was enqueued")
  void messageThatIsBegunBeforeItIsEnqueuedIsNotRepeated() {
    actor.trackInbox();
    actor.begin(first);
    actor.enqueue(first);

    assertThat(actor.reclaimInbox().isEmpty()).isTrue();
  }

  @Test
  void messagesOfAnUntrackedConsumerAreNotRepeated() {
    actor.enqueue(first);

    assertThat(actor.reclaimInbox().isEmpty()).isTrue();
  }

  @Test
  @DisplayName(
      "a cast skipped by a later message counts as dropped unless it is processed afterwards")
  void overtakenCastCountsAsDroppedUnlessItIsProcessedLater() {
    fillInbox();
    actor.begin(third);
    actor.begin(first);

    assertThat(actor.reclaimInbox()).isEqualTo(new Unprocessed<>(List.of(), 1));
  }

  @Test
  void messageAlreadyReportedAsFailedIsNotHandedOver() {
    fillInbox();

    assertThat(actor.settle(first)).isTrue();
    assertThat(actor.reclaimInbox().messages()).containsExactly(second, third);
  }

  @Test
  void closedInboxRefusesMessagesButNotOtherWork() {
    fillInbox();
    actor.closeInbox();

    assertThat(actor.begin(first)).isFalse();
    assertThat(actor.admitsWork()).isTrue();
  }

  @Test
  void ordinaryRankIsReleasedAtItsDeadline() {
    actor.terminate();
    assertThat(actor.isReleased()).isFalse();

    assertThat(actor.onDeadline()).isFalse();
    assertThat(actor.isReleased()).isTrue();
  }

  @Test
  void singletonIsReleasedOnlyWhenNoThreadRunsItsCode() {
    singleton.terminate();
    assertThat(singleton.onDeadline()).isTrue();

    singleton.onUndeployed(true);
    assertThat(singleton.isStuck()).isTrue();
    assertThat(singleton.isReleased()).isFalse();

    singleton.onUndeployed(false);
    assertThat(singleton.isReleased()).isTrue();
  }
}
