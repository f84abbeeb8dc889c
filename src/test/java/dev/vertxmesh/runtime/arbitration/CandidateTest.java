package dev.vertxmesh.runtime.arbitration;

import static dev.vertxmesh.runtime.arbitration.SampleRecords.TIMING;
import static dev.vertxmesh.runtime.arbitration.SampleRecords.member;
import static dev.vertxmesh.runtime.arbitration.SampleRecords.next;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Stamp;
import dev.vertxmesh.runtime.arbitration.Member.Role;
import dev.vertxmesh.runtime.arbitration.VoteStatus.Weight;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How JVM a edits the members of the record. At first it receives no pings. */
class CandidateTest {

  private final RecordHistory history = new RecordHistory("a", TIMING, true);
  private final Peers peers = new Peers(TIMING);
  private final Candidate candidate =
      new Candidate("a", "a", TIMING, history, peers, Duration.ZERO);
  private final ArbiterRecord both = SampleRecords.of("b", "a");
  private Duration now = Duration.ZERO;

  CandidateTest() {
    history.beginRenewal(now);
  }

  private void read(ArbiterRecord record) {
    history.observe(record, now, now, 0);
    candidate.reviewTenure(now);
  }

  /** Reads and writes the record once a second, and returns the last one. */
  private ArbiterRecord write(int seconds) {
    for (int second = 0; second < seconds; second++) {
      now = now.plusSeconds(1);
      read(history.record());
      read(candidate.seal(candidate.edit("pod-a", now), now, 0));
      history.onWritten(now);
    }
    return history.record();
  }

  @Test
  void silentMemberIsRemovedOnceItsEntryHasExpired() {
    read(both);

    assertThat(write(18).members()).hasSize(2).allMatch(Member::isActive);
    assertThat(write(1).nodes()).containsExactly("a");
    assertThat(history.record().roster()).isNotEqualTo(both.roster());
  }

  @Test
  void onlyAProofForItsOwnIdentityRemovesAMemberEarly() {
    read(both);
    assertThat(candidate.suspects(now)).containsExactly("pod-b");
    candidate.onTerminated(Set.of("pod-a", "pod-c"));
    assertThat(write(1).nodes()).containsExactly("b", "a");

    candidate.onTerminated(Set.of("pod-b"));
    assertThat(write(1).nodes()).containsExactly("a");
  }

  @Test
  void earlierMemberExpelsAnUnreachableOneWhichThenCannotRenew() {
    read(SampleRecords.of("a", "b"));
    assertThat(write(8).members()).allMatch(Member::isActive);

    Member expelled = write(1).member("b").orElseThrow();
    assertThat(expelled.isExpelled()).isTrue();
    assertThat(expelled.renewed(9)).isEqualTo(expelled);
  }

  @ParameterizedTest
  @CsvSource({"false, 3", "true, 18"})
  void expelledJvmWithdrawsOnceItsVerticlesMustHaveStopped(boolean stillRun, int seconds) {
    read(both);
    candidate.onVerticles(stillRun, false);
    read(next(both, draft -> draft.put(member("a", Role.EXPELLED))));
    assertThat(candidate.holds()).isFalse();

    assertThat(write(seconds - 1).nodes()).contains("a");
    assertThat(write(1).nodes()).doesNotContain("a");
  }

  @Test
  void newEraGivesNoTenureUntilAllMembersHaveStoppedTheirVerticles() {
    read(both);
    read(next(both, draft -> draft.era = "second"));

    assertThat(write(2).members()).extracting(Member::era).containsExactly("first", "first");
    assertThat(write(1).members()).extracting(Member::era).containsExactly("first", "second");
    assertThat(candidate.holds()).isFalse();
  }

  @Test
  void joinerBecomesActiveOnlyAfterACatchUpUnderThePresentRoster() {
    read(next(both, draft -> draft.put(member("a", Role.JOINING))));
    candidate.onCaughtUp("earlier");
    assertThat(write(1).member("a").map(Member::role)).contains(Role.JOINING);

    candidate.onCaughtUp(both.roster());
    assertThat(write(1).members()).allMatch(Member::isActive);
    assertThat(history.record().era()).isEqualTo("first");
  }

