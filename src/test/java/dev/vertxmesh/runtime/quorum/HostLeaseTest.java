package dev.vertxmesh.runtime.quorum;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.quorum.Roster.Liveness;
import dev.vertxmesh.runtime.quorum.VoterStore.Stored;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** For how long a host has quorum. */
class HostLeaseTest {

  private final Voters voters = new Voters(SeatRules.ON_DISK);

  private Duration deadline() {
    return voters.host("a").lease().deadline();
  }

  @Test
  void quorumLastsOneTimeoutFromTheSendingOfAHeartbeat() {
    voters.found("abc");
    voters.pause(2);
    Heartbeat slow = voters.replyTo("a", "b");
    voters.pause(4);
    voters.host("a").onReply(slow, ofSeconds(2));
    voters.host("a").advance();

    voters.pause(10);
    assertThat(voters.withQuorum()).isEqualTo("a");
    assertThat(voters.host("a").lease().lastConfirmation()).contains(ofSeconds(2));
    voters.pause(1);
    assertThat(voters.withQuorum()).isEmpty();
    assertThat(voters.host("a").lease().lastConfirmation()).isEmpty();
  }

  @Test
  void oldestVoteOfTheMajoritySetsTheDeadline() {
    voters.found("abcde");
    List<Long> deadlines = new ArrayList<>();
    for (String other : Voters.nodes("bdce")) {
      voters.pause(1);
      voters.host("a").onReply(voters.replyTo("a", other), voters.now);
      voters.host("a").lease().recount();
      deadlines.add(deadline().toSeconds());
    }

    assertThat(deadlines).containsExactly(15L, 16L, 17L, 18L);
  }

  @Test
  void replyWithAnotherRosterIsNoVote() {
    voters.found("abc");
    voters.pause(5);
    Heartbeat outdated = voters.replyTo("a", "b");
    voters.host("a").roster().declare("x", Liveness.STOPPED);
    voters.host("a").onReply(outdated, voters.now);
    voters.host("a").onReply(voters.host("c").abstention(), voters.now);
    voters.host("a").advance();

    assertThat(deadline()).isEqualTo(ofSeconds(15));
  }

  @ParameterizedTest
  @CsvSource({"abc, a, bc, bc", "abcd, ad, bc, ad"})
  void minorityLosesQuorumAsSoonAsTheRegistrySplits(
      String all, String one, String other, String majority) {
    voters.found(all);
    voters.connect(one, other);

    assertThat(voters.withQuorum()).isEqualTo(majority);
  }

  @Test
  void hostThatTheNewestListRemovesGetsNoExtension() {
    voters.found("bca");
    voters.adopt("b", voters.roster("b").propose("b", voters.all("bc")));
    voters.pause(1);
    voters.ask("a", "bc");

    assertThat(voters.withQuorum()).isEqualTo("bc");
    assertThat(deadline()).isEqualTo(ofSeconds(15));
  }

  @ParameterizedTest
  @EnumSource(SeatRules.class)
  void majorityOfARosterThatMayBeOutdatedWaitsForTheInitialHosts(SeatRules rules) {
    Voters starting = new Voters(rules);
    starting.initialHosts = 3;
    starting.adopt("ab", starting.foundedBy("abc"));
    starting.connect("ab");
    starting.run(2);
    assertThat(starting.withQuorum()).isEmpty();

    starting.connect("abc");
    starting.run(2);
    starting.connect("ab");
    starting.run(16);
    assertThat(starting.withQuorum()).isEqualTo("ab");
  }

  @Test
  void twoRunsOfOneHostHaveOneVote() {
    voters.found("abc");
    voters.host("C").restore(new Stored(voters.voter("c"), voters.roster("c"), Optional.empty()));
    voters.connect("aC");
    voters.ask("a", "C");

    assertThat(voters.withQuorum()).isEqualTo("a");
    assertThat(voters.host("a").roster().isMajority(Voters.nodes("aC"))).isTrue();
    assertThat(voters.host("a").roster().isMajority(Voters.nodes("cC"))).isFalse();
  }

  @Test
  void replyAfterAnExpiryIsNotCountedWithoutTheOtherRules() {
    voters.found("ab");
    voters.run(1);
    Heartbeat reply = voters.replyTo("a", "b");
    assertThat(voters.host("a").isRoutine(reply)).isTrue();
    assertThat(voters.host("a").isRoutine(voters.host("b").abstention())).isFalse();
    voters.host("a").lease().expire();
    assertThat(voters.host("a").isRoutine(reply)).isFalse();
  }

  @Test
  void leavingHostKeepsItsQuorumForTheHandoverButGetsNoExtension() {
    voters.found("ab");
    voters.host("a").roster().leave();
    voters.adopt("ab", voters.roster("a").propose("b", voters.all("b")).settle());
    voters.run(14);
    assertThat(voters.withQuorum()).isEqualTo("ab");
    voters.run(1);
    assertThat(voters.withQuorum()).isEqualTo("b");
  }
}
