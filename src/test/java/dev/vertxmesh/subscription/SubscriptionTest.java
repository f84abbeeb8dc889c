package dev.vertxmesh.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.junit5.VertxExtension;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
class SubscriptionTest {

  private static final int HANDLERS = 1000;
  private static final Duration GENEROUS = Duration.ofSeconds(60);

  private final Subscription.Group handlers = new Subscription.Group();
  private final Queue<String> astray = new ConcurrentLinkedQueue<>();

  @Test
  @DisplayName("each handler receives events in order on its own context, even if others throw")
  void everyoneHears(Vertx vertx) {
    List<Queue<Integer>> heard = new ArrayList<>();
    List<Subscription> interests = new ArrayList<>();
    for (int number = 0; number < HANDLERS; number++) {
      Queue<Integer> own = new ConcurrentLinkedQueue<>();
      heard.add(own);
      boolean broken = number % 10 == 0;
      ContextInternal context = context((VertxInternal) vertx, number);
      context.exceptionHandler(failure -> {});
      interests.add(interest(context, Ranks.none(), own, broken));
    }
    handlers.addAll(interests);
    List<Integer> ranks = IntStream.range(0, 20).boxed().toList();
    ranks.forEach(rank -> handlers.send(failure(rank)));
    Awaitility.await()
        .atMost(GENEROUS)
        .untilAsserted(() -> heard.forEach(one -> assertThat(List.copyOf(one)).isEqualTo(ranks)));
    assertThat(astray).isEmpty();
  }

  @Test
  @DisplayName("each handler receives only events for its ranks, and none after it cancels")
  void eachItsRanks(Vertx vertx) {
    Queue<Integer> one = new ConcurrentLinkedQueue<>();
    Queue<Integer> left = new ConcurrentLinkedQueue<>();
    ContextInternal context = ((VertxInternal) vertx).createEventLoopContext();
    Subscription leaving = interest(context, Ranks.none(), left, false);
    handlers.addAll(List.of(leaving, interest(context, Ranks.range(2, 4), one, false)));
    handlers.send(failure(0));
    Awaitility.await().atMost(GENEROUS).until(() -> left.size() == 1);
    handlers.remove(leaving);
    IntStream.range(1, 6).forEach(rank -> handlers.send(failure(rank)));
    Awaitility.await().atMost(GENEROUS).until(() -> one.size() == 2);
    assertThat(List.copyOf(one)).containsExactly(2, 3);
    assertThat(left).hasSize(1);
    assertThat(handlers.size()).isEqualTo(1);
  }

  /** Every third is a worker's, which has no loop. */
  private static ContextInternal context(VertxInternal vertx, int number) {
    return number % 3 == 0 ? vertx.createWorkerContext() : vertx.createEventLoopContext();
  }

  private Subscription interest(
      ContextInternal context, Ranks ranks, Queue<Integer> heard, boolean broken) {
    return new Subscription(
        "scores",
        ranks,
        GENEROUS,
        context,
        event -> {
          if (Vertx.currentContext() != context) {
            astray.add(Thread.currentThread().getName());
          }
          heard.add(event.ranks().first());
          if (broken) {
            throw new IllegalStateException("broken on purpose");
          }
        },
        cancelled -> Future.succeededFuture());
  }

  private static MeshEvent failure(int rank) {
    Subject subject = new Subject(Subject.Kind.ACTOR, "scores[" + rank + "]");
    Cause cause = Cause.of(Cause.DetectedBy.SELF, "it said so");
    return new MeshEvent(
        "scores", Ranks.of(rank), MeshEvent.ended(subject, Status.FAILED, cause, Instant.EPOCH));
  }
}
