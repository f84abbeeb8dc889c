package dev.vertxmesh.runtime.quorum;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.quorum.Roster.Liveness;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When the ranks of a lost host may start elsewhere. */
class HostFencingTest {

  private final Voters voters = new Voters(SeatRules.ON_DISK);

  private Optional<Duration> fencedFor(String node) {
    return voters.host("a").fencedFor(node);
  }

  @BeforeEach
  void found() {
    voters.found("abc");
    voters.run(1);
  }

  private void removeC() {
    voters.connect("ab", "c");
    voters.run(21);
    assertThat(voters.host("a").fencedNodes()).containsExactly("c");
  }

  @Test
  void lostVoterIsFencedOnlyAfterItsQuorumHasExpiredAndItWasRemoved() {
    voters.connect("ab", "c");
    voters.run(18);
    assertThat(voters.lists("a")).containsExactly("abc", "ab");
    assertThat(fencedFor("c")).isEmpty();

    voters.run(3);
    assertThat(voters.lists("a")).containsExactly("ab");
    assertThat(fencedFor("c")).contains(ofSeconds(2));
    assertThat(voters.host("a").fencing().isDead("c")).isFalse();
  }

  @Test
  void minorityFencesNobody() {
    voters.connect("a");
    voters.run(40);

    assertThat(voters.lists("a")).containsExactly("abc");
    assertThat(voters.host("a").fencedNodes()).isEmpty();
  }

  @Test
  void fencedTimeCountsOnlyUpToTheLastConfirmation() {
    removeC();
    Duration confirmed = voters.host("b").fencedFor("c").orElseThrow();

    voters.pause(14);
    assertThat(voters.host("b").fencedFor("c")).contains(confirmed);
    voters.pause(1);
    assertThat(voters.host("b").fencedFor("c")).isEmpty();
  }

  @Test
  void fencedTimeBeginsAgainAfterAnOutage() {
    removeC();
    voters.pause(60);
    voters.run(1);

    assertThat(fencedFor("c")).contains(Duration.ZERO);
  }

  @Test
  void removedHostThatReturnsIsNoLongerFenced() {
    removeC();
    voters.connect("abc");

    assertThat(fencedFor("c")).isEmpty();
  }

  @Test
  void unknownNodeGetsTheTimeToFenceItself() {
    assertThat(fencedFor("x")).isEmpty();
    voters.run(17);
    assertThat(fencedFor("x")).isEmpty();
    voters.run(1);
    assertThat(fencedFor("x")).contains(Duration.ZERO);
  }

  @Test
  void memberThatNeverHadAVoteIsNotFenced() {
    voters.connect("abcx");
    for (int round = 0; round < 3; round++) {
      voters.pause(10);
      voters.ask("a", "bc");
    }

    assertThat(fencedFor("x")).isEmpty();
  }

  @Test
  void crashedHostIsDeadOnceItsProcsHaveExited() {
    voters.connect("ab");
    voters.host("a").roster().declare("c", Liveness.CRASHED);

    voters.run(2);
    assertThat(fencedFor("c")).isEmpty();
    voters.run(1);
    assertThat(fencedFor("c")).contains(Duration.ZERO);
  }

  @Test
  void runningHostRefutesItsDeath() {
    voters.host("a").roster().declare("c", Liveness.FORGOTTEN);
    assertThat(fencedFor("c")).as("while it is a member").isEmpty();

    voters.ask("a", "c");
    voters.connect("ab", "c");
    assertThat(fencedFor("c")).isEmpty();
  }

  @Test
  void decisionsOfALostVoterCountAsMissedUntilAHostWithoutAnOutageVotes() {
    voters.connect("a", "bc");
    voters.host("a").fencing().noteOutage();
    assertThat(voters.host("a").fencing().unsynced()).containsExactly("b", "c");

    voters.connect("ab");
    assertThat(voters.host("a").fencing().unsynced()).containsExactly("c");
    voters.ask("a", "b");
    assertThat(voters.host("a").fencing().unsynced()).isEmpty();
  }

  @Test
  void hostThatWasFrozenMayHaveMissedTheDecisionsOfALostVoter() {
    voters.connect("ab");
    voters.pause(15);
    voters.ask("a", "b");

    assertThat(voters.host("a").fencing().unsynced()).containsExactly("c");
  }
}
