package dev.vertxmesh.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.QuorumFence.Tenure;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class QuorumFenceTest {

  private Duration now = Duration.ZERO;
  private final QuorumFence fence = new QuorumFence(() -> now);

  private Tenure extendTo(int second) {
    fence.extend(Duration.ofSeconds(second));
    return fence.tenure().orElseThrow();
  }

  @Test
  void tenureLastsUntilItsLatestDeadline() {
    Tenure tenure = extendTo(10);
    extendTo(20);
    extendTo(15);

    now = Duration.ofSeconds(20).minusNanos(1);
    assertTrue(tenure.isValid());
    now = Duration.ofSeconds(20);
    assertFalse(tenure.isValid());
    assertTrue(tenure.expired().isComplete());
  }

  @Test
  void extensionAfterAnUnnoticedExpiryBeginsANewTenure() {
    Tenure first = extendTo(10);
    now = Duration.ofSeconds(60);

    assertEquals(2, extendTo(70).number());
    assertTrue(first.expired().isComplete());
    assertFalse(first.isValid());
  }

  @Test
  void revokedTenureDoesNotResume() {
    Tenure first = extendTo(10);
    fence.revoke();

    assertTrue(fence.tenure().isEmpty());
    assertEquals(2, extendTo(10).number());
    assertFalse(first.isValid());
  }

  @Test
  void cachedClockNoticesASuspensionAtOnce() {
    Ticker cached = new PeriodicTask.CachedTicker(() -> now, () -> now.toMillis());
    now = Duration.ofDays(1);

    assertEquals(1, cached.now().toDays());
  }
}