  @Test
  void joinerThatIsLeftAloneBeginsANewEra() {
    read(next(SampleRecords.of(), draft -> draft.put(member("a", Role.JOINING))));
    assertThat(candidate.holds()).isFalse();

    assertThat(write(1).era()).isEqualTo("a/2");
    assertThat(candidate.holds()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"MAJORITY, true", "NEUTRAL, false"})
  void doubtedRecordGivesATenureOnlyWithAMajorityOfVotes(Weight weight, boolean holds) {
    candidate.onVote(new VoteStatus(List.of("old"), true), weight);
    read(ArbiterRecord.ABSENT);

    assertThat(write(2).stamp().trusted()).isFalse();
    assertThat(candidate.holds()).isEqualTo(holds);
  }

  @Test
  void memberWhoseTenureHasLapsedDoesNotVouchForTheRecord() {
    read(both);
    assertThat(write(1).stamp().trusted()).isTrue();

    now = now.plusSeconds(14);
    assertThat(write(1).stamp().trusted()).isFalse();
  }

  @Test
  void voteIsFinishedOnceNoMemberNeedsIt() {
    read(SampleRecords.of("a"));
    candidate.onVote(new VoteStatus(List.of("old"), true), Weight.MAJORITY);
    assertThat(write(2).needsVotes()).isTrue();

    candidate.onVote(new VoteStatus(List.of("old"), false), Weight.MAJORITY);
    ArbiterRecord finished = write(1);
    assertThat(finished.rollout()).isEqualTo(2);
    assertThat(finished.absorbed()).containsExactly("old");
    assertThat(finished.members()).extracting(Member::vote).containsExactly(VoteStatus.NONE);
  }

  @Test
  void voteIsNotStoredWhileALateWriteCouldReplaceIt() {
    read(both);
    candidate.onVote(new VoteStatus(List.of("old"), true), Weight.NEUTRAL);
    candidate.onVote(VoteStatus.NONE, Weight.NEUTRAL);
    assertThat(candidate.isVoteStored()).isFalse();

    write(1);
    assertThat(candidate.isVoteStored()).isTrue();
  }

  /** Lets b and c answer, and offer their seventh renewal. */
  private void reachOthers(boolean areLeaving) {
    peers.setNodes(List.of("b", "c"));
    for (String node : peers.probes.begin(List.of("a", "b", "c"), now)) {
      peers.probes.onResult(node, true, now);
      peers.onPing(
          new Ping(node, "", true, true, false, areLeaving, 0, 0, 7, Optional.of(true)), now);
    }
  }

  @ParameterizedTest
  @CsvSource({"true, false, false", "true, true, true", "false, false, true"})
  void jvmJoinsADoubtedRecordOnlyIfItsMembersDoubtItTooOrAreLeaving(
      boolean trusted, boolean areLeaving, boolean joins) {
    read(new Draft(SampleRecords.of("b")).build(new Stamp(1, "b", -500_000, trusted), ""));
    reachOthers(areLeaving);

    assertThat(write(1).member("a").isPresent()).isEqualTo(joins);
    assertThat(candidate.holds()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"c, ACTIVE, true", "c, EXPELLED, false", "unreachable, ACTIVE, false"})
  void jvmDoesNotJoinBesideAnExpelledOrUnreachableMember(String node, Role role, boolean joins) {
    read(next(SampleRecords.of("b"), draft -> draft.put(member(node, role))));
    reachOthers(false);

    assertThat(write(1).member("a").isPresent()).isEqualTo(joins);
  }

  @Test
  void writerEntersOnlyTheRenewalsThatItsPeersHaveOffered() {
    read(SampleRecords.of("a", "b", "silent"));
    reachOthers(false);

    assertThat(write(1).members()).extracting(Member::renewal).containsExactly(2L, 7L, 1L);
  }

  @Test
  void memberOfAnEraThatARestoreHasRevivedBeginsANewOne() {
    read(next(SampleRecords.of("b"), draft -> draft.era = "second"));
    read(both);

    assertThat(write(1).era()).isEqualTo("a/2");
  }
}
