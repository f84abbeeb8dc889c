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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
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

  /** When the verticle fails, and how often it may start. */
  private enum Loop {
    EACH_START(1, 3, 0.5),
    EACH_START_WITH_CHOSEN_BACKOFF(5, 3, 10),
    /** Each message costs one restart. */
    EACH_MESSAGE(5, 0, 1000.0 / ROUND_MILLIS);

    final int minStarts;
    final int burst;
    final double startsPerSecond;

    Loop(int minStarts, int burst, double startsPerSecond) {
      this.minStarts = minStarts;
      this.burst = burst;
      this.startsPerSecond = startsPerSecond;
    }
  }

  private record Cost(int rounds, double seconds, int starts, double cpuSeconds, int logEntries) {}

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

  /**
   * Sends 50 messages a second to the verticle, and to a plain consumer that must answer each. On a
   * busy machine it continues until the verticle has started often enough.
   */
  private Cost measure(Loop loop) {
    ActorMesh failing = mesh.supervise(spec(loop)).await();
    vertx.eventBus().consumer("neighbour", message -> message.reply(message.body()));
    try (LogLines log = LogLines.ofLogger(Logger.ROOT_LOGGER_NAME)) {
      long begun = System.nanoTime();
      long cpuBefore = cpuNanos();
      int startsBefore = starts.get();
      int round = 0;
      for (; round < ROUNDS || starts.get() - startsBefore < loop.minStarts; round++) {
        failing.ask(0, round);
        assertThat(vertx.eventBus().request("neighbour", round).await().body()).isEqualTo(round);
        vertx.timer(ROUND_MILLIS).await();
      }
      int restarts = starts.get() - startsBefore;
      int logEntries = log.lines().size();
      double seconds = (System.nanoTime() - begun) / 1e9;
      return new Cost(round, seconds, restarts, (cpuNanos() - cpuBefore) / 1e9, logEntries);
    }
  }

  private long cpuNanos() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !earlierThreads.contains(thread))
        .mapToLong(thread -> ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.getId()))
        .sum();
  }

  private ActorSpec spec(Loop loop) {
    Duration backoff = Duration.ofMillis(100);
    return switch (loop) {
      case EACH_START -> ActorSpec.of("broken", FailsToStart::new);
      case EACH_START_WITH_CHOSEN_BACKOFF ->
          ActorSpec.of("broken", FailsToStart::new)
              .restart(Restart.always().forever().backoff(backoff, backoff));
      case EACH_MESSAGE -> ActorSpec.of("broken", FailsOnEachMessage::new);
    };
  }

  /** These limits are rates, which a busy machine can only lower. */
  @ParameterizedTest
  @EnumSource
  void startsAndLogEntriesAreLimited(Loop loop) {
    Cost cost = measure(loop);

    assertThat((double) cost.starts())
        .as("starts: %s", cost)
        .isBetween((double) loop.minStarts, loop.burst + loop.startsPerSecond * cost.seconds());
    assertThat((double) cost.logEntries()).as("log: %s", cost).isLessThan(20 + cost.seconds());
  }

  @ParameterizedTest
  @EnumSource
  @Tag("timed")
  void restartsArePromptAndCheap(Loop loop) {
    Cost cost = measure(loop);

    assertThat(cost.rounds()).as("rounds until enough starts: %s", cost).isEqualTo(ROUNDS);
    assertThat(cost.cpuSeconds()).as("CPU time: %s", cost).isLessThan(0.75 * cost.seconds());
  }
}
