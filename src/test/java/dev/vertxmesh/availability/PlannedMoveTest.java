package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What becomes of plain messages while a singleton moves from one node to another. */
@Tag("slow")
@Timeout(120)
class PlannedMoveTest {

  /** Shorter than the longest wait for a successor, so that no test passes by that limit. */
  private static final Duration PROMPTLY = Duration.ofSeconds(20);

  private static final String MARKER = "all is sent";

  private static Vertx first;
  private static Vertx second;
  private static Vertx client;

  private final String name = "moving-" + UUID.randomUUID();
  private final Queue<String> handled = new ConcurrentLinkedQueue<>();
  private final Promise<Void> stopped = Promise.promise();
  private final Promise<Void> mayStart = Promise.promise();
  private Future<Void> handedOver;

  @BeforeAll
  static void startCluster() {
    List<Vertx> nodes = OwnVertx.cluster(3);
    first = nodes.get(0);
    second = nodes.get(1);
    client = nodes.get(2);
    client.eventBus().registerCodec(new Reversing());
  }

  @AfterAll
  static void stopCluster() {
    List.of(client, second, first).forEach(node -> node.close().await());
  }

  @ParameterizedTest(name = "on an injected Vertx: {0}")
  @ValueSource(booleans = {false, true})
  void callersOnAnyNodeLoseNothingThereAndBack(boolean injected) throws IOException {
    Echo echo = new Echo();
    echo.injected = injected;
    echo.start = number -> client.timer(300);
    Queue<String> sent = new ConcurrentLinkedQueue<>();
    AtomicInteger numbers = new AtomicInteger();
    offer(first, echo.name, echo::create);
    offer(second, echo.name, echo::create);

    try (Bystanders callers = new Bystanders()) {
      for (Vertx node : List.of(client, first, second)) {
        for (int parallel = 0; parallel < 2; parallel++) {
          callers.add(
              "event bus",
              () -> {
                String body = "sent " + numbers.incrementAndGet();
                sent.add(body);
                node.eventBus().send(echo.name, body);
                return node.eventBus().<String>request(echo.name, "slow").await().body();
              });
        }
      }
      callers.awaitAnswersFrom(1);
      Mesh.create(first).withdraw(echo.name).await();
      // The successor moves again while its predecessor still has the address.
      offer(first, echo.name, echo::create);
      Mesh.create(second).withdraw(echo.name).await();
      callers.awaitAnswersFrom(3);
    }

    await()
        .untilAsserted(
            () ->
                assertThat(echo.received.stream().filter(body -> !body.equals("slow")).sorted())
                    .isEqualTo(sent.stream().sorted().toList()));
    assertThat(echo.violations).hasValue(0);
  }

  @Test
  void heldMessagesArriveAsTheyWereSentAndInOrder() {
    beginMove(this::consume, own -> mayStart.future().compose(open -> consume(own)));
    DeliveryOptions options =
        new DeliveryOptions()
            .setCodecName(Reversing.NAME)
            .addHeader("tag", "one")
            .addHeader("tag", "two");
    JsonObject order = JsonObject.of("amount", 1200);

    List<String> numbers = IntStream.range(0, 2_000).mapToObj(String::valueOf).toList();
    numbers.forEach(number -> client.eventBus().send(name, number));
    client.eventBus().publish(name, "published");
    Future<Message<Object>> coded = client.eventBus().request(name, "coded", options);
    Future<Message<Object>> refused = client.eventBus().request(name, "refuse");
    Future<Message<Object>> asked = client.eventBus().request(name, "ask back");
    Future<Message<Object>> local = first.eventBus().request(name, order);
    awaitSent(client);
    awaitSent(first);
    mayStart.complete();

    assertThat(coded.await().body()).isEqualTo("coded");
    assertThat(coded.await().headers().getAll("tag")).containsExactly("one", "two");
    assertThat(failureOf(refused).failureCode()).isEqualTo(409);
    assertThat(failureOf(refused)).hasMessage("refused");
    assertThat(asked.await().replyAndRequest("thanks").await().body()).isEqualTo("thanks");
    assertThat(local.await().body()).isEqualTo(order);
    assertThat(handled).filteredOn(body -> body.matches("\\d+")).isEqualTo(numbers);
    await().until(() -> handled.contains("published"));
    assertThat(handled).hasSize(numbers.size() + 5);
  }

