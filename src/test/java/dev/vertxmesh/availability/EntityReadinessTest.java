package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.proc.entity.EntityHosts;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Whether entities that fail to start take the new JVM of a rollout out of service. */
@Tag("slow")
@Timeout(120)
class EntityReadinessTest {

  private static final String NAME = "carts";

  private final List<Vertx> nodes = OwnVertx.cluster(2);
  private final Vertx old = nodes.get(0);
  private final Vertx updated = nodes.get(1);
  private final AtomicInteger ids = new AtomicInteger();
  private volatile Predicate<Vertx> startsIn = any -> true;
  private EntityMesh carts;

  private final class Cart extends VerticleBase {
    private final Vertx node;

    Cart(Vertx node) {
      this.node = node;
    }

    @Override
    public Future<?> start() {
      return startsIn.test(node)
          ? vertx
              .eventBus()
              .localConsumer(MeshContext.of(context).inbox(), call -> call.reply("ok"))
              .completion()
          : Future.failedFuture("no such column");
    }
  }

  @AfterEach
  void close() {
    nodes.forEach(node -> node.close().await());
  }

  @Test
  void versionWhoseEntitiesNeverStartIsNotReadyUntilOneDoes() {
    join();
    startsIn = node -> node == old;

    callUntilFailing(250);

    await()
        .untilAsserted(
            () -> assertThat(problemOf(updated)).get().asString().contains("ids of carts have"));
    assertThat(problemOf(old)).isEmpty();
    startsIn = any -> true;
    callNewIds();
    assertThat(problemOf(updated)).isEmpty();
  }

  @Test
  void startsThatFailEverywhereTakeNoJvmOut() {
    join();
    startsIn = any -> false;

    callUntilFailing(250);

    assertThat(problemOf(updated)).isEmpty();
    assertThat(problemOf(old)).isEmpty();
  }

  /** The old JVM has served entities, and the new one has got its shards. */
  private void join() {
    carts = Mesh.create(old).onDemand(NAME, id -> new Cart(old)).await();
    callNewIds();
    Mesh.create(updated).onDemand(NAME, id -> new Cart(updated)).await();
    await().until(() -> problemOf(updated).isEmpty());
  }

  private void callUntilFailing(long count) {
    await()
        .until(
            () -> {
              callNewIds();
              return EntityHosts.of(updated).counts(NAME).failures() >= count;
            });
  }

  private void callNewIds() {
    Future.join(
            IntStream.range(0, 200)
                .mapToObj(call -> carts.ask("cart-" + ids.incrementAndGet(), "", String.class))
                .toList())
        .otherwiseEmpty()
        .await();
  }

  private static Optional<String> problemOf(Vertx node) {
    return Future.future(Mesh.create(node).localReadiness())
        .map(Optional.<String>empty())
        .otherwise(failure -> Optional.of(failure.getMessage()))
        .await();
  }
}
