package dev.vertxmesh.metrics;

import static dev.vertxmesh.runtime.AgentMetrics.CallOutcome.FAILED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.AgentMetrics.CallMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class CallTimersTest {

  private final MeterRegistry registry = new SimpleMeterRegistry();
  private final CallTimers timers = new CallTimers(registry);
  private final Queue<Runnable> afterRetention = new ArrayDeque<>();

  private CallMetrics startAndFail() {
    CallMetrics verticle = timers.open("billing", afterRetention::add);
    verticle.record("Billing.book", FAILED, 1);
    return verticle;
  }

  private long failed() {
    return registry.get("vertx.mesh.calls").tag("outcome", "failed").timer().count();
  }

  @Test
  void restartsKeepTheTimersAndSetOnlyOneTimer() {
    for (int restart = 0; restart < 100; restart++) {
      startAndFail().close();
    }
    assertThat(afterRetention).hasSize(1);

    afterRetention.remove().run();

    assertThat(failed()).isEqualTo(100);
  }

  @Test
  void timersAreRemovedAfterTheLastVerticleOfTheirName() {
    CallMetrics last = startAndFail();
    startAndFail().close();
    assertThat(afterRetention).isEmpty();

    last.close();
    assertThat(failed()).isEqualTo(2);
    afterRetention.remove().run();
    last.record("Billing.late", FAILED, 1);

    assertThat(registry.find("vertx.mesh.calls").meters()).isEmpty();
    startAndFail();
    assertThat(failed()).isEqualTo(1);
  }
}
