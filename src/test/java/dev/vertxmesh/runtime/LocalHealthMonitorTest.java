package dev.vertxmesh.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.LocalHealth.Change;
import dev.vertxmesh.runtime.LocalHealth.Limits;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class LocalHealthMonitorTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final Limits LIMITS = new Limits(Duration.ofMillis(100), Duration.ofSeconds(3));

  private final Vertx vertx = Vertx.vertx();
  private final AtomicReference<Duration> clock = new AtomicReference<>(Duration.ofSeconds(-50));

  /** How far each look at the clock moves it: so time passes with the pulses, however late. */
  private final AtomicReference<Duration> step = new AtomicReference<>(Duration.ZERO);

  private final List<Change> heard = new CopyOnWriteArrayList<>();
  private final LocalHealthMonitor self =
      new LocalHealthMonitor(
          Scheduler.of(vertx, this::now), "test", LIMITS, (change, reason) -> heard.add(change));

  @AfterEach
  void close() throws Exception {
    self.stop();
    vertx.close().await(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void later(Duration time) {
    clock.updateAndGet(now -> now.plus(time));
  }

  private Duration now() {
    return clock.updateAndGet(now -> now.plus(step.get()));
  }

  @Test
  @DisplayName(
      "a freeze is detected before the timer fires, is reported once, and is followed by recovery")
  void freeze() throws Exception {
    vertx
        .<Void>executeBlocking(
            () -> {
              self.start();
              assertThat(self.canDetectFailures()).isTrue();
              later(Duration.ofSeconds(10));
              assertThat(self.canDetectFailures()).isFalse();
              return null;
            })
        .await(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);

    Awaitility.await().atMost(PATIENCE).until(() -> heard.contains(Change.DEGRADED));
    assertThat(self.canDetectFailures()).isFalse();
    step.set(Duration.ofMillis(40));
    Awaitility.await().atMost(PATIENCE).until(() -> heard.contains(Change.RECOVERED));
    step.set(Duration.ZERO);
    assertThat(self.canDetectFailures()).isTrue();
    assertThat(heard).containsExactly(Change.DEGRADED, Change.RECOVERED);
  }

  @Test
  @DisplayName(
      "losing contact with most peers degrades health, even if the monitor was never started")
  void lossOfSight() {
    self.recordReachability(1, 3);
    assertThat(heard).isEmpty();
    self.recordReachability(2, 3);
    assertThat(heard).containsExactly(Change.DEGRADED);
    assertThat(self.canDetectFailures()).isFalse();
  }

  @Test
  @DisplayName("undeploying one monitor does not stop the other monitors of the node")
  void shared() throws Exception {
    AtomicReference<Duration> other = new AtomicReference<>(Duration.ZERO);
    LocalHealthMonitor first =
        new LocalHealthMonitor(
            Scheduler.of(vertx, other::get), "first", LIMITS, (change, reason) -> {});
    VerticleBase verticle =
        new VerticleBase() {
          @Override
          public Future<?> start() {
            first.start();
            return Future.succeededFuture();
          }

          @Override
          public Future<?> stop() {
            first.stop();
            return Future.succeededFuture();
          }
        };
    String deployment =
        vertx.deployVerticle(verticle).await(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    self.start();
    vertx.undeploy(deployment).await(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);

    later(Duration.ofSeconds(10));

    Awaitility.await().atMost(PATIENCE).until(() -> heard.contains(Change.DEGRADED));
  }
}
