package dev.vertxmesh.proc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.FrequentCauses;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.proc.LocalOutage.Verdict;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LocalOutageTest {

  private static final int FEW = FrequentCauses.OUTAGE - 1;

  private Duration now = Duration.ZERO;
  private final LocalOutage outage = new LocalOutage(Instant.EPOCH, () -> now.toNanos());

  @Test
  void fewVerticlesAreNoOutageHoweverOftenTheyFail() {
    for (int round = 0; round < 100; round++) {
      assertThat(fail("devices", FEW, "lost")).containsOnly(Verdict.SINGLE);
      assertThat(outage.onRecovered("devices", Ranks.range(0, FEW))).isFalse();
    }

    assertThat(tick()).isEmpty();
    assertThat(outage.hasBegun()).isFalse();
    assertThat(outage.isOver()).isTrue();
  }

  @Test
  void namesItsCausesAndItsEnd() {
    assertThat(fail("devices", 1_000, "lost"))
        .filteredOn(Verdict.COUNTED::equals)
        .hasSize(1_000 - FEW);
    assertThat(fail("devices", 300, "refused")).containsOnlyOnce(Verdict.NEW_CAUSE);
    String causes = "Its 1300 failures: 1000 like 'lost 0'; 300 like 'refused 0'";

    assertThat(tick())
        .contains(
            "The outage since 1970-01-01T00:00:00Z continues: 1000 of its verticles (devices) have not returned to this JVM. "
                + causes);
    assertThat(outage.onRecovered("devices", Ranks.range(0, 1_000))).isTrue();
    assertThat(tick()).isEmpty();
    assertThat(outage.isOver()).isTrue();
    assertThat(outage.end()).contains("is over after 10", "all its verticles work again", causes);
  }

  @Test
  void oneDayHasFewSummaries() {
    long summaries =
        IntStream.range(0, (int) Duration.ofDays(1).dividedBy(LocalOutage.TICK))
            .mapToObj(
                any -> {
                  fail("devices", 20, "refused");
                  return tick();
                })
            .flatMap(Optional::stream)
            .count();

    assertThat(summaries).isEqualTo(14);
    assertThat(outage.isOver()).isFalse();
  }

  @Test
  void aLaterFailureOfAHealthyVerticleIsNoPartOfIt() {
    fail("devices", 1_000, "lost");
    tick();
    tick();

    assertThat(fail("devices", 1_000, "lost")).containsOnly(Verdict.COUNTED);
    assertThat(fail("billing", 1, "lost")).containsOnly(Verdict.SINGLE);
    assertThat(outage.onRecovered("billing", Ranks.of(0))).isFalse();
  }

  @Test
  void stopsWaitingForVerticlesThatNeverReturn() {
    fail("devices", 1_000, "lost");
    outage.onRecovered("devices", Ranks.range(0, 900));

    while (!outage.isOver()) {
      tick();
    }

    assertThat(now).isBetween(Duration.ofMinutes(2), Duration.ofMinutes(3));
    assertThat(outage.end()).contains("100 of its verticles (devices) have not returned");
  }

  @Test
  void isOverWhenOnlyAFewKeepFailing() {
    fail("devices", 1_000, "lost");
    outage.onRecovered("devices", Ranks.range(FEW, 1_000));
    tick();

    fail("devices", FEW, "refused");
    tick();

    assertThat(outage.isOver()).isTrue();
  }

  private List<Verdict> fail(String mesh, int ranks, String origin) {
    return IntStream.range(0, ranks)
        .mapToObj(
            rank ->
                outage.onException(
                    mesh, rank, true, origin, Cause.of(DetectedBy.ESCAPE, origin + " " + rank)))
        .toList();
  }

  private Optional<String> tick() {
    now = now.plus(LocalOutage.TICK);
    return outage.onTick();
  }
}
