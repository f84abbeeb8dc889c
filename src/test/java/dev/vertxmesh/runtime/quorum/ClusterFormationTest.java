package dev.vertxmesh.runtime.quorum;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.quorum.Roster.Liveness;
import dev.vertxmesh.runtime.quorum.VoterStore.Stored;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who founds a cluster, and what happens when two clusters meet. */
class ClusterFormationTest {

  private final Voters hosts = new Voters(SeatRules.ON_DISK);
  private final Voters jvms = new Voters(SeatRules.IN_MEMORY);

  @Test
  void earliestHostFoundsTheClusterOnceAllMembersHaveAnswered() {
    hosts.connect("abc");
    hosts.ask("b", "ac");
    hosts.ask("a", "b");
    assertThat(hosts.host("a").roster().get()).isEmpty();
    assertThat(hosts.host("b").roster().get()).isEmpty();

    hosts.ask("a", "c");
    assertThat(hosts.lists("a")).containsExactly("abc");
  }

  @Test
  void hostFoundsNoClusterBesideAMemberWithAnotherDigest() {
    hosts.found("b");
    hosts.connect("ab");
    hosts.host("a").onReply(hosts.host("b").abstention(), hosts.now);
    hosts.host("a").advance();

    assertThat(hosts.host("a").roster().get()).isEmpty();
  }

  @Test
  void fewerThanTheInitialHostsFoundNoCluster() {
    hosts.initialHosts = 2;
    hosts.connect("a", "bc");
    hosts.run(2);

    assertThat(hosts.host("a").roster().get()).isEmpty();
    assertThat(hosts.withQuorum()).isEqualTo("bc");
  }

  @Test
  void jvmThatExpectsARosterFoundsNoCluster() {
    jvms.connect("a");
    jvms.host("a").roster().setExpected(true);
    jvms.run(2);

    assertThat(jvms.host("a").roster().get()).isEmpty();
  }

  @Test
  void onlyAFounderContinuesAListWhoseVotersAreAllGone() {
    jvms.adopt("bc", jvms.foundedBy("a").with("a", Liveness.FORGOTTEN));
    jvms.connect("bc");
    jvms.ask("c", "b");
    assertThat(jvms.lists("c")).containsExactly("a");

    jvms.ask("b", "c");
    assertThat(jvms.lists("b").get(1)).contains("b", "c");
  }

  @Test
  void olderClusterAbsorbsOneWhoseMajorityHasJoinedIt() {
    hosts.found("a", "bcd");
    hosts.connect("abc");
    hosts.run(4);

    assertThat(hosts.roster("a").clusterIds()).containsExactly("a", "b");
    assertThat(hosts.host("b").lease().lastConfirmation()).contains(hosts.now);
  }

  @Test
  void hostThatChangesClustersAloneIsNotConfirmedUntilItHasFencedItself() {
    hosts.found("a", "bcd");
    hosts.connect("abcd");
    hosts.ask("b", "a");
    hosts.connect("ab");
    hosts.run(29);
    assertThat(hosts.withQuorum()).isEqualTo("a");

    hosts.run(1);
    assertThat(hosts.withQuorum()).isEqualTo("ab");
    assertThat(hosts.roster("a").clusterIds()).containsExactly("a");
  }

  @Test
  void hostWithoutQuorumChangesClustersOnlyOnceItHasFencedItself() {
    hosts.found("a", "bcd");
    hosts.connect("ab");
    hosts.run(29);
    assertThat(hosts.roster("b").founder()).isEqualTo("b");

    hosts.run(1);
    assertThat(hosts.roster("b").clusterIds()).containsExactly("a");
  }

  @Test
  void obsoleteDiskOfAnOlderClusterYieldsToAWorkingOne() {
    hosts.found("bc");
    hosts.adopt("a", hosts.foundedBy("axy"));
    hosts.connect("abc");
    hosts.run(14);
    assertThat(hosts.roster("a").founder()).isEqualTo("a");
    assertThat(hosts.withQuorum()).isEqualTo("bc");

    hosts.run(1);
    assertThat(hosts.roster("a").clusterIds()).containsExactly("b");
  }

  @Test
  void singleHostWithAnEmptyDiskNeverReplacesAnOlderCluster() {
    hosts.adopt("a", hosts.foundedBy("axy"));
    hosts.found("b");
    hosts.run(20);
    hosts.connect("ab");
    hosts.ask("b", "a");

    assertThat(hosts.roster("a").founder()).isEqualTo("a");
    assertThat(hosts.roster("b").clusterIds()).containsExactly("a", "b");
  }