  @ParameterizedTest(name = "with other subscribers in both JVMs: {0}")
  @ValueSource(booleans = {false, true})
  void eachSubscriberGetsEachPublishedMessageOnce(boolean shared) throws IOException {
    Queue<String> published = new ConcurrentLinkedQueue<>();
    Queue<String> ofOthers = new ConcurrentLinkedQueue<>();
    for (Vertx node : shared ? List.of(first, second) : List.<Vertx>of()) {
      node.eventBus().<String>consumer(name, one -> ofOthers.add(one.body())).completion().await();
    }
    offer(first, name, () -> new Moving(this::consume));
    offer(second, name, () -> new Moving(own -> own.timer(300).compose(loaded -> consume(own))));
    AtomicInteger numbers = new AtomicInteger();

    try (Bystanders publishers = new Bystanders()) {
      for (Vertx node : List.of(client, first, second)) {
        publishers.add(
            "event bus",
            () -> {
              String body = "event " + numbers.incrementAndGet();
              published.add(body);
              node.eventBus().publisher(name).write(body).await();
              node.timer(2).await();
              return "1";
            });
      }
      await().until(() -> handled.size() > 10);
      Mesh.create(first).withdraw(name).await();
    }

    List<String> all = published.stream().sorted().toList();
    await()
        .until(() -> handled.containsAll(all) && ofOthers.size() >= (shared ? 2 * all.size() : 0));
    assertThat(handled.stream().sorted()).containsExactlyElementsOf(all);
    assertThat(ofOthers).hasSize(shared ? 2 * all.size() : 0);
  }

  @Test
  void successorWithTwoConsumersGetsAPublishedMessageOnceInEach() {
    Function<Vertx, Future<?>> twice = own -> Future.all(consume(own), consume(own));
    beginMove(twice, own -> mayStartOn(own).compose(open -> twice.apply(own)));

    client.eventBus().publish(name, "published");
    awaitSent(client);
    mayStart.complete();

    handedOver.await();
    request(client, "behind it").await();
    await().untilAsserted(() -> assertThat(handled).hasSizeGreaterThan(2));
    assertThat(handled).containsExactlyInAnyOrder("published", "published", "behind it");
  }

  @Test
  @Tag("full")
  void consumerThatIsPausedForLongGetsEachPublishedMessageOnce() {
    Promise<MessageConsumer<?>> paused = Promise.promise();
    beginMove(
        this::consume,
        own ->
            mayStartOn(own)
                .map(open -> own.eventBus().consumer(name).pause().handler(this::handle))
                .onSuccess(paused::complete));
    client.eventBus().publish(name, "before its start");
    awaitSent(client);
    mayStart.complete();
    paused.future().await().completion().await();
    client.eventBus().publish(name, "after its start");
    handedOver.await();

    // This is longer than any message waits for a successor.
    client.timer(Duration.ofSeconds(27).toMillis()).await();
    paused.future().result().resume();

    request(client, "behind them").await();
    assertThat(handled)
        .containsExactlyInAnyOrder("before its start", "after its start", "behind them");
  }

  @Test
  void requestThatCannotLeaveItsJvmFails() {
    beginMove(this::consume, own -> mayStart.future().compose(open -> consume(own)));
    DeliveryOptions options = new DeliveryOptions().setCodecName(Reversing.NAME);

    Future<Message<Object>> local = first.eventBus().request(name, Reversing.LOCAL, options);
    awaitSent(first);
    mayStart.complete();

    assertNotDelivered(local, "it cannot follow its verticle to another JVM: for this JVM only");
  }

