package dev.vertxmesh.logging;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.slf4j.spi.NOPLoggingEventBuilder;

class LineLimiterTest {

  private final List<String> written = new ArrayList<>();
  private Duration now = Duration.ZERO;
  private final LineLimiter limiter = new LineLimiter(() -> now.toNanos());

  @Test
  void staysSilentForAsLongAsAKindIsFrequent() {
    for (int second = 0; second < 600; second++) {
      log("timeout", 100);
      now = now.plusSeconds(1);
    }

    assertThat(written).hasSize(6);
  }

  @Test
  void admitsOtherKindsMeanwhileAndTheSameOnceItIsRare() {
    log("timeout", 100);
    written.clear();

    log("stuck", 1);
    now = now.plusSeconds(10);
    log("timeout", 1);
    now = now.plusSeconds(10);
    log("timeout", 1);

    assertThat(written).containsExactly("stuck", "timeout");
  }

  @Test
  void neverOmitsRareLines() {
    for (int round = 0; round < 100; round++) {
      log("timeout", 1);
      now = now.plusSeconds(3);
    }

    assertThat(written).hasSize(100);
  }

  private void log(String kind, int times) {
    IntStream.range(0, times)
        .forEach(
            any ->
                limiter.log(
                    kind,
                    NOPLoggingEventBuilder.singleton(),
                    () -> {
                      written.add(kind);
                      return kind;
                    }));
  }
}
