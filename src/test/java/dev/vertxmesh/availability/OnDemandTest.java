package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.model.EntityCounts;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.entity.EntityHosts;
import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** {@code Mesh.onDemand} on real verticles, judged by what they record. */
@Tag("slow")
@Timeout(90)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OnDemandTest {

  public interface Counter {
    Future<Integer> increment();

    Future<Long> token();

    Future<Void> boom();

    Future<Void> hold();

    Future<Void> block();

    /** Blocks its thread, and does not answer. */
    Future<Void> sleep();

    Future<Void> leave();

    Future<Void> giveUp();

    Future<String> poll();

    Future<String> header(String name);

    /** Calls the entities of these ids one from the other, and returns how many it has passed. */
    Future<Integer> relay(List<String> ids);

    Future<Void> tickByTimer();

    /** As {@link #relay}, but the call with {@code left} further ids times out first. */
    Future<Integer> relayBriefly(List<String> ids, int left);

    /** Calls an entity without waiting for it, and answers once the test lets it. */
    Future<Void> notifyAndHold(String other);

    /** Has another entity notify this one. */
    Future<Void> pay(String other);
  }

  private final Logger logger = (Logger) LoggerFactory.getLogger("dev.vertxmesh");
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final Queue<String> ledger = new ConcurrentLinkedQueue<>();
  private final Map<String, Object> living = new ConcurrentHashMap<>();
  private final Queue<String> twice = new ConcurrentLinkedQueue<>();
  private volatile Function<String, Future<?>> onStart;
  private volatile Function<String, Future<?>> onStop;
  private volatile Promise<Void> held;
  private volatile CompletableFuture<Void> unblocked;
  private Vertx vertx;
  private Mesh mesh;
  private String name;
  private int names;

  private final class Tally extends VerticleBase implements Counter {
    private final String id;
    private MeshContext own;
    private Future<Void> stopping;
    private int count;

    Tally(String id) {
      this.id = id;
    }

    @Override
    public Future<?> start() {
      own = MeshContext.of(context);
      stopping = own.stopping();
      return own.serve(Counter.class, this)
          .compose(served -> onStart.apply(id))
          .onSuccess(
              started -> {
                if (living.put(id, this) != null) {
                  twice.add(id);
                }
                ledger.add("start " + id);
              });
    }

    @Override
    public Future<?> stop() {
      return onStop
          .apply(id)
          .andThen(
              done -> {
                living.remove(id, this);
                ledger.add("stop " + id);
              });
    }

    @Override
    public Future<Integer> increment() {
      int read = count;
      if (context.threadingModel() == ThreadingModel.VIRTUAL_THREAD) {
        vertx.timer(1).await();
        count = read + 1;
        return Future.succeededFuture(count);
      }
      return vertx.timer(1).map(due -> count = read + 1);
    }

    @Override
    public Future<Long> token() {
      return Future.succeededFuture(own.fencingToken());
    }

    @Override
    public Future<Void> boom() {
      throw new IllegalStateException("boom");
    }

    @Override
    public Future<Void> hold() {
      ledger.add("hold " + id);
      return held.future();
    }

    @Override
    public Future<Void> block() {
      ledger.add("block " + id);
      own.fail(new IllegalStateException("it blocks"));
      unblocked.join();
      return Future.succeededFuture();
    }

    @Override
    public Future<Void> sleep() {
      unblocked.join();
      return held.future();
    }

    @Override
    public Future<Void> leave() {
      vertx.undeploy(deploymentID());
      return Future.succeededFuture();
    }

    @Override
    public Future<Void> giveUp() {
      vertx.setTimer(1, due -> own.fail(new IllegalStateException("no connection")));
      return Future.succeededFuture();
    }

    @Override
    public Future<String> poll() {
      ledger.add("poll " + id);
      return stopping.map("stopping");
    }

    @Override
    public Future<String> header(String header) {
      return vertx.timer(1).map(due -> own.headers().get(header) + " " + own.headers().size());
    }

    @Override
    public Future<Integer> relay(List<String> ids) {
      return ids.isEmpty()
          ? Future.succeededFuture(1)
          : vertx
              .timer(1)
              .compose(due -> counter(ids.get(0)).relay(ids.subList(1, ids.size())))
              .map(passed -> passed + 1);
    }

    @Override
    public Future<Integer> relayBriefly(List<String> ids, int left) {
      if (ids.isEmpty()) {
        return Future.succeededFuture(1);
      }
      List<String> rest = ids.subList(1, ids.size());
      DeliveryOptions options =
          new DeliveryOptions().setSendTimeout(rest.size() == left ? 2_000 : 3_500);
      String next = ids.get(0);
      return mesh.proxy(next.equals("between") ? next : name, Counter.class, next, options)
          .relayBriefly(rest, left);
    }

    @Override
    public Future<Void> notifyAndHold(String other) {
      Runnable call =
          () ->
              counter(other)
                  .increment()
                  .onComplete(done -> ledger.add("notified " + done.succeeded()));
      if (other.equals(id)) {
        vertx.setTimer(1, due -> call.run());
      } else {
        call.run();
      }
      return hold();
    }

    @Override
    public Future<Void> pay(String other) {
      return counter(other).notifyAndHold(id);
    }

    @Override
    public Future<Void> tickByTimer() {
      vertx.setTimer(20, due -> counter(id).increment().onSuccess(n -> ledger.add("tick " + n)));
      return Future.succeededFuture();
    }
  }

  @BeforeAll
  void start() {
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    logger.addAppender(log);
    vertx = Vertx.vertx();
    mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
  }

  @AfterAll
  void close() {
    vertx.close().await();
    logger.detachAppender(log);
  }

  @BeforeEach
  void reset() {
    name = "counters-" + ++names;
    onStart = id -> Future.succeededFuture();
    onStop = id -> Future.succeededFuture();
    held = Promise.promise();
    unblocked = new CompletableFuture<>();
    ledger.clear();
    living.clear();
    log.list.clear();
  }

  @AfterEach
  void withdraw() {
    held.tryComplete();
    unblocked.complete(null);
    int deployments = vertx.deploymentIDs().size() - (int) counts().active();
    mesh.withdraw(name).otherwiseEmpty().await();
    assertThat(twice).isEmpty();
    assertThat(vertx.deploymentIDs()).hasSizeLessThanOrEqualTo(deployments);
  }

  private EntityMesh counters(EntityOptions options) {
    return mesh.onDemand(name, options, Tally::new).await();
  }

  /** Entities that are overdue after a second. */
  private EntityMesh impatientCounters() {
    MeshOptions options = new MeshOptions().arbiter(Arbiter.alone()).set("mesh.ask.timeout", "1s");
    EntityMesh counters = Mesh.separate(vertx, options).onDemand(name, Tally::new).await();
    counters.running().await();
    return counters;
  }

  private Counter counter(String id) {
    return mesh.proxy(id.equals("between") ? id : name, Counter.class, id);
  }

  private Counter briefly(String id) {
    return mesh.proxy(name, Counter.class, id, new DeliveryOptions().setSendTimeout(2_000));
  }

  private EntityCounts counts() {
    return EntityHosts.of(vertx).counts(name);
  }

  private static MeshException failureOf(Future<?> call) {
    return catchThrowableOfType(MeshException.class, call::await);
  }

  private static String neighbourOf(String id) {
    return IntStream.iterate(0, n -> n + 1)
        .mapToObj(n -> "neighbour-" + n)
        .filter(other -> EntityMessages.shardOf(other) == EntityMessages.shardOf(id))
        .findFirst()
        .orElseThrow();
  }

  Stream<ThreadingModel> models() {
    return Stream.of(
            ThreadingModel.EVENT_LOOP, ThreadingModel.WORKER, ThreadingModel.VIRTUAL_THREAD)
        .limit(Runtime.version().feature() < 21 ? 2 : 3);
  }

  private static EntityOptions on(ThreadingModel model) {
    return new EntityOptions().deployment(new DeploymentOptions().setThreadingModel(model));
  }

  @ParameterizedTest
  @MethodSource("models")
  void hundredConcurrentIncrementsGiveHundred(ThreadingModel model) {
    Counter early = counter("acme/lobby ü");
    List<Future<Integer>> calls = new ArrayList<>(List.of(early.increment()));
    Counter byHandle = counters(on(model)).proxy(Counter.class, "acme/lobby ü");
    IntStream.range(1, 100).forEach(n -> calls.add(byHandle.increment()));

    assertThat(Future.all(calls).await().<Integer>list())
        .containsExactlyInAnyOrderElementsOf(IntStream.rangeClosed(1, 100).boxed().toList());
    assertThat(ledger).containsExactly("start acme/lobby ü");
  }

  @ParameterizedTest
  @MethodSource("models")
  void idleEntityStopsButNotDuringACall(ThreadingModel model) {
    EntityMesh counters = counters(on(model).idle(Duration.ofMillis(50)));
    Future<Void> open = counter("busy").hold();
    await().until(() -> ledger.contains("hold busy"));
    long before = counter("idle").token().await();

    await().until(() -> counters.state("idle").await().status() == Status.NOT_EXIST);
    assertThat(ledger).contains("stop idle").doesNotContain("stop busy");
    assertThat(counters.state("busy").await().status()).isEqualTo(Status.RUNNING);
    assertThat(counter("idle").token().await()).isGreaterThan(before);
    held.complete();
    open.await();
    await().until(() -> counts().equals(new EntityCounts(0, 3, 3, 0)));
  }

  @ParameterizedTest
  @MethodSource("models")
  void callsDuringAStopWaitForTheNextInstance(ThreadingModel model) {
    EntityMesh counters = counters(on(model));
    onStop = id -> held.future();
    Counter cart = counter("cart");
    Future<Void> left = cart.increment().compose(one -> cart.leave());
    Future<Integer> next = left.compose(done -> cart.increment());

    await().until(() -> counters.state("cart").await().status() == Status.STOPPING);
    assertThat(next.isComplete()).isFalse();
    held.complete();
    assertThat(next.await()).isEqualTo(1);
    assertThat(ledger).containsExactly("start cart", "stop cart", "start cart");
  }

  @ParameterizedTest
  @MethodSource("models")
  void exceptionStopsOnlyItsEntityWhoseWaitingCallsGoToTheNext(ThreadingModel model) {
    EntityMesh counters = counters(on(model));
    Queue<MeshEvent> events = new ConcurrentLinkedQueue<>();
    counters.running().compose(running -> counters.subscribe(events::add)).await();
    Counter neighbour = counter(neighbourOf("bad"));
    Counter bad = counter("bad");
    neighbour.increment().await();
    bad.increment().await();

    Future<Void> thrown = bad.boom();
    Future<Integer> waiting = bad.increment();

    MeshException failure = failureOf(thrown);
    assertThat(failure.kind()).isEqualTo(FailureKind.THREW);
    assertThat(failure).hasMessageContainingAll(name + "[bad]", "boom").cause().isNotNull();
    assertThat(waiting.await()).isEqualTo(1);
    assertThat(neighbour.increment().await()).isEqualTo(2);
    assertThat(counts()).isEqualTo(new EntityCounts(2, 3, 1, 1));
    await().until(() -> events.toString().contains("[bad]"));
    assertThat(log.list.toString()).contains(name + "[bad] has failed");
  }

  @Test
  void entityThatAlwaysThrowsOutlastsTheTokensOfItsShard() {
    counters(new EntityOptions());
    Counter neighbour = counter(neighbourOf("bad"));
    neighbour.increment().await();
    List<Future<Long>> tokens = new ArrayList<>();
    for (int call = 0; call < 2_500; call++) {
      tokens.add(counter("bad").token());
      counter("bad").boom();
    }

    assertThat(Future.all(tokens).await().<Long>list()).isSorted().doesNotHaveDuplicates();
    assertThat(neighbour.increment().await()).isEqualTo(2);
    assertThat(log.list).hasSizeLessThan(30);
    long last = tokens.get(tokens.size() - 1).result();
    mesh.findActors(name).compose(shards -> shards.restart()).await();
    assertThat(counter("bad").token().await()).isGreaterThan(last);
  }

  @Test
  void failedStartFailsItsCallsAndBacksOff() {
    EntityMesh counters = counters(new EntityOptions());
    counters.running().await();
    onStart = id -> Future.failedFuture(new IllegalStateException("no database"));
    long began = System.nanoTime();
    for (int attempt = 0; attempt < 4; attempt++) {
      MeshException failure = failureOf(counter("a").increment());
      assertThat(failure).hasMessageContainingAll(name + "[a]", "no database");
      assertThat(failure.mayHaveBeenProcessed()).isFalse();
    }

    assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofMillis(700));
    assertThat(counters.state("a").await().cause().orElseThrow().message()).contains("no database");
    onStart = id -> Future.succeededFuture();
    assertThat(counter("a").increment().await()).isEqualTo(1);
  }

  @Test
  void startOrCallThatNeverCompletesIsStoppedAlone() {
    EntityMesh counters = impatientCounters();
    Counter neighbour = counter(neighbourOf("hangs"));
    neighbour.increment().await();
    counter("hangs").increment().await();
    onStart = id -> id.equals("slow") ? Promise.promise().future() : Future.succeededFuture();

    Future<?> slow = counters.proxy(Counter.class, "slow").increment();
    Future<?> hung = counters.proxy(Counter.class, "hangs").hold();
    assertThat(failureOf(hung)).isNotNull();
    assertThat(failureOf(slow)).isNotNull();

    assertThat(counter("hangs").increment().await()).isEqualTo(1);
    await().until(() -> counters.state("slow").await().status() == Status.FAILED);
    onStart = id -> Future.succeededFuture();
    assertThat(counter("slow").increment().await()).isEqualTo(1);
    assertThat(neighbour.increment().await()).isEqualTo(2);
  }

  @Test
  void timeoutNamesTheNameTheIdAndTheMethod() {
    DeliveryOptions brief = new DeliveryOptions().setSendTimeout(100);
    EntityMesh counters = counters(new EntityOptions());
    mesh.supervise("single", () -> new Tally("single")).await();
    counter("a").token().await();

    assertThat(failureOf(mesh.proxy(name, Counter.class, "a", brief).hold()))
        .hasMessageStartingWith(name + "[a].hold: ");
    assertThat(failureOf(mesh.proxy(name, Counter.class, "a", brief).token()))
        .hasMessageStartingWith(name + "[a].token: ");
    assertThat(failureOf(counters.ask("a", "?", String.class, brief)))
        .hasMessageStartingWith(name + "[a]: ");
    assertThat(failureOf(mesh.proxy("single", Counter.class, brief).hold()))
        .hasMessageStartingWith("single.hold: ");
    held.complete();
    mesh.withdraw("single").await();
  }

  @Test
  void failedWorkerHasNoSuccessorWhileItsThreadRuns() {
    EntityMesh counters = counters(on(ThreadingModel.WORKER));
    assertThat(failureOf(counter("a").block())).hasMessageContaining("it blocks");
    Future<Integer> next = counter("a").increment();

    assertThat(counters.state("a").await().status()).isEqualTo(Status.STOPPING);
    assertThat(counter(neighbourOf("a")).increment().await()).isEqualTo(1);
    assertThat(next.isComplete()).isFalse();
    unblocked.complete(null);
    assertThat(next.await()).isEqualTo(1);
  }

  @Test
  void entityCanReportItsOwnFailure() {
    counters(new EntityOptions());
    counter("a").giveUp().await();

    await().until(() -> counts().equals(new EntityCounts(0, 1, 1, 1)));
  }

  @ParameterizedTest
  @MethodSource("models")
  void callThatReturnsAlongItsChainWaitsForItsTurn(ThreadingModel model) {
    counters(on(model));
    Future<Void> byTimer = counter("a").notifyAndHold("a");
    Future<Void> byWallet = counter("payer").pay("wallet");
    await().until(() -> ledger.containsAll(List.of("hold a", "hold wallet")));
    vertx.timer(100).await();
    assertThat(ledger).noneMatch(line -> line.startsWith("notified"));

    held.complete();

    Future.all(byTimer, byWallet).await();
    await().until(() -> ledger.stream().filter("notified true"::equals).count() == 2);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2, 3})
  void callThatTimesOutInACycleNamesItsChain(int furtherCalls) {
    counters(new EntityOptions());
    assertThat(counter("a").relay(List.of("b", "c")).await()).isEqualTo(3);
    Counter first = furtherCalls == 3 ? briefly("a") : counter("a");

    assertThat(failureOf(first.relayBriefly(List.of("b", "c", "a"), furtherCalls)))
        .hasMessageContaining("%1$s[a] -> %1$s[b] -> %1$s[c] -> %1$s[a]", name);
    assertThat(counts().stops()).isZero();
  }

  @Test
  void chainIsKnownThroughAVerticleOfAnotherKind() {
    counters(new EntityOptions());
    mesh.supervise("between", () -> new Tally("between")).await();
    assertThat(counter("a").relay(List.of("between", "b")).await()).isEqualTo(3);

    assertThat(failureOf(counter("a").relayBriefly(List.of("between", "a"), 0)))
        .hasMessageContaining("%1$s[a] -> %1$s[a]", name);
    mesh.withdraw("between").await();
  }

  @Test
  void startThatWaitsForItsCallerNamesTheChain() {
    counters(new EntityOptions()).running().await();
    onStart = id -> id.equals("a") ? briefly("b").increment() : Future.succeededFuture();

    assertThat(failureOf(counter("b").relay(List.of("a"))))
        .hasMessageContaining("%1$s[b] -> %1$s[a] -> %1$s[b]", name);
  }

  @Test
  void stopThatWaitsForItselfNamesTheChain() {
    counters(new EntityOptions());
    onStop = id -> briefly(id).increment().onFailure(cycle -> ledger.add(cycle.getMessage()));
    counter("a").leave().await();

    await().until(() -> ledger.contains("stop a"));
    onStop = id -> Future.succeededFuture();
    assertThat(ledger.toString()).contains("%1$s[a] -> %1$s[a]".formatted(name));
  }

  @Test
  void castToAnInterfaceFailsUnlessItNamesAMethod() {
    EntityMesh counters = counters(new EntityOptions());
    ActorMesh single = mesh.supervise("typed", () -> new Tally("typed")).await();
    single.running().await();

    for (String whom : List.of("asleep", "running", "supervised")) {
      MeshException failure =
          failureOf(whom.equals("supervised") ? single.cast(0, "?") : counters.cast("a", "?"));
      assertThat(failure.kind()).as(whom).isEqualTo(FailureKind.NO_CONSUMER);
      assertThat(failure.mayHaveBeenProcessed()).isFalse();
      assertThat(failure).hasMessageContaining("proxy");
    }
    for (String method : List.of("increment", "incremnt")) {
      counters.cast("a", JsonArray.of(), new DeliveryOptions().addHeader("action", method)).await();
    }
    assertThat(counter("a").increment().await()).isEqualTo(2);
    await().until(() -> log.list.toString().contains("has no method 'incremnt'"));
    mesh.withdraw("typed").await();
  }

  @Test
  void messagesOfItsOtherConsumersCountAsUse() {
    counters(new EntityOptions().atMost(2));
    onStart =
        id ->
            Vertx.currentContext()
                .owner()
                .eventBus()
                .consumer("news of " + id, news -> ledger.add("news of " + id))
                .completion();
    counter("reader").token().await();
    counter("idle").token().await();
    vertx.eventBus().publish("news of reader", "news");
    await().until(() -> ledger.contains("news of reader"));

    counter("third").token().await();

    assertThat(ledger).contains("stop idle").doesNotContain("stop reader");
  }

  @Test
  void startThatUndeploysItselfLeavesNoCallWaiting() {
    counters(new EntityOptions());
    onStart = id -> vertx.undeploy(Vertx.currentContext().deploymentID());

    assertThat(failureOf(counter("a").increment()).mayHaveBeenProcessed()).isFalse();
    onStart = id -> Future.succeededFuture();
    assertThat(counter("a").increment().await()).isEqualTo(1);
  }

  @Test
  void workerThatNeverReturnsIsAbandonedAtItsStopDeadline() {
    MeshOptions options =
        new MeshOptions().arbiter(Arbiter.alone()).set("mesh.actor.stop-timeout", "200ms");
    Vertx own = Vertx.vertx();
    try {
      Counter counter =
          Mesh.create(own, options)
              .onDemand(name, on(ThreadingModel.WORKER), Tally::new)
              .await()
              .proxy(Counter.class, "a");
      failureOf(counter.block());
      living.remove("a");

      assertThat(counter.increment().await()).isEqualTo(1);
      unblocked.complete(null);
      own.timer(100).await();
      assertThat(ledger).containsExactly("start a", "block a", "start a");
    } finally {
      unblocked.complete(null);
      own.close().await();
    }
  }

  @Test
  void entitiesMoveByVoteWithoutAFailedCallAndWithHigherTokens() {
    List<Vertx> cluster = OwnVertx.cluster(2);
    try {
      cluster.forEach(node -> Mesh.create(node).onDemand(name, Tally::new).await());
      await().until(() -> NodeQuorum.of(cluster.get(1)).voters().size() == 2);
      Mesh caller = Mesh.create(cluster.get(1));
      Supplier<List<Long>> tokens =
          () ->
              Future.all(
                      IntStream.range(0, 200)
                          .mapToObj(id -> caller.proxy(name, Counter.class, "ü-" + id).token())
                          .toList())
                  .await()
                  .list();
      await()
          .until(
              () ->
                  !tokens.get().isEmpty()
                      && EntityHosts.of(cluster.get(0)).counts(name).active() > 0);
      List<Long> before = tokens.get();
      List<Long> first = before;

      Future<Void> left = Mesh.create(cluster.get(0)).leave();
      for (boolean over = false; !over; ) {
        over = left.isComplete();
        List<Long> now = tokens.get();
        for (int id = 0; id < now.size(); id++) {
          assertThat(now.get(id)).isGreaterThanOrEqualTo(before.get(id));
        }
        before = now;
      }

      left.await();
      assertThat(before).isNotEqualTo(first);
      assertThat(EntityHosts.of(cluster.get(0)).counts(name).active()).isZero();
      assertThat(EntityHosts.of(cluster.get(1)).counts(name).active()).isEqualTo(200);
    } finally {
      cluster.forEach(node -> node.close().await());
    }
  }

  @Test
  void manyFailedStartsLeaveNothingBehindAndRecover() {
    EntityMesh counters = counters(new EntityOptions());
    Queue<MeshEvent> events = new ConcurrentLinkedQueue<>();
    counters.running().compose(running -> counters.subscribe(events::add)).await();
    int deployments = vertx.deploymentIDs().size();
    onStart = id -> Future.failedFuture(new IllegalStateException("no database"));
    long began = System.nanoTime();
    for (int round = 0; round < 20; round++) {
      List<Future<Long>> calls =
          IntStream.range(500 * round, 500 * (round + 1))
              .mapToObj(n -> counter("id-" + n).token())
              .toList();
      Future.join(calls).otherwiseEmpty().await();
      assertThat(calls).allMatch(Future::failed);
    }

    await().until(() -> counts().equals(new EntityCounts(0, 10_000, 10_000, 10_000)));
    long seconds = Duration.ofNanos(System.nanoTime() - began).toSeconds() + 2;
    assertThat(vertx.deploymentIDs()).hasSize(deployments);
    assertThat(log.list.size()).isLessThan(30);
    assertThat(events.size()).isBetween(1, (int) seconds * 20);
    onStart = id -> Future.succeededFuture();
    assertThat(counter("id-9999").increment().await()).isEqualTo(1);
  }

  @Test
  void timerThatCallsItsOwnEntityWaitsForItsTurn() {
    counters(new EntityOptions());
    counter("a").tickByTimer();
    Future<Void> open = counter("a").hold();
    await().until(() -> ledger.contains("hold a"));
    vertx.timer(100).await();
    held.complete();

    open.await();
    await().until(() -> ledger.contains("tick 1"));
  }

  @Test
  void interleavedEntityTakesCallsWhileOthersAreOpen() {
    counters(new EntityOptions().interleaved());
    Future<Void> open = counter("a").hold();

    assertThat(counter("a").relay(List.of("b", "a")).await()).isEqualTo(3);
    assertThat(open.isComplete()).isFalse();
  }

  @Test
  void limitStopsTheLongestIdleOrElseRefuses() {
    counters(new EntityOptions().atMost(2));
    List.of("a", "b", "a", "c").forEach(id -> counter(id).increment().await());
    assertThat(ledger).containsExactly("start a", "start b", "stop b", "start c");

    counter("a").hold();
    counter("c").hold();
    await().until(() -> ledger.containsAll(List.of("hold a", "hold c")));
    MeshException busy = failureOf(counter("d").increment());
    assertThat(busy.kind()).isEqualTo(FailureKind.BUSY);
    assertThat(busy.mayHaveBeenProcessed()).isFalse();
  }

  @Test
  void startsDoNotPileUpWhileTheDatabaseIsAway() {
    counters(new EntityOptions());
    counter("active").increment().await();
    onStart = id -> Future.failedFuture("no database");
    IntStream.range(0, 100).forEach(id -> failureOf(counter("early-" + id).increment()));
    onStart = id -> held.future();
    List<Future<Integer>> open =
        IntStream.range(0, 1_000).mapToObj(id -> counter("open-" + id).increment()).toList();
    await().atMost(Duration.ofMinutes(1)).until(() -> counts().starts() == 1_101);

    MeshException busy = failureOf(counter("late").increment());

    assertThat(busy).hasMessageContaining("keep failing");
    assertThat(busy.kind()).isEqualTo(FailureKind.BUSY);
    assertThat(busy.mayHaveBeenProcessed()).isFalse();
    assertThat(counter("active").increment().await()).isEqualTo(2);
    held.complete();
    Future.all(open).await();
    assertThat(counter("late").increment().await()).isOne();
  }

  @Test
  void restartOfTheShardsAnswersALongPollAndLosesNoCall() {
    counters(new EntityOptions());
    long before = counter("a").token().await();
    Future<String> poll = counter("a").poll();
    Future<Long> queued = counter("a").token();
    await().until(() -> ledger.contains("poll a"));

    mesh.findActors(name).compose(shards -> shards.restart()).await();

    assertThat(poll.await()).isEqualTo("stopping");
    assertThat(queued.await()).isGreaterThanOrEqualTo(before);
    assertThat(ledger).contains("stop a");
    assertThat(counter("a").token().await()).isGreaterThan(before);
  }

  @Test
  void stopMayCallOtherEntitiesWhileTheirShardsDrain() {
    counters(new EntityOptions());
    Map<String, String> callees =
        Map.of("a", neighbourOf("b"), "b", neighbourOf("a"), "c", neighbourOf("c"));
    callees.keySet().forEach(id -> counter(id).increment().await());
    Queue<String> saved = new ConcurrentLinkedQueue<>();
    onStop =
        id ->
            callees.containsKey(id)
                ? counter(callees.get(id)).increment().onSuccess(count -> saved.add(id))
                : Future.succeededFuture();

    mesh.findActors(name).compose(shards -> shards.restart()).await();

    assertThat(saved).hasSameElementsAs(callees.keySet());
    // The summary of the failures of an earlier test may arrive up to 10 s later.
    assertThat(log.list)
        .filteredOn(
            line -> line.toString().contains(name) || !line.toString().contains("counters-"))
        .noneMatch(line -> line.getLevel().isGreaterOrEqual(Level.WARN));
  }

  @Test
  void entityThatBlocksItsEventLoopIsNamedAndFailsAlone() {
    MeshOptions options = new MeshOptions().arbiter(Arbiter.alone()).set("mesh.hang-timeout", "1s");
    Vertx own = Vertx.vertx();
    try {
      EntityMesh counters = Mesh.create(own, options).onDemand(name, Tally::new).await();
      Counter neighbour = counters.proxy(Counter.class, neighbourOf("a"));
      neighbour.increment().await();

      Future<Void> call = counters.proxy(Counter.class, "a").sleep();
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> EntityHosts.of(own).counts(name).failures() == 1);
      unblocked.complete(null);

      assertThat(failureOf(call)).hasMessageContainingAll(name + "[a]", "has blocked");
      assertThat(log.list).anyMatch(line -> line.toString().endsWith(" by " + name + "[a]"));
      assertThat(neighbour.increment().await()).isEqualTo(2);
    } finally {
      unblocked.complete(null);
      own.close().await();
    }
  }

  @Test
  void startMayCallOtherEntitiesWhileTheirShardsDrain() {
    counters(new EntityOptions());
    String other = neighbourOf("b");
    Future<Void> open = counter("b").hold();
    await().until(() -> ledger.contains("hold b"));
    onStart =
        id -> {
          if (!id.equals("a")) {
            return Future.succeededFuture();
          }
          ledger.add("starting a");
          return MeshContext.of(Vertx.currentContext())
              .stopping()
              .compose(draining -> counter(other).increment());
        };
    Future<Integer> call = counter("a").increment().andThen(answered -> held.complete());
    await().until(() -> ledger.contains("starting a"));

    Future<?> restarted = mesh.findActors(name).compose(shards -> shards.restart());

    Future.all(call, open, restarted).await();
  }

  @Test
  void headersAndStoppingServeOtherVerticlesToo() {
    DeliveryOptions options = new DeliveryOptions().addHeader("tenant", "acme");
    counters(new EntityOptions());
    mesh.supervise("single", () -> new Tally("single")).await();
    Counter single = mesh.proxy("single", Counter.class, options);

    assertThat(single.header("tenant").await()).isEqualTo("acme 1");
    assertThat(mesh.proxy(name, Counter.class, "a", options).header("tenant").await())
        .isEqualTo("acme 1");
    assertThat(counter("a").header("tenant").await()).isEqualTo("null 0");
    Future<String> poll = single.poll();
    await().until(() -> ledger.contains("poll single"));
    mesh.withdraw("single").await();
    assertThat(poll.await()).isEqualTo("stopping");
  }

  @Test
  void plainConsumerGetsAsksAndCastsInOrderAndMayPause() {
    AtomicInteger ticks = new AtomicInteger();
    DeploymentOptions config = new DeploymentOptions().setConfig(JsonObject.of("greeting", "hi"));
    EntityMesh echoes =
        mesh.onDemand(
                name,
                new EntityOptions().deployment(config),
                id ->
                    new VerticleBase() {
                      @Override
                      public Future<?> start() {
                        MessageConsumer<String> inbox =
                            vertx.eventBus().localConsumer(config().getString("mesh"));
                        inbox.handler(
                            message -> {
                              ledger.add(message.body());
                              if (message.body().equals("pause")) {
                                inbox.pause();
                                held.future().onSuccess(over -> inbox.resume());
                              } else if (message.body().equals("boom")) {
                                throw new IllegalStateException("boom");
                              }
                              message.reply(config().getString("greeting") + " " + id);
                            });
                        vertx.setPeriodic(1, tick -> ticks.incrementAndGet());
                        return inbox.completion();
                      }
                    })
            .await();

    echoes.cast("a", "pause").await();
    echoes.cast("a", "second").await();
    Future<String> third = echoes.ask("a", "third", String.class);
    assertThat(echoes.state("a").await().status()).isEqualTo(Status.RUNNING);
    assertThat(ledger).doesNotContain("second");
    held.complete();

    assertThat(third.await()).isEqualTo("hi a");
    assertThat(ledger).containsExactly("pause", "second", "third");
    assertThat(failureOf(echoes.ask("a", "boom", String.class)).kind())
        .isEqualTo(FailureKind.THREW);
    await().until(() -> counts().active() == 0);
    int last = ticks.get();
    vertx.timer(30).await();
    assertThat(ticks).hasValue(last);
  }

  @ParameterizedTest
  @MethodSource("models")
  void childrenConsumersAndHealthChecksBelongToTheirEntity(ThreadingModel model) {
    counters(on(model));
    onStart =
        id -> {
          MeshContext.of(Vertx.currentContext())
              .healthCheck(
                  Duration.ofMillis(5),
                  Duration.ofSeconds(30),
                  () ->
                      id.equals("sick") ? Future.failedFuture("unwell") : Future.succeededFuture());
          return vertx
              .deployVerticle(
                  new VerticleBase() {
                    @Override
                    public Future<?> start() {
                      return Future.succeededFuture();
                    }

                    @Override
                    public Future<?> stop() {
                      ledger.add("stop child of " + id);
                      return Future.succeededFuture();
                    }
                  })
              .compose(
                  child ->
                      vertx
                          .eventBus()
                          .consumer(
                              "topic of " + id,
                              message -> {
                                throw new IllegalStateException("bad news");
                              })
                          .completion());
        };
    counter("well").token().await();
    counter("reader").token().await();
    counter("sick").token().otherwiseEmpty().await();

    vertx.eventBus().publish("topic of reader", "news");

    await().until(() -> counts().equals(new EntityCounts(1, 3, 2, 2)));
    assertThat(ledger).contains("stop child of reader").doesNotContain("stop child of well");
    assertThatThrownBy(() -> vertx.eventBus().request("topic of reader", "?").await())
        .hasMessageContaining("No handlers");
  }

  @Test
  void outcomesAreTheSameThroughAnInterceptor() {
    EntityMesh counters = counters(new EntityOptions().atMost(1));
    counters.running().await();
    Handler<DeliveryContext<Object>> interceptor = DeliveryContext::next;
    vertx.eventBus().addInboundInterceptor(interceptor);
    try {
      assertThat(failureOf(counter("a").boom()).kind()).isEqualTo(FailureKind.THREW);
      assertThat(counter("a").increment().await()).isEqualTo(1);
      counter("a").hold();
      await().until(() -> ledger.contains("hold a"));
      assertThat(failureOf(counter("b").increment()).kind()).isEqualTo(FailureKind.BUSY);
    } finally {
      vertx.eventBus().removeInboundInterceptor(interceptor);
    }
  }

  @Test
  void badInputSaysWhatToDo() {
    EntityMesh mute = mesh.onDemand(name, id -> new VerticleBase() {}).await();

    assertThat(failureOf(mute.ask("a", "?", String.class)).kind())
        .isEqualTo(FailureKind.NO_CONSUMER);
    assertThat(failureOf(mute.cast("a", "?")).kind()).isEqualTo(FailureKind.NO_CONSUMER);
    assertThat(failureOf(counter("").increment())).hasMessageContaining("1 to 256 characters");
    assertThat(failureOf(counter("x".repeat(257)).increment()).code()).isEqualTo(400);
    assertThat(failureOf(counter("a𝄞".substring(0, 2)).increment()))
        .hasMessageContaining("valid Unicode");
    assertThat(failureOf(mute.ask("a𝄞", "?", String.class)).kind())
        .isEqualTo(FailureKind.NO_CONSUMER);
    assertThat(failureOf(mesh.proxy(name, Counter.class).increment()).code()).isEqualTo(400);
    assertThat(failureOf(mesh.findActors(name).await().ask(0, "?"))).hasMessageContaining("by id");
    assertThatThrownBy(() -> mesh.spread(name, 256, () -> new Tally("")).await())
        .hasMessageContaining("onDemand");
    assertThatThrownBy(
            () -> mesh.onDemand("other", new EntityOptions().atMost(0), Tally::new).await())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("atMost");
  }
}
