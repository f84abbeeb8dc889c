package dev.vertxmesh.proc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.Threading;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.testing.TestMesh;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a failed actor still does, and who gets its inbox, judged by the actors' own ledger. */
@Tag("slow")
class FailedActorTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final AtomicInteger NAMES = new AtomicInteger();
  private static TestMesh cluster;
  private static ProcMesh procs;
  private static volatile Script script;

  private final List<MeshEvent> events = new CopyOnWriteArrayList<>();
  private ActorMesh actors;

  /** What the instances of one test do, and have done. They are numbered from 1. */
  private static final class Script {
    final List<String> ledger = new CopyOnWriteArrayList<>();
    final AtomicInteger instances = new AtomicInteger();
    final CompletableFuture<Void> unblocked = new CompletableFuture<>();
    volatile Function<Scripted, Future<?>> firstStart = actor -> Future.succeededFuture();
    volatile Function<Scripted, Future<?>> firstStop = actor -> Future.succeededFuture();
  }

  public static class Scripted extends VerticleBase {
    private final Script own = script;
    private final int number = own.instances.incrementAndGet();
    private MessageConsumer<String> inbox;

    @Override
    public Future<?> start() {
      note("start");
      inbox = vertx.eventBus().localConsumer(MeshContext.of(context).inbox(), this::handle);
      return number == 1 ? own.firstStart.apply(this) : inbox.completion();
    }

    @Override
    public Future<?> stop() {
      return number == 1 ? own.firstStop.apply(this) : Future.succeededFuture();
    }

    private void handle(Message<String> message) {
      note(message.body());
      switch (message.body()) {
        case "throw" -> throw new IllegalStateException("planted");
        case "fail" -> MeshContext.of(context).fail(new IllegalStateException("planted"));
        case "block" -> holdInbox();
        case "pause" -> inbox.pause();
        default -> {}
      }
      message.reply("done");
    }

    /** An event loop may be the one on which the test gets its results, so it is not blocked. */
    private void holdInbox() {
      if (context.isWorkerContext()) {
        own.unblocked.join();
      } else {
        inbox.pause();
        Future.fromCompletionStage(own.unblocked, context).onSuccess(now -> inbox.resume());
      }
    }

    Vertx vertx(boolean injected) {
      return injected ? context.owner() : vertx;
    }

    void note(String what) {
      own.ledger.add(number + " " + what);
    }
  }

  @BeforeAll
  static void startCluster() {
    cluster = new TestMesh();
    procs = cluster.procs("pool");
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  @BeforeEach
  void newScript() {
    script = new Script();
  }

  @AfterEach
  void stopActors() {
    script.unblocked.complete(null);
    cluster.await(actors.stop("the test is over"));
  }

  @ParameterizedTest
  @EnumSource(names = {"EVENT_LOOP", "WORKER"})
  void successorGetsAsksAndCastsInOrder(Threading threading) {
    spawn(spec().threading(threading));
    List<Future<?>> sent = new ArrayList<>();

    Future<String> thrown =
        failWith(
            "throw",
            () ->
                IntStream.range(0, 20)
                    .forEach(n -> sent.add(n % 2 == 0 ? ask("" + n) : actors.cast(0, "" + n))));

    cluster.await(Future.all(sent).compose(done -> ask("later")));
    assertThat(failureOf(thrown).mayHaveBeenProcessed()).isTrue();
    List<String> expected = new ArrayList<>(List.of("1 start", "1 block", "1 throw", "2 start"));
    IntStream.range(0, 20).forEach(n -> expected.add("2 " + n));
    expected.addAll(List.of("2 last", "2 later"));
    assertThat(script.ledger).isEqualTo(expected);
  }

  @Test
  void actorProcessesNoMoreMessagesAfterReportingItsFailure() {
    spawn(spec());

    failWith("fail", () -> {});

    awaitEntry("2 last");
    assertThat(script.ledger).endsWith("1 fail", "2 start", "2 last");
  }

  @Test
  void withoutSuccessorAsksAreNotDeliveredAndCastsAreCounted() {
    spawn(spec().restart(Restart.never()));
    Promise<String> queued = Promise.promise();

    failWith("throw", () -> ask("queued").onComplete(queued));

    assertThat(failureOf(queued.future()).mayHaveBeenProcessed()).isFalse();
    await()
        .atMost(TIMEOUT)
        .until(() -> events.stream().anyMatch(event -> event.kind() == MeshEvent.Kind.ENDED));
    assertThat(events.stream().flatMap(event -> event.cause().dropped().stream()))
        .containsExactly(1);
    assertThat(script.ledger).endsWith("1 throw");
  }

  @Test
  void askThatTimesOutBeforeTheSuccessorRunsIsNotProcessed() {
    Promise<String> queued = Promise.promise();
    script.firstStop = actor -> queued.future().otherwiseEmpty();
    spawn(spec());
    DeliveryOptions brief = new DeliveryOptions().setSendTimeout(1_000);

    failWith("throw", () -> actors.ask(0, "queued", String.class, brief).onComplete(queued));

    awaitEntry("2 last");
    assertThat(script.ledger).endsWith("1 throw", "2 start", "2 last");
  }

  @Test
  void outboundInterceptorSeesTheBodyOfAnInboxMessage() {
    script.firstStart =
        actor ->
            Future.succeededFuture(
                actor
                    .vertx(false)
                    .eventBus()
                    .addOutboundInterceptor(
                        sent -> {
                          actor.note("sees " + sent.body());
                          sent.next();
                        }));
    spawn(spec());

    cluster.await(ask("hello"));

    assertThat(script.ledger).endsWith("1 sees hello", "1 hello", "1 sees done");
  }

  @Test
  void restartPassesAPausedConsumersMessagesToTheSuccessor() {
    spawn(spec());
    cluster.await(ask("pause").compose(paused -> actors.cast(0, "held")));

    cluster.await(actors.restart("a test"));

    awaitEntry("2 held");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTimersSetDuringStopFireAfterAFailure(boolean injected) {
    script.firstStart =
        actor -> {
          actor.vertx(injected).setPeriodic(1, id -> actor.note("tick"));
          tickByFuture(actor, injected);
          return Future.succeededFuture();
        };
    script.firstStop =
        actor -> actor.vertx(injected).timer(100).onSuccess(due -> actor.note("flush"));
    spawn(spec());

    ask("throw");

    awaitEntry("2 start");
    assertThat(script.ledger)
        .filteredOn(entry -> !entry.equals("1 cancelled"))
        .endsWith("1 throw", "1 flush", "2 start");
    assertThat(script.ledger).filteredOn("1 cancelled"::equals).hasSizeBetween(1, 3);
  }

  private static void tickByFuture(Scripted actor, boolean injected) {
    actor
        .vertx(injected)
        .timer(1)
        .onComplete(
            due -> {
              actor.note(due.succeeded() ? "tick" : "cancelled");
              tickByFuture(actor, injected);
            });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void consumersAndServersAreOutOfServiceDuringStop(boolean injected) {
    Promise<Void> stop = Promise.promise();
    AtomicInteger port = new AtomicInteger();
    script.firstStop = actor -> stop.future();
    script.firstStart =
        actor -> {
          Vertx vertx = actor.vertx(injected);
          vertx.eventBus().<String>localConsumer("plain", actor::handle);
          return vertx
              .createHttpServer()
              .requestHandler(request -> request.response().end())
              .listen(0, "127.0.0.1")
              .onSuccess(server -> port.set(server.actualPort()));
        };
    spawn(spec());

    failureOf(ask("throw"));

    Future<?> request =
        cluster
            .vertx()
            .eventBus()
            .request("plain", "late", new DeliveryOptions().setLocalOnly(true));
    await().atMost(TIMEOUT).until(() -> !accepts(port.get()));
    assertThat(request.isComplete()).as("the request waits for a successor").isFalse();
    assertThat(script.ledger).endsWith("1 throw");
    assertThat(events).noneMatch(MeshEvent::isForced);
    stop.complete();
    assertThat(causeOf(request))
        .as("the successor does not register the address")
        .isInstanceOfSatisfying(
            ReplyException.class,
            refusal -> assertThat(refusal.failureType()).isEqualTo(ReplyFailure.NO_HANDLERS));
    assertThat(script.ledger).endsWith("1 throw", "2 start");
  }

  private static boolean accepts(int port) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException refused) {
      return false;
    }
  }

  @Test
  void childWhoseStopFailsDoesNotKeepItsParentDeployed() {
    script.firstStop = actor -> Future.succeededFuture().onSuccess(now -> actor.note("stop"));
    script.firstStart = actor -> actor.vertx(false).deployVerticle(new TestActors.Reckless());
    spawn(spec());

    ask("throw");

    awaitEntry("2 start");
    assertThat(script.ledger).endsWith("1 throw", "1 stop", "2 start");
  }

  @Test
  void singletonIsNotRestartedWhileAThreadStillRunsItsCode() {
    script.firstStart =
        actor -> {
          actor
              .vertx(false)
              .executeBlocking(
                  () -> {
                    actor.note("job");
                    actor.own.unblocked.join();
                    actor.note("job done");
                    return null;
                  },
                  false);
          return Future.succeededFuture();
        };
    actors = cluster.await(cluster.mesh().singleton("billing", Scripted.class));
    awaitEntry("1 job");

    cluster.await(actors.restart(Ranks.of(0), "a test", Duration.ofSeconds(1)).otherwiseEmpty());
    await()
        .pollDelay(Duration.ofSeconds(11))
        .atMost(TIMEOUT)
        .until(() -> script.unblocked.complete(null));

    awaitEntry("2 start");
    assertThat(script.ledger).endsWith("1 job done", "2 start");
  }

  private static ActorSpec spec() {
    return ActorSpec.of("actors-" + NAMES.incrementAndGet(), Scripted.class)
        .restart(Restart.onFailure());
  }

  private void spawn(ActorSpec spec) {
    actors = cluster.await(procs.spawn(spec));
    cluster.await(actors.subscribe(events::add));
  }

  /** Fails the actor once what {@code sender} sends, and the cast "last", are in its inbox. */
  private Future<String> failWith(String word, Runnable sender) {
    ask("block");
    Future<String> failing = ask(word);
    sender.run();
    cluster.await(actors.cast(0, "last"));
    script.unblocked.complete(null);
    return failing;
  }

  private Future<String> ask(String body) {
    return actors.ask(0, body, String.class);
  }

  private static Throwable causeOf(Future<?> future) {
    return cluster.await(future.transform(done -> Future.succeededFuture(done.cause())));
  }

  private static MeshException failureOf(Future<?> ask) {
    return (MeshException) causeOf(ask);
  }

  private static void awaitEntry(String entry) {
    await().atMost(TIMEOUT).untilAsserted(() -> assertThat(script.ledger).contains(entry));
  }
}
