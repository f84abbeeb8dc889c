package dev.vertxmesh.growth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.availability.OwnVertx;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Vertx;
import io.vertx.core.VertxBuilder;
import io.vertx.core.VertxOptions;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A JVM retains no more objects and meters after 10 n cycles than after n. */
@Tag("slow")
@Tag("heap")
@Timeout(600)
class GrowthTest {

  private static final int N = Integer.getInteger("growth.cycles", 12);

  private final MeterRegistry registry = new SimpleMeterRegistry();
  private final VertxOptions options = new VertxOptions();
  private final VertxBuilder measured = Cycle.measuredIn(registry, options);
  private Vertx vertx;

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @ParameterizedTest
  @EnumSource
  void cycleLeavesNothingBehind(Cycle cycle) {
    vertx = measured.build();
    Mesh mesh = Mesh.create(vertx, Cycle.smallLimits().arbiter(Arbiter.alone()));

    assertNoGrowth(N, cycle.prepare(mesh, "shop"), cycle.keptClasses());
  }

  /** The members share this JVM, so the test also shows that nothing retains a closed Vert.x. */
  @Test
  @Tag("full")
  void jvmThatJoinsAndLeavesLeavesNothingBehind() {
    String cluster = "growth-" + UUID.randomUUID();
    int port = FreePorts.firstOf(2);
    vertx = OwnVertx.join(measured, options, cluster, port, port);
    ActorMesh feeds = Cycle.offerFeeds(Mesh.create(vertx, Cycle.smallLimits()));
    AtomicInteger visits = new AtomicInteger();
    Runnable visit =
        () -> {
          visits.incrementAndGet();
          Vertx passing = OwnVertx.join(Vertx.builder(), cluster, port + 1, port);
          try {
            Cycle.offerFeeds(Mesh.create(passing, Cycle.smallLimits()));
            feeds.ask(0, "hello", String.class).await();
          } finally {
            passing.close().await();
          }
        };

    assertNoGrowth(
        2,
        times -> IntStream.range(0, times).forEach(time -> visit.run()),
        Cycle.DEPARTED_VOTERS + "|(?!dev\\.vertxmesh|io\\.vertx).*");
    assertEachIsRememberedOnce(visits.get());
  }

  /** The last JVMs that have left are reachable here until their heartbeats have timed out. */
  private void assertEachIsRememberedOnce(int departures) {
    await()
        .atMost(Duration.ofSeconds(30))
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(
            () ->
                assertThat(Footprint.measure(registry).objects().entrySet())
                    .filteredOn(objects -> objects.getKey().matches(Cycle.DEPARTED_VOTERS))
                    .isNotEmpty()
                    .allMatch(objects -> objects.getValue() < 2L * departures));
  }

  private void assertNoGrowth(int n, IntConsumer cycle, String ignoredClasses) {
    cycle.accept(n);
    // The check loads classes of its own, which must not count as growth. So it is rehearsed.
    Footprint rehearsal = Footprint.measure(registry);
    awaitNoGrowth(rehearsal, rehearsal, n + 1, cycle, ignoredClasses);

    Footprint first = Footprint.measure(registry);
    cycle.accept(4 * n);
    Footprint middle = Footprint.measure(registry);
    cycle.accept(5 * n);
    awaitNoGrowth(first, middle, n + 1, cycle, ignoredClasses);
  }

  /**
   * Some objects go only after some seconds, or in the next cycle after a garbage collection. The
   * faster the cycles, the more of those exist, so the cycles slow down here, which hides no leak.
   * The condition is no assertion, because the first one that fails loads hundreds of classes.
   */
  private void awaitNoGrowth(
      Footprint first, Footprint middle, int limit, IntConsumer cycle, String ignoredClasses) {
    AtomicReference<Map<String, Long>> growth = new AtomicReference<>();
    try {
      await()
          .atMost(Duration.ofSeconds(30))
          .pollDelay(Duration.ZERO)
          .pollInterval((poll, before) -> Duration.ofMillis(500L * poll))
          .until(
              () -> {
                cycle.accept(1);
                growth.set(Footprint.growth(first, middle, Footprint.measure(registry), limit));
                return growth.get().keySet().stream()
                    .allMatch(type -> type.matches(ignoredClasses));
              });
    } catch (ConditionTimeoutException late) {
      throw new AssertionError("Only " + ignoredClasses + " may grow, but found " + growth, late);
    }
  }
}