  @Test
  void localOnlyRequestStaysInItsJvm() {
    beginMove(this::consume, own -> mayStart.future().compose(open -> consume(own)));
    DeliveryOptions options = new DeliveryOptions().setLocalOnly(true);

    Future<Message<Object>> local = first.eventBus().request(name, "could be encoded", options);
    mayStart.complete();

    assertNotDelivered(local, "its sender has set localOnly");
  }

  @Test
  void requestWhoseCodecWritesNothingFails() {
    beginMove(this::consume, own -> mayStart.future().compose(open -> consume(own)));
    DeliveryOptions options = new DeliveryOptions().setCodecName(Reversing.NAME);

    Future<Message<Object>> local = first.eventBus().request(name, Reversing.UNWRITTEN, options);
    awaitSent(first);
    mayStart.complete();

    assertNotDelivered(local, "the codec reversing does not encode its body");
  }

  @ParameterizedTest(name = "on an injected Vertx: {0}")
  @ValueSource(booleans = {false, true})
  void heldMessagesGoOnAtThePaceOfAPausedConsumer(boolean injected) {
    beginMove(
        this::consume,
        own -> mayStartOn(own).compose(open -> consumeSlowly(injected ? second : own, 1)));

    assertAllHandledInOrderAfterTheStart();
  }

  @Test
  void pausedConsumerGetsAllThatHasWaitedForARestart() {
    Function<Vertx, Future<?>> slowly =
        own -> mayStartOn(own).compose(open -> consumeSlowly(own, 1));
    offer(first, name, () -> new Moving(stopped.future().isComplete() ? slowly : this::consume))
        .restart();
    stopped.future().await();

    assertAllHandledInOrderAfterTheStart();
  }

  /** Vert.x buffers 1,000 messages for a paused consumer. */
  private void assertAllHandledInOrderAfterTheStart() {
    List<String> numbers = IntStream.range(0, 1_500).mapToObj(String::valueOf).toList();
    numbers.subList(0, 1_400).forEach(number -> client.eventBus().send(name, number));
    List<Future<Message<Object>>> requests =
        numbers.stream().skip(1_400).map(number -> request(client, number)).toList();
    awaitSent(client);
    mayStart.complete();

    Future.all(requests).await();
    assertThat(handled).filteredOn(body -> body.matches("\\d+")).isEqualTo(numbers);
  }

  @ParameterizedTest(name = "from its own JVM: {0}")
  @ValueSource(booleans = {false, true})
  void pausedConsumerLeavesItsBufferToTheSuccessor(boolean local) {
    offer(first, name, () -> new Moving(own -> consumeSlowly(own, 200)));
    offer(second, name, () -> new Moving(this::consume));
    List<String> numbers = IntStream.range(0, 400).mapToObj(String::valueOf).toList();
    List<Future<Message<Object>>> requests =
        numbers.stream().map(number -> request(local ? first : client, number)).toList();
    requests.get(0).await();

    Mesh.create(first).withdraw(name).await();

    assertThat(Future.all(requests).toCompletionStage()).succeedsWithin(PROMPTLY);
    assertThat(handled).containsExactlyElementsOf(numbers);
  }

  @Test
  void requestFailsIfTheSuccessorLacksTheAddress() {
    beginMove(this::consume, own -> mayStart.future());

    Future<Message<Object>> held = client.eventBus().request(name, "held");
    awaitSent(client);
    mayStart.complete();

    assertNotDelivered(held, "no successor of its verticle has registered it");
  }

