package dev.vertxmesh.runtime;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("the deadline of procs with fast failover")
class FenceTest {

  private Duration now = Duration.ZERO;
  private int expiries;
  private final Fence fence = new Fence(() -> now, () -> expiries++);

  @Test
  @DisplayName("a fence never moves its deadline back, and expires only once")
  void expires() {
    fence.extend(ofSeconds(15));
    fence.extend(ofSeconds(10));
    now = ofSeconds(14);
    assertThat(fence.check()).contains(ofSeconds(15));
    now = ofSeconds(15);
    assertThat(fence.check()).isEmpty();
    fence.check();
    assertThat(expiries).isOne();
  }

  @Test
  @DisplayName("an extension that arrives after the deadline has no effect")
  void lateExtension() {
    fence.extend(ofSeconds(15));
    now = ofSeconds(40);
    fence.extend(ofSeconds(55));
    assertThat(expiries).isOne();
    assertThat(fence.check()).contains(ofSeconds(55));
  }
}
