package dev.vertxmesh.proc;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class AgentQueueTest {

  private final Vertx vertx = Vertx.vertx();
  private final List<Integer> handled = new ArrayList<>();

  @AfterEach
  void close() {
    vertx.close().await();
  }

  /** Adds tasks within one turn of the agent, and waits for them. */
  private void inOneTurn(Consumer<AgentQueue> additions) {
    Context agent = vertx.getOrCreateContext();
    AgentQueue queue = new AgentQueue(agent);
    Promise<Void> done = Promise.promise();
    agent.runOnContext(
        turn -> {
          additions.accept(queue);
          queue.add(done::complete);
        });
    done.future().await();
  }

  private void fail(AgentQueue queue, int... ranks) {
    IntStream.of(ranks).forEach(rank -> queue.addFailure(rank, () -> handled.add(rank)));
  }

  @Test
  void fewFailuresKeepTheirOrder() {
    inOneTurn(queue -> fail(queue, 7, 3, 5));

    assertThat(handled).containsExactly(7, 3, 5);
  }

  @Test
  void failuresBehindABacklogTakeTheirTurnsByRank() {
    inOneTurn(
        queue -> {
          IntStream.range(0, 100).forEach(task -> queue.add(() -> {}));
          fail(queue, 7, 3, 3, 5, 4);
        });

    assertThat(handled).containsExactly(3, 4, 5, 7, 3);
  }

  @Test
  void failuresKeepUpBesideLongTurnsOfOthers() {
    Context agent = vertx.getOrCreateContext();
    AgentQueue queue = new AgentQueue(agent);
    AtomicInteger turns = new AtomicInteger();
    Promise<Integer> done = Promise.promise();

    agent.runOnContext(
        begin -> {
          fail(queue, IntStream.range(0, 1_000).toArray());
          queue.addFailure(1_000, () -> done.complete(turns.get()));
          vertx.setPeriodic(
              1,
              timer -> {
                turns.incrementAndGet();
                occupyEventLoop(Duration.ofMillis(200));
              });
        });

    assertThat(done.future().await()).isLessThan(1_000 / AgentQueue.TASKS_PER_TURN / 2);
  }

  private static void occupyEventLoop(Duration time) {
    for (long end = System.nanoTime() + time.toNanos(); System.nanoTime() < end; ) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
  }
}
