package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.simulation.Coverage.Check;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random commands and faults against the shipped controller. {@code -Dsimulation.seeds=N} sets the
 * number of seeds, and {@code -Dsimulation.seed=N} replays one with all messages and the log.
 */
@Tag("computing")
class RandomRunsTest {

  @Test
  void invariantsHold() {
    Long replayed = Long.getLong("simulation.seed");
    long seeds = Boolean.getBoolean("test.fast") ? 100 : 1_000;
    Batch batch = replayed == null ? run(seeds) : Batch.replay(replayed);

    assertThat(batch.hasFailures()).withFailMessage(batch::report).isFalse();
    if (replayed == null) {
      assertThat(Check.values())
          .allSatisfy(
              check -> assertThat(batch.coverage.share(check)).as(check.text).isGreaterThan(0.9));
    }
  }

  @Test
  @Tag("endurance")
  void invariantsHoldForManySeeds() {
    Batch batch = run(100_000);

    assertThat(batch.hasFailures()).withFailMessage(batch::report).isFalse();
  }

  @Test
  void sameSeedGivesSameHistory() {
    int seeds = Boolean.getBoolean("test.fast") ? 5 : 20;
    for (long seed = 1; seed <= seeds; seed++) {
      assertThat(history(seed)).as("seed %s", seed).isEqualTo(history(seed));
    }
    assertThat(history(1)).isNotEqualTo(history(2));
  }

  private static Batch run(long seeds) {
    long count = Long.getLong("simulation.seeds", seeds);
    Batch batch = Batch.of(Long.getLong("simulation.first", 1), count);
    System.out.println("What the checks have judged in " + count + " seeds:\n" + batch.coverage);
    return batch;
  }

  private static List<String> history(long seed) {
    RandomRun run = new RandomRun(seed, false);
    SimulationLog.muted(run::run);
    return run.world.history.lines();
  }
}
