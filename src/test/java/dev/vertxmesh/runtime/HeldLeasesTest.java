package dev.vertxmesh.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.HeldLeases.Lease;
import dev.vertxmesh.runtime.HeldLeases.Outcome;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeldLeasesTest {

  private static final Duration TEN = Duration.ofSeconds(10);

  private final HeldLeases ledger = new HeldLeases(Duration.ofSeconds(60), true);

  private Outcome grant(String mesh, long epoch, int lengthSeconds, int nowSeconds) {
    return ledger.grant(
        mesh, "controller", epoch, Duration.ofSeconds(lengthSeconds), at(nowSeconds));
  }

  private static Duration at(int seconds) {
    return Duration.ofSeconds(seconds);
  }

  @Test
  @DisplayName(
      "the first lease is granted, the same epoch renews it, and a newer epoch takes it over")
  void grants() {
    assertThat(grant("scores", 2, 10, 0)).isEqualTo(Outcome.GRANTED);
    assertThat(grant("scores", 2, 10, 3)).isEqualTo(Outcome.RENEWED);
    assertThat(grant("scores", 3, 10, 4)).isEqualTo(Outcome.GRANTED);
    assertThat(ledger.find("scores"))
        .contains(new Lease("scores", "controller", 3, TEN, at(14), false));
  }

  @Test
  @DisplayName("an older epoch is stale, and does not renew the lease")
  void stale() {
    grant("scores", 2, 10, 0);
    assertThat(grant("scores", 1, 99, 5)).isEqualTo(Outcome.STALE);
    assertThat(ledger.expired(at(11))).extracting(Lease::epoch).containsExactly(2L);
  }

  @Test
  @DisplayName("a lease expires once, by the agent's clock, even at negative clock values")
  void lapses() {
    grant("scores", 1, 10, -20);
    assertThat(ledger.expired(at(-10))).isEmpty();
    assertThat(ledger.expired(at(-9))).extracting(Lease::mesh).containsExactly("scores");
    assertThat(ledger.expired(at(-9))).isEmpty();
    assertThat(ledger.find("scores")).isEmpty();
  }

  @Test
  @DisplayName("a renewal counts from its arrival, and does not affect other meshes")
  void renewal() {
    grant("scores", 1, 10, 0);
    grant("others", 1, 10, 0);
    grant("scores", 1, 10, 8);
    assertThat(ledger.expired(at(15))).extracting(Lease::mesh).containsExactly("others");
    assertThat(ledger.expired(at(18))).isEmpty();
    assertThat(ledger.expired(at(19))).hasSize(1);
  }

  @Test
  @DisplayName("a lease of zero never expires")
  void never() {
    grant("scores", 1, 0, 0);
    assertThat(ledger.expired(at(1_000_000))).isEmpty();
    assertThat(ledger.checkInterval()).isEmpty();
  }

  @Test
  @DisplayName("the check interval is a quarter of the shortest lease")
  void quarter() {
    grant("never", 1, 0, 0);
    grant("long", 1, 60, 0);
    grant("short", 1, 2, 0);
    assertThat(ledger.checkInterval()).contains(Duration.ofMillis(500));
    assertThat(ledger.release("short", Duration.ofSeconds(100))).isPresent();
    assertThat(ledger.release("short", Duration.ofSeconds(100))).isEmpty();
    assertThat(ledger.checkInterval()).contains(Duration.ofSeconds(15));
  }

  @Test
  @DisplayName("a lease that expired while the agent was stalled is extended by a quarter, once")
  void excusedOnce() {
    ledger.grant("scores", "controller", 3, TEN, at(0));
    ledger.grant("fresh", "controller", 4, TEN, at(20));
    assertThat(ledger.extendAfterFreeze(at(25))).extracting(Lease::mesh).containsExactly("scores");
    assertThat(ledger.expired(at(27))).isEmpty();
    assertThat(ledger.extendAfterFreeze(at(28))).isEmpty();
    assertThat(ledger.expired(at(28))).extracting(Lease::mesh).containsExactly("scores");
  }

  @Test
  @DisplayName("a renewal allows another extension after a stall")
  void excusedAfterRenewal() {
    ledger.grant("scores", "controller", 3, TEN, at(0));
    ledger.extendAfterFreeze(at(11));
    ledger.grant("scores", "controller", 3, TEN, at(12));
    assertThat(ledger.expired(at(22))).isEmpty();
    assertThat(ledger.extendAfterFreeze(at(23))).hasSize(1);
  }

  @Test
  @DisplayName("an older controller is still rejected after the lease has expired or ended")
  void olderAfterTheEnd() {
    Duration length = Duration.ofSeconds(10);
    ledger.grant("lapsed", "c2", 2, length, Duration.ZERO);
    ledger.grant("ended", "c2", 2, length, Duration.ZERO);
    assertThat(ledger.expired(Duration.ofSeconds(11))).hasSize(2);
    Duration retained = Duration.ofSeconds(71);

    assertThat(ledger.grant("lapsed", "c1", 1, length, retained)).isEqualTo(Outcome.STALE);
    assertThat(ledger.minAcceptedEpoch("lapsed", retained)).contains(2L);
    assertThat(ledger.grant("ended", "c3", 3, length, retained)).isEqualTo(Outcome.GRANTED);
    assertThat(ledger.release("ended", retained)).isPresent();
    assertThat(ledger.grant("ended", "c2", 2, length, retained)).isEqualTo(Outcome.STALE);
  }

  @Test
  @DisplayName("the epoch of a lease that ended is forgotten after its retention")
  void epochIsForgotten() {
    ledger.grant("mesh", "c2", 2, Duration.ofSeconds(10), Duration.ZERO);
    ledger.expired(Duration.ofSeconds(11));

    assertThat(ledger.grant("mesh", "c1", 1, Duration.ofSeconds(10), Duration.ofSeconds(72)))
        .isEqualTo(Outcome.GRANTED);
  }

  @Test
  void withoutGraceALateRenewalDoesNotReviveALease() {
    HeldLeases strict = new HeldLeases(Duration.ZERO, false);
    Duration length = Duration.ofSeconds(20);
    Duration resumed = Duration.ofSeconds(64);
    strict.grant("pool", "controller", 1, length, Duration.ZERO);

    assertThat(strict.grant("pool", "controller", 1, length, resumed))
        .isEqualTo(HeldLeases.Outcome.LAPSED);
    assertThat(strict.expired(resumed)).hasSize(1);
  }

  @ParameterizedTest(name = "lease of {0} s: after {1} s")
  @CsvSource({"60, 90", "30, 45", "10, 25", "1, 16"})
  void waitAfterANodeIsLostDependsOnTheLease(int lease, int over) {
    assertThat(HeldLeases.waitAfter(Duration.ofSeconds(lease))).hasSeconds(over);
  }
}
