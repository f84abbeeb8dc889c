package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.simulation.Coverage.Check;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * Random commands and faults against the shipped controller. {@code -Dsimulation.seeds=N} sets the
 * number of seeds, and {@code -Dsimulation.seed=N} replays one with all messages and the log.
 */
class RandomRunsTest {

  /** A seed that has failed, and the state in which it did. */
  private record Pin(String seed, Danger state, boolean usesMulticast) {
    Pin(String seed, Danger state) {
      this(seed, state, false);
    }

    /** Replay it with {@code -Dsimulation.multicast=true}. */
    static Pin withMulticast(String seed, Danger state) {
      return new Pin(seed, state, true);
    }
  }

  /** Prefer a scenario: any change in the messages of the product can lead a seed elsewhere. */
  private static final List<Pin> PINS =
      List.of(
          Pin.withMulticast("-994712942:PLATFORM", Danger.ASK_WITHOUT_CONTROLLER),
          Pin.withMulticast("-410700354:APART", Danger.STOP_OUTLASTS_MERGE),
          Pin.withMulticast("-97023995:INITIAL_NODES", Danger.SPAWN_SUPERSEDED),
          Pin.withMulticast("-97005264:APART", Danger.LIVING_CLUSTER_ABSORBED),
          Pin.withMulticast("-97003771:INITIAL_NODES", Danger.VOTER_DROPPED_IN_MERGE),
          Pin.withMulticast("-95001733:PLAIN", Danger.RANK_IN_TWO_CLUSTERS),
          Pin.withMulticast("-95001733:PLAIN", Danger.EPOCH_IN_TWO_CLUSTERS),
          Pin.withMulticast("-94001862:PLATFORM", Danger.CLAIM_LOST),
          Pin.withMulticast("-92002431:PLATFORM", Danger.LATE_MERGE),
          Pin.withMulticast("-91007981:PLATFORM", Danger.TOKEN_LOST),
          new Pin("-177:ARBITER", Danger.ARBITER_FAILS_OVER),
          new Pin("6830", Danger.OUTDATED_DISK),
          new Pin("8797", Danger.OUTDATED_DISK),
          new Pin("1138", Danger.OUTDATED_DISK),
          new Pin("1140", Danger.OUTDATED_DISK),
          new Pin("93001241", Danger.OUTDATED_DISK),
          new Pin("93009249", Danger.STOP_OUTLASTS_SUCCESSOR),
          new Pin("95003768", Danger.OUTDATED_DISK),
          new Pin("96104865", Danger.OUTDATED_DISK));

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

  @ParameterizedTest
  @FieldSource("PINS")
  @Tag("computing")
  void pinnedSeedReachesItsState(Pin pin) {
    RandomRun run = new RandomRun(Seed.parse(pin.seed()), false);
    run.world.usesMulticast = pin.usesMulticast();

    assertThat(SimulationLog.muted(run::run)).as("-Dsimulation.seed=%s", pin.seed()).isEmpty();
    assertThat(run.world.coverage.runsThatReached(pin.state()))
        .withFailMessage(
            "Seed %s no longer reaches the state in which %s. Replace it with a scenario, or with the seed that a long search prints for that state.",
            pin.seed(), pin.state().text)
        .isPositive();
  }

  @Test
  void eachRareStateHasAPin() {
    assertThat(PINS).map(Pin::state).containsAll(Danger.Seeds.PINS.states());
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
