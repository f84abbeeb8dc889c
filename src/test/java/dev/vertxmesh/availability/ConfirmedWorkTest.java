package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.model.KeyMapping;
import dev.vertxmesh.model.Ranks;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Casts that move, keys whose count of ranks changes, and stops, in a cluster of two nodes. */
@Tag("slow")
@Timeout(120)
class ConfirmedWorkTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private static List<Vertx> nodes;
  private static Mesh first;
  private static Mesh second;

  private final String name = "confirmed-" + UUID.randomUUID();
  private final Queue<Message<Object>> received = new ConcurrentLinkedQueue<>();

  @BeforeAll
  static void startCluster() {
    nodes = OwnVertx.cluster(2);
    nodes.forEach(node -> node.eventBus().registerCodec(new Spelling()));
    MeshOptions options = new MeshOptions().stopTimeout(Duration.ofSeconds(2));
    first = Mesh.create(nodes.get(0), options);
    second = Mesh.create(nodes.get(1), options);
  }

  @AfterAll
  static void stopCluster() {
    nodes.forEach(node -> node.close().await());
  }

  @Test
  void castsOfAnyTypeMoveWithTheirHeaders() {
    ActorMesh sender = pausedOnFirstNode();
    List<Object> bodies =
        new ArrayList<>(
            Arrays.asList(
                null,
                3L,
                "",
                JsonObject.of("cents", 1200),
                JsonArray.of(1),
                Buffer.buffer(new byte[600_000])));
    IntStream.range(0, 5_000).forEach(bodies::add);
    Future.all(bodies.stream().map(body -> sender.cast(0, body)).toList()).await();
    sender.cast(0, 7, spelled().addHeader("tag", "one").addHeader("tag", "two")).await();
    bodies.add("number 7");

    first.withdraw(name).await();

    await().atMost(PATIENCE).until(() -> received.size() >= bodies.size());
    assertThat(received).map(Message::body).isEqualTo(bodies);
    assertThat(received)
        .last()
        .extracting(last -> last.headers().getAll("tag"))
        .isEqualTo(List.of("one", "two"));
  }

  @Test
  void pausedConsumerOfAnInjectedVertxKeepsMoreCastsThanItsBuffer() {
    Vertx injected = nodes.get(0);
    CompletableFuture<MessageConsumer<Object>> inbox = new CompletableFuture<>();
    CompletableFuture<Context> own = new CompletableFuture<>();
    Supplier<Deployable> paused =
        () ->
            context -> {
              own.complete(context);
              inbox.complete(
                  injected
                      .eventBus()
                      .localConsumer(MeshContext.of(context).inbox(), received::add)
                      .pause());
              return inbox.join().completion();
            };
    ActorMesh sender = first.singleton(name, paused).await();
    List<Integer> numbers = IntStream.range(0, 2_000).boxed().toList();
    Future.all(numbers.stream().map(number -> sender.cast(0, number)).toList()).await();

    own.join().runOnContext(afterTheCasts -> inbox.join().resume());

    await().atMost(PATIENCE).until(() -> received.size() >= numbers.size());
    assertThat(received).map(Message::body).isEqualTo(numbers);
  }

  @Test
  void askIsSentAgainUnlessACastOfItsSenderHasPassedIt() {
    ActorMesh remote = pausedOnFirstNode();
    ActorMesh local = first.findActors(name).await();
    Future<String> ofAnotherSender = local.ask(0, "other", String.class);
    Future<String> passed = remote.ask(0, "passed", String.class);
    Future<?> cast = remote.cast(0, "cast");
    Future<String> last = remote.ask(0, "last", String.class);
    cast.await();

    first.withdraw(name).await();

    assertThat(Future.all(ofAnotherSender, last).await().list()).containsOnly("done");
    assertThatThrownBy(passed::await)
        .isInstanceOfSatisfying(
            MeshException.class, failure -> assertThat(failure.mayHaveBeenProcessed()).isFalse());
    assertThat(received).map(Message::body).startsWith("cast").hasSize(3);
  }

  @Test
  void castThatCannotLeaveItsJvmIsCountedAndTheOthersMove() {
    ActorMesh remote = pausedOnFirstNode();
    AtomicInteger dropped = new AtomicInteger();
    remote.subscribe(event -> event.cause().dropped().ifPresent(dropped::addAndGet)).await();
    ActorMesh local = first.findActors(name).await();
    List.of(1, Spelling.LOCAL, 2).forEach(number -> local.cast(0, number, spelled()).await());

    first.withdraw(name).await();

    await().atMost(PATIENCE).until(() -> dropped.get() == 1 && received.size() == 2);
    assertThat(received).map(Message::body).containsExactly("number 1", "number 2");
  }

  /** Starts a singleton that takes nothing from its inbox. Returns the second node's handle. */
  private ActorMesh pausedOnFirstNode() {
    Supplier<Deployable> paused =
        () ->
            context ->
                context
                    .owner()
                    .eventBus()
                    .localConsumer(MeshContext.of(context).inbox())
                    .pause()
                    .handler(received::add)
                    .completion();
    first.singleton(name, paused).compose(ActorMesh::running).await();
    Supplier<Deployable> working =
        () ->
            context ->
                context
                    .owner()
                    .eventBus()
                    .localConsumer(
                        MeshContext.of(context).inbox(),
                        message -> {
                          received.add(message);
                          message.reply("done");
                        })
                    .completion();
    ActorMesh standby = second.singleton(name, working).await();
    // A JVM that has only just joined the vote cannot be the successor yet.
    await()
        .atMost(PATIENCE)
        .until(() -> Future.future(second.localReadiness()).map(true).otherwise(false).await());
    return standby;
  }

  @ParameterizedTest
  @EnumSource
  void noKeyMeetsALowerTokenAndNoAskFailsWhileTheCountChanges(KeyMapping mapping) {
    Map<String, Long> rows = new ConcurrentHashMap<>();
    Queue<String> refused = new ConcurrentLinkedQueue<>();
    Supplier<Deployable> fenced =
        () ->
            context -> {
              MeshContext mesh = MeshContext.of(context);
              long token = mesh.fencingToken();
              return context
                  .owner()
                  .eventBus()
                  .<String>localConsumer(
                      mesh.inbox(),
                      write -> {
                        if (rows.merge(write.body(), token, Math::max) > token) {
                          refused.add(write.body());
                        }
                        write.reply(mesh.rank());
                      })
                  .completion();
            };
    ActorSpec spec = ActorSpec.of(name, fenced).keyMapping(mapping);
    first.spread(48, spec).compose(ActorMesh::running).await();
    ActorMesh sender = second.findActors(name).await();
    AtomicInteger sent = new AtomicInteger();
    Queue<Future<Integer>> asks = new ConcurrentLinkedQueue<>();
    long load =
        nodes.get(1).setPeriodic(2, due -> asks.add(write(sender, sent.incrementAndGet() % 200)));

    for (int count : List.of(64, 48)) {
      sender.restart(Ranks.range(10, 30), "the tokens differ", PATIENCE).await();
      writeAll(sender);
      Map<String, Long> before = Map.copyOf(rows);
      first.spread(count, spec).await();
      await().atMost(PATIENCE).until(() -> sender.ranks() == count);
      writeAll(sender);
      assertThat(rows).allSatisfy((key, token) -> assertThat(token).isGreaterThan(before.get(key)));
    }

    nodes.get(1).cancelTimer(load);
    Future.all(List.copyOf(asks)).await();
    assertThat(refused).isEmpty();
  }

  private static void writeAll(ActorMesh sender) {
    Future.all(IntStream.range(0, 200).mapToObj(key -> write(sender, key)).toList()).await();
  }

  private static Future<Integer> write(ActorMesh sender, int key) {
    return sender.askKey("key-" + key, "key-" + key, Integer.class);
  }

  @Test
  void stopFailsInJavaAndJsonUntilABusyVerticleHasFinished() {
    CompletableFuture<Void> begun = new CompletableFuture<>();
    CompletableFuture<Void> mayFinish = new CompletableFuture<>();
    Supplier<Deployable> busy =
        () ->
            context -> {
              context.executeBlocking(
                  () -> begun.complete(null) && mayFinish.join() == null, false);
              return Future.succeededFuture();
            };
    ActorMesh singleton = first.singleton(name, busy).await();
    begun.join();
    singleton.running().await();
    DeliveryOptions stop = new DeliveryOptions().addHeader("action", "stop");
    JsonObject request = JsonObject.of("mesh", name, "deadline-ms", 200);

    try {
      assertThatThrownBy(() -> singleton.stop("migration", Duration.ofSeconds(1)).await())
          .isInstanceOf(MeshException.class)
          .hasMessageContaining("has not completed: rank 0 had not stopped on ");
      assertThatThrownBy(
              () ->
                  nodes.get(1).eventBus().request("mesh.controller." + name, request, stop).await())
          .isInstanceOf(ReplyException.class)
          .hasMessageContaining("rank 0 had not stopped");
    } finally {
      mayFinish.complete(null);
    }

    assertThat(singleton.stop("migration", PATIENCE).await().left()).isEqualTo(Ranks.none());
  }

  private static DeliveryOptions spelled() {
    return new DeliveryOptions().setCodecName(Spelling.NAME);
  }

  /** Decodes to another type than it encodes. */
  private static final class Spelling implements MessageCodec<Integer, String> {

    static final String NAME = "spelling";
    static final int LOCAL = -1;

    @Override
    public void encodeToWire(Buffer buffer, Integer number) {
      if (number == LOCAL) {
        throw new UnsupportedOperationException("for this JVM only");
      }
      buffer.appendInt(number);
    }

    @Override
    public String decodeFromWire(int position, Buffer buffer) {
      return transform(buffer.getInt(position));
    }

    @Override
    public String transform(Integer number) {
      return "number " + number;
    }

    @Override
    public String name() {
      return NAME;
    }

    @Override
    public byte systemCodecID() {
      return -1;
    }
  }
}
