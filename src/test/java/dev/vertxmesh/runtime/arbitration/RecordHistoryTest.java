package dev.vertxmesh.runtime.arbitration;

import static dev.vertxmesh.runtime.arbitration.SampleRecords.TIMING;
import static dev.vertxmesh.runtime.arbitration.SampleRecords.member;
import static dev.vertxmesh.runtime.arbitration.SampleRecords.next;
import static dev.vertxmesh.runtime.arbitration.SampleRecords.withJob;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.registry.TokenCeiling;
import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Entry;
import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Stamp;
import dev.vertxmesh.runtime.arbitration.Member.Role;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What JVM a concludes from the records that it reads. */
class RecordHistoryTest {

  private final RecordHistory history = new RecordHistory("a", TIMING, true);
  private final ArbiterRecord both = SampleRecords.of("a", "b");
  private final ArbiterRecord other = SampleRecords.of("b");

  RecordHistoryTest() {
    history.beginRenewal(Duration.ZERO);
  }

  private void read(ArbiterRecord record, int... seconds) {
    for (int second : seconds) {
      history.observe(record, ofSeconds(second), ofSeconds(second), 0);
    }
  }

  private boolean hasExpired(int second) {
    return history.hasExpired(member("b", Role.ACTIVE), ofSeconds(second));
  }

  @Test
  void recordHasGoneBackIfAnyOfItsNumbersHasFallen() {
    ArbiterRecord sibling = next(both, draft -> {});
    ArbiterRecord overtaking = next(sibling, draft -> {});
    assertThat(overtaking.follows(sibling)).isTrue();

    assertThat(
            List.of(
                next(both, draft -> draft.reserve(0)),
                next(both, Draft::beginVoting),
                next(both, draft -> draft.edition++),
                next(both, draft -> draft.members.replaceAll(one -> one.renewed(2)))))
        .noneMatch(overtaking::follows)
        .noneMatch(record -> record.follows(sibling));
  }

  @Test
  void renewalOfAMemberRestartsTheWaitForIt() {
    read(other, 0);
    history.onWritten(Duration.ZERO);
    read(next(other, draft -> draft.members.replaceAll(one -> one.renewed(2))), 4, 8, 12, 16, 20);

    assertThat(hasExpired(21)).isFalse();
    assertThat(hasExpired(22)).isTrue();
  }

  @Test
  void pauseThatMayHideAFailoverOfTheArbiterRestartsTheWait() {
    read(both, 0);
    history.onWritten(Duration.ZERO);
    assertThat(history.isWriteDue(ofSeconds(4))).isFalse();
    assertThat(history.isWriteDue(ofSeconds(5))).isTrue();
    read(both, 5, 9, 13, 17);

    assertThat(hasExpired(18)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"true, 119, false", "true, 120, true", "true, -120, true", "false, 0, true"})
  void firstRecordIsDoubtedUnlessItIsRecentAndTrusted(
      boolean trusted, long age, boolean isDoubted) {
    ArbiterRecord found = new Draft(other).build(new Stamp(1, "b", 500_000, trusted), "");
    history.observe(found, Duration.ZERO, Duration.ZERO, 500_000 + age * 1000);

    assertThat(history.isDoubted()).isEqualTo(isDoubted);
  }

  @Test
  void restoredRecordIsDoubtedUntilTheTenuresThatItMayLackHaveExpired() {
    read(next(other, draft -> {}), 0);
    read(other, 1);
    history.onWritten(ofSeconds(2));
    read(other, 4, 8, 12, 16, 19);
    assertThat(history.isDoubted()).isTrue();
    assertThat(hasExpired(20)).isFalse();

    read(other, 20);
    assertThat(history.isDoubted()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"b, true, false", "b, false, true", "a, true, true"})
  void onlyATrustedWriteOfAnotherJvmRemovesTheDoubt(
      String writer, boolean trusted, boolean isDoubted) {
    read(ArbiterRecord.ABSENT, 0);
    read(new Draft(other).build(new Stamp(1, writer, 0, trusted), ""), 1);

    assertThat(history.isDoubted()).isEqualTo(isDoubted);
  }

  @Test
  void memberThatMayHaveBeenRemovedDoubtsARecordThatListsIt() {
    read(both, 0, 17);
    assertThat(history.isDoubted()).isFalse();
    read(both, 18);
    assertThat(history.isDoubted()).isTrue();
  }

