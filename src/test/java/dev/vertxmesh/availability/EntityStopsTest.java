package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.proc.entity.EntityHosts;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Entities that save their count only in stop(), so that each missing stop loses something. */
@Tag("slow")
@Timeout(120)
class EntityStopsTest {

  private static final String NAME = "counters";

  private final List<Vertx> nodes = new ArrayList<>();
  private final Map<String, Integer> saved = new ConcurrentHashMap<>();
  private final AtomicInteger ticks = new AtomicInteger();
  private volatile BiFunction<Vertx, String, Future<?>> beforeSaving =
      (vertx, id) -> Future.succeededFuture();

  private volatile Function<Vertx, Future<?>> onStart = vertx -> Future.succeededFuture();

  private final class Counter extends VerticleBase {
    private final String id;
    private int count;

    Counter(String id) {
      this.id = id;
    }

    @Override
    public Future<?> start() {
      count = saved.getOrDefault(id, 0);
      if (id.equals("ticking")) {
        vertx.setPeriodic(1, tick -> ticks.incrementAndGet());
      }
      vertx
          .eventBus()
          .localConsumer(MeshContext.of(context).inbox(), message -> message.reply(++count));
      return onStart.apply(vertx);
    }

    @Override
    public Future<?> stop() {
      return beforeSaving.apply(context.owner(), id).onSuccess(ready -> saved.put(id, count));
    }
  }

  @AfterEach
  void close() {
    nodes.forEach(node -> node.close().await());
  }

  private EntityMesh alone(EntityOptions options) {
    nodes.add(Vertx.vertx());
    return Mesh.create(nodes.get(0), new MeshOptions().arbiter(Arbiter.alone()))
        .onDemand(NAME, options, Counter::new)
        .await();
  }

  private static Future<Integer> increment(EntityMesh counters, Object id) {
    return counters.ask(id.toString(), "increment", Integer.class);
  }

  private static void forEach(int from, int to, IntFunction<Future<?>> call) {
    Future.all(IntStream.range(from, to).mapToObj(call).toList()).await();
  }

