package dev.vertxmesh.runtime.arbitration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Entry;
import org.junit.jupiter.api.Test;

class KnownEntriesTest {

  private final KnownEntries known = new KnownEntries();
  private final ArbiterRecord first = SampleRecords.withJob(SampleRecords.of("a"), "job", "first");
  private final SecondRecord copy = SecondRecord.of(first.ceiling(), first.carried());
  private final ArbiterRecord split =
      SampleRecords.next(first, draft -> draft.split(copy, first.ceiling()));

  @Test
  void claimThatBothRecordsHaveLostStaysKnown() {
    ArbiterRecord claimed = SampleRecords.withJob(split, "job", "claimed");
    known.observe(split, claimed, true);
    known.observe(claimed, split, false);
    known.observe(copy, split);

    assertThat(Entry.texts(known.all())).containsEntry("job", "claimed");
  }

  @Test
  void endOfASplitOutranksItsBeginning() {
    ArbiterRecord ended = SampleRecords.next(split, Draft::endSplit);

    assertThat(ended.entries().get(Split.ENTRY).version())
        .isGreaterThan(split.entries().get(Split.ENTRY).version());
  }
}
