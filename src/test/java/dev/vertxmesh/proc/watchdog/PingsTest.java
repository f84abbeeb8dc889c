package dev.vertxmesh.proc.watchdog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.proc.watchdog.Pings.LoopChange;
import dev.vertxmesh.proc.watchdog.Pings.Verdict;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PingsTest {

  private final Pings pings = new Pings(ms(1000));

  private static Duration ms(long milliseconds) {
    return Duration.ofMillis(milliseconds);
  }

  /** Looks each quarter until {@code end}, which is a look as well. */
  private Verdict lookUntil(long end) {
    for (long at = 250; at < end; at += 250) {
      pings.check(ms(at));
    }
    return pings.check(ms(end));
  }

  @ParameterizedTest
  @CsvSource({
    "0, NOTHING",
    "250, NOTHING",
    "251, LATE",
    "999, LATE",
    "1000, LATE",
  })
  @DisplayName("A ping that is answered before the timeout causes at most a warning")
  void answeredInTime(long at, LoopChange finding) {
    pings.pinged(ms(0));
    if (at >= 250) {
      lookUntil(at);
    }

    Verdict verdict = pings.answered(ms(at));

    assertThat(verdict.finding()).isEqualTo(finding);
    assertThat(verdict.delay()).isEqualTo(finding == LoopChange.NOTHING ? ms(0) : ms(at));
    assertThat(pings.isPingDue()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"999, NOTHING", "1000, NOTHING", "1001, HANGS", "1240, HANGS"})
  @DisplayName("A hang is declared once a ping is unanswered for longer than the timeout")
  void verdict(long at, LoopChange finding) {
    pings.pinged(ms(0));

    assertThat(lookUntil(at).finding()).isEqualTo(finding);
    assertThat(pings.isPingDue()).isFalse();
  }

  @Test
  @DisplayName("Each hang is declared once, and another can follow a recovery")
  void onceForEachHang() {
    pings.pinged(ms(0));
    assertThat(lookUntil(1100)).isEqualTo(new Verdict(LoopChange.HANGS, ms(1100)));
    assertThat(pings.check(ms(1350)).finding()).isEqualTo(LoopChange.NOTHING);

    assertThat(pings.answered(ms(1500))).isEqualTo(new Verdict(LoopChange.RECOVERED, ms(1500)));

    pings.pinged(ms(1600));
    assertThat(pings.check(ms(1600)).finding()).isEqualTo(LoopChange.NOTHING);
    for (long at = 1850; at <= 2600; at += 250) {
      assertThat(pings.check(ms(at)).finding()).isEqualTo(LoopChange.NOTHING);
    }
    assertThat(pings.check(ms(2610)).finding()).isEqualTo(LoopChange.HANGS);
  }

  @Test
  @DisplayName("A stall of the monitor itself restarts the ping's timeout")
  void excused() {
    pings.pinged(ms(0));
    pings.check(ms(250));
    pings.restartTimeout(ms(9000));

    assertThat(pings.check(ms(9000)).finding()).isEqualTo(LoopChange.NOTHING);
    for (long at = 9250; at <= 10_000; at += 250) {
      assertThat(pings.check(ms(at)).finding()).isEqualTo(LoopChange.NOTHING);
    }
    assertThat(pings.check(ms(10_001))).isEqualTo(new Verdict(LoopChange.HANGS, ms(1001)));
  }

  @Test
  @DisplayName("A stall of the monitor has no effect after a declared hang, or without a ping")
  void tooLateToExcuse() {
    pings.restartTimeout(ms(0));
    assertThat(pings.isPingDue()).isTrue();
    pings.pinged(ms(0));
    lookUntil(1100);

    pings.restartTimeout(ms(1200));

    assertThat(pings.answered(ms(1500))).isEqualTo(new Verdict(LoopChange.RECOVERED, ms(1500)));
  }

  @Test
  @DisplayName("Only the first of several unanswered pings counts")
  void firstPingCounts() {
    pings.pinged(ms(0));
    pings.pinged(ms(900));

    assertThat(lookUntil(1001).finding()).isEqualTo(LoopChange.HANGS);
  }

  @Test
  @DisplayName("No hang is reported while no ping is outstanding")
  void withoutPing() {
    assertThat(pings.isPingDue()).isTrue();
    assertThat(lookUntil(5000).finding()).isEqualTo(LoopChange.NOTHING);
    assertThat(pings.answered(ms(6000)).finding()).isEqualTo(LoopChange.NOTHING);
  }
}
