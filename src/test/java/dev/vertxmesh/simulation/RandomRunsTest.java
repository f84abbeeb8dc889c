package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.simulation.ApplicationRuns.Kind;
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
  private static final List<Seed> FAILED_BEFORE =
      List.of(
          Seed.of(-994714026, Kind.ARBITER),
          Seed.of(-994712942, Kind.PLATFORM),
          Seed.of(-95001733, Kind.PLAIN),
          Seed.of(-94001862, Kind.PLATFORM),
          Seed.of(-94000369, Kind.ARBITER),
          Seed.of(-92008899, Kind.ARBITER),
          Seed.of(-92002431, Kind.PLATFORM),
          Seed.of(-92001805, Kind.NEIGHBOURS),
          Seed.of(-91008905, Kind.NEIGHBOURS),
          Seed.of(-91008720, Kind.ARBITER_ROLLOUT),
          Seed.of(-91007981, Kind.PLATFORM),
          Seed.of(-91004938, Kind.ARBITER),
          Seed.of(-91002825, Kind.NEIGHBOURS),
          Seed.of(-83009325, Kind.NEIGHBOURS),
          Seed.of(-83008922, Kind.PLATFORM),
          Seed.of(-83007490, Kind.ARBITER_ROLLOUT),
          Seed.of(-83004691, Kind.PLATFORM),
          Seed.of(-83004565, Kind.NEIGHBOURS),
          Seed.of(-83003850, Kind.ARBITER_ROLLOUT),
          Seed.of(-83003127, Kind.PLAIN),
          Seed.of(-82009607, Kind.PLAIN),
          Seed.of(-82009075, Kind.NAMED_NEIGHBOURS),
          Seed.of(-82007871, Kind.PLATFORM),
          Seed.of(-82007555, Kind.NAMED_NEIGHBOURS),
          Seed.of(-82007505, Kind.NEIGHBOURS),
          Seed.of(-82007370, Kind.ARBITER_ROLLOUT),
          Seed.of(-82006001, Kind.PLATFORM),
          Seed.of(-82005357, Kind.ARBITER),
          Seed.of(-82005251, Kind.PLATFORM),
          Seed.of(-82004953, Kind.PLAIN),
          Seed.of(-82004842, Kind.PLATFORM),
          Seed.of(-82004381, Kind.PLATFORM),
          Seed.of(-82003894, Kind.PLAIN),
          Seed.of(-1000170, Kind.ARBITER_ROLLOUT),
          Seed.of(-9499, Kind.ARBITER),
          Seed.of(-9177, Kind.ARBITER),
          Seed.of(-8090, Kind.ARBITER_ROLLOUT),
          Seed.of(-6114, Kind.PLAIN),
          Seed.of(-5208, Kind.PLAIN),
          Seed.of(-5081, Kind.PLATFORM),
          Seed.of(-4361, Kind.PLATFORM),
          Seed.of(-3527, Kind.PLAIN),
          Seed.of(-3022, Kind.PLATFORM),
          Seed.of(-2948, Kind.PLAIN),
          Seed.of(-2885, Kind.NEIGHBOURS),
          Seed.of(-2877, Kind.ARBITER),
          Seed.of(-2865, Kind.NEIGHBOURS),
          Seed.of(-2805, Kind.NEIGHBOURS),
          Seed.of(-2700, Kind.ARBITER_ROLLOUT),
          Seed.of(-2460, Kind.ARBITER_ROLLOUT),
          Seed.of(-2160, Kind.ARBITER_ROLLOUT),
          Seed.of(-2070, Kind.ARBITER_ROLLOUT),
          Seed.of(-1873, Kind.PLAIN),
          Seed.of(-1470, Kind.ARBITER_ROLLOUT),
          Seed.of(-1365, Kind.NEIGHBOURS),
          Seed.of(-1201, Kind.PLATFORM),
          Seed.of(-972, Kind.PLAIN),
          Seed.of(-965, Kind.NEIGHBOURS),
          Seed.of(-605, Kind.NEIGHBOURS),
          Seed.of(-300, Kind.ARBITER_ROLLOUT),
          Seed.of(-290, Kind.ARBITER_ROLLOUT),
          Seed.of(-177, Kind.ARBITER),
          Seed.of(-165, Kind.NEIGHBOURS),
          Seed.of(-127, Kind.PLAIN),
          Seed.of(-124, Kind.CRASH_LOOP),
          Seed.of(-104, Kind.CRASH_LOOP),
          Seed.of(279),
          Seed.of(319),
          Seed.of(719),
          Seed.of(1170),
          Seed.of(1727),
          Seed.of(4440),
          Seed.of(5111),
          Seed.of(5628),
          Seed.of(6247),
          Seed.of(6630),
          Seed.of(6830),
          Seed.of(7717),
          Seed.of(8797),
          Seed.of(12250),
          Seed.of(12781),
          Seed.of(12877),
          Seed.of(13980),
          Seed.of(14013),
          Seed.of(14220),
          Seed.of(15591),
          Seed.of(15767),
          Seed.of(17952),
          Seed.of(18509),
          Seed.of(50239),
          Seed.of(81678),
          Seed.of(92069),
          Seed.of(93722),
          Seed.of(7000766),
          Seed.of(7001356),
          Seed.of(51973443),
          Seed.of(51973765),
          Seed.of(60003472),
          Seed.of(60004440),
          Seed.of(60010382),
          Seed.of(93001241),
          Seed.of(93009249),
          Seed.of(95003718));

  @Test
  void invariantsHoldForOneSeedOfEachKind() {
    Batch batch = Batch.of(LongStream.concat(LongStream.rangeClosed(10, 19), LongStream.of(39)));

    assertThat(batch.hasFailures()).withFailMessage(batch::report).isFalse();
  }

  @Test
  @Tag("computing")
  void invariantsHold() {
    String replayed = System.getProperty("simulation.seed");
    Batch batch = replayed == null ? Batch.range(1, 200) : Batch.replay(Seed.parse(replayed));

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
    Batch batch = Batch.of(LongStream.range(-100, 0));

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
    RandomRun run = new RandomRun(Seed.of(seed), false);
    SimulationLog.muted(run::run);
    return run.world.history.lines();
  }
}
