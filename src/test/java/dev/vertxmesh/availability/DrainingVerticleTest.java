package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.KeyOptions;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.Threading;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A verticle that calls itself while it drains. Each answer names the instance that gave it. */
@Tag("slow")
@Timeout(120)
class DrainingVerticleTest {

  private static final String NAME = "orders";
  private static final String KEY = "ada";

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
  private final Map<String, JsonObject> keys =
      new ConcurrentHashMap<>(Map.of(KEY, JsonObject.of()));
  private final List<Instance> instances = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> begun = new CompletableFuture<>();
  private final CompletableFuture<Void> draining = new CompletableFuture<>();

  /** What {@link Orders#place} does once its instance drains. */
  private volatile Function<Instance, Future<Integer>> step = instance -> self().record(0);

  private volatile Target target;

  interface Orders {
    /** Stays open until the instance drains, and then takes the step of the test. */
    Future<Integer> place();

    /** Records a number, and answers with the index of the instance. */
    Future<Integer> record(int number);

    /** Calls itself without end. */
    Future<Integer> recur();
  }

  enum Kind {
    SUPERVISE,
    SINGLETON,
    SPREAD,
    PER_KEY,
    LOCAL_KEY
  }

  enum Command {
    STOP,
    WITHDRAW,
    CLOSE
  }

  /** The verticle that serves {@link #KEY}, behind either type of handle. */
  private record Target(
      Orders proxy,
      Supplier<Future<Status>> status,
      Supplier<Future<?>> restart,
      Supplier<Future<?>> stop) {}

  private final class Instance extends VerticleBase implements Orders {
    private final List<Integer> recorded = new CopyOnWriteArrayList<>();

    Vertx vertx() {
      return vertx;
    }

    Context context() {
      return context;
    }

    @Override
    public Future<?> start() {
      instances.add(this);
      return MeshContext.of(context).serve(Orders.class, this);
    }

    @Override
    public Future<Integer> place() {
      begun.complete(null);
      return Future.fromCompletionStage(draining, context).compose(now -> step.apply(this));
    }

    @Override
    public Future<Integer> record(int number) {
      recorded.add(number);
      return Future.succeededFuture(instances.indexOf(this));
    }

    @Override
    public Future<Integer> recur() {
      return vertx.timer(10).compose(due -> self().recur());
    }
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private Orders self() {
    return target.proxy();
  }

  private void run(Kind kind) {
    switch (kind) {
      case SUPERVISE -> use(mesh.supervise(NAME, Instance::new));
      case SINGLETON -> use(mesh.singleton(NAME, Instance::new));
      case SPREAD -> use(mesh.spread(NAME, 3, Instance::new));
      case PER_KEY -> runKeys(new KeyOptions());
      case LOCAL_KEY -> runKeys(new KeyOptions().local());
    }
  }

  private ActorMesh use(Future<ActorMesh> started) {
    ActorMesh actors = started.await();
    target =
        new Target(
            actors.proxy(Orders.class, KEY),
            () -> actors.states().map(states -> states.get(actors.rankOf(KEY))),
            actors::restart,
            () -> actors.stop("the test asks for it"));
    return actors;
  }

  private KeyedMesh runKeys(KeyOptions options) {
    KeyedMesh keyed =
        mesh.perKey(
                NAME,
                () -> Future.succeededFuture(Map.copyOf(keys)),
                options,
                key -> new Instance())
            .await();
    target =
        new Target(
            keyed.proxy(Orders.class, KEY),
            () -> keyed.states().map(states -> states.get(KEY).status()),
            () -> keyed.restart(KEY),
            () -> keyed.stop("the test asks for it"));
    return keyed;
  }

  /** Opens a call, which keeps its instance draining. */
  private Future<Integer> place() {
    Future<Integer> placed = self().place();
    Awaitility.await().until(begun::isDone);
    return placed;
  }

  private void awaitDrain() {
    Awaitility.await().until(() -> target.status().get().await() == Status.STOPPING);
  }

  /** Restarts the verticle during a call, and returns the answer to that call. */
  private int placeDuringRestart() {
    Future<Integer> placed = place();
    Future<?> restarted = target.restart().get();
    awaitDrain();
    draining.complete(null);
    int answer = placed.await();
    restarted.await();
    return answer;
  }

