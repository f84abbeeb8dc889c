package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.simulation.Coverage.Check;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random commands and faults against the shipped controller. {@code -Dsimulation.seeds=N} sets the
 * number of seeds, and {@code -Dsimulation.seed=N} replays one with all messages and the log.
 */
class RandomRunsTest {

  /** Every seed that has ever violated an invariant. Add the seed with the fix. */
  private static final long[] FAILED_BEFORE = {
    -994714026,
    -994712942,
    -95001733,
    -94001862,
    -94000369,
    -92008899,
    -92002431,
    -92001805,
    -91008905,
    -91008720,
    -91007981,
    -91004938,
    -91002825,
    -83009325,
    -83008922,
    -83007490,
    -83004691,
    -83004565,
    -83003850,
    -83003127,
    -82009607,
    -82009075,
    -82007871,
    -82007555,
    -82007505,
    -82007370,
    -82006001,
    -82005357,
    -82005251,
    -82004953,
    -82004842,
    -82004381,
    -82003894,
    -1000170,
    -9499,
    -9177,
    -8090,
    -6114,
    -5208,
    -5081,
    -4361,
    -3527,
    -3022,
    -2948,
    -2885,
    -2877,
    -2865,
    -2805,
    -2700,
    -2460,
    -2160,
    -2070,
    -1873,
    -1470,
    -1365,
    -1201,
    -972,
    -965,
    -605,
    -300,
    -290,
    -177,
    -165,
    -127,
    -124,
    -104,
    279,
    319,
    719,
    1170,
    1727,
    4440,
    5111,
    5628,
    6247,
    6630,
    6830,
    7717,
    8797,
    12250,
    12781,
    12877,
    13980,
    14013,
    14220,
    15591,
    15767,
    17952,
    18509,
    50239,
    81678,
    92069,
    93722,
    7000766,
    7001356,
    51973443,
    51973765,
    60003472,
    60004440,
    60010382,
    93001241,
    93009249,
    95003718
  };

  @Test
  void invariantsHoldForOneSeedOfEachKind() {
    Batch batch =
        Batch.of(LongStream.concat(LongStream.rangeClosed(10, 19), LongStream.of(39)).toArray());

    assertThat(batch.hasFailures()).withFailMessage(batch::report).isFalse();
  }

  @Test
  @Tag("computing")
  void invariantsHold() {
    Long replayed = Long.getLong("simulation.seed");
    Batch batch = replayed == null ? Batch.range(1, 200) : Batch.replay(replayed);

    assertThat(batch.hasFailures()).withFailMessage(batch::report).isFalse();
    if (replayed == null) {
      assertThat(Check.values())
          .allSatisfy(
              check -> assertThat(batch.coverage.share(check)).as(check.text).isGreaterThan(0.9));
    }
  }

  @Test
  @Tag("computing")
  void invariantsHoldForApplications() {
    Batch batch = Batch.of(LongStream.range(-100, 0).toArray());

    assertThat(batch.hasFailures()).withFailMessage(batch::report).isFalse();
  }

  @Test
  @Tag("computing")
  void invariantsHoldForSeedsThatFailedBefore() {
    Batch batch = Batch.of(FAILED_BEFORE);

    assertThat(batch.hasFailures()).withFailMessage(batch::report).isFalse();
  }

  @Test
  @Tag("computing")
  void sameSeedGivesSameHistory() {
    for (long seed = -10; seed <= 20; seed++) {
      assertThat(history(seed)).as("seed %s", seed).isEqualTo(history(seed));
    }
    assertThat(history(1)).isNotEqualTo(history(2));
  }

  private static List<String> history(long seed) {
    RandomRun run = new RandomRun(seed, false);
    SimulationLog.muted(run::run);
    return run.world.history.lines();
  }
}
