package dev.vertxmesh.runtime.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.FencedEntry;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The fence of a job's state, on the only replica. */
class ReplicatedEntriesTest {

  private final ReplicatedEntries entries =
      new ReplicatedEntries(
          Runnable::run,
          null,
          new Round.Hosts(new ManualTimer(), new FixedVoters(List.of("a")), "a", () -> false));

  @Test
  void successorReadsTheLastConfirmedText() {
    assertThat(entries.write("job", 1, "first").succeeded()).isTrue();
    assertThat(entries.write("job", 1, "second").succeeded()).isTrue();

    assertThat(entries.open("job", 2).result().text()).isEqualTo("second");
  }

  @Test
  void writeIsRefusedOnceASuccessorHasOpenedTheEntry() {
    assertThat(entries.open("job", 2).succeeded()).isTrue();

    assertThat(entries.write("job", 1, "late").cause()).matches(ErrorCode.STALE_EPOCH::matches);
    assertThat(entries.write("job", 2, "claim").succeeded()).isTrue();
  }

  @Test
  void earlierInstanceCannotOpenWhatAnotherReplicaHasFenced() {
    entries.learn(FencedEntry.fence("job", 2));

    assertThat(entries.open("job", 1).cause()).matches(ErrorCode.STALE_EPOCH::matches);
  }
}