  @Test
  void memberWithATenureRepairsALostRecordAndSkipsTheTokensThatItMayHaveMissed() {
    read(withJob(both, "job", "claim"), 0);
    read(ArbiterRecord.ABSENT, 1, 2);
    Draft repair = history.draft();

    assertThat(history.needsRepair()).isTrue();
    assertThat(history.isComplete()).isFalse();
    assertThat(repair.edition).isOne();
    assertThat(repair.members).isEqualTo(both.members());
    assertThat(repair.entries).containsOnlyKeys("job");
    assertThat(repair.reserve(0)).isEqualTo(1 + 100 * TokenCeiling.BLOCK);
  }

  @Test
  void recordThatLacksAMemberWithATenureHasGoneBack() {
    read(both, 0);
    read(next(other, draft -> {}), 1);

    assertThat(history.needsRepair()).isTrue();
  }

  @Test
  void repairByAnotherMemberKeepsTheTenureButIsIncomplete() {
    read(both, 0);
    read(next(both, draft -> draft.edition++), 1);

    assertThat(history.isDoubted()).isFalse();
    assertThat(history.needsRepair()).isFalse();
    assertThat(history.isComplete()).isFalse();
  }

  @Test
  void higherCeilingInAPingRevealsARestore() {
    read(both, 0);
    assertThat(history.isComplete()).isTrue();
    history.onAnnounced("b", 7);

    assertThat(history.isComplete()).isFalse();
    assertThat(history.highestAnnounced()).isEqualTo(7);
  }

  @Test
  void standbyKeepsAClaimThatARestoreHasLost() {
    ArbiterRecord backup = withJob(other, "job", "old");
    read(withJob(backup, "job", "claim"), 0);
    read(backup, 1, 2);

    assertThat(Entry.texts(history.draft().entries)).containsEntry("job", "claim");
  }

  @Test
  void entriesAreWholeOnlyWithACopyThatServesTheSplit() {
    ArbiterRecord early = withJob(withJob(other, "job", "old"), "removed", "old");
    ArbiterRecord late =
        next(withJob(early, "job", "claim"), draft -> draft.edit(texts -> texts.remove("removed")));
    ArbiterRecord split = next(late, draft -> draft.split(copyOf(late), late.ceiling()));
    read(early, 0);
    read(split, 1, 2);
    history.entries.observe(copyOf(early), split);
    assertThat(history.entries.areWhole()).isFalse();

    history.entries.observe(copyOf(late), split);
    read(split, 3);
    assertThat(history.entries.areWhole()).isTrue();
    assertThat(history.entries.all()).isEqualTo(late.entries());
  }

  @Test
  void recordLeavesNoEntryToACopyThatLacksIt() {
    ArbiterRecord early = withJob(other, "job", "old");
    ArbiterRecord late = withJob(early, "job", "claim");

    assertThat(new Draft(late).split(copyOf(early), late.ceiling())).isFalse();
    assertThat(new Draft(late).split(copyOf(late), late.ceiling() + 1)).isFalse();
    assertThat(new Draft(late).split(copyOf(late), late.ceiling())).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"a, 3, true", "a, 4, false", "b, 3, false"})
  void onlyTheNextOwnWriteIsKnownToHideNoEntry(String writer, long serial, boolean areWhole) {
    ArbiterRecord before = withJob(both, "job", "claim");
    Draft draft = new Draft(before);
    draft.split(copyOf(before), before.ceiling());
    read(before, 0);
    read(draft.build(new Stamp(serial, writer, 0, true), ""), 1);

    assertThat(history.entries.areWhole()).isEqualTo(areWhole);
  }

  @Test
  void standbySkipsTheTokensThatItMayHaveMissedBeforeALoss() {
    read(other, 0);
    read(ArbiterRecord.ABSENT, 1);

    assertThat(history.draft().reserve(0)).isEqualTo(100 * TokenCeiling.BLOCK);
  }

  private static SecondRecord copyOf(ArbiterRecord record) {
    return SecondRecord.of(record.ceiling(), record.carried());
  }

  @ParameterizedTest
  @CsvSource({"0, false", "1, true"})
  void removalInASplitSparesOnlyAClaimThatIsLaterThanTheRecord(long lead, boolean isKept) {
    ArbiterRecord copied = withJob(other, "job", "old");
    ArbiterRecord split = next(copied, draft -> draft.split(copyOf(copied), copied.ceiling()));
    ArbiterRecord removed =
        next(
            split,
            draft -> {
              draft.entries.putAll(copied.entries());
              draft.edit(texts -> texts.remove("job"));
            });
    long version = removed.ceiling() + lead;
    read(removed, 0);
    history.entries.observe(
        SecondRecord.of(version, Map.of("job", new Entry(version, "claim"))), removed);

    assertThat(history.entries.all().containsKey("job")).isEqualTo(isKept);
  }
}