  @Test
  void returningHostNeverVotesForAListThatItHasHelpedToReplace() {
    Roster replaced = hosts.foundedBy("abc");
    hosts.adopt("a", hosts.foundedBy("y"));
    LocalRoster before = hosts.host("a").roster();
    before.replace(replaced.propose("a", hosts.all("ade")).settle(), false);
    before.replace(hosts.foundedBy("x"), false);
    hosts
        .host("A")
        .restore(new Stored(hosts.voter("a"), hosts.roster("a"), Optional.of(before.former())));

    hosts.host("A").roster().replace(replaced, false);

    assertThat(hosts.lists("A")).containsExactly("ade");
  }

  @Test
  void jvmLosesItsTenureWhenItChangesClusters() {
    jvms.found("a", "b");
    jvms.connect("ab");
    jvms.ask("a", "b");

    assertThat(jvms.host("a").lease().deadline()).isEqualTo(Voters.TIMEOUT);
    assertThat(jvms.host("b").lease().deadline()).isEqualTo(jvms.now);
  }

  @ParameterizedTest
  @CsvSource({"c, 0", "b, 15"})
  void jvmLosesItsTenureOnlyIfTheClusterHasContinuedWithoutIt(String forgotten, int deadline) {
    jvms.found("abc");
    jvms.host("a").roster().declare(forgotten, Liveness.FORGOTTEN);
    jvms.replyTo("a", "c");

    assertThat(jvms.host("c").lease().deadline()).isEqualTo(ofSeconds(deadline));
  }

  @Test
  void jvmThatHasSentAHeartbeatSinceItHadNoHandlerPreventsANewCluster() {
    jvms.connect("ab");
    jvms.replyTo("b", "a");
    jvms.host("a").onNoHandler("b", jvms.now);
    jvms.host("a").advance();

    assertThat(jvms.host("a").roster().get()).isEmpty();
  }

  @Test
  void hostTakesNeitherFactsNorObservationsToAnotherCluster() {
    hosts.found("ab");
    hosts.connect("a");
    LocalRoster roster = hosts.host("a").roster();
    roster.declare("b", Liveness.FORGOTTEN);
    roster.replace(hosts.foundedBy("x"), false);
    roster.replace(hosts.foundedBy("yb"), false);

    assertThat(hosts.roster("a")).isEqualTo(hosts.foundedBy("yb"));
    assertThat(hosts.host("a").fencedFor("b")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"true, ab", "false, a"})
  void clusterIsAbsorbedOnlyByAHostThatKnowsItsCurrentVoters(boolean knowsVoters, String ids) {
    hosts.found("bcd");
    hosts.host("b").roster().replace(hosts.foundedBy("abc"), knowsVoters);
    assertThat(hosts.roster("b").clusterIds()).isEqualTo(Voters.nodes(ids));
  }

  @Test
  void fencedHostDoesNotDeclareItsOldClusterAbsorbed() {
    hosts.found("bcd");
    hosts.adopt("a", hosts.foundedBy("ac"));
    hosts.connect("ab");
    hosts.pause(30);
    hosts.ask("b", "a");
    assertThat(hosts.roster("b").clusterIds()).containsExactly("a");
  }

  @Test
  void hostThatReturnsTwiceRestoresTheListWithWhichItLastLeft() {
    Roster first = hosts.foundedBy("abc");
    LocalRoster roster = hosts.host("a").roster();
    roster.adopt(first);
    roster.replace(hosts.foundedBy("x"), false);
    roster.replace(first.propose("a", hosts.all("ade")).settle(), false);
    roster.replace(hosts.foundedBy("x"), false);
    roster.replace(first, false);
    assertThat(hosts.lists("a")).containsExactly("ade");
  }

  @Test
  void jvmLosesItsTenureIfItWasRemovedFromTheList() {
    jvms.found("abc");
    jvms.adopt("a", jvms.roster("a").propose("a", jvms.all("ab")).settle());
    jvms.replyTo("a", "c");
    assertThat(jvms.host("c").lease().deadline()).isEqualTo(jvms.now);
  }

  @Test
  void jvmThatReturnsToItsClusterAssumesThatItHasJustVoted() {
    jvms.found("abc");
    jvms.connect("ab");
    jvms.pause(5);
    jvms.host("a").roster().replace(jvms.foundedBy("x"), false);
    jvms.host("a").roster().replace(jvms.roster("b"), false);
    jvms.ask("a", "b");
    assertThat(jvms.replyTo("b", "a").voteAgesMs()).contains(Map.of("c", 0L));
  }

  @Test
  void fencedHostThatHasJoinedAClusterDoesNotLeaveItAtOnce() {
    hosts.found("a", "bxy", "cvw");
    hosts.pause(30);
    hosts.connect("abc");
    hosts.ask("c", "b");
    hosts.ask("c", "a");

    assertThat(hosts.roster("c").founder()).isEqualTo("b");
  }
}
