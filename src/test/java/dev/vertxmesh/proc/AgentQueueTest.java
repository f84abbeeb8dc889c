package dev.vertxmesh.proc;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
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
}
