package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.protocol.LogLines;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.Logger;

/** A verticle that always fails costs little CPU time and log, and its neighbours nothing. */
@Tag("slow")
@Timeout(60)
class CrashLoopTest {

  private static final int ROUNDS = 150;
  private static final long ROUND_MILLIS = 20;

  private final Set<Thread> earlierThreads = Thread.getAllStackTraces().keySet();
  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx);
  private final AtomicInteger starts = new AtomicInteger();

  private record Cost(double seconds, int starts, double cpuSeconds, int logEntries) {}

  private final class FailsToStart extends VerticleBase {
    @Override
    public Future<?> start() {
      throw new IllegalStateException("no database at attempt " + starts.incrementAndGet());
    }
  }

  private final class FailsOnEachMessage extends VerticleBase {
    @Override
    public Future<?> start() {
      int instance = starts.incrementAndGet();
      return vertx
          .eventBus()
          .localConsumer(
              MeshContext.of(context).inbox(),
              message -> {
                throw new IllegalStateException("a bug in instance " + instance);
              })
          .completion();
    }
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  /** Sends 50 messages a second to the verticle, and to a plain consumer that must answer each. */
  private Cost measure(ActorMesh failing) {
    vertx.eventBus().consumer("neighbour", message -> message.reply(message.body()));
    try (LogLines log = LogLines.ofLogger(Logger.ROOT_LOGGER_NAME)) {
      long begun = System.nanoTime();
      long cpuBefore = cpuNanos();
      int startsBefore = starts.get();
      for (int round = 0; round < ROUNDS; round++) {
        failing.ask(0, round);
        assertThat(vertx.eventBus().request("neighbour", round).await().body()).isEqualTo(round);
        vertx.timer(ROUND_MILLIS).await();
      }
      int restarts = starts.get() - startsBefore;
      return new Cost(
          (System.nanoTime() - begun) / 1e9,
          restarts,
          (cpuNanos() - cpuBefore) / 1e9,
          log.lines().size());
    }
  }

  private long cpuNanos() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !earlierThreads.contains(thread))
        .mapToLong(thread -> ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.getId()))
        .sum();
  }

  private static void assertBounded(Cost cost, double maxStarts) {
    assertThat((double) cost.starts()).as("starts: %s", cost).isBetween(1.0, maxStarts);
    assertThat(cost.cpuSeconds()).as("CPU time: %s", cost).isLessThan(0.75 * cost.seconds());
    assertThat((double) cost.logEntries()).as("log: %s", cost).isLessThan(20 + cost.seconds());
  }

  @Test
  void verticleThatFailsInEachStartBacksOff() {
    Cost cost = measure(mesh.supervise("broken", FailsToStart::new).await());
    assertBounded(cost, 3 + cost.seconds() / 2);
  }

  @Test
  void chosenBackOffSetsTheRateOfStarts() {
    Restart policy =
        Restart.always().forever().backoff(Duration.ofMillis(100), Duration.ofMillis(100));
    Cost cost =
        measure(mesh.supervise(ActorSpec.of("broken", FailsToStart::new).restart(policy)).await());
    assertBounded(cost, 3 + 10 * cost.seconds());
    assertThat(cost.starts()).isGreaterThan(4);
  }

  @Test
  void verticleThatFailsOnEachMessageRestartsTenTimesASecond() {
    Cost cost = measure(mesh.supervise("broken", FailsOnEachMessage::new).await());
    assertBounded(cost, 11 + 10 * cost.seconds());
    assertThat(cost.starts()).isGreaterThan(4);
  }
}
