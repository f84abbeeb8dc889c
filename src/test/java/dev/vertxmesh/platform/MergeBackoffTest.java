package dev.vertxmesh.platform;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MergeBackoffTest {

  private final MergeBackoff backoff = new MergeBackoff();
  private Duration now = Duration.ZERO;

  /** Merges, loses two members after so long, and returns the seconds to wait. */
  private long exclusionAfter(int seconds) {
    now = now.plus(backoff.remaining(now));
    backoff.onMerged(now);
    now = now.plus(ofSeconds(seconds));
    backoff.onMemberLost(now);
    backoff.onMemberLost(now);
    return backoff.remaining(now).toSeconds();
  }

  @Test
  void firstPartitionIsMergedAtOnce() {
    backoff.onMemberLost(now);
    assertThat(backoff.remaining(now)).isZero();
  }

  @Test
  void backoffGrowsUpToALimitAndResetsAfterAStableMinute() {
    assertThat(Stream.generate(() -> exclusionAfter(25)).limit(6))
        .containsExactly(15L, 30L, 60L, 120L, 240L, 240L);
    assertThat(exclusionAfter(60)).isZero();
    assertThat(exclusionAfter(25)).isEqualTo(15);
  }
}
