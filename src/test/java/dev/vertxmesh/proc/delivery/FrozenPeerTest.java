package dev.vertxmesh.proc.delivery;

import static dev.vertxmesh.node.TestCluster.await;
import static dev.vertxmesh.proc.delivery.OverloadTest.BUDGET;
import static dev.vertxmesh.proc.delivery.OverloadTest.failureOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.ProcAgent;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.Addresses;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** A caller and a verticle on two nodes, one of which reads nothing from its connections. */
@Tag("slow")
@Timeout(90)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class FrozenPeerTest {

  private static final int REPLY_BYTES = 500_000;
  private static final int ASKS = 300;

  /** As many replies as the budget and the buffers of the two sockets can take. */
  private static final int MAX_UNREAD = (BUDGET + (40 << 20)) / REPLY_BYTES;

  private static final Buffer LARGE = Buffer.buffer(new byte[REPLY_BYTES]);
  private static final Queue<Object> BEGUN = new ConcurrentLinkedQueue<>();
  private static final Queue<Message<Object>> HELD = new ConcurrentLinkedQueue<>();
  private static volatile MessageConsumer<Object> inbox;

  private TestCluster cluster;
  private Vertx caller;
  private Vertx server;
  private ActorMesh remote;
  private ActorMesh local;
  private Semaphore thaw;
  private int names;

  public static final class Reports extends VerticleBase {
    @Override
    public Future<?> start() {
      inbox = vertx.eventBus().localConsumer(MeshContext.of(context).inbox(), Reports::handle);
      return inbox.completion();
    }

    private static void handle(Message<Object> ask) {
      BEGUN.add(ask.body());
      switch (ask.body().toString()) {
        case "large" -> ask.reply(LARGE);
        case "later" -> HELD.add(ask);
        default -> ask.reply(null);
      }
    }
  }

  @BeforeAll
  void startCluster() {
    cluster = TestCluster.of(2);
    caller = cluster.node(0);
    server = cluster.node(1);
    OverloadTest.limitBudget(server);
    JsonObject config = JsonObject.of("mesh.proc.name", "server");
    await(server.deployVerticle(new ProcAgent(), new DeploymentOptions().setConfig(config)));
  }

  @BeforeEach
  void spawn() {
    String name = "reports" + ++names;
    local =
        await(
            await(Mesh.create(server).procs("procs" + names, "server"))
                .spawn(ActorSpec.of(name, Reports.class)));
    remote = await(Mesh.create(caller).findActors(name));
    await(remote.ask(0, "ping"));
    await(local.ask(0, "ping"));
    thaw = new Semaphore(0);
    BEGUN.clear();
    HELD.clear();
  }

  @AfterEach
  void thaw() {
    thaw.release();
  }

  @AfterAll
  void stopCluster() {
    cluster.close();
  }

  @Test
  void asksThatTimedOutOnTheirWayToAFrozenJvmAreNotBegun() throws InterruptedException {
    freeze(server);
    MeshException gone = failureOf(remote.ask(0, "gone", Object.class, Duration.ofMillis(500)));
    Future<?> before = remote.cast(0, "cast");
    Future<?> waiting = remote.ask(0, "waiting");
    thaw();

    await(Future.all(before, waiting));
    assertThat(gone.kind()).isEqualTo(FailureKind.TIMEOUT);
    assertThat(BEGUN).containsExactly("cast", "waiting");
  }

  @Test
  void asksThatTimedOutInAFrozenCallerAreNotSent() throws InterruptedException {
    freeze(caller);
    List<Future<Integer>> asks =
        Stream.generate(() -> remote.ask(0, "gone", Integer.class, Duration.ofMillis(100)))
            .limit(5)
            .toList();
    await(server.timer(600));
    thaw();

    assertThat(failures(asks))
        .hasSize(5)
        .allMatch(one -> one.kind() == FailureKind.TIMEOUT && !one.mayHaveBeenProcessed())
        .allMatch(one -> one.getMessage().endsWith("did not answer in time"));
    await(remote.ask(0, "waiting"));
    assertThat(BEGUN).containsExactly("waiting");
  }

  @Test
  void burstOfLargeRepliesWaitsForItsCaller() {
    await(Future.all(ask("large")));
  }

  @Test
  void frozenCallerGetsNoMoreRepliesThanItsShareAndOthersAreServed() throws InterruptedException {
    inbox.pause();
    List<Future<Integer>> asks = ask("large");
    Awaitility.await().until(() -> InboxBudget.of(server).waiting() == ASKS);
    freeze(caller);
    inbox.resume();

    assertThat(await(local.ask(0, "large", Buffer.class)).length()).isEqualTo(REPLY_BYTES);
    assertThat(BEGUN.size()).isLessThan(MAX_UNREAD);
    thaw();
    assertThat(failures(asks))
        .hasSize(ASKS + 1 - BEGUN.size())
        .allMatch(one -> one.kind() == FailureKind.BUSY && !one.mayHaveBeenProcessed());
    await(remote.ask(0, "large"));
  }

  @Test
  void repliesOfBegunCallsAreDroppedBeyondTheShareOfAFrozenCaller() throws InterruptedException {
    List<Future<Integer>> asks = ask("later");
    Awaitility.await().until(() -> HELD.size() == ASKS);
    freeze(caller);
    HELD.forEach(ask -> ask.reply(LARGE));
    thaw();

    assertThat(failures(asks))
        .hasSizeBetween(ASKS - MAX_UNREAD, ASKS - 1)
        .allMatch(one -> one.kind() == FailureKind.OTHER && one.mayHaveBeenProcessed())
        .allMatch(one -> one.getMessage().contains("its reply was dropped"));
    await(remote.ask(0, "large"));
  }

  @Test
  void frozenJsonCallerHasAShareToo() throws InterruptedException {
    inbox.pause();
    List<Future<Boolean>> asks = Stream.generate(() -> askInJson(caller)).limit(ASKS).toList();
    Awaitility.await().until(() -> InboxBudget.of(server).waiting() == ASKS);
    freeze(caller);
    inbox.resume();

    await(local.ask(0, "large"));
    assertThat(BEGUN.size()).isLessThan(MAX_UNREAD);
    thaw();
    await(Future.all(asks));
    assertThat(asks).filteredOn(Future::result).hasSize(BEGUN.size() - 1);
    assertThat(await(askInJson(caller))).isTrue();
  }

  /** Vert.x may report the writes to a connection on the context that has opened it. */
  @Test
  void repliesDoNotDependOnTheWorkerThatHasOpenedTheirConnection() {
    Vertx newcomer = cluster.addLite();
    Semaphore until = thaw;
    Handler<Message<String>> handler =
        message -> {
          if (message.body().equals("block")) {
            until.acquireUninterruptibly();
          }
          message.reply(null);
        };
    Deployable worker = context -> server.eventBus().consumer("worker", handler).completion();
    DeploymentOptions options = new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER);
    String deployment = await(server.deployVerticle(worker, options));
    await(newcomer.eventBus().request("worker", "connect"));
    newcomer.eventBus().send("worker", "block");
    Awaitility.await().until(until::hasQueuedThreads);

    remote = await(Mesh.create(newcomer).findActors(remote.name()));
    await(Future.all(ask("large")));
    thaw();
    await(server.undeploy(deployment));
    for (int call = 0; call < 2 * BUDGET / REPLY_BYTES; call++) {
      assertThat(await(askInJson(newcomer))).isTrue();
    }
  }

  /** Completes with whether the verticle has replied. */
  private Future<Boolean> askInJson(Vertx node) {
    DeliveryOptions ask =
        new DeliveryOptions()
            .addHeader(Headers.ACTION, "ask")
            .addHeader(Headers.MESH, remote.name())
            .addHeader(Headers.RANKS, "0");
    return node.eventBus()
        .<JsonObject>request(Addresses.proc("server"), "large", ask)
        .map(answer -> !answer.body().getJsonArray("replies").isEmpty());
  }

  private List<Future<Integer>> ask(String body) {
    return IntStream.range(0, ASKS)
        .mapToObj(number -> remote.ask(0, body, Buffer.class).map(Buffer::length))
        .toList();
  }

  private static List<MeshException> failures(List<Future<Integer>> asks) {
    await(Future.join(asks).otherwiseEmpty());
    return asks.stream().filter(Future::failed).map(OverloadTest::failureOf).toList();
  }

  /** Blocks the event loop on which the node reads from the others. Its verticles have others. */
  private void freeze(Vertx node) throws InterruptedException {
    CountDownLatch frozen = new CountDownLatch(1);
    Semaphore until = thaw;
    Contexts.eventBus(node)
        .runOnContext(
            turn -> {
              frozen.countDown();
              until.acquireUninterruptibly();
            });
    frozen.await();
  }
}
