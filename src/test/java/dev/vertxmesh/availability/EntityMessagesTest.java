package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.proc.delivery.InboxBudget;
import dev.vertxmesh.proc.entity.EntityHosts;
import dev.vertxmesh.protocol.EntityMessages;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What becomes of the casts and asks that are queued for entities with a plain consumer. */
@Tag("slow")
@Timeout(90)
class EntityMessagesTest {

  private static final String NAME = "steps";

  private final Vertx vertx = Vertx.vertx();

  /** No deadline ends the stop of a shard that its entities do not let go. */
  private final Mesh mesh =
      Mesh.create(
          vertx, new MeshOptions().arbiter(Arbiter.alone()).set("mesh.actor.stop-timeout", "10m"));

  private final Queue<Object> handled = new LinkedBlockingQueue<>();
  private final AtomicInteger starts = new AtomicInteger();
  private final AtomicInteger stops = new AtomicInteger();
  private volatile Supplier<Future<?>> onStart = Future::succeededFuture;
  private volatile Consumer<Message<Object>> onMessage = message -> {};
  private volatile MessageConsumer<Object> paused;
  private volatile EntityMesh steps;

  private final class Steps extends VerticleBase {
    private MessageConsumer<Object> inbox;

    @Override
    public Future<?> start() {
      starts.incrementAndGet();
      return onStart
          .get()
          .compose(
              ready -> {
                inbox = vertx.eventBus().localConsumer(MeshContext.of(context).inbox());
                return inbox.handler(this::handle).completion();
              });
    }

    private void handle(Message<Object> message) {
      if (message.body().equals("pause")) {
        paused = inbox.pause();
      } else if (message.body() instanceof Integer) {
        handled.add(message.body());
        onMessage.accept(message);
      }
      message.reply(handled.size());
    }

    @Override
    public Future<?> stop() {
      stops.incrementAndGet();
      return Future.succeededFuture();
    }
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private void start(EntityOptions options) {
    steps = mesh.onDemand(NAME, options, id -> new Steps()).await();
    steps.running().await();
  }

  private void startWorkers() {
    start(
        new EntityOptions()
            .deployment(new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER)));
  }

  private static List<Integer> numbers(int count) {
    return IntStream.range(0, count).boxed().toList();
  }

  private void cast(int count, DeliveryOptions options) {
    Future.all(numbers(count).stream().map(n -> steps.cast("a", n, options)).toList()).await();
  }

  private void pause() {
    steps.ask("a", "pause", Integer.class).await();
  }

  private void restartShards() {
    mesh.findActors(NAME).compose(shards -> shards.restart()).await();
  }

  private void assertHandledInOrder(int count) {
    await().atMost(Duration.ofMinutes(1)).until(() -> handled.size() >= count);
    assertThat(steps.ask("a", "count", Integer.class).await()).isEqualTo(count);
    assertThat(List.copyOf(handled)).isEqualTo(numbers(count));
    assertThat(InboxBudget.of(vertx).waiting()).isZero();
  }

  private static MeshException failureOf(Future<?> call) {
    return catchThrowableOfType(MeshException.class, call::await);
  }

  @Test
  void queuedCastsAreConfirmedAndOutlastTheirTimeoutWhereasAnAskEnds() {
    start(new EntityOptions());
    pause();
    DeliveryOptions brief = new DeliveryOptions().setSendTimeout(3_000);

    cast(1_220, brief);

    assertThat(failureOf(steps.ask("a", -1, Integer.class, brief)).kind())
        .isEqualTo(FailureKind.TIMEOUT);
    assertThat(handled).isEmpty();
    paused.resume();
    assertHandledInOrder(1_220);
  }

  @Test
  void successorOfTheShardGetsTheQueuedCasts() {
    start(new EntityOptions());
    pause();
    cast(20_000, new DeliveryOptions());

    restartShards();

    assertHandledInOrder(20_000);
    assertThat(starts).hasValue(2);
    assertThat(stops).hasValue(1);
  }