  @Test
  @Tag("timed")
  void restartStopsEachOfManyEntitiesAndLosesNoCall() {
    int count = Integer.getInteger("entities.count", 100_000);
    EntityMesh counters = alone(new EntityOptions().atMost(count).idle(Duration.ofHours(1)));
    for (int from = 0; from < count; from += 1_000) {
      forEach(from, from + 1_000, id -> increment(counters, id));
    }
    beforeSaving = (vertx, id) -> vertx.timer(100);

    Future<?> restarted = Mesh.create(nodes.get(0)).findActors(NAME).compose(all -> all.restart());
    int rounds = 1;
    for (; !restarted.isComplete(); rounds++) {
      forEach(0, 1_000, id -> increment(counters, id));
    }

    restarted.await();
    assertThat(saved.size()).isEqualTo(count);
    assertThat(increment(counters, 999).await()).isEqualTo(rounds + 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ask", "cast"})
  void successorStartsAfterTheSlowStopAndGetsEachMessage(String kind) {
    nodes.addAll(OwnVertx.cluster(2));
    EntityMesh counters =
        nodes.stream()
            .map(node -> Mesh.create(node).onDemand(NAME, Counter::new).await())
            .toList()
            .get(1);
    await().until(() -> NodeQuorum.of(nodes.get(1)).voters().size() == 2);
    beforeSaving = (vertx, id) -> vertx.timer(300);
    IntFunction<Future<?>> send =
        id -> kind.equals("ask") ? increment(counters, id) : counters.cast("" + id, "increment");
    forEach(0, 100, send);
    assertThat(EntityHosts.of(nodes.get(0)).counts(NAME).starts()).isPositive();

    int rounds = 1;
    for (Future<?> left = Mesh.create(nodes.get(0)).leave(); !left.isComplete(); rounds++) {
      forEach(0, 100, send);
    }

    for (int id = 0; id < 100; id++) {
      assertThat(increment(counters, id).await()).isEqualTo(rounds + 1);
    }
  }

  /** The tutorial's shutdown hook only closes Vert.x, which then refuses all deployments. */
  @ParameterizedTest
  @CsvSource({"EVENT_LOOP,", "WORKER,", "WORKER, own-pool"})
  void sleepingIdsAreServedWhileVertxCloses(ThreadingModel threading, String pool) {
    EntityOptions options =
        new EntityOptions()
            .deployment(
                new DeploymentOptions().setThreadingModel(threading).setWorkerPoolName(pool));
    nodes.addAll(OwnVertx.cluster(2));
    EntityMesh counters =
        nodes.stream()
            .map(node -> Mesh.create(node).onDemand(NAME, options, Counter::new).await())
            .toList()
            .get(1);
    await().until(() -> NodeQuorum.of(nodes.get(1)).voters().size() == 2);
    beforeSaving = (vertx, id) -> vertx.timer(300);
    forEach(0, 100, id -> increment(counters, id));
    EntityHosts leaving = EntityHosts.of(nodes.get(0));
    AtomicInteger startsWhileClosing = new AtomicInteger();
    onStart =
        vertx -> {
          startsWhileClosing.addAndGet(EntityHosts.of(vertx) == leaving ? 1 : 0);
          vertx.createHttpClient(new HttpClientOptions().setShared(true));
          return vertx.deployVerticle(child -> Future.succeededFuture());
        };

    int ids = 100;
    for (Future<?> closed = nodes.get(0).close(); !closed.isComplete(); ids += 10) {
      forEach(ids, ids + 10, id -> increment(counters, id));
    }

    assertThat(startsWhileClosing).hasPositiveValue();
    forEach(0, ids, id -> increment(counters, id).expecting(count -> count == 2));
  }

  /** All stops together outlast the stop timeout, on the one thread that they share. */
  @ParameterizedTest
  @ValueSource(strings = {"idle", "evicted"})
  void eachOfManyWorkersIsSavedAtThePaceOfItsThread(String why) {
    int count = 300;
    DeploymentOptions worker =
        new DeploymentOptions()
            .setThreadingModel(ThreadingModel.WORKER)
            .setWorkerPoolName("one-thread")
            .setWorkerPoolSize(1);
    EntityOptions options =
        new EntityOptions()
            .deployment(worker)
            .atMost(count)
            .idle(why.equals("idle") ? Duration.ofSeconds(1) : Duration.ofHours(1));
    nodes.add(Vertx.vertx());
    MeshOptions impatient =
        new MeshOptions().arbiter(Arbiter.alone()).stopTimeout(Duration.ofSeconds(4));
    EntityMesh counters =
        Mesh.create(nodes.get(0), impatient).onDemand(NAME, options, Counter::new).await();
    beforeSaving =
        (vertx, id) -> {
          LockSupport.parkNanos(Duration.ofMillis(25).toNanos());
          return Future.succeededFuture();
        };
    forEach(0, count, id -> increment(counters, id));

    if (why.equals("evicted")) {
      forEach(count, 2 * count, id -> increment(counters, id));
    }

    await()
        .untilAsserted(
            () -> assertThat(IntStream.range(0, count)).allMatch(id -> saved.containsKey("" + id)));
    beforeSaving = (vertx, id) -> Future.succeededFuture();
  }

  @ParameterizedTest
  @ValueSource(strings = {"withdraw", "leave", "close"})
  void lastJvmWaitsForEachStop(String how) {
    EntityMesh counters = alone(new EntityOptions());
    forEach(0, 500, id -> increment(counters, id));
    beforeSaving = (vertx, id) -> vertx.timer(100);

    Mesh mesh = Mesh.create(nodes.get(0));
    switch (how) {
      case "withdraw" -> mesh.withdraw(NAME).await();
      case "leave" -> mesh.leave().await();
      default -> nodes.get(0).close().await();
    }

    assertThat(saved.size()).isEqualTo(500);
  }

  @Test
  void stopsOfAMoveCanAllCallOneEntity() {
    EntityMesh counters = alone(new EntityOptions());
    forEach(0, 500, id -> increment(counters, id));
    beforeSaving =
        (vertx, id) -> id.equals("directory") ? vertx.timer(1) : increment(counters, "directory");

    Mesh.create(nodes.get(0)).findActors(NAME).compose(all -> all.restart()).await();

    assertThat(increment(counters, "directory").await()).isEqualTo(501);
  }

  @Test
  void idleStopCanCallAnEntityThatStopsBesideIt() {
    EntityMesh counters = alone(new EntityOptions().idle(Duration.ofMillis(200)));
    beforeSaving = (vertx, id) -> id.equals("0") ? increment(counters, 1) : vertx.timer(200);

    forEach(0, 2, id -> increment(counters, id));

    await().until(() -> saved.equals(Map.of("0", 1, "1", 2)));
  }

  @Test
  void periodicTimerNeitherKeepsItsEntityNorOutlivesIt() {
    EntityMesh counters = alone(new EntityOptions().idle(Duration.ofMillis(200)));
    increment(counters, "ticking").await();

    await().until(() -> EntityHosts.of(nodes.get(0)).counts(NAME).active() == 0);

    int last = ticks.get();
    nodes.get(0).timer(100).await();
    assertThat(ticks).hasValue(last).hasPositiveValue();
  }
}
