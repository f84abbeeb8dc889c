package dev.vertxmesh.runtime.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.quorum.Roster.Liveness;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the JVMs of an application may conclude from its list of nodes. */
class NodeListTest {

  private final Voters jvms = new Voters(SeatRules.IN_MEMORY);

  private void found(String nodes, String listed) {
    jvms.list(nodes, listed);
    jvms.found(nodes);
    jvms.run(2);
    assertThat(jvms.withQuorum()).isEqualTo(nodes);
  }

  private NodeList listOf(String node) {
    return jvms.host(node).nodes();
  }

  @Test
  void noClusterIsFoundedUntilAllListedNodesAnswer() {
    jvms.list("abc", "abc");
    jvms.connect("ab", "c");
    jvms.run(5);
    assertThat(jvms.withQuorum()).isEmpty();
    assertThat(listOf("a").obstacle().orElseThrow()).contains("waiting for the listed nodes c:");

    jvms.connect("abc");
    jvms.run(4);
    assertThat(jvms.withQuorum()).isEqualTo("abc");
    assertThat(listOf("a").obstacle()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"'', it is empty", "b, lacks 'a'"})
  void listThatLacksThisJvmFoundsNoCluster(String listed, String defect) {
    jvms.list("ab", listed);
    jvms.connect("ab");
    jvms.run(4);

    assertThat(jvms.withQuorum()).isEmpty();
    assertThat(listOf("a").obstacle().orElseThrow()).contains(defect);
  }

  @ParameterizedTest
  @CsvSource({"shop-1, true", "shop-1.shop:5701 (an unknown name), true", "10.0.0.2, false"})
  void firstPodOfAStatefulSetNamesThePolicyThatStartsTheOthers(String other, boolean isPod) {
    listOf("a").expect(NameListing.EMPTY);
    listOf("a").beginRequest(false);
    listOf("a").onAnswer(new NameListing(Set.of("a", other)));

    assertThat(listOf("a").obstacle().orElseThrow().contains("podManagementPolicy: Parallel"))
        .isEqualTo(isPod);
  }

  @Test
  void listIsTrustedForOneTimeoutFromItsRequest() {
    listOf("a").expect(NameListing.EMPTY);
    assertThat(listOf("a").beginRequest(false)).isTrue();
    jvms.pause(14);
    assertThat(listOf("a").beginRequest(false)).isFalse();
    listOf("a").onAnswer(new NameListing(Set.of("a")));
    assertThat(listOf("a").areAllPresent()).isTrue();

    jvms.pause(1);
    assertThat(listOf("a").areAllPresent()).isFalse();
  }

