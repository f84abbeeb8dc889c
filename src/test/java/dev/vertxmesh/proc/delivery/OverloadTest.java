package dev.vertxmesh.proc.delivery;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.Threading;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.model.FailureKind;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonArray;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verticles that get more than they can take. All share one event loop, and a budget of 8 MiB. */
@Tag("slow")
@Timeout(60)
class OverloadTest {

  static final int BUDGET = 8 << 20;

  private static final Duration SHORT = Duration.ofMillis(50);

  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(2));
  private final Mesh mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
  private final Queue<Object> received = new ConcurrentLinkedQueue<>();
  private final Queue<Promise<String>> unfinished = new ConcurrentLinkedQueue<>();
  private volatile MessageConsumer<Object> inbox;

  public interface Store {
    Future<String> save(String text);

    Future<String> refuse(int characters) throws Invalid;
  }

  public static final class Invalid extends Exception {
    private static final long serialVersionUID = 1L;

    public Invalid(String message) {
      super(message);
    }
  }

  private final class StuckStore implements Store {
    @Override
    public Future<String> save(String text) {
      if (text.isEmpty()) {
        return Future.succeededFuture("saved");
      }
      Promise<String> saved = Promise.promise();
      unfinished.add(saved);
      return saved.future();
    }

    @Override
    public Future<String> refuse(int characters) {
      return Future.failedFuture(new Invalid("x".repeat(characters)));
    }
  }

  static void limitBudget(Vertx vertx) {
    vertx.sharedData().getLocalMap(InboxBudget.class.getName()).put("", new InboxBudget(BUDGET));
  }

  @BeforeEach
  void limitBudget() {
    limitBudget(vertx);
  }

  @AfterEach
  void close() {
    await(vertx.close());
  }

  @ParameterizedTest(name = "with an interceptor: {0}")
  @ValueSource(booleans = {false, true})
  void askWhoseTimeoutHasPassedIsNotBegun(boolean intercepted) {
    intercept(intercepted);
    ActorMesh actor = start(ActorSpec.of("slow", () -> consumer(this::record)));
    inbox.pause();
    MeshException gone = failureOf(actor.ask(0, "gone", Object.class, SHORT));
    await(actor.cast(0, "cast"));
    Future<Object> waiting = actor.ask(0, "waiting");
    inbox.resume();
    await(waiting);

    assertThat(received).containsExactly("cast", "waiting");
    assertThat(gone.kind()).isEqualTo(FailureKind.TIMEOUT);
    assertThat(gone.mayHaveBeenProcessed()).isFalse();
  }

  @Test
  void begunAskThatTimesOutMayHaveBeenProcessed() {
    ActorMesh actor = start(ActorSpec.of("silent", () -> consumer(received::add)).inbox(1));
    // A handler may decide not to reply, so its ask counts only until the timeout.
    while (received.size() < 3) {
      int before = received.size();
      MeshException failure = failureOf(actor.ask(0, "", Object.class, Duration.ofMillis(300)));
      Awaitility.await().until(() -> InboxBudget.of(vertx).waiting() == 0);
      assertThat(failure.kind()).isEqualTo(FailureKind.TIMEOUT);
      assertThat(failure.mayHaveBeenProcessed()).isEqualTo(received.size() > before);
    }
  }

  @ParameterizedTest(name = "with an interceptor: {0}")
  @ValueSource(booleans = {false, true})
  void callsThatAMethodHasNotFinishedCountAfterTheirTimeout(boolean intercepted) {
    intercept(intercepted);
    Store store = store(3);
    MeshException refused = saveUntilBusy("a", 20);

    assertThat(unfinished).hasSize(3);
    assertThat(refused).hasMessageContaining("has not finished calls that have timed out");
    assertThat(refused.mayHaveBeenProcessed()).isFalse();
    unfinished.remove().complete("late");
    awaitAccepted(store);
  }

  @Test
  void memoryOfUnfinishedCallsCountsUntilTheVerticleForgetsThem() {
    Store store = store(1_000);
    saveUntilBusy("x".repeat(1 << 20), 20);
    assertThat(unfinished).hasSizeBetween(4, 8);

    unfinished.clear();
    Awaitility.await()
        .until(
            () -> {
              System.gc();
              return failureOf(impatient().save("x".repeat(1 << 20))).kind() != FailureKind.BUSY;
            });
    awaitAccepted(store);
  }

  @Test
  void successorIsFreeOfTheUnfinishedCallsOfItsPredecessor() {
    Store store = store(1_000);
    saveUntilBusy("x".repeat(1 << 20), 20);
    await(await(mesh.findActors("store")).restart("stuck"));

    assertThat(await(store.save(""))).isEqualTo("saved");
    assertThat(failureOf(impatient().save("x".repeat(1 << 20))).kind())
        .isEqualTo(FailureKind.TIMEOUT);
  }

  @Test
  void floodOfManyRanksLeavesRoomForAnotherName() {
    int ranks = 500;
    Supplier<Deployable> paused =
        () ->
            context ->
                vertx
                    .eventBus()
                    .localConsumer(MeshContext.of(context).inbox(), this::record)
                    .pause()
                    .completion();
    ActorMesh flooded = await(mesh.spread(ranks, ActorSpec.of("flooded", paused)));
    await(flooded.running());
    ActorMesh idle = start(ActorSpec.of("idle", () -> consumer(this::record)));
    Buffer body = Buffer.buffer(new byte[100_000]);
    for (int rank = 0; rank < ranks; rank++) {
      await(flooded.cast(rank, body).otherwiseEmpty());
    }

    assertThat(InboxBudget.of(vertx).refused()).isPositive();
    await(Future.all(IntStream.range(0, 10).mapToObj(call -> idle.ask(0, body)).toList()));
  }

  @ParameterizedTest(name = "with an interceptor: {0}")
  @ValueSource(booleans = {false, true})
  void floodedVerticleTakesTurnsWithTheMessagesAndTimersOfItsEventLoop(boolean intercepted) {
    intercept(intercepted);
    int flood = 1_000;
    Semaphore blocked = new Semaphore(0);
    Promise<Integer> beforeTimer = Promise.promise();
    Handler<Message<Object>> slow =
        message -> {
          if (received.isEmpty()) {
            blocked.acquireUninterruptibly();
            vertx.setTimer(1, fired -> beforeTimer.complete(received.size()));
          }
          LockSupport.parkNanos(1_000_000);
          record(message);
        };
    ActorMesh flooded = start(ActorSpec.of("flooded", () -> consumer(slow)));
    ActorMesh neighbour =
        start(ActorSpec.of("neighbour", () -> consumer(ask -> ask.reply(received.size()))));
    await(neighbour.ask(0, ""));

    IntStream.range(0, flood).forEach(number -> await(flooded.cast(0, number)));
    Future<Integer> beforeAsk = neighbour.ask(0, "", Integer.class);
    Awaitility.await().until(() -> InboxBudget.of(vertx).waiting() == flood);
    blocked.release();

    assertThat(await(beforeAsk)).isLessThan(10);
    assertThat(await(beforeTimer.future())).isLessThan(10);
    // A stop leaves no confirmed cast behind.
    await(flooded.stop("done"));
    assertThat(received).containsExactlyElementsOf(IntStream.range(0, flood).boxed().toList());
  }

  @Test
  void asksKeepSucceedingInAFloodIfEachTakesAThirdOfItsTimeout() {
    Duration work = Duration.ofMillis(100);
    Handler<Message<Object>> slow =
        ask -> {
          LockSupport.parkNanos(work.toNanos());
          ask.reply("done");
        };
    ActorMesh flooded =
        start(ActorSpec.of("flooded", () -> consumer(slow)).threading(Threading.WORKER));
    AtomicInteger succeeded = new AtomicInteger();

    vertx.setPeriodic(
        work.toMillis() / 10,
        tick ->
            flooded
                .ask(0, "", Object.class, work.multipliedBy(3))
                .onSuccess(reply -> succeeded.incrementAndGet()));

    Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> succeeded.get() >= 20);
  }

  @Test
  void replyBeyondTheLimitFailsItsAskAlone() {
    JsonArray rows = new JsonArray(new ArrayList<>(Collections.nCopies(500_000, "row")));
    Handler<Message<Object>> large =
        ask -> ask.reply(ask.body() instanceof Integer size ? new byte[size] : rows);
    ActorMesh actor = start(ActorSpec.of("large", () -> consumer(large)));
    for (int path = 0; path < 4; path++) {
      MeshException refused = failureOf(actor.ask(0, BUDGET + 1_000));
      assertThat(refused.kind()).isEqualTo(FailureKind.CODEC);
      assertThat(refused.mayHaveBeenProcessed()).isTrue();
      assertThat(refused).hasMessageContainingAll("8193 KiB", "limit of 8192 KiB", "in parts");
      assertThat(await(actor.ask(0, BUDGET - 1_000, byte[].class))).hasSize(BUDGET - 1_000);
      // JSON counts as it travels, not with its size in memory.
      assertThat(await(actor.ask(0, "", JsonArray.class)).size()).isEqualTo(rows.size());
    }
  }

  @Test
  void textOfAFailureIsCut() {
    Handler<Message<Object>> failing = ask -> ask.fail(422, "x".repeat((Integer) ask.body()));
    ActorMesh actor = start(ActorSpec.of("failing", () -> consumer(failing)));

    assertThat(failureOf(actor.ask(0, 60_000)).getMessage()).endsWith("x".repeat(60_000));
    MeshException cut = failureOf(actor.ask(0, 5_000_000));
    assertThat(cut.getMessage().length()).isLessThan(70_000);
    assertThat(cut.getMessage()).endsWith("characters more");
    assertThat(cut.code()).isEqualTo(422);
  }

  @Test
  void declaredExceptionBeyondTheLimitArrivesAsASubstitute() throws Invalid {
    Store store = store(10);

    assertThat(failureOf(store.refuse(60_000))).hasCauseInstanceOf(Invalid.class);
    Throwable substitute = failureOf(store.refuse(5_000_000));
    assertThat(substitute.getMessage().length()).isLessThan(70_000);
    assertThat(substitute.getCause()).hasMessageStartingWith(Invalid.class.getName());
  }

  private void intercept(boolean intercepted) {
    if (intercepted) {
      vertx.eventBus().addInboundInterceptor(DeliveryContext::next);
    }
  }

  private ActorMesh start(ActorSpec spec) {
    ActorMesh started = await(mesh.supervise(spec));
    await(started.running());
    return started;
  }

  private Deployable consumer(Handler<Message<Object>> handler) {
    return context -> {
      inbox = vertx.eventBus().localConsumer(MeshContext.of(context).inbox(), handler);
      return inbox.completion();
    };
  }

  private void record(Message<Object> message) {
    received.add(message.body());
    message.reply(null);
  }

  private Store store(int capacity) {
    Supplier<Deployable> verticle =
        () -> context -> MeshContext.of(context).serve(Store.class, new StuckStore());
    start(ActorSpec.of("store", verticle).inbox(capacity));
    Store store = mesh.proxy("store", Store.class);
    await(store.save(""));
    return store;
  }

  private Store impatient() {
    return mesh.proxy("store", Store.class, new DeliveryOptions().setSendTimeout(200));
  }

  private MeshException saveUntilBusy(String text, int attempts) {
    Store store = impatient();
    for (int attempt = 0; attempt < attempts; attempt++) {
      MeshException failure = failureOf(store.save(text));
      Awaitility.await().until(() -> InboxBudget.of(vertx).waiting() == 0);
      if (failure.kind() == FailureKind.BUSY) {
        return failure;
      }
    }
    throw new AssertionError(unfinished.size() + " calls are open, and none was refused");
  }

  private static void awaitAccepted(Store store) {
    Awaitility.await().until(() -> await(store.save("").otherwise("refused")).equals("saved"));
  }

  static MeshException failureOf(Future<?> call) {
    await(call.otherwiseEmpty());
    assertThat(call.cause()).isInstanceOf(MeshException.class);
    return (MeshException) call.cause();
  }
}
