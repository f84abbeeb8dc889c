package dev.vertxmesh.availability;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.delivery.InboxBudget;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Casts and asks to a rank in the sender's JVM. The first two take a link, and the rest do not. */
@Tag("slow")
class LocalMessagingTest {

  private static final int BOTH_PATHS = 4;
  private static final int LARGE = 1_000_000;
  private static final AtomicInteger NAMES = new AtomicInteger();
  private static Vertx vertx;

  private final Queue<Integer> received = new ConcurrentLinkedQueue<>();
  private volatile MessageConsumer<Object> inbox;

  private record Order(int id) {}

  private record LocalCodec(String name) implements MessageCodec<Order, Order> {
    @Override
    public void encodeToWire(Buffer buffer, Order order) {
      throw new UnsupportedOperationException("local only");
    }

    @Override
    public Order decodeFromWire(int position, Buffer buffer) {
      throw new UnsupportedOperationException("local only");
    }

    @Override
    public Order transform(Order order) {
      return new Order(order.id());
    }

    @Override
    public byte systemCodecID() {
      return -1;
    }
  }

  private final class Echo extends VerticleBase {
    @Override
    public Future<?> start() {
      inbox = vertx.eventBus().localConsumer(MeshContext.of(context).inbox(), this::handle);
      return inbox.completion();
    }

    private void handle(Message<Object> message) {
      if (message.body() instanceof Integer number) {
        received.add(number);
      }
      switch (String.valueOf(message.body())) {
        case "throw" -> throw new IllegalStateException("told to");
        case "order" -> message.reply(new Order(1));
        case "serializable" -> message.reply(Instant.EPOCH);
        case "converse" -> message.replyAndRequest("and you?");
        case "address" ->
            vertx
                .eventBus()
                .send(message.replyAddress(), "sent", new DeliveryOptions().setLocalOnly(true));
        case "change" -> {
          JsonArray list = JsonArray.of(1);
          message.reply(JsonObject.of("list", list));
          message.reply("again");
          list.clear();
        }
        default -> message.reply(message.body());
      }
    }
  }

  @BeforeAll
  static void startVertx() {
    vertx = Vertx.vertx();
    vertx.eventBus().registerDefaultCodec(Order.class, new LocalCodec("order"));
  }

  @AfterAll
  static void closeVertx() {
    await(vertx.close());
  }

  private ActorMesh supervise(int capacity) {
    ActorSpec spec = ActorSpec.of("echo" + NAMES.incrementAndGet(), Echo::new).inbox(capacity);
    return await(Mesh.create(vertx).supervise(spec));
  }

  private static ActorMesh warm(ActorMesh actor) {
    assertAnswers(actor, "ping", "ping");
    return actor;
  }

  private static void assertAnswers(ActorMesh actor, Object body, Object expected) {
    for (int round = 0; round < BOTH_PATHS; round++) {
      assertThat(await(actor.ask(0, body))).isEqualTo(expected);
    }
  }

  private static FailureKind failureOf(Future<?> call) {
    await(call.otherwiseEmpty());
    assertThat(call.cause()).isInstanceOf(MeshException.class);
    return ((MeshException) call.cause()).kind();
  }

  private void assertReceivedInOrder(int count) {
    Awaitility.await().until(() -> received.size() >= count);
    assertThat(List.copyOf(received)).isEqualTo(IntStream.range(0, count).boxed().toList());
  }

  @Test
  void repliesAreThoseOfTheLocalBus() {
    DeliveryOptions local = new DeliveryOptions().setLocalOnly(true);
    for (Object body :
        List.of("order", new Order(7), "serializable", "converse", "address", "change")) {
      ActorMesh actor = supervise(LARGE);
      await(actor.running());
      Object onTheBus = await(vertx.eventBus().request(inbox.address(), body, local)).body();
      assertAnswers(actor, body, onTheBus);
    }
  }

  @Test
  void jsonIsCopiedToTheValuesThatARemoteRankGets() {
    for (Object value :
        List.of(7L, 1L << 40, 0.5f, Instant.EPOCH, JsonArray.of(JsonObject.of("a", 1L)))) {
      ActorMesh actor = supervise(LARGE);
      for (int round = 0; round < BOTH_PATHS; round++) {
        JsonObject nested = JsonObject.of("value", value);
        JsonObject body = JsonObject.of("nested", nested);
        JsonObject parsed = new JsonObject(body.encode());
        Future<JsonObject> reply = actor.ask(0, body, JsonObject.class);
        nested.clear();
        assertThat(await(reply).getMap()).isEqualTo(parsed.getMap());
      }
    }
  }

  @Test
  void askNeedsNoTurnOfTheAgent() {
    ActorMesh actor = warm(supervise(LARGE));
    Context sender = Contexts.avoidEventBus(Contexts.detached(vertx));
    Semaphore blocked = new Semaphore(0);
    Contexts.eventBus(vertx).runOnContext(turn -> blocked.acquireUninterruptibly());
    try {
      Context completedOn =
          await(Contexts.on(sender, () -> actor.ask(0, "").map(any -> Vertx.currentContext())));
      assertThat(completedOn).isSameAs(sender);
    } finally {
      blocked.release();
    }
  }