  @ParameterizedTest
  @EnumSource
  void oldInstanceServesItselfAndOtherCallersWaitForTheSuccessor(Kind kind) {
    run(kind);
    int old = self().record(1).await();
    Future<Integer> placed = place();
    Future<?> restarted = target.restart().get();
    awaitDrain();

    Future<Integer> ofOtherCaller = self().record(2);
    draining.complete(null);

    assertThat(placed.await()).isEqualTo(old);
    assertThat(ofOtherCaller.await()).isGreaterThan(old);
    assertThat(instances.get(old).recorded).containsExactly(1, 0);
    restarted.await();
  }

  @ParameterizedTest
  @CsvSource({
    "SUPERVISE, STOP",
    "SINGLETON, STOP",
    "PER_KEY, STOP",
    "SUPERVISE, WITHDRAW",
    "SPREAD, WITHDRAW",
    "SUPERVISE, CLOSE",
    "SINGLETON, CLOSE",
    "PER_KEY, CLOSE",
    "LOCAL_KEY, CLOSE"
  })
  void instanceWithoutASuccessorServesItself(Kind kind, Command command) {
    run(kind);
    int old = self().record(1).await();
    CompletableFuture<Integer> answer = place().toCompletionStage().toCompletableFuture();
    Future<?> stopped =
        switch (command) {
          case STOP -> target.stop().get();
          case WITHDRAW -> mesh.withdraw(NAME);
          case CLOSE -> vertx.close();
        };
    awaitDrain();

    draining.complete(null);

    assertThat(answer.join()).isEqualTo(old);
    stopped.await();
  }

  @Test
  void singletonServesItselfDuringAHandover() {
    List<Vertx> nodes = OwnVertx.cluster(2);
    try {
      Mesh leaving = Mesh.create(nodes.get(0));
      use(leaving.singleton(NAME, Instance::new));
      Future<Integer> placed = place();
      Orders elsewhere =
          Mesh.create(nodes.get(1)).singleton(NAME, Instance::new).await().proxy(Orders.class);
      Awaitility.await().until(() -> NodeQuorum.of(nodes.get(0)).voters().size() == 2);
      Future<Void> left = leaving.leave();
      awaitDrain();

      Future<Integer> ofOtherCaller = elsewhere.record(2);
      draining.complete(null);

      assertThat(placed.await()).isZero();
      assertThat(ofOtherCaller.await()).isOne();
      left.await();
    } finally {
      nodes.forEach(node -> node.close().await());
    }
  }

  @Test
  void verticleOfARemovedKeyServesItself() {
    KeyedMesh keyed = runKeys(new KeyOptions());
    Future<Integer> placed = place();
    keys.clear();
    Future<Void> refreshed = keyed.refresh();
    Awaitility.await().until(() -> isRefused(self().record(1)));

    draining.complete(null);

    assertThat(placed.await()).isZero();
    refreshed.await();
  }

  private static boolean isRefused(Future<?> call) {
    return catchThrowableOfType(MeshException.class, call::await) != null;
  }

  @Test
  void plainAsksAndCastsAreServedInOrder() {
    ActorMesh actors = use(mesh.supervise(NAME, Instance::new));
    DeliveryOptions record = new DeliveryOptions().addHeader("action", "record");
    step =
        instance ->
            actors
                .cast(0, JsonArray.of(1), record)
                .compose(cast -> actors.askAll(JsonArray.of(2), record))
                .compose(asked -> actors.ask(0, JsonArray.of(3), Integer.class, record));

    assertThat(placeDuringRestart()).isZero();
    assertThat(instances.get(0).recorded).containsExactly(1, 2, 3);
  }

  @Test
  void callsFromATimerABlockingTaskAndAChildAreItsOwn() {
    run(Kind.SUPERVISE);
    step =
        instance -> {
          Vertx own = instance.vertx();
          return own.timer(1)
              .compose(due -> self().record(1))
              .compose(first -> own.executeBlocking(() -> self().record(2)))
              .compose(second -> second)
              .compose(second -> own.deployVerticle(child -> self().record(3)))
              .compose(third -> self().record(4));
        };

    assertThat(placeDuringRestart()).isZero();
    assertThat(instances.get(0).recorded).containsExactly(1, 2, 3, 4);
  }

  @Test
  void workerVerticleServesItself() {
    use(mesh.supervise(ActorSpec.of(NAME, Instance::new).threading(Threading.WORKER)));

    assertThat(placeDuringRestart()).isZero();
  }

  @Test
  void callPassesTheInterceptorsOfTheEventBus() {
    run(Kind.SUPERVISE);
    AtomicInteger intercepted = new AtomicInteger();
    vertx
        .eventBus()
        .addOutboundInterceptor(
            (DeliveryContext<Object> delivery) -> {
              if ("record".equals(delivery.message().headers().get("action"))) {
                intercepted.incrementAndGet();
              }
              delivery.next();
            });

    assertThat(placeDuringRestart()).isZero();
    assertThat(intercepted).hasValue(1);
  }

