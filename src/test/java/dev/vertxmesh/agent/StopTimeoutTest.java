package dev.vertxmesh.agent;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StopTimeoutTest {

  @ParameterizedTest(name = "own {0} s, longest in use {1} s")
  @CsvSource({"1, 1", "2, 40", "40, 40", "10, 1800"})
  void aReplicaAnswersForTheLongestStopTimeoutInUse(int own, int longest) {
    assertThat(Deadlines.forRequests(ofSeconds(own), Deadlines.toAnswerFor(ofSeconds(longest))))
        .isBetween(ofSeconds(longest).minusMillis(1), ofSeconds(longest).plusMillis(1));
  }

  @ParameterizedTest
  @CsvSource({"0", "3"})
  void aShorterDeadlineOfTheCommandWins(int deadline) {
    assertThat(Deadlines.forRequests(ofSeconds(40), ofSeconds(deadline)))
        .isEqualTo(ofSeconds(deadline));
  }
}