  @Test
  void castsAndAsksKeepTheirOrderThroughRestarts() {
    startWorkers();
    onMessage = message -> LockSupport.parkNanos(500_000);
    List<Future<?>> sent = new ArrayList<>();

    for (int number : numbers(3_000)) {
      sent.add(
          number % 1_000 == 100 ? steps.ask("a", number, Long.class) : steps.cast("a", number));
      if (number % 1_000 == 999) {
        restartShards();
      }
    }

    Future.all(sent).await();
    assertHandledInOrder(3_000);
  }

  @Test
  void confirmedCastsOutlastAFailureAndFailedStarts() {
    start(new EntityOptions());
    pause();
    cast(100, new DeliveryOptions());
    onStart =
        () -> starts.get() < 4 ? Future.failedFuture("no database") : Future.succeededFuture();
    onMessage =
        message -> {
          if (message.body().equals(10)) {
            throw new IllegalStateException("bad input");
          }
        };

    paused.resume();

    await().until(() -> starts.get() == 4);
    assertHandledInOrder(100);
  }

  @Test
  void entityWithoutASuccessorWorksThroughItsCasts() {
    startWorkers();
    onMessage = message -> LockSupport.parkNanos(5_000_000);
    cast(100, new DeliveryOptions());

    mesh.withdraw(NAME).await();

    assertThat(List.copyOf(handled)).isEqualTo(numbers(100));
    assertThat(stops).hasValue(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void entityThatCastsEachStepToItselfLetsItsShardGoAndLosesNoStep(boolean afterItsTurn) {
    startWorkers();
    Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    onMessage =
        message -> {
          Runnable next =
              () -> steps.cast("a", (Integer) message.body() + 1).onFailure(failures::add);
          if (starts.get() > 5) {
            handled.add("last");
          } else if (afterItsTurn) {
            Vertx.currentContext().runOnContext(later -> next.run());
          } else {
            next.run();
            LockSupport.parkNanos(20_000_000);
          }
        };
    steps.cast("a", 0).await();

    while (!handled.contains("last")) {
      int before = handled.size();
      restartShards();
      await().until(() -> handled.size() > before + 1 || handled.contains("last"));
    }

    assertThat(failures).isEmpty();
    handled.remove("last");
    assertHandledInOrder(handled.size());
    assertThat(stops).hasValue(starts.get() - 1);
  }

  @Test
  void startMayWaitForACastToItselfWhichIsDroppedIfThatStartFails() {
    start(new EntityOptions());
    onStart =
        () ->
            steps
                .cast("a", starts.get())
                .compose(
                    queued ->
                        starts.get() == 1
                            ? Future.failedFuture("no row")
                            : Future.succeededFuture());

    assertThat(failureOf(steps.cast("a", "wake"))).hasMessageContaining("no row");
    steps.cast("a", "wake").await();

    assertThat(steps.ask("a", "count", Integer.class).await()).isOne();
    assertThat(handled).containsExactly(2);
    assertThat(InboxBudget.of(vertx).waiting()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTheFloodedIdIsBusy(boolean casts) {
    start(new EntityOptions());
    pause();
    // All messages share this text, but each counts with its size.
    String large = "x".repeat((int) (Runtime.getRuntime().maxMemory() / 400));
    Queue<Throwable> refusals = new ConcurrentLinkedQueue<>();
    String neighbour =
        Stream.iterate(0, n -> n + 1)
            .map(n -> "beside-" + n)
            .filter(id -> EntityMessages.shardOf(id) == EntityMessages.shardOf("a"))
            .findFirst()
            .orElseThrow();

    for (int call = 0; call < 100; call++) {
      (casts ? steps.cast("a", large) : steps.ask("a", large, Long.class)).onFailure(refusals::add);
      steps.ask(call % 2 == 0 ? neighbour : "elsewhere", large, Long.class).await();
    }

    assertThat(refusals)
        .hasSizeGreaterThan(50)
        .allMatch(failure -> ((MeshException) failure).kind() == FailureKind.BUSY);
    paused.resume();
    await().ignoreExceptions().until(() -> steps.ask("a", large, Long.class).await() == 0);
    assertThat(EntityHosts.of(vertx).counts(NAME).starts()).isEqualTo(3);
  }
}
