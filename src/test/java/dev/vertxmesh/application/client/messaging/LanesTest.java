package dev.vertxmesh.application.client.messaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.application.client.messaging.Lanes.Lane;
import org.junit.jupiter.api.Test;

class LanesTest {

  private static final long DEADLINE = 1_000;

  private final Lanes<String> lanes = new Lanes<>();

  private Lane<String> send(long sequence) {
    return lanes.enter("pump", "route " + sequence, sequence, DEADLINE);
  }

  private void comeBack(Lane<String> lane, long sequence) {
    assertThat(lanes.block(lane, sequence)).isTrue();
    lanes.leave(lane, sequence, false);
  }

  private boolean isBlockedAt(long now) {
    lanes.clear(now);
    return lanes.isBlocked("pump");
  }

  @Test
  void laneStaysBlockedUntilTheLaterMessagesHaveComeBack() {
    Lane<String> lane = send(1);
    send(2);

    comeBack(lane, 1);
    assertThat(isBlockedAt(0)).isTrue();
    assertThat(lanes.isBlocked("valve")).isFalse();

    comeBack(lane, 2);
    assertThat(isBlockedAt(0)).isFalse();
    assertThat(lane.isOvertaken(1)).isFalse();
  }

  @Test
  void messageIsOvertakenOnlyByALaterDelivery() {
    Lane<String> lane = send(1);
    send(2);
    send(3);

    lanes.leave(lane, 2, true);
    comeBack(lane, 1);
    comeBack(lane, 3);

    assertThat(lane.isOvertaken(1)).isTrue();
    assertThat(lane.isOvertaken(3)).isFalse();
  }

  @Test
  void earlierMessageDelaysNoOtherAndIsNotSentAgainAfterThem() {
    Lane<String> lane = send(1);
    send(2);

    comeBack(lane, 2);
    assertThat(isBlockedAt(0)).isFalse();
    Lane<String> again = send(2);

    comeBack(lane, 1);
    assertThat(isBlockedAt(0)).isTrue();
    lanes.leave(again, 2, true);

    assertThat(isBlockedAt(0)).isFalse();
    assertThat(lane.isOvertaken(1)).isTrue();
  }

  @Test
  void earlierMessageThatComesBackLastIsSentAgainWhileTheLaterOnesStillWait() {
    Lane<String> lane = send(1);
    send(2);
    comeBack(lane, 2);
    assertThat(isBlockedAt(0)).isFalse();

    comeBack(lane, 1);

    assertThat(isBlockedAt(0)).isFalse();
    assertThat(lane.isOvertaken(1)).isFalse();
  }

  @Test
  void messageWithoutAnOutcomeBlocksOnlyUntilItsDeadline() {
    Lane<String> lane = send(1);
    send(2);

    comeBack(lane, 1);

    assertThat(isBlockedAt(DEADLINE)).isTrue();
    assertThat(isBlockedAt(DEADLINE + 1)).isFalse();
    assertThat(lanes.block(lane, 2)).isFalse();
  }

  @Test
  void laneIsForgottenWithItsLastOutcome() {
    Lane<String> lane = send(1);
    assertThat(send(2).route()).isEqualTo("route 1");

    lanes.leave(lane, 1, true);
    lanes.leave(lane, 2, true);

    assertThat(send(3).route()).isEqualTo("route 3");
  }
}