  @Test
  void requestOutlastsASuccessorThatFailsToStart() {
    AtomicInteger attempts = new AtomicInteger();
    beginMove(
        this::consume,
        own ->
            attempts.incrementAndGet() == 1
                ? mayStart.future().compose(open -> Future.failedFuture("planted"))
                : consume(own));

    Future<Message<Object>> held = client.eventBus().request(name, "held");
    mayStart.complete();

    assertThat(held.await().body()).isEqualTo("held");
    assertThat(handled).containsExactly("held");
  }

  @Test
  void requestFailsOnceNoSuccessorIsExpected() {
    ActorMesh mesh = beginMove(this::consume, own -> mayStart.future());

    Future<Message<Object>> held = client.eventBus().request(name, "held");
    awaitSent(client);
    Future<?> killed = mesh.kill(Ranks.of(0), "a test", PROMPTLY);

    assertNotDelivered(held, "no successor of its verticle has registered it");
    mayStart.complete();
    killed.await();
  }

  @Test
  void consumersOfASharedAddressServeWhileTheSuccessorHangs() {
    client.eventBus().consumer(name, this::handle).completion().await();
    beginMove(this::consume, own -> mayStart.future());

    List<String> bodies = List.of("a", "b", "c", "d");
    Future<?> all = Future.all(bodies.stream().map(body -> request(second, body)).toList());

    assertThat(all.toCompletionStage()).succeedsWithin(PROMPTLY);
    assertThat(handled).containsExactlyInAnyOrderElementsOf(bodies);
    mayStart.complete();
  }