  @Test
  void orderHoldsThroughPlannedRestarts() {
    ActorMesh actor = supervise(LARGE);
    List<Future<?>> sent = new ArrayList<>();
    for (int round = 0; round < 20; round++) {
      Future<?> restarted = warm(actor).restart("planned");
      while (!restarted.isComplete()) {
        int number = sent.size();
        sent.add(number % 3 == 0 ? actor.ask(0, number) : actor.cast(0, number));
        LockSupport.parkNanos(50_000);
      }
      await(restarted);
    }
    await(Future.all(sent));
    assertReceivedInOrder(sent.size());
  }

  @Test
  void successorInheritsTheAsksBehindAFailure() {
    ActorMesh actor = supervise(LARGE);
    for (int first = 0; first < 600; first += 200) {
      warm(actor);
      Future<Object> bad = actor.ask(0, "throw");
      await(
          Future.all(IntStream.range(first, first + 200).mapToObj(n -> actor.ask(0, n)).toList()));
      assertThat(failureOf(bad)).isEqualTo(FailureKind.THREW);
    }
    assertReceivedInOrder(600);
    Awaitility.await().until(() -> InboxBudget.of(vertx).waiting() == 0);
  }

  @Test
  void asksThatTimedOutCountUntilTheActorTakesThem() {
    ActorMesh actor = warm(supervise(3));
    inbox.pause();
    for (int number = 0; number < 3; number++) {
      assertThat(failureOf(actor.ask(0, number, Object.class, Duration.ofMillis(5))))
          .isEqualTo(FailureKind.TIMEOUT);
    }
    assertThat(failureOf(actor.ask(0, 3))).isEqualTo(FailureKind.BUSY);
    inbox.resume();
    Awaitility.await().until(() -> InboxBudget.of(vertx).waiting() == 0);
    warm(actor);
    assertThat(received).isEmpty();
  }

  @Test
  void consumerOfAForeignContextIsLimitedToo() {
    ActorMesh actor = warm(supervise(3));
    await(inbox.unregister());
    inbox =
        vertx
            .eventBus()
            .localConsumer(inbox.address(), message -> received.add((Integer) message.body()));
    for (int first = 0; first < 9; first += 3) {
      inbox.pause();
      IntStream.range(first, first + 3).forEach(number -> await(actor.cast(0, number)));
      assertThat(failureOf(actor.cast(0, -1))).isEqualTo(FailureKind.BUSY);
      inbox.resume();
      assertReceivedInOrder(first + 3);
    }
  }

  @Test
  void castsWaitThroughARestartThatAMessageHasCaused() {
    ActorMesh actor = supervise(LARGE);
    for (int number = 0; number < 5; number++) {
      assertThat(failureOf(actor.ask(0, "throw"))).isEqualTo(FailureKind.THREW);
      await(actor.cast(0, number));
    }
    assertReceivedInOrder(5);
  }

  @Test
  void castsThatAnInterceptorDropsDoNotFillTheInbox() {
    ActorMesh actor = warm(supervise(3));
    Semaphore dropped = new Semaphore(0);
    Handler<DeliveryContext<Object>> filter =
        delivery -> {
          if ("spam".equals(delivery.body())) {
            dropped.release();
          } else {
            delivery.next();
          }
        };
    vertx.eventBus().addInboundInterceptor(filter);
    try {
      for (int round = 0; round < 10; round++) {
        await(actor.cast(0, "spam"));
        dropped.acquireUninterruptibly();
      }
      assertAnswers(actor, "order", new Order(1));
    } finally {
      vertx.eventBus().removeInboundInterceptor(filter);
    }
  }

  @Test
  void unprocessedAsksFollowASingletonInOrder() {
    List<Vertx> nodes = OwnVertx.cluster(2);
    try {
      Mesh first = Mesh.create(nodes.get(0));
      ActorMesh actor = warm(await(first.singleton("moving", Echo::new)));
      await(Mesh.create(nodes.get(1)).singleton("moving", Echo::new));
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> NodeQuorum.of(nodes.get(0)).voters().size() == 2);
      warm(actor);
      inbox.pause();
      List<Future<Object>> asks = new ArrayList<>();
      Runnable ask = () -> asks.add(actor.ask(0, asks.size(), Object.class, Duration.ofMinutes(1)));
      IntStream.range(0, 50).forEach(any -> ask.run());
      Future<?> left = first.leave();
      while (!left.isComplete()) {
        ask.run();
        LockSupport.parkNanos(10_000_000);
      }
      await(Future.all(asks));
      assertReceivedInOrder(asks.size());
    } finally {
      nodes.forEach(node -> await(node.close()));
    }
  }

  @Test
  void asksWhileVertxClosesFailWithMeshException() {
    Vertx closing = OwnVertx.clustered();
    Mesh mesh = Mesh.create(closing);
    List<ActorMesh> actors =
        List.of(
            warm(await(mesh.supervise("own", Echo::new))),
            warm(await(mesh.singleton("one", Echo::new))));
    ActorMesh unused = await(mesh.supervise("unused", Echo::new));
    List<Future<Object>> asks = new ArrayList<>();
    Future<Void> closed = closing.close();
    while (!closed.isComplete()) {
      actors.forEach(actor -> asks.add(actor.ask(0, "")));
      LockSupport.parkNanos(500_000);
    }
    assertThat(asks).allMatch(ask -> ask.succeeded() || ask.cause() instanceof MeshException);
    assertThat(failureOf(actors.get(0).ask(0, ""))).isEqualTo(FailureKind.UNREACHABLE);
    assertThat(failureOf(unused.cast(0, ""))).isEqualTo(FailureKind.UNREACHABLE);
  }
}
