package dev.vertxmesh.runtime.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The view of voter c, whose fellow voters a and b run on its machine. */
class DeparturesTest {

  private final Map<String, QuorumState> hosts = new HashMap<>();
  private Duration now = Duration.ZERO;
  private List<String> members = List.of("a", "b", "c");

  private static Voter voter(String name) {
    return Voter.diskless(name, name, "10.0.0.1", Duration.ofSeconds(15), Instant.EPOCH);
  }

  private QuorumState host(String name) {
    return hosts
        .computeIfAbsent(name, absent -> QuorumState.inMemory(voter(name), 1, now))
        .at(now, members);
  }

  private void ask(String other) {
    host(other).onRequest(host("c").request(other));
    host("c").onReply(host(other).reply("c"), now);
    host("c").advance();
  }

  @BeforeEach
  void found() {
    host("a")
        .roster()
        .adopt(Roster.foundedBy(voter("a"), members.stream().map(DeparturesTest::voter).toList()));
    ask("a");
    ask("b");
  }

  private void exitAfter(int seconds, String... remaining) {
    now = now.plusSeconds(seconds);
    members = List.of(remaining);
    host("c").departures().onExited("a");
    host("c").departures().onExited("b");
    host("c").advance();
  }

  private boolean hasQuorum() {
    host("c").advance();
    return host("c").lease().holds();
  }

  @Test
  void survivorContinuesAtOnceUnderANewLease() {
    exitAfter(1, "c");

    assertThat(host("c").lease().deadline()).isEqualTo(now);
    assertThat(hasQuorum()).isTrue();
    assertThat(host("c").fencedFor("a")).isPresent();
  }

  @Test
  void peerExitGivesNoQuorumIfThisVoterMayHaveBeenRemoved() {
    exitAfter(16, "c");

    assertThat(hasQuorum()).isFalse();
  }

  @Test
  void peerExitIsNotCountedWhileAMemberMayHaveANewerVoterList() {
    Roster known = host("a").roster().get().orElseThrow();
    host("d")
        .roster()
        .adopt(
            known
                .propose(
                    "a", Stream.of("a", "b", "c", "d", "e").map(DeparturesTest::voter).toList())
                .settle());
    exitAfter(1, "c", "d");
    assertThat(hasQuorum()).isFalse();

    ask("d");
    ask("d");
    assertThat(host("c").fencedFor("a")).isPresent();
    assertThat(hasQuorum()).as("the vote of e is missing").isFalse();
  }

  private List<String> clusterIdsAfter(int seconds, Optional<Set<String>> list) {
    host("c").departures().onForeignClusters(Map.of("old", List.of("x")));
    now = now.plusSeconds(seconds);
    NodeList nodes = host("c").nodes();
    list.ifPresent(
        names -> {
          nodes.expect(NameListing.EMPTY);
          nodes.beginRequest(false);
          nodes.onAnswer(new NameListing(names));
        });
    ask("a");
    ask("b");
    return host("c").roster().get().orElseThrow().clusterIds();
  }

  @Test
  void rosterOfNeighboursGivesAMinorityNoQuorumBeforeTheyAnswer() {
    members = List.of("a", "d");
    NodeList nodes = host("d").nodes();
    nodes.expect(NameListing.EMPTY);
    nodes.beginRequest(false);
    nodes.onAnswer(new NameListing(Set.of("d", "e", "f")));

    host("d").roster().adopt(Roster.foundedBy(voter("d"), List.of(voter("d"), voter("a"))));
    host("d").advance();

    assertThat(nodes.forbidsQuorum()).isTrue();
  }

  @Test
  void foreignClusterIsAbsorbedOnceItIsFenced() {
    assertThat(clusterIdsAfter(17, Optional.of(Set.copyOf(members)))).containsExactly("a");
    assertThat(clusterIdsAfter(1, Optional.of(Set.copyOf(members)))).containsExactly("a", "old");
    assertThat(host("c").fencedFor("x")).as("it may not have read the list yet").isEmpty();
  }