  @Test
  void startOfTheSuccessorMayDependOnItsOwnAddress() {
    Promise<Object> started = Promise.promise();
    beginMove(
        this::consume,
        own ->
            consume(own)
                .compose(registered -> Future.all(request(own, "a"), request(own, "b")))
                .onComplete(started::tryComplete, started::tryFail));

    assertThat(started.future().toCompletionStage()).succeedsWithin(PROMPTLY);
    assertThat(handled).containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void openRequestMayDependOnAMessageFromItsOwnJvm() {
    Promise<Message<Object>> open = Promise.promise();
    Handler<Message<Object>> answerAtCallback =
        message -> {
          if (!open.tryComplete(message)) {
            message.reply("");
            open.future().result().reply(message.body());
          }
        };
    offer(
        first,
        name,
        () -> new Moving(own -> own.eventBus().consumer(name, answerAtCallback).completion()));
    ActorMesh mesh = offer(second, name, () -> new Moving(this::consume));
    Future<Message<Object>> request = request(client, "open");
    open.future().await();

    Future<Void> withdrawn = Mesh.create(first).withdraw(name);
    await().until(() -> mesh.states().await().get(0) == Status.STOPPING);
    request(first, "callback");

    assertThat(request.map(Message::body).toCompletionStage())
        .succeedsWithin(PROMPTLY)
        .isEqualTo("callback");
    withdrawn.await();
  }

  @Test
  void nothingWaitsForALocalConsumer() {
    beginMove(
        own -> own.eventBus().localConsumer(name, this::handle).completion(),
        own -> mayStart.future());

    assertNotDelivered(request(first, "local"), name);
    mayStart.complete();
  }

  @Test
  void nothingWaitsAfterTheLastWithdrawal() {
    offer(first, name, () -> new Moving(this::consume));

    Mesh.create(first).withdraw(name).await();

    assertThat(failureOf(request(first, "late"))).hasMessage("No handlers for address " + name);
  }

  private static ActorMesh offer(Vertx node, String name, Supplier<Deployable> verticle) {
    ActorMesh mesh = Mesh.create(node).singleton(name, verticle).await();
    // The first call of a node completes before it votes, and until then nothing can move to it.
    await()
        .ignoreExceptions()
        .untilAsserted(() -> Future.future(Mesh.create(node).localReadiness()).await());
    mesh.running().await();
    return mesh;
  }

  /** Takes the two start() methods, and returns once the successor starts. */
  private ActorMesh beginMove(
      Function<Vertx, Future<?>> predecessor, Function<Vertx, Future<?>> successor) {
    Promise<Void> starting = Promise.promise();
    Function<Vertx, Future<?>> announced =
        own -> {
          starting.tryComplete();
          return successor.apply(own);
        };
    offer(first, name, () -> new Moving(predecessor));
    ActorMesh mesh = offer(second, name, () -> new Moving(announced));
    handedOver = Mesh.create(first).withdraw(name);
    Future.any(starting.future(), handedOver).await();
    return mesh;
  }

  /** A node looks an address up before it sends, and keeps the order of the messages for it. */
  private void awaitSent(Vertx node) {
    node.eventBus().publisher(name).write(MARKER).await();
  }

  private Future<?> consume(Vertx own) {
    return own.eventBus().consumer(name, this::handle).completion();
  }

  /** Continues on the context of the calling verticle, so that a consumer belongs to it. */
  private Future<Void> mayStartOn(Vertx own) {
    return Future.fromCompletionStage(
        mayStart.future().toCompletionStage(), own.getOrCreateContext());
  }

  /** Pauses for each message, and answers it after that many milliseconds. */
  private Future<?> consumeSlowly(Vertx own, long millis) {
    MessageConsumer<Object> consumer = own.eventBus().consumer(name);
    return consumer
        .handler(
            message -> {
              consumer.pause();
              own.setTimer(
                  millis,
                  due -> {
                    handle(message);
                    consumer.resume();
                  });
            })
        .completion();
  }

  private void handle(Message<Object> message) {
    if (!message.body().equals(MARKER)) {
      handled.add(message.body().toString());
    }
    switch (message.body().toString()) {
      case "refuse" -> message.fail(409, "refused");
      case "ask back" -> message.replyAndRequest("").onSuccess(next -> next.reply(next.body()));
      default -> message.reply(message.body(), new DeliveryOptions().setHeaders(message.headers()));
    }
  }

  private Future<Message<Object>> request(Vertx node, String body) {
    return node.eventBus().request(name, body);
  }

  private static ReplyException failureOf(Future<?> request) {
    Future<Throwable> failure = request.transform(done -> Future.succeededFuture(done.cause()));
    assertThat(failure.toCompletionStage())
        .succeedsWithin(PROMPTLY)
        .isInstanceOf(ReplyException.class);
    return (ReplyException) failure.result();
  }

  private void assertNotDelivered(Future<?> request, String reason) {
    assertThat(failureOf(request).failureType()).isEqualTo(ReplyFailure.NO_HANDLERS);
    assertThat(failureOf(request)).hasMessageEndingWith(reason);
    assertThat(handled).isEmpty();
  }

  /** Has its codec only while it is deployed. */
  private final class Moving extends VerticleBase {

    private final Function<Vertx, Future<?>> start;

    Moving(Function<Vertx, Future<?>> start) {
      this.start = start;
    }

    @Override
    public Future<?> start() {
      vertx.eventBus().registerCodec(new Reversing());
      return start.apply(vertx);
    }

    @Override
    public Future<?> stop() {
      vertx.eventBus().unregisterCodec(Reversing.NAME);
      stopped.tryComplete();
      return Future.succeededFuture();
    }
  }

  private static final class Reversing implements MessageCodec<String, String> {

    static final String NAME = "reversing";
    static final String LOCAL = "for this JVM only";
    static final String UNWRITTEN = "not written";

    @Override
    public void encodeToWire(Buffer buffer, String text) {
      if (text.equals(LOCAL)) {
        throw new UnsupportedOperationException(text);
      }
      if (!text.equals(UNWRITTEN)) {
        buffer.appendString(new StringBuilder(text).reverse().toString());
      }
    }

    @Override
    public String decodeFromWire(int position, Buffer buffer) {
      String text = buffer.getString(position, buffer.length());
      return text.isEmpty() ? null : new StringBuilder(text).reverse().toString();
    }

    @Override
    public String transform(String text) {
      return text;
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
