package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Random commands and faults against the shipped controller. {@code -Dsimulation.seeds=N} sets the
 * number of seeds, and {@code -Dsimulation.seed=N} replays one with all messages and the log.
 */
class RandomRunsTest {

  @Test
  void invariantsHold() {
    Long replayed = Long.getLong("simulation.seed");
    long seeds = seeds(Boolean.getBoolean("test.fast") ? 100 : 1_000);
    Batch batch = replayed == null ? Batch.of(seeds) : Batch.replay(replayed);

    assertThat(batch.hasFailures()).withFailMessage(batch::report).isFalse();
  }

  /** Seeds beyond the first thousand that have found a fault. */
  @ParameterizedTest
  @ValueSource(
      longs = {
        2003, 2185, 3253, 4428, 4620, 6339, 8544, 14086, 15591, 20194, 23205, 26102, 26705, 28935,
        35162, 46295, 62989, 79314, 88634, 99374
      })
  void invariantsHoldForEarlierFindings(long seed) {
    assertThat(SimulationLog.muted(new RandomRun(seed, false)::run)).isEmpty();
  }

  @Test
  @Tag("endurance")
  void invariantsHoldForManySeeds() {
    Batch batch = Batch.of(seeds(100_000));

    assertThat(batch.hasFailures()).withFailMessage(batch::report).isFalse();
  }

  @Test
  void sameSeedGivesSameHistory() {
    for (long seed = 1; seed <= 20; seed++) {
      assertThat(history(seed)).as("seed %s", seed).isEqualTo(history(seed));
    }
    assertThat(history(1)).isNotEqualTo(history(2));
  }

  private static long seeds(long fallback) {
    return Long.getLong("simulation.seeds", fallback);
  }

  private static List<String> history(long seed) {
    RandomRun run = new RandomRun(seed, false);
    SimulationLog.muted(run::run);
    return run.world.history.lines();
  }
}
