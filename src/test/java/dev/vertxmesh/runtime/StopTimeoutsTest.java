package dev.vertxmesh.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StopTimeoutsTest {

  @Test
  @DisplayName("each layer reserves part of a deadline, so that answers arrive before it expires")
  void shares() {
    Duration deadline = Duration.ofSeconds(8);
    Duration below = Deadlines.forNextLevel(deadline);
    assertThat(below).isEqualTo(Duration.ofSeconds(7));
    assertThat(Deadlines.forAnswers(deadline)).isEqualTo(Duration.ofSeconds(6));
    assertThat(Deadlines.forAnswers(below)).isLessThan(below);
    assertThat(Deadlines.forAnswers(Duration.ZERO)).isEqualTo(Duration.ZERO);
    assertThat(Deadlines.forNextLevel(Duration.ZERO)).isEqualTo(Duration.ZERO);
  }

  @ParameterizedTest(name = "own {0} s, longest in use {1} s")
  @CsvSource({"1, 1", "2, 40", "40, 40", "10, 1800"})
  void stopDeadlineLeavesRequestsTheLongestStopTimeout(int own, int longest) {
    assertThat(
            Deadlines.forRequests(
                Duration.ofSeconds(own), Deadlines.stopDeadlineFor(Duration.ofSeconds(longest))))
        .isBetween(
            Duration.ofSeconds(longest).minusMillis(1), Duration.ofSeconds(longest).plusMillis(1));
  }

  @ParameterizedTest
  @CsvSource({"0", "3"})
  void aShorterDeadlineOfTheCommandWins(int deadline) {
    assertThat(Deadlines.forRequests(Duration.ofSeconds(40), Duration.ofSeconds(deadline)))
        .isEqualTo(Duration.ofSeconds(deadline));
  }
}
