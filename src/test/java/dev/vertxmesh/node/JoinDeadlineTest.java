package dev.vertxmesh.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JoinDeadlineTest {

  @ParameterizedTest(name = "a JVM that loads classes for {0} s gives up after {1} s")
  @CsvSource({"0, 20", "3, 23", "90, 110", "1000, 200"})
  void loadingClassesDoesNotCount(int loadingSeconds, int expectedSeconds) {
    JoinDeadline deadline = new JoinDeadline(Duration.ofSeconds(20), 0);
    Duration now = Duration.ZERO;

    do {
      now = now.plus(deadline.step());
    } while (!deadline.hasPassed(Math.min(now.toMillis(), loadingSeconds * 1000L)));

    assertThat(now).hasSeconds(expectedSeconds);
  }
}
