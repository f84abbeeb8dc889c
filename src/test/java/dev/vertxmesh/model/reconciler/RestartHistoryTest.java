package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.reconciler.RestartHistory.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("restart limits and back-off")
class RestartHistoryTest {

  private Restart policy = Restart.onFailure();
  private RestartHistory history = RestartHistory.NONE;
  private long now;

  /** Fails, and waits for the back-off. */
  private Verdict fail(String cause) {
    return await(history.onFailure(policy, cause, now, 0));
  }

  private Verdict failByInput() {
    return await(history.onInputFailure(policy, "bad input", now));
  }

  private Verdict await(Verdict verdict) {
    history = verdict.history();
    now += verdict.delay();
    return verdict;
  }

  private List<Verdict> failTimes(int count) {
    return IntStream.range(0, count).mapToObj(any -> fail("broken")).toList();
  }

  @Test
  @DisplayName("the first restart is immediate, and the back-off then doubles from 1 s")
  void backOff() {
    assertThat(failTimes(5))
        .extracting(Verdict::allowed, Verdict::delay, Verdict::reason)
        .containsExactly(
            tuple(true, 0L, "restart 1 of at most 5/1m"),
            tuple(true, 1_000L, "restart 2 of at most 5/1m"),
            tuple(true, 2_000L, "restart 3 of at most 5/1m"),
            tuple(true, 4_000L, "restart 4 of at most 5/1m"),
            tuple(true, 8_000L, "restart 5 of at most 5/1m"));
  }

  @ParameterizedTest
  @CsvSource({"broken, broken", "no memory, broken; the last cause: no memory"})
  @DisplayName("the refusal names the first cause, and the last one if it differs")
  void limit(String last, String causes) {
    failTimes(5);
    Verdict verdict = fail(last);
    assertThat(verdict.allowed()).isFalse();
    assertThat(verdict.reason())
        .isEqualTo("after 5 restarts within the limit of 5/1m; the cause: " + causes);
  }

  @Test
  @DisplayName("time in back-off does not count, so slow failures reach the limit too")
  void slowFailures() {
    for (int restart = 0; restart < 5; restart++) {
      assertThat(fail("broken").allowed()).isTrue();
      now += 10_000;
    }
    assertThat(fail("broken").allowed()).isFalse();
  }

  @Test
  @DisplayName("a window without a failure resets the count and the back-off")
  void reset() {
    failTimes(4);
    for (int failure = 0; failure < 20; failure++) {
      now += 61_000;
      Verdict verdict = fail("broken");
      assertThat(verdict.delay()).isZero();
      assertThat(verdict.reason()).isEqualTo("restart 1 of at most 5/1m");
    }
  }

  @Test
  @DisplayName("without a limit the back-off grows to a minute, with a jitter of a fifth")
  void forever() {
    policy = Restart.onFailure().forever();
    assertThat(failTimes(200)).allMatch(Verdict::allowed);
    Verdict next = history.onFailure(policy, "broken", now, 0);
    assertThat(next.delay()).isEqualTo(60_000);
    assertThat(next.reason()).matches("restart \\d+");
    assertThat(history.onFailure(policy, "broken", now, 1).delay()).isEqualTo(72_000);
    assertThat(history.onFailure(policy, "broken", now, -1).delay()).isEqualTo(48_000);
  }

  @Test
  void badInputRestartsAtOnce() {
    policy = policy.forever();
    assertThat(IntStream.range(0, 5_050).mapToObj(any -> failByInput().delay())).containsOnly(0L);
    assertThat(failByInput().reason()).isEqualTo("restart 5051");
    assertThat(history.restarts()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1_000, Integer.MAX_VALUE})
  void badInputNeitherRaisesNorPreservesTheBackOff(int limit) {
    policy = policy.atMost(limit, Duration.ofMinutes(1));
    failByInput();
    assertThat(failTimes(2)).extracting(Verdict::delay).containsExactly(0L, 1_000L);
    assertThat(failByInput().delay()).isZero();
    assertThat(fail("broken").delay()).isEqualTo(2_000);

    for (int failure = 0; failure < 7; failure++) {
      now += 10_000;
      failByInput();
    }
    assertThat(fail("broken").delay()).isZero();
  }

  @Test
  void badInputCountsTowardsTheLimit() {
    failTimes(4);
    assertThat(failByInput().reason()).isEqualTo("restart 5 of at most 5/1m");
    assertThat(failByInput().allowed()).isFalse();
  }

  @Test
  void chosenBackOffStaysWithinItsBounds() {
    policy = policy.forever().backoff(Duration.ofMillis(50), Duration.ofMillis(300));
    assertThat(fail("broken").delay()).isZero();
    assertThat(history.onFailure(policy, "broken", now, -1).delay()).isEqualTo(50);
    assertThat(failTimes(3)).extracting(Verdict::delay).containsExactly(50L, 100L, 200L);
    assertThat(failTimes(2_000)).extracting(Verdict::delay).containsOnly(300L);
    assertThat(history.onFailure(policy, "broken", now, 1).delay()).isEqualTo(300);
  }
}