  @Test
  void withoutAListTheControllersOfAnAbsorbedClusterFailOverAtOnce() {
    Voter old = voter("old");
    host("c").roster().remember(Roster.foundedBy(old, List.of(old, voter("c"), voter("x"))));

    assertThat(clusterIdsAfter(17, Optional.empty())).containsExactly("a");
    assertThat(host("c").fencedFor("x")).isEmpty();

    assertThat(clusterIdsAfter(1, Optional.empty())).containsExactly("a", "old");
    ask("a");
    assertThat(host("a").fencedFor("x")).as("on a voter that has never met it").isPresent();
  }

  @Test
  void foreignClusterThatMayStillRunIsNotAbsorbed() {
    assertThat(clusterIdsAfter(60, Optional.empty())).containsExactly("a");
    assertThat(clusterIdsAfter(60, Optional.of(Set.of("a", "b", "c", "x")))).containsExactly("a");
  }

  @Test
  void foreignClusterIsNotAbsorbedWhileAMemberIsSilent() {
    host("c").roster().remember(Roster.foundedBy(voter("old"), List.of(voter("old"))));
    members = List.of("a", "b", "c", "silent");
    assertThat(clusterIdsAfter(18, Optional.empty())).containsExactly("a");
  }

  @Test
  void havingLeftOneClusterSaysNothingAboutAnother() {
    host("c").roster().remember(Roster.foundedBy(voter("other"), List.of(voter("other"))));
    assertThat(clusterIdsAfter(18, Optional.empty())).containsExactly("a");
  }

  @Test
  void controllerOfAnAbsorbedClusterIsNotForgottenWhileItIsAMember() {
    host("c").roster().remember(Roster.foundedBy(voter("old"), List.of(voter("old"))));
    members = List.of("a", "b", "c", "x");
    host("c").onNoHandler("x", now);
    assertThat(clusterIdsAfter(18, Optional.empty())).containsExactly("a", "old");
    assertThat(host("c").fencing().hasExited("x")).isFalse();
  }

  @Test
  void peerExitCountsOnlyOnceEachMemberHasSinceAnsweredWithTheSameRoster() {
    exitAfter(1, "b", "c");
    host("c").onReply(host("b").abstention(), now);
    host("c").advance();
    assertThat(host("c").fencing().hasExited("a")).isFalse();
    ask("b");
    assertThat(host("c").fencing().hasExited("a")).isTrue();
    assertThat(host("c").fencing().hasExited("b")).as("while it is a member").isFalse();
  }

  @Test
  void minorityAbsorbsNoForeignCluster() {
    host("c").roster().remember(Roster.foundedBy(voter("old"), List.of(voter("old"))));
    members = List.of("c");
    host("c").departures().onForeignClusters(Map.of("old", List.of("x")));
    now = now.plusSeconds(18);
    assertThat(hasQuorum()).isFalse();
    assertThat(host("c").roster().get().orElseThrow().clusterIds()).containsExactly("a");
  }

  @Test
  void memberThatWasDeclaredDeadIsFencedOnlyOnceItHasNoHandler() {
    host("c").roster().declare("a", Roster.Liveness.FORGOTTEN);
    assertThat(host("c").peers().abstains("a")).isFalse();
    assertThat(host("c").fencedFor("a")).isEmpty();

    host("c").onNoHandler("a", now);
    assertThat(host("c").peers().abstains("a")).isTrue();
    assertThat(host("c").fencedFor("a")).isPresent();
  }

  @Test
  void onlyNodesThatAreNeitherMembersNorVotersAreDiscardedAfterADay() {
    members = List.of("c", "member", "gone");
    host("c").advance();
    members = List.of("c", "member");
    now = now.plusDays(2);
    FailureDetector peers = host("c").peers();
    peers.prune(host("c").roster().get().orElseThrow());

    assertThat(List.of("a", "member", "gone"))
        .filteredOn(peers::isKnown)
        .containsExactly("a", "member");
  }
}
