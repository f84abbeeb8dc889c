package dev.vertxmesh.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestartTest {

  @ParameterizedTest
  @CsvSource({"5, 60000", "2147483647, 60000", "3, 1500", "1, 1", "7, 31536000000"})
  @DisplayName("each policy round-trips through its text form")
  void text(int most, long windowMillis) {
    Restart policy = Restart.onFailure().atMost(most, Duration.ofMillis(windowMillis)).all();
    assertThat(Restart.parse(policy.toString())).isEqualTo(policy);
  }

  @Test
  @DisplayName("restarts are counted within a year at most")
  void longest() {
    assertThatThrownBy(() -> Restart.always().atMost(1, Duration.ofDays(366)))
        .hasMessageContaining("at most a year");
  }

  @Test
  void backoffSurvivesCopiesAndTheTextForm() {
    Restart policy =
        Restart.always().backoff(Duration.ofMillis(100), Duration.ofSeconds(10)).forever().all();
    assertThat(policy.toString()).endsWith(" all backoff=100ms..10s");
    assertThat(Restart.parse(policy.toString())).isEqualTo(policy);
  }

  @ParameterizedTest
  @CsvSource({
    "0..1s, at least 1 ms",
    "2s..1s, below the minimum",
    "1s, as in 100ms..10s",
    "1..2s, no unit"
  })
  void invalidBackoffIsRefused(String range, String reason) {
    assertThatThrownBy(() -> Restart.parse("always backoff=" + range)).hasMessageContaining(reason);
  }
}
