package dev.vertxmesh.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.testing.TestMesh;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ActorGaugesTest {

  private static final PrometheusMeterRegistry REGISTRY =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private static final AtomicInteger STARTS = new AtomicInteger();

  private final ActorGauges gauges = new ActorGauges(REGISTRY);

  /** Registers meters of its own state at each start, and one of static state at the first. */
  public static class Measured extends VerticleBase {
    private final int instance = STARTS.incrementAndGet();

    @Override
    public Future<?> start() {
      REGISTRY.gauge("instance", this, own -> own.instance);
      FunctionCounter.builder("work", this, own -> 10 * own.instance).register(REGISTRY);
      if (instance == 1) {
        REGISTRY.gauge("starts", STARTS);
      }
      return Future.succeededFuture();
    }
  }

  private Exposition scrape() {
    return new Exposition(JoinedScrapes.join(List.of(REGISTRY.scrape(), gauges.scrape())));
  }

  @Test
  @DisplayName(
      "gauges follow the current actor instance, and a longer-lived gauge is kept after the stop")
  void restart() {
    try (TestMesh test = new TestMesh()) {
      AgentMetrics.install(test.vertx(), gauges);
      ActorMesh actors = test.await(test.procs("pool").spawn(ActorSpec.of("a", Measured.class)));
      assertThat(scrape().value("instance")).isEqualTo(1);

      test.await(actors.restart("a new instance"));
      assertThat(scrape().value("instance")).isEqualTo(2);
      assertThat(scrape().value("work_total")).isEqualTo(20);
      assertThat(scrape().value("starts")).isEqualTo(2);

      test.await(actors.stop("another mesh takes over"));
      test.await(test.procs("other").spawn(ActorSpec.of("b", Measured.class)));
      assertThat(scrape().value("instance")).isEqualTo(3);
    }
    await()
        .untilAsserted(
            () -> {
              System.gc();
              assertThat(scrape().names()).contains("starts").doesNotContain("instance");
            });
  }
}
