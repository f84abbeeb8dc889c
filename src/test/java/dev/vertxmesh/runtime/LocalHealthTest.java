package dev.vertxmesh.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.runtime.LocalHealth.Change;
import dev.vertxmesh.runtime.LocalHealth.Limits;
import dev.vertxmesh.settings.Settings;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalHealthTest {

  private static final Limits LIMITS = new Limits(ms(1000), ms(5000));

  private final LocalHealth self = new LocalHealth(LIMITS);

  private static Duration ms(long millis) {
    return Duration.ofMillis(millis);
  }

  @Test
  @DisplayName("a node whose timers fire on time may declare failures without extra delay")
  void inTime() {
    assertThat(self.timer(ms(1000), ms(0))).isEqualTo(Change.NOTHING);
    assertThat(self.canDetectFailures(ms(0))).isTrue();
  }

  @Test
  @DisplayName("a late timer is reported once with its delay, and suspends failure detection")
  void late() {
    assertThat(self.timer(ms(10_000), ms(0))).isEqualTo(Change.DEGRADED);
    assertThat(self.reason())
        .isEqualTo("its own timer was 10000 ms late, more than the 1000 ms allowed");
    assertThat(self.canDetectFailures(ms(4999))).isFalse();
    assertThat(self.isInTime(ms(4999))).isFalse();
    assertThat(self.timer(ms(0), ms(4999))).isEqualTo(Change.NOTHING);

    assertThat(self.canDetectFailures(ms(5000))).isTrue();
    assertThat(self.timer(ms(0), ms(5000))).isEqualTo(Change.RECOVERED);
    assertThat(self.timer(ms(0), ms(5500))).isEqualTo(Change.NOTHING);
  }

  @Test
  @DisplayName("another late timer extends the suspension without a second report")
  void lateAgain() {
    self.timer(ms(2000), ms(0));
    assertThat(self.timer(ms(3000), ms(4000))).isEqualTo(Change.NOTHING);
    assertThat(self.canDetectFailures(ms(8999))).isFalse();
    assertThat(self.canDetectFailures(ms(9000))).isTrue();
  }

  @Test
  @DisplayName("failure detection is suspended even before the overdue timer has fired")
  void overdue() {
    self.expect(ms(500));
    assertThat(self.canDetectFailures(ms(1500))).isTrue();
    assertThat(self.canDetectFailures(ms(1501))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"1, 1, false", "1, 2, false", "2, 2, true", "2, 4, false", "3, 4, true"})
  @DisplayName("health degrades when more than half of at least two peers are unreachable")
  void sight(int lost, int watched, boolean doubts) {
    assertThat(self.recordReachability(lost, watched, ms(0)))
        .isEqualTo(doubts ? Change.DEGRADED : Change.NOTHING);
    assertThat(self.canDetectFailures(ms(0))).isEqualTo(!doubts);
  }

  @Test
  @DisplayName(
      "each loss of contact suspends failure detection once, and health recovers with contact")
  void lossOfSight() {
    assertThat(self.recordReachability(3, 4, ms(0))).isEqualTo(Change.DEGRADED);
    assertThat(self.reason()).isEqualTo("it cannot reach 3 of the 4 peers that it monitors");
    assertThat(self.recordReachability(4, 4, ms(4000))).isEqualTo(Change.NOTHING);
    assertThat(self.canDetectFailures(ms(4000))).isFalse();
    assertThat(self.isInTime(ms(4000))).as("who is not seen is missing").isTrue();
    assertThat(self.canDetectFailures(ms(5000)))
        .as("the dead are declared dead in the end")
        .isTrue();
    assertThat(self.timer(ms(0), ms(6000))).isEqualTo(Change.NOTHING);

    assertThat(self.recordReachability(2, 4, ms(7000))).isEqualTo(Change.RECOVERED);
    assertThat(self.recordReachability(3, 4, ms(8000))).isEqualTo(Change.DEGRADED);
    assertThat(self.canDetectFailures(ms(12_999))).isFalse();
  }

  @Test
  @DisplayName("the lateness threshold and the suspension time can be capped per observer")
  void limits() {
    assertThat(LIMITS.lateAtMost(ms(250))).isEqualTo(new Limits(ms(250), ms(5000)));
    assertThat(LIMITS.lateAtMost(ms(2500))).isEqualTo(LIMITS);
    assertThat(LIMITS.holdAtMost(ms(500))).isEqualTo(new Limits(ms(1000), ms(500)));
    assertThat(Limits.of(Settings.defaults())).isEqualTo(LIMITS);
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "1, 0", "-1, 1"})
  @DisplayName("invalid limits are rejected")
  void refused(long late, long hold) {
    assertThatThrownBy(() -> new Limits(ms(late), ms(hold)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("must be positive");
  }

  @Test
  @DisplayName("after a long freeze departures are ignored until the cluster may have merged")
  void departures() {
    self.timer(ms(5000), ms(0));
    assertThat(self.maySeeDepartures(ms(0))).as("a short pause removes nobody").isTrue();
    self.timer(ms(18_000), ms(20_000));
    assertThat(self.maySeeDepartures(ms(79_999))).isFalse();
    assertThat(self.maySeeDepartures(ms(80_000))).isTrue();
    self.merged(ms(90_000));
    assertThat(self.maySeeDepartures(ms(94_999))).isFalse();
    assertThat(self.maySeeDepartures(ms(95_000))).isTrue();
    self.expect(ms(100_000));
    assertThat(self.maySeeDepartures(ms(105_001))).as("before its late timer fired").isFalse();
  }

  @Test
  @DisplayName("departures after a freeze are ignored even with a long suspension time")
  void longHold() {
    LocalHealth patient = new LocalHealth(new Limits(ms(1000), ms(60_000)));
    patient.timer(ms(18_000), ms(20_000));
    assertThat(patient.maySeeDepartures(ms(20_000))).isFalse();
  }
}
