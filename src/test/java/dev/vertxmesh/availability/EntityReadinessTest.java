package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.model.EntityCounts;
import dev.vertxmesh.proc.entity.EntityHosts;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.JvmMessages.History;
import dev.vertxmesh.protocol.JvmMessages.JvmReport;
import dev.vertxmesh.protocol.JvmMessages.Role;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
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
  private static final String UNANSWERED = "no other JVM has reported on its own";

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
            () ->
                assertThat(problemOf(updated))
                    .get()
                    .asString()
                    .matches("\\d+ ids of carts have .* unlike in another"));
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

    assertThat(afterComparison()).isEmpty();
    assertThat(problemOf(old)).isEmpty();
  }

  @Test
  void jvmWaitsForAComparisonWhichMayBeWithTheFailuresOfRelease011() {
    AtomicReference<EntityCounts> reported = new AtomicReference<>();
    old.eventBus()
        .consumer(
            "older",
            query ->
                Optional.ofNullable(reported.get()).map(this::olderReport).ifPresent(query::reply))
        .completion()
        .await();
    String node = Registry.of(old).membership().localNode();
    ProcRecord older = new ProcRecord("older", "older", 0, 1, "", node, "older", 1, Instant.EPOCH);
    Registry.of(old).procs().put(older).await();
    startsIn = any -> false;
    carts =
        Mesh.create(updated, new MeshOptions().arbiter(Arbiter.alone()))
            .onDemand(NAME, id -> new Cart(updated))
            .await();
    await().until(() -> problemOf(updated).isEmpty());

    callUntilFailing(200);

    assertThat(problemOf(updated)).get().asString().endsWith(UNANSWERED);
    reported.set(new EntityCounts(500, 500, 0, 0));
    assertThat(afterComparison()).get().asString().endsWith("unlike in another");
    reported.set(new EntityCounts(500, 700, 200, 200));
    assertThat(afterComparison()).isEmpty();
  }

  /** It lacks the count of failing ids. */
  private JsonObject olderReport(EntityCounts counts) {
    return Json.toJson(
        new JvmReport(
            "older",
            "",
            Role.ACTIVE,
            "",
            List.of(),
            Optional.empty(),
            List.of(),
            new History(List.of(), List.of(), Optional.empty()),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.of(Map.of(NAME, counts)),
            Optional.empty(),
            Optional.empty()));
  }

  /** The problem of the new JVM, once the other one has answered in time. */
  private Optional<String> afterComparison() {
    return await().until(() -> problemOf(updated), found -> !found.orElse("").endsWith(UNANSWERED));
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
