package dev.vertxmesh.availability;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.KeyOptions;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.Threading;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.Lock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The application holds all worker threads of each member of its own Hazelcast cluster. */
@Tag("slow")
@Timeout(240)
class TakenWorkersTest {

  private static final int WORKERS = VertxOptions.DEFAULT_WORKER_POOL_SIZE;

  private final List<Vertx> nodes = new ArrayList<>();
  private final CountDownLatch released = new CountDownLatch(1);
  private final Semaphore taken = new Semaphore(0);
  private final List<Future<?>> probes = new ArrayList<>();
  private final AtomicInteger starts = new AtomicInteger();

  public interface Numbered {
    /** The number of the instance. */
    Future<Integer> number();

    Future<Void> crash();
  }

  /** Its start and its stop wait for the registration of an address in the cluster. */
  private static final class Instance extends VerticleBase implements Numbered {
    private final String address;
    private final AtomicInteger starts;
    private int number;

    Instance(String address, AtomicInteger starts) {
      this.address = address;
      this.starts = starts;
    }

    @Override
    public Future<?> start() {
      number = starts.incrementAndGet();
      return vertx
          .eventBus()
          .consumer(address, message -> message.reply(number))
          .completion()
          .compose(registered -> MeshContext.of(context).serve(Numbered.class, this));
    }

    @Override
    public Future<Integer> number() {
      return Future.succeededFuture(number);
    }

    @Override
    public Future<Void> crash() {
      throw new IllegalStateException("a bug, as this test wants");
    }
  }

  /** Holds its worker thread from the first message on. */
  private final class Blocker extends VerticleBase {
    @Override
    public Future<?> start() {
      return vertx.eventBus().localConsumer("block", message -> block()).completion();
    }

    private void block() {
      taken.release();
      try {
        released.await();
      } catch (InterruptedException closing) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @AfterEach
  void close() {
    released.countDown();
    nodes.forEach(node -> await(node.close().otherwiseEmpty()));
  }

  @Test
  void verticlesOnEventLoopsRestartAndFailOver() throws Exception {
    nodes.addAll(OwnVertx.cluster(3));
    Vertx lost = nodes.get(0);
    Vertx caller = nodes.get(1);
    Vertx last = nodes.get(2);
    ActorMesh flaky = offer(lost);
    AtomicInteger healthyStarts = new AtomicInteger();
    await(
        await(Mesh.create(last).singleton("healthy", () -> new Instance("well", healthyStarts)))
            .running());
    Map<String, JsonObject> rows = new ConcurrentHashMap<>(Map.of("a", new JsonObject()));
    KeyedMesh keys =
        await(
            Mesh.create(caller)
                .perKey(
                    "keys",
                    () -> caller.executeBlocking(() -> Map.copyOf(rows)),
                    key -> new Instance(key, new AtomicInteger())));
    await(keys.running());
    for (Vertx node : nodes) {
      takeWorkers(node);
    }
    Numbered calls = Mesh.create(caller).proxy("flaky", Numbered.class);
    Numbered healthy = Mesh.create(caller).proxy("healthy", Numbered.class);

    try (Bystanders bystanders = new Bystanders()) {
      bystanders.add("typed", () -> healthy.number().await().toString());
      bystanders.add("plain", () -> caller.eventBus().request("well", "").await().body() + "");
      bystanders.awaitAnswersFrom(1);

      calls.crash();
      awaitInstance(2, calls);
      await(flaky.restart());
      awaitInstance(3, calls);
      nodes.forEach(TakenWorkersTest::assertLive);

      rows.put("b", new JsonObject());
      await(keys.refresh());
      assertThat(await(keys.proxy(Numbered.class, "b").number())).isOne();

      offer(caller);
      Registry.hazelcast(lost).getLifecycleService().terminate();
      awaitInstance(4, calls);

      offer(last);
      await(Mesh.create(caller).withdraw("flaky"));
      awaitInstance(5, calls);
      List.of(caller, last).forEach(TakenWorkersTest::assertLive);
      bystanders.awaitAnswersFrom(1);
    }
    assertThat(healthyStarts).hasValue(1);
    assertThat(probes).as("no worker thread was free").noneMatch(Future::isComplete);
  }

  @Test
  void waitsForLocksOfTheClusterHoldUpNoRestart() {
    nodes.addAll(OwnVertx.cluster(2));
    Vertx node = nodes.get(0);
    ActorMesh flaky = offer(node);
    Lock held = await(nodes.get(1).sharedData().getLock("report"));
    List<Future<Lock>> waits =
        IntStream.range(0, 2 * WORKERS)
            .mapToObj(n -> node.sharedData().getLockWithTimeout("report", 120_000))
            .toList();
    waits.forEach(wait -> wait.onSuccess(Lock::release));

    await(flaky.restart());

    awaitInstance(2, Mesh.create(node).proxy("flaky", Numbered.class));
    assertThat(waits).noneMatch(Future::isComplete);
    held.release();
  }

  private ActorMesh offer(Vertx node) {
    ActorMesh offered =
        await(Mesh.create(node).singleton("flaky", () -> new Instance("plain", starts)));
    await(offered.running());
    return offered;
  }

  private void takeWorkers(Vertx node) throws InterruptedException {
    Map<String, JsonObject> rows = new ConcurrentHashMap<>();
    IntStream.range(0, WORKERS).forEach(n -> rows.put("key-" + n, new JsonObject()));
    KeyOptions options =
        new KeyOptions()
            .local()
            .threading(Threading.WORKER)
            .maxWorkerExecuteTime(Duration.ofHours(1));
    await(
        await(
                Mesh.create(node)
                    .perKey(
                        "blockers",
                        () -> Future.succeededFuture(rows),
                        options,
                        key -> new Blocker()))
            .running());
    node.eventBus().publish("block", "", new DeliveryOptions().setLocalOnly(true));
    taken.acquire(WORKERS);
    probes.add(node.executeBlocking(() -> "free", false));
  }

  /** The instance must answer a typed call, and a plain request from another member. */
  private void awaitInstance(int number, Numbered calls) {
    Vertx client = nodes.get(nodes.size() - 1);
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .ignoreExceptions()
        .until(() -> starts.get() == number && await(calls.number()) == number);
    Awaitility.await()
        .ignoreExceptions()
        .until(() -> await(client.eventBus().request("plain", "")).body().equals(number));
  }

  private static void assertLive(Vertx node) {
    await(Future.future(Mesh.create(node).liveness()));
  }
}