  @Test
  void listIsOutdatedByANewJvmWhoseNameMayStandForAnEarlierRun() {
    found("ab", "ab");
    jvms.connect("aB");
    jvms.ask("a", "B");
    assertThat(listOf("a").areAllPresent()).isFalse();

    jvms.run(1);
    assertThat(listOf("a").areAllPresent()).isTrue();
    assertThat(jvms.all("abB")).filteredOn(listOf("a")::isAbsent).containsExactly(jvms.voter("b"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"abc", "ac", "cx"})
  void minorityForgetsNobodyWhileAListedNodeIsUnreachable(String listed) {
    found("abc", "abc");
    jvms.connect("c");
    jvms.list("c", listed);
    jvms.run(30);

    assertThat(jvms.roster("c").facts()).isEmpty();
    assertThat(jvms.withQuorum()).isEmpty();
  }

  @ParameterizedTest(name = "after the list {0}, for {1} s")
  @CsvSource({"abc, 18", "a, 120"})
  void survivorWaitsUntilUnlistedVotersHaveFencedThemselvesOrTheListHasCaughtUp(
      String earlier, int seconds) {
    found("abc", earlier);
    jvms.connect("a");
    jvms.list("a", "a");
    jvms.run(seconds);
    assertThat(jvms.roster("a").facts()).isEmpty();

    jvms.run(2);
    assertThat(jvms.withQuorum()).isEqualTo("a");
    assertThat(jvms.host("a").fencedNodes()).containsExactly("b", "c");
  }

  @Test
  void listSaysNothingAboutVotersThatHaveLongRunWithoutBeingInIt() {
    found("ab", "b");
    jvms.run(110);
    assertThat(listOf("b").isAbsent(jvms.voter("a"))).isTrue();
    assertThat(listOf("b").mayForget()).isFalse();

    jvms.run(20);
    jvms.connect("b");
    jvms.run(30);
    assertThat(jvms.withQuorum()).isEmpty();
    assertThat(listOf("b").obstacle().orElseThrow()).contains("lacks the voter a");
  }

  @ParameterizedTest
  @CsvSource({"c, ''", "bc, ab", "x, ab"})
  void majorityGivesUpItsQuorumOnlyIfTheListedVotersMayForgetIt(String listed, String withQuorum) {
    found("abc", "abc");
    jvms.connect("ab");
    jvms.list("ab", listed);
    jvms.run(8);

    assertThat(jvms.withQuorum()).isEqualTo(withQuorum);
  }

  @Test
  void jvmThatWasFrozenReadsTheListBeforeItCountsVotes() {
    found("ab", "ab");
    jvms.pause(38);
    jvms.ask("a", "b");
    assertThat(jvms.withQuorum()).isEmpty();

    jvms.run(1);
    assertThat(jvms.withQuorum()).isEqualTo("ab");
  }

  @ParameterizedTest
  @CsvSource({"bcx, abc", "bcxy, a"})
  void votesOfAnotherApplicationCountOnlyWithMostOfTheOwnList(String listed, String withQuorum) {
    jvms.list("bc", listed);
    jvms.found("abc");
    jvms.run(2);

    assertThat(jvms.withQuorum()).isEqualTo(withQuorum);
  }

  @Test
  void voterOfAnotherApplicationIsNoticedBeforeItAnswers() {
    jvms.list("b", "bxy");
    jvms.adopt("b", jvms.foundedBy("ba"));
    jvms.connect("b");
    jvms.host("b").advance();
    assertThat(jvms.withQuorum()).as("before the first list").isEmpty();

    jvms.run(2);
    assertThat(jvms.withQuorum()).isEmpty();
  }

  @Test
  void listedMemberIsPresentOnlyWhileItAnswersWithTheSameRoster() {
    found("ab", "ab");
    jvms.pause(6);
    assertThat(listOf("a").areAllPresent()).isFalse();

    jvms.run(1);
    assertThat(listOf("a").areAllPresent()).isTrue();

    jvms.host("a").roster().declare("x", Liveness.STOPPED);
    jvms.host("a").onNoHandler("b", jvms.now.plusSeconds(1));
    assertThat(listOf("a").areAllPresent()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"shop, true", "billing, false", "'', false"})
  void minorityOfANamedApplicationCountsNoVotesOfOthers(String other, boolean holds) {
    Voter self = jvms.voter("a").of("shop");
    QuorumState state = QuorumState.inMemory(self, 1, jvms.now);
    state.roster().adopt(Roster.foundedBy(self, List.of(self, jvms.voter("b").of(other))));
    state.nodes().expect(NameListing.EMPTY);
    state.nodes().beginRequest(false);
    state.nodes().onAnswer(new NameListing(Set.of("a", "x", "y")));
    state.advance();
    assertThat(state.lease().holds()).isEqualTo(holds);
  }

  @Test
  void memberOfAnotherApplicationIsNoticedAlthoughItHasFallenSilent() {
    jvms.list("a", "axy");
    jvms.adopt("a", jvms.foundedBy("a"));
    jvms.connect("ab");
    jvms.ask("a", "b");
    jvms.pause(6);
    listOf("a").beginRequest(false);
    listOf("a").onAnswer(new NameListing(Set.of("a", "x", "y")));
    jvms.host("a").advance();
    assertThat(jvms.withQuorum()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"0, false", "1, true"})
  void listMayPredateAVoterThatGotAVoteAfterThisJvmHadStarted(int lastVote, boolean mayPredate) {
    jvms.found("ab");
    jvms.list("c", "bc");
    jvms.run(lastVote);
    jvms.connect("bc");
    assertThat(listOf("c").mayPredate(jvms.voter("a"))).as("without a witness").isTrue();
    jvms.pause(5);
    jvms.ask("c", "b");
    assertThat(listOf("c").mayPredate(jvms.voter("a"))).isEqualTo(mayPredate);
  }

  @Test
  void replyThatSaysNothingAboutAVoterDoesNotShowThatItWasSilent() {
    jvms.found("ab");
    jvms.connect("abc");
    jvms.ask("c", "b");
    assertThat(listOf("c").mayPredate(jvms.voter("a"))).isTrue();
  }

  @Test
  void waitForAnUnlistedVoterBeginsAgainIfTheListNamesItInBetween() {
    found("ab", "ab");
    jvms.connect("b");
    for (String listed : List.of("b", "ab", "b")) {
      jvms.list("b", listed);
      jvms.run(15);
    }
    assertThat(jvms.roster("b").facts()).isEmpty();
    jvms.run(10);
    assertThat(jvms.withQuorum()).isEqualTo("b");
  }

  @Test
  void unlistedVoterIsNotForgottenWhileItIsAMember() {
    found("ab", "ab");
    for (int round = 0; round < 6; round++) {
      jvms.pause(10);
      listOf("b").beginRequest(false);
      listOf("b").onAnswer(new NameListing(Set.of("b")));
      jvms.host("b").advance();
    }
    assertThat(jvms.roster("b").facts()).isEmpty();
    jvms.connect("b");
    jvms.host("b").advance();
    assertThat(jvms.roster("b").isDead("a")).isTrue();
  }

  @Test
  void waitForAnUnlistedVoterCountsFromTheLastVoteThatItGot() {
    found("ab", "ab");
    jvms.connect("b");
    jvms.list("b", "b");
    jvms.run(10);
    jvms.ask("a", "b");
    jvms.run(17);
    assertThat(jvms.roster("b").isDead("a")).isFalse();
    jvms.run(1);
    assertThat(jvms.roster("b").isDead("a")).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void listedMemberWithoutAHandlerIsAccountedForOnlyOnceItHasStopped(boolean hasStopped) {
    found("ab", "ab");
    jvms.pause(6);
    jvms.host("a").roster().declare(hasStopped ? "b" : "x", Liveness.STOPPED);
    assertThat(listOf("a").areAllPresent()).isFalse();

    jvms.host("a").onNoHandler("b", jvms.now);
    assertThat(listOf("a").areAllPresent()).isEqualTo(hasStopped);
  }

  @Test
  void listContainsOnlyTheNamesOfItsLatestAnswer() {
    found("ab", "ab");
    listOf("a").onAnswer(new NameListing(Set.of("a")));

    assertThat(Voters.nodes("abc")).filteredOn(listOf("a")::contains).containsExactly("a");
  }

  @Test
  void memberCountsAsUnlistedFromItsFirstAnswerAlthoughItHasNoVote() {
    jvms.adopt("a", jvms.foundedBy("xa"));
    jvms.list("a", "ax");
    jvms.connect("ab");
    jvms.run(100);
    assertThat(listOf("a").isAbsent(jvms.voter("b"))).isTrue();

    jvms.run(40);
    assertThat(listOf("a").isAbsent(jvms.voter("b"))).isFalse();
  }
}
