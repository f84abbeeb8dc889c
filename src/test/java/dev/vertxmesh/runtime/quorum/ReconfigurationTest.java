package dev.vertxmesh.runtime.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.quorum.VoterStore.Stored;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a new voter list replaces the old one. */
class ReconfigurationTest {

  private final Voters voters = new Voters(SeatRules.ON_DISK);

  private void propose(String hosts, String list) {
    String author = hosts.substring(0, 1);
    voters.adopt(hosts, voters.roster(author).propose(author, voters.all(list)));
  }

  private void assertRemovedAtSecond(int second, String node) {
    voters.run(second - 1 - (int) voters.now.toSeconds());
    assertThat(voters.roster("a").isListed(node)).as("a second earlier").isTrue();
    voters.run(1);
    assertThat(voters.roster("a").isListed(node)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void removalWaitsUntilEachVoteOfTheMajorityHasExpired(String lastVoter) {
    voters.found("abc");
    voters.pause(5);
    voters.ask("c", lastVoter);
    voters.connect("ab");
    propose("ab", "ab");

    assertRemovedAtSecond(5 + 18, "c");
  }

  @Test
  void restartedHostAssumesThatItHasJustVoted() {
    voters.found("abc");
    voters.pause(5);
    voters.connect("aB");
    voters.host("B").restore(new Stored(voters.voter("b"), voters.roster("b"), Optional.empty()));

    assertRemovedAtSecond(5 + 18, "c");
  }

  @Test
  void voteUnderAnEarlierListDelaysARemovalByOtherVoters() {
    voters.found("abc");
    voters.host("d").roster().adopt(voters.roster("a"));
    voters.pause(5);
    voters.ask("c", "b");
    voters.pause(2);
    voters.connect("abd");
    propose("abd", "acd");
    voters.host("b").roster().leave();
    voters.ask("a", "bd");
    assertThat(voters.lists("a")).containsExactly("acd");

    voters.connect("ad");
    assertRemovedAtSecond(5 + 18, "c");
  }

  @Test
  void hostThatMissedAChangeAssumesThatTheDroppedListHasJustVoted() {
    voters.found("abc");
    voters.pause(5);
    voters.connect("a");
    voters.adopt("a", voters.roster("a").propose("b", voters.all("ac")).settle());

    assertRemovedAtSecond(5 + 18, "c");
  }

  @Test
  void newListIsSettledOnceAMajorityOfItHasCaughtUpUnderThatRoster() {
    voters.found("a");
    String earlier = voters.roster("a").digest();
    voters.connect("abc");
    Voters.nodes("abc").forEach(node -> voters.host(node).reconfiguration().useReplica(true));
    propose("abc", "abc");

    voters.host("b").reconfiguration().onCaughtUp(voters.roster("a").digest());
    voters.host("c").reconfiguration().onCaughtUp(earlier);
    voters.run(2);
    assertThat(voters.lists("a")).containsExactly("a", "abc");

    voters.host("c").reconfiguration().onCaughtUp(voters.roster("a").digest());
    voters.run(1);
    assertThat(voters.lists("a")).containsExactly("abc");
    assertThat(voters.host("a").reconfiguration().isBehind()).isFalse();
  }

  @Test
  void newHostsGiveAMinorityNoQuorum() {
    voters.found("abc");
    voters.connect("ade");
    propose("a", "ade");
    voters.run(20);

    assertThat(voters.lists("a")).containsExactly("abc", "ade");
    assertThat(voters.withQuorum()).isEmpty();
  }

  @Test
  void leavingHostIsNeededUntilTheOthersHaveSettledAListWithoutIt() {
    voters.found("ab");
    voters.host("a").roster().leave();
    voters.ask("a", "b");
    assertThat(voters.host("a").roster().hasLeft()).isFalse();

    voters.run(3);
    assertThat(voters.host("a").roster().hasLeft()).isTrue();
    assertThat(voters.lists("b")).containsExactly("b");
  }

  @Test
  void youngJvmsWaitUntilTheMajorityCanDependOnThem() {
    Voters jvms = new Voters(SeatRules.IN_MEMORY);
    jvms.found("a");
    jvms.run(5);
    jvms.connect("abc");
    jvms.run(12);
    assertThat(jvms.withQuorum()).isEqualTo("ab");
    assertThat(jvms.host("b").awaitsAdmission()).isFalse();
    assertThat(jvms.host("c").awaitsAdmission()).isTrue();

    jvms.run(2);
    assertThat(jvms.lists("a")).containsExactly("abc");
  }

  @Test
  void boundFromAnotherHostNeverShortensTheWaitForAnOwnVote() {
    voters.found("abc");
    voters.pause(5);
    voters.ask("c", "a");
    voters.connect("ab");
    voters.ask("a", "b");
    assertThat(voters.replyTo("b", "a").voteAgesMs()).contains(Map.of("c", 0L));
  }

  @Test
  void boundFromAHostWithAnOlderRosterIsIgnored() {
    voters.found("abc");
    voters.connect("ab");
    voters.pause(5);
    Heartbeat outdated = voters.replyTo("a", "b");
    voters.adopt("a", voters.roster("a").propose("c", voters.all("cab")).settle());
    voters.host("a").onReply(outdated, voters.now);
    assertThat(voters.host("a").reply("b").voteAgesMs()).contains(Map.of("c", 0L));
  }

  @Test
  void overtakenReplyDoesNotShowThatNoDecisionsWereMissed() {
    voters.found("abc");
    voters.connect("ab");
    Heartbeat overtaken = voters.replyTo("a", "b");
    voters.pause(1);
    voters.host("a").fencing().noteOutage();
    voters.host("b").fencing().noteOutage();
    voters.ask("a", "b");
    voters.host("a").onReply(overtaken, Duration.ZERO);
    assertThat(voters.host("a").fencing().unsynced()).containsExactly("c");
  }

  @Test
  void fencedHostKeepsAListThatTheMajorityDoesNotKnowYet() {
    voters.found("abc");
    propose("c", "abcd");
    voters.pause(30);
    voters.ask("a", "b");
    voters.host("a").roster().declare("x", Roster.Liveness.STOPPED);
    voters.replyTo("a", "c");
    assertThat(voters.lists("c")).containsExactly("abc", "abcd");
  }

  @Test
  void leavingHostThatHasSettledItsRemovalStaysUntilTheOthersKnow() {
    voters.found("ab");
    LocalRoster leaving = voters.host("a").roster();
    leaving.leave();
    leaving.adopt(voters.roster("a").propose("b", voters.all("b")).settle());
    assertThat(leaving.hasLeft()).isFalse();
    voters.ask("a", "b");
    assertThat(leaving.hasLeft()).isTrue();
    assertThat(voters.lists("a")).containsExactly("b");
  }

  @Test
  void replicasIncludeJoiningHostsButNoneOfAnotherCluster() {
    voters.found("abc", "x");
    voters.connect("abdx");
    voters.host("a").onReply(voters.replyTo("a", "d"), voters.now);
    assertThat(voters.host("a").roster().replicas()).containsExactly("b", "d");
    assertThat(voters.host("a").roster().reachableVoters()).containsExactly("a", "b");
  }
}