  @Test
  void callsThatAreUnderWayWhenTheDrainBeginsStayInOrder() {
    ActorMesh actors = use(mesh.supervise(NAME, Instance::new));
    Future<Integer> placed = place();
    Instance old = instances.get(0);
    AtomicInteger sent = new AtomicInteger();
    Promise<Integer> last = Promise.promise();
    step = instance -> last.future();
    old.context().runOnContext(turn -> sendUntilDraining(sent, last));
    Future<?> restarted = actors.restart();
    awaitDrain();

    draining.complete(null);

    assertThat(placed.await()).isZero();
    assertThat(List.copyOf(old.recorded))
        .isEqualTo(IntStream.range(0, sent.get()).boxed().toList());
    restarted.await();
  }

  private void sendUntilDraining(AtomicInteger sent, Promise<Integer> last) {
    boolean finishing = draining.isDone();
    List<Future<Integer>> calls = new ArrayList<>();
    for (int call = 0; call < 10; call++) {
      calls.add(self().record(sent.getAndIncrement()));
    }
    Future.all(calls)
        .onComplete(
            all -> {
              if (finishing) {
                last.complete(all.<Integer>resultAt(0));
              } else {
                sendUntilDraining(sent, last);
              }
            },
            last::fail);
  }

  @Test
  void drainOfAPlainRequestWaitsForACallThatOutlastsIt() {
    run(Kind.SUPERVISE);
    Awaitility.await().until(() -> target.status().get().await() == Status.RUNNING);
    Instance old = instances.get(0);
    // The call takes longer than the quiet period of the drain.
    step = instance -> instance.vertx().timer(500).compose(due -> instance.record(2));
    Promise<Message<Object>> request = Promise.promise();
    old.context()
        .runOnContext(
            turn -> {
              old.vertx().eventBus().localConsumer("plain", request::complete);
              vertx.eventBus().request("plain", "");
            });
    Message<Object> open = request.future().await();
    Future<?> restarted = target.restart().get();
    awaitDrain();
    draining.complete(null);

    old.context()
        .runOnContext(
            turn -> {
              self().record(1).onSuccess(open::reply);
              self().place();
            });

    restarted.await();
    assertThat(old.recorded).containsExactly(1, 2);
  }

  @Test
  void stopDeadlineEndsAnEndlessChain() {
    ActorMesh actors = use(mesh.supervise(NAME, Instance::new));
    step = Instance::recur;
    Future<Integer> placed = place();
    draining.complete(null);

    actors.stop("the test asks for it", Duration.ofSeconds(1)).await();

    MeshException failure = catchThrowableOfType(MeshException.class, placed::await);
    assertThat(failure.kind()).isEqualTo(FailureKind.RANK_DOWN);
    assertThat(failure.mayHaveBeenProcessed()).isTrue();
  }

  @Test
  void instanceThatFailsWhileItDrainsLeavesItsCallToTheSuccessor() {
    use(mesh.supervise(ActorSpec.of(NAME, Instance::new).onEscape(EscapeAction.FAIL)));
    Future<Integer> placed = place();
    Instance old = instances.get(0);
    Future<?> restarted = target.restart().get();
    awaitDrain();

    old.context()
        .runOnContext(
            turn -> {
              self().record(1);
              throw new IllegalStateException("planted");
            });

    assertThat(isRefused(placed)).isTrue();
    Awaitility.await().until(() -> instances.size() > 1 && !instances.get(1).recorded.isEmpty());
    assertThat(old.recorded).isEmpty();
    restarted.await();
  }

  @Test
  void anotherRankOfTheSameMeshWaitsForTheSuccessor() {
    ActorMesh actors = use(mesh.spread(NAME, 2, Instance::new));
    String dimension = actors.extent().largest();
    int rank = actors.rankOf(KEY);
    int old = self().record(1).await();
    Instance neighbour =
        instances.get(actors.at(dimension, 1 - rank).proxy(Orders.class).record(1).await());
    Future<Integer> placed = place();
    Future<?> restarted = actors.at(dimension, rank).restart();
    awaitDrain();

    Promise<Integer> ofNeighbour = Promise.promise();
    neighbour
        .context()
        .runOnContext(
            turn -> {
              self().record(2).onComplete(ofNeighbour);
              draining.complete(null);
            });

    assertThat(placed.await()).isEqualTo(old);
    assertThat(ofNeighbour.future().await()).isEqualTo(2);
    restarted.await();
  }
}
