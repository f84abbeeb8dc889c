package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Answer;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.Threading;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.proc.delivery.InboxBudget;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** The application of {@link FloodIT}. Its receivers handle one message for each ten sent. */
public final class Flood {

  private static final int ROUNDS = 400;
  private static final int SPEED_RATIO = 10;
  private static final int RANKS = 512;
  private static final Buffer BODY = Buffer.buffer(new byte[100_000]);
  private static final Duration SHORT = Duration.ofMillis(1);
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final Vertx vertx = OwnVertx.clustered();
  private final Mesh mesh = Mesh.create(vertx);
  private final ActorMesh neighbour = start(ActorSpec.of("neighbour", () -> actor(Flood::echo)));

  private Flood() {}

  /** The argument is "plain" or "supervised". A failed check makes the exit code 1. */
  public static void main(String[] arguments) {
    Thread.currentThread()
        .setUncaughtExceptionHandler(
            (thread, failure) -> {
              failure.printStackTrace();
              Runtime.getRuntime().halt(1);
            });
    if (arguments[0].equals("plain")) {
      floodPlainVerticle();
    } else {
      new Flood().run();
    }
    Runtime.getRuntime().halt(0);
  }

  private static void floodPlainVerticle() {
    Vertx vertx = Vertx.vertx();
    Semaphore turns = new Semaphore(0);
    Deployable slow =
        context ->
            vertx.eventBus().consumer("slow", any -> turns.acquireUninterruptibly()).completion();
    vertx
        .deployVerticle(slow, new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER))
        .await();
    for (int sent = 1; sent <= ROUNDS * SPEED_RATIO; sent++) {
      vertx.eventBus().send("slow", BODY);
      turns.release(sent % SPEED_RATIO == 0 ? 1 : 0);
    }
  }

  private void run() {
    flood("limited-casts", spec -> spec.inbox(100), slow -> slow.cast(0, BODY));
    flood("limited-asks", spec -> spec.inbox(100), Flood::askBehindACast);
    flood("casts", spec -> spec, slow -> slow.cast(0, BODY));
    flood("asks", spec -> spec, Flood::askBehindACast);
    JsonObject tree =
        JsonObject.of("a", new JsonArray(Stream.generate(JsonObject::new).limit(1000).toList()));
    flood("json", spec -> spec, slow -> slow.cast(0, tree));
    flood(
        "headers",
        spec -> spec,
        slow -> slow.cast(0, "", new DeliveryOptions().addHeader("large", "x".repeat(100_000))));
    askManyRanks();
  }

  /** Asks that have timed out are skipped, so they pile up only behind other work. */
  private static Future<?> askBehindACast(ActorMesh slow) {
    return slow.cast(0, "").compose(queued -> slow.ask(0, BODY, Object.class, SHORT));
  }

  private void flood(
      String name, UnaryOperator<ActorSpec> options, Function<ActorMesh, Future<?>> send) {
    Semaphore turns = new Semaphore(0);
    ActorSpec spec = ActorSpec.of(name, () -> actor(any -> turns.acquireUninterruptibly()));
    ActorMesh slow = start(options.apply(spec.threading(Threading.WORKER)));
    List<FailureKind> failures = new ArrayList<>();
    long heapWhenFull = 0;
    for (int round = 1; round <= ROUNDS; round++) {
      List<Future<?>> sent =
          Stream.<Future<?>>generate(() -> send.apply(slow)).limit(SPEED_RATIO).toList();
      Future.join(sent).otherwiseEmpty().await();
      sent.stream()
          .filter(Future::failed)
          .forEach(one -> failures.add(((MeshException) one.cause()).kind()));
      assertThat(neighbour.ask(0, BODY, Buffer.class, PATIENCE).await()).isEqualTo(BODY);
      turns.release();
      heapWhenFull = round == ROUNDS / 4 ? heapMegabytes() : heapWhenFull;
    }
    long heap = heapMegabytes();
    long busy = failures.stream().filter(FailureKind.BUSY::equals).count();
    System.out.printf("%s: %s busy; heap %s MB, then %s MB%n", name, busy, heapWhenFull, heap);
    assertThat(failures).isSubsetOf(FailureKind.BUSY, FailureKind.TIMEOUT);
    assertThat(busy).isGreaterThan(ROUNDS * SPEED_RATIO * 3 / 4);
    assertThat(heap).isLessThan(heapWhenFull + 16).isLessThan(128);

    turns.release(ROUNDS * SPEED_RATIO);
    Awaitility.await().atMost(PATIENCE).until(() -> InboxBudget.of(vertx).waiting() == 0);
    slow.cast(0, BODY).await();
  }

  private void askManyRanks() {
    ActorMesh many = mesh.spread("many", RANKS, () -> actor(Flood::echo)).await();
    assertThat(many.ask("", PATIENCE).await()).allMatch(Answer::succeeded);
    for (int round = 0; round < 3; round++) {
      List<Answer> answers = many.ask(Buffer.buffer(new byte[1 << 20]), PATIENCE).await().values();
      System.out.println(answers.stream().filter(Answer::succeeded).count() + " ranks answered");
      assertThat(answers)
          .hasSize(RANKS)
          .anyMatch(Answer::succeeded)
          .filteredOn(answer -> !answer.succeeded())
          .allMatch(
              one -> one.kind().orElseThrow() == FailureKind.BUSY && !one.mayHaveBeenProcessed());
    }
  }

  private ActorMesh start(ActorSpec spec) {
    ActorMesh started = mesh.supervise(spec).await();
    started.running().await();
    return started;
  }

  private static Deployable actor(Handler<Message<Object>> handler) {
    return context ->
        context
            .owner()
            .eventBus()
            .localConsumer(MeshContext.of(context).inbox(), handler)
            .completion();
  }

  private static void echo(Message<Object> message) {
    message.reply(message.body());
  }

  private static long heapMegabytes() {
    System.gc();
    return (Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory()) >> 20;
  }
}
