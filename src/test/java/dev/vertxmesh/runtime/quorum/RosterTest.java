package dev.vertxmesh.runtime.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.quorum.Roster.Liveness;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RosterTest {

  private final Voters voters = new Voters(SeatRules.ON_DISK);
  private final Roster first = voters.foundedBy("abc");
  private final Roster changing = first.propose("a", voters.all("cde"));

  @ParameterizedTest
  @CsvSource({"abc, false", "cde, false", "acd, true"})
  void changeNeedsAMajorityOfEachList(String votes, boolean isMajority) {
    assertThat(changing.isMajority(voters.all(votes))).isEqualTo(isMajority);
  }

  @Test
  void concurrentProposalsBothStayInForce() {
    Roster rival = first.propose("b", voters.all("ab"));

    assertThat(Voters.lists(changing.merge(rival))).containsExactly("abc", "cde", "ab");
    assertThat(rival.merge(changing)).isEqualTo(changing.merge(rival));
  }

  @Test
  void mergeDoesNotBringBackAListThatWasReplaced() {
    assertThat(Voters.lists(changing.settle().merge(first))).containsExactly("cde");
    assertThat(Voters.lists(changing.merge(changing.settle()))).containsExactly("cde");
  }

  @Test
  void voteForOneRosterCountsForNoOther() {
    assertThat(
            List.of(
                first,
                changing,
                changing.settle(),
                first.propose("b", voters.all("ab")),
                first.with("b", Liveness.CRASHED),
                first.with("b", Liveness.STOPPED),
                first.absorb(List.of("x")),
                voters.foundedBy("bac")))
        .extracting(Roster::digest)
        .doesNotHaveDuplicates();
  }

  @Test
  void refutedDeathStaysRefuted() {
    Roster dead = first.with("b", Liveness.FORGOTTEN);

    assertThat(first.merge(dead).isDead("b")).isTrue();
    assertThat(dead.with("b", Liveness.ALIVE).merge(dead).isDead("b")).isFalse();
  }

  @Test
  void factAboutAVoterOutlastsThoseAboutOtherNodes() {
    Roster roster = first.with("b", Liveness.CRASHED);
    for (int node = 0; node < 40; node++) {
      roster = roster.with("node" + node, Liveness.STOPPED);
    }

    assertThat(roster.facts()).hasSize(33);
    assertThat(roster.isDead("b")).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"ALIVE, false", "STOPPED, false", "CRASHED, true", "FORGOTTEN, true"})
  void onlyCrashedAndForgottenVotersAreExcused(Liveness liveness, boolean isExcused) {
    Roster roster = first.with("a", liveness).with("b", liveness);

    assertThat(roster.isMajority(voters.all("c"))).isEqualTo(isExcused);
    assertThat(roster.with("c", liveness).isVacant()).isEqualTo(isExcused);
  }

  @ParameterizedTest
  @CsvSource({
    "a, FORGOTTEN, 0",
    "ab, FORGOTTEN, 1",
    "cd, FORGOTTEN, 0",
    "ab, CRASHED, 0",
    "bcd, CRASHED, 1"
  })
  void listIsDesertedIfItsExcusedVotersCouldConfirmAWrite(
      String gone, Liveness liveness, int deserted) {
    Roster roster = voters.foundedBy("abcd");
    for (String node : Voters.nodes(gone)) {
      roster = roster.with(node, liveness);
    }

    assertThat(roster.deserted()).hasSize(deserted);
  }
}
