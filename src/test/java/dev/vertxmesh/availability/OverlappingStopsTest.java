package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Entities that save their count in stop(), while their start or stop overlaps with another. */
@Tag("slow")
@Timeout(120)
class OverlappingStopsTest {

  private static final String NAME = "counters";
  private static final Duration SOON = Duration.ofMillis(100);

  private final List<Vertx> nodes = new ArrayList<>();
  private final Map<String, Integer> saved = new ConcurrentHashMap<>();
  private final AtomicInteger starts = new AtomicInteger();
  private final AtomicInteger stops = new AtomicInteger();
  private final MeshOptions options = new MeshOptions();
  private volatile Function<Counter, Future<?>> onStart = counter -> Future.succeededFuture();
  private volatile Function<Counter, Future<?>> onStop = counter -> Future.succeededFuture();
  private volatile EntityMesh counters;

  private final class Counter extends VerticleBase {
    private final String id;
    private final int number = starts.incrementAndGet();
    private int count;

    Counter(String id) {
      this.id = id;
    }

    @Override
    public Future<?> start() {
      count = saved.getOrDefault(id, 0);
      vertx.eventBus().localConsumer(MeshContext.of(context).inbox(), this::handle);
      return onStart.apply(this);
    }

    private void handle(Message<String> message) {
      switch (message.body()) {
        case "increment" -> message.reply(++count);
        case "slowly" -> vertx.setTimer(5, due -> message.reply(++count));
        case "leave" -> {
          vertx.undeploy(deploymentID());
          message.reply(++count);
        }
        default -> message.reply(count);
      }
    }

    @Override
    public Future<?> stop() {
      stops.incrementAndGet();
      return onStop.apply(this).onSuccess(ready -> saved.put(id, count));
    }

    Vertx own() {
      return vertx;
    }
  }

  @AfterEach
  void close() {
    onStop = counter -> Future.succeededFuture();
    nodes.forEach(node -> node.close().await());
  }

  private void alone(EntityOptions entities) {
    nodes.add(Vertx.vertx());
    Mesh mesh = Mesh.create(nodes.get(0), options.arbiter(Arbiter.alone()));
    counters = mesh.onDemand(NAME, entities, Counter::new).await();
  }

  private Future<Integer> ask(Object id, String command) {
    return counters.ask(id.toString(), command, Integer.class);
  }

  private static void forEach(int count, IntFunction<Future<?>> call) {
    Future.all(IntStream.range(0, count).mapToObj(call).toList()).await();
  }

  private Future<?> restartShards() {
    return Mesh.create(nodes.get(0)).findActors(NAME).compose(all -> all.restart());
  }

  @Test
  void entityThatUndeploysItselfLosesNoQueuedCallWhileItsTimerCallsIt() {
    onStart = counter -> Future.succeededFuture(counter.own().setPeriodic(10, due -> ask(0, "")));
    onStop = counter -> counter.own().timer(5);
    alone(new EntityOptions());

    forEach(200, call -> ask(0, call % 10 == 0 ? "leave" : "slowly"));

    assertThat(ask(0, "read").await()).isEqualTo(200);
    assertThat(starts).hasValue(21);
  }

  @Test
  void moveWaitsForTheIdleStopsThatHaveBegun() {
    Promise<Void> maySave = Promise.promise();
    onStop = counter -> maySave.future();
    alone(new EntityOptions().idle(SOON));
    forEach(20, id -> ask(id, "increment"));
    await().until(() -> stops.get() == 20);

    Future<?> restarted = restartShards();
    List<Future<Integer>> calls = IntStream.range(0, 20).mapToObj(id -> ask(id, "read")).toList();
    await().during(SOON.multipliedBy(5)).until(() -> starts.get() == 20);
    maySave.complete();

    restarted.await();
    assertThat(calls).allMatch(call -> call.await() == 1);
  }

  @Test
  void idleStopThatHangsHoldsUpNeitherAMoveNorItsId() {
    options.stopTimeout(Duration.ofSeconds(2));
    onStop = counter -> counter.number == 1 ? Promise.promise().future() : counter.own().timer(1);
    alone(new EntityOptions().idle(SOON));
    ask("hangs", "increment").await();
    await().until(() -> stops.get() == 1);

    Future<?> restarted = restartShards();

    assertThat(ask("hangs", "read").await()).isZero();
    restarted.await();
  }

  @Test
  void abandonedStartThatCompletesDoesNotSaveOverItsSuccessor() {
    options.askTimeout(Duration.ofSeconds(1));
    Promise<Void> loaded = Promise.promise();
    onStart = counter -> counter.number == 1 ? loaded.future() : Future.succeededFuture();
    alone(new EntityOptions().idle(SOON));
    // The calls for the first instance fail.
    await().ignoreExceptions().until(() -> ask("late", "increment").await() > 0);
    await()
        .ignoreExceptions()
        .until(() -> counters.state("late").await().status() == Status.NOT_EXIST);

    loaded.complete();

    await().during(SOON.multipliedBy(3)).until(() -> saved.get("late") > 0);
  }

  @Test
  @Tag("full")
  void twoOfThreeJvmsLeaveTogether() {
    nodes.addAll(OwnVertx.cluster(3));
    for (Vertx node : nodes) {
      counters = Mesh.create(node).onDemand(NAME, Counter::new).await();
    }
    for (Vertx node : nodes) {
      await().until(() -> NodeQuorum.of(node).voters().size() == 3);
      await()
          .ignoreExceptions()
          .untilAsserted(() -> Future.future(Mesh.create(node).localReadiness()).await());
    }
    onStop = counter -> counter.own().timer(100);
    forEach(300, id -> ask(id, "increment"));

    Future<?> left = Future.all(nodes.get(0).close(), nodes.get(1).close());
    int rounds = 1;
    for (; !left.isComplete(); rounds++) {
      forEach(300, id -> ask(id, "increment"));
    }

    for (int id = 0; id < 300; id++) {
      assertThat(ask(id, "read").await()).isEqualTo(rounds);
    }
  }
}
