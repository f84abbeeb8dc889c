package dev.vertxmesh.application.client.messaging;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Answer;
import dev.vertxmesh.CastResult.Missed;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.KeyMapping;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Casts and asks through the public API. */
@Tag("slow")
class MessagingTest extends MessagingFixture {

  /** Sends a text, and delivers its length. */
  private record LengthCodec(String name) implements MessageCodec<String, Integer> {
    @Override
    public void encodeToWire(Buffer buffer, String text) {
      buffer.appendInt(text.length());
    }

    @Override
    public Integer decodeFromWire(int position, Buffer buffer) {
      return buffer.getInt(position);
    }

    @Override
    public Integer transform(String text) {
      return text.length();
    }

    @Override
    public byte systemCodecID() {
      return -1;
    }
  }

  @Test
  void messageToThousandsOfRanksTravelsInParts() {
    int ranks = 5_001;
    ActorMesh actors = spawn(ranks);
    Queue<Integer> sizes = new ConcurrentLinkedQueue<>();
    dropBatches(
        batch -> {
          batch.requests().forEach(request -> sizes.add(request.ranks().size()));
          return false;
        });

    Future<ValueMesh<Answer>> all = actors.ask("all");
    await(actors.ask(Ranks.range(0, 2), "later"));

    assertThat(await(all).values()).hasSize(ranks).allMatch(Answer::succeeded);
    assertThat(sizes).containsExactly(ranks - 1, 1, 2);
  }

  @Test
  @DisplayName("every built-in type keeps its type and value, a small Long too")
  void types() {
    ActorMesh actors = spawn(1);
    for (Object body :
        Arrays.asList(
            null,
            "Zürich",
            7,
            7L,
            (short) 7,
            (byte) 7,
            0.1f,
            0.1,
            'c',
            true,
            new byte[] {1},
            new BigDecimal("1.10"),
            Buffer.buffer(),
            Buffer.buffer("x".repeat(5_000_000)),
            JsonObject.of("a", 1),
            JsonArray.of(1, "b"))) {
      assertThat(await(actors.ask(0, body))).isEqualTo(body);
    }
    assertThat(await(actors.ask(0, 7L, Long.class))).isEqualTo(7L);
    assertThat(await(actors.ask(0, 7, Long.class))).isEqualTo(7L);
    assertThat(await(actors.ask(0, 7L, Integer.class))).isEqualTo(7);
    assertThat(await(actors.ask(0, 0.1f, Double.class))).isEqualTo(0.1);
    assertThatThrownBy(() -> await(actors.ask(0, 1L << 40, Integer.class)))
        .hasMessageContaining("is a Long");
  }

  @Test
  @DisplayName("requests and replies use registered codecs; a missing one fails only its message")
  void codecs() {
    ActorMesh actors = spawn(1);
    sender.eventBus().registerCodec(new LengthCodec("both")).registerCodec(new LengthCodec("here"));
    receiver
        .eventBus()
        .registerCodec(new LengthCodec("both"))
        .registerCodec(new LengthCodec("there"));
    Function<DeliveryOptions, Object> ask =
        options -> await(actors.ask(0, "four", Object.class, options));
    for (String codec : List.of("here", "there")) {
      assertThatThrownBy(() -> ask.apply(new DeliveryOptions().setCodecName(codec)))
          .hasMessageContaining("no codec '" + codec + "'");
    }
    assertThatThrownBy(() -> ask.apply(new DeliveryOptions().addHeader("codec", "there")))
        .hasMessageContaining("its reply cannot be read: no codec 'there'");
    assertThat(ask.apply(new DeliveryOptions().setCodecName("both"))).isEqualTo(4);
    assertThat(ask.apply(new DeliveryOptions().addHeader("codec", "both"))).isEqualTo(4);
  }

  @Test
  @DisplayName("headers, timeouts and failure codes work as on the event bus")
  void options() {
    ActorMesh actors = spawn(2);
    DeliveryOptions headers = doing("headers").addHeader("action", "a").addHeader("action", "b");
    assertThat(await(actors.askAll("", headers)))
        .extracting(Answer::body)
        .containsExactly("[a, b]", "[a, b]");
    assertThat(await(actors.askAll("", doing("fail"))))
        .extracting(Answer::code)
        .containsExactly(42, 42);
    assertThatThrownBy(
            () -> await(actors.ask(0, "", Object.class, doing("nothing").setSendTimeout(20))))
        .hasMessageContaining("did not");
  }

  @Test
  @DisplayName("a body may be changed as soon as the call returns")
  void snapshot() {
    ActorMesh actors = spawn(1);
    JsonObject json = new JsonObject();
    Buffer bytes = Buffer.buffer();
    Future.all(
            sendEach(
                0,
                100,
                n ->
                    Future.all(
                        actors
                            .ask(0, json.put("n", n), JsonObject.class)
                            .expecting(reply -> reply.getInteger("n") == n),
                        actors
                            .ask(0, bytes.setInt(0, n), Buffer.class)
                            .expecting(reply -> reply.getInt(0) == n))))
        .await();
  }

  @Test
  @DisplayName("more unanswered asks than the window holds do not delay another actor's reply")
  void slowActor() {
    ActorMesh actors = spawn(2);
    List<Future<Object>> slow =
        sendEach(0, 3000, n -> actors.ask(0, "", Object.class, doing("nothing")));
    assertThat(await(actors.ask(1, "quick"))).isEqualTo("quick");
    assertThat(slow).noneMatch(Future::isComplete);
    await(actors.kill(Ranks.of(0), "too slow", Duration.ofSeconds(30)));
    await(Future.join(slow).otherwiseEmpty());
    assertThat(slow).allMatch(ask -> ask.cause().getMessage().contains("too slow"));
  }

  @Test
  @DisplayName("casts and asks wait during planned restarts, and arrive once and in order")
  void plannedRestarts() {
    ActorMesh actors = spawn(1);
    List<Future<?>> sent = new ArrayList<>();
    for (int round = 0; round < 10; round++) {
      Future<?> restarted = actors.restart("planned");
      while (!restarted.isComplete()) {
        int n = sent.size();
        sent.add(n % 3 == 0 ? actors.ask(0, n) : actors.cast(0, n));
        LockSupport.parkNanos(100_000);
      }
      await(restarted);
    }
    await(Future.all(sent));
    assertReceivedOnceInOrder(sent.size());
  }

  @Test
  @DisplayName("batches that a connection loses are sent again, the last one too")
  void lostBatches() {
    ActorMesh actors = spawn(1);
    Set<Integer> toLose = new HashSet<>(Set.of(100, 999));
    dropBatches(
        batch ->
            batch.requests().stream().anyMatch(one -> toLose.remove(one.body().bytes().getInt(0))));
    await(Future.all(sendEach(0, 1000, n -> actors.ask(0, n))));
    assertThat(toLose).isEmpty();
    assertReceivedOnceInOrder(1000);
  }

  @Test
  @DisplayName("a handle that only casts reaches the ranks that another node has added")
  void scaledElsewhere() {
    ActorMesh actors = spawn(2);
    ActorMesh elsewhere = await(Mesh.create(receiver).findActors(actors.name()));
    await(elsewhere.resize(3, "before the first cast"));
    assertThat(await(actors.cast("")).accepted()).isEqualTo(Ranks.range(0, 3));
    for (int size : List.of(5, 2, 4)) {
      await(elsewhere.resize(size, "between casts"));
      Awaitility.await().until(() -> actors.ranks() == size);
      assertThat(await(actors.cast("")).accepted()).isEqualTo(Ranks.range(0, size));
    }
  }

  @Test
  @DisplayName("every node uses the key mapping that the mesh was spawned with")
  void keys() {
    ActorMesh actors = spawn(8, spec -> spec.keyMapping(KeyMapping.CONSISTENT));
    ActorMesh elsewhere = await(Mesh.create(receiver).findActors(actors.name()));
    for (String key : List.of("a", "b", "c", "d", "e")) {
      assertThat(await(elsewhere.askKey(key, "", Integer.class, doing("rank"))))
          .isEqualTo(KeyMapping.CONSISTENT.rankOf(key, 8))
          .isEqualTo(actors.rankOf(key));
    }
    await(actors.castKey("a", 0));
    assertReceivedOnceInOrder(1);
  }

  @Test
  @DisplayName("a stop does not overtake the first ask")
  void askThenStop() {
    ActorMesh actors = spawn(1);
    Future<Object> asked = actors.ask(0, "last");
    await(actors.stop("done"));
    assertThat(await(asked)).isEqualTo("last");
  }

  @Test
  @DisplayName("a poll and a failure report overtake the casts that saturate their proc")
  void saturation() {
    String proc = newName();
    deployProc(proc);
    ProcMesh procs = await(mesh.procs(newName(), proc));
    ActorMesh flooded = await(procs.spawn(ActorSpec.of(newName(), Echo.class)));
    ActorMesh failing = await(procs.spawn(ActorSpec.of(newName(), Echo.class)));
    await(Future.all(flooded.cast(""), failing.cast("")));
    Context loop = Contexts.eventBus(sender);
    Promise<MeshEvent> failure = Promise.promise();
    Handler<MeshEvent> onEvent =
        event -> {
          if (event.isFailure()) {
            failure.tryComplete(event);
          }
        };
    await(Contexts.on(loop, () -> failing.subscribe(onEvent)));
    DeliveryOptions patient = new DeliveryOptions().setSendTimeout(60_000);
    GetStates poll = new GetStates(flooded.name(), Optional.empty());

    Future<Boolean> overtook =
        Contexts.on(
            loop,
            () -> {
              Future<?> flood = Future.all(sendEach(0, 100_000, n -> flooded.cast(0, "", patient)));
              failing.castAll("", doing("throw"));
              Future<?> polled =
                  new EventBusClient(sender)
                      .tell(Addresses.proc(proc), Action.GET_STATES, poll, Duration.ofMinutes(1));
              return Future.all(polled, failure.future())
                  .map(both -> !flood.isComplete())
                  .compose(flood::map);
            });

    assertThat(await(overtook)).isTrue();
    assertThat(failure.future().result().cause().message()).contains("told to");
  }

  @Test
  @DisplayName("a paused consumer keeps every cast that its inbox has accepted")
  void pausedConsumer() {
    ActorMesh actors = spawn(1, spec -> spec.inbox(5000));
    await(actors.askAll("", doing("pause")));
    await(Future.all(sendEach(0, 3000, n -> actors.cast(0, n))));
    assertThat(RECEIVED).isEmpty();
    receiver.eventBus().publish("resume", null);
    assertReceivedOnceInOrder(3000);
  }

  private static void assertFails(
      Future<?> call, FailureKind kind, int code, boolean mayHaveBeenProcessed) {
    await(call.otherwiseEmpty());
    assertThat(call.cause())
        .asInstanceOf(InstanceOfAssertFactories.throwable(MeshException.class))
        .returns(kind, MeshException::kind)
        .returns(code, MeshException::code)
        .returns(mayHaveBeenProcessed, MeshException::mayHaveBeenProcessed)
        .message()
        .isNotEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "fail, FAIL, REFUSED, 42",
    "fail-empty, FAIL, REFUSED, 404",
    "fail-null, FAIL, REFUSED, 503",
    "forward, FAIL, REFUSED, -1",
    "throw, FAIL, THREW, -1",
    "throw, REPORT, THREW, -1",
    "rank, FAIL, CODEC, -1"
  })
  @DisplayName("an ask that fails after an actor has received it is marked as possibly processed")
  void processed(String what, EscapeAction onEscape, FailureKind kind, int code) {
    ActorMesh actors = spawn(2, spec -> spec.onEscape(onEscape));
    assertFails(actors.ask(0, "", String.class, doing(what)), kind, code, true);
  }

  @Test
  @DisplayName("a message to a rank that is busy, has no consumer or is down was not processed")
  void notProcessed() {
    ActorMesh actors = spawn(3, spec -> spec.inbox(1));
    Future<Object> open = actors.ask(0, 0, Object.class, doing("nothing"));
    assertReceivedOnceInOrder(1);
    assertFails(actors.ask(0, 1), FailureKind.BUSY, 503, false);
    await(actors.ask(1, "", Object.class, doing("unregister")));
    assertFails(actors.ask(1, 2), FailureKind.NO_CONSUMER, -1, false);
    assertFails(actors.ask(2, "", Object.class, doing("throw")), FailureKind.THREW, -1, true);
    assertFails(actors.ask(2, 3), FailureKind.RANK_DOWN, -1, false);
    assertThat(await(actors.cast(4)).missed())
        .noneMatch(Missed::mayHaveBeenProcessed)
        .extracting(Missed::kind)
        .containsExactlyInAnyOrder(
            FailureKind.BUSY, FailureKind.NO_CONSUMER, FailureKind.RANK_DOWN);

    await(actors.kill(Ranks.of(0), "too slow", Duration.ofSeconds(30)));
    assertFails(open, FailureKind.RANK_DOWN, -1, true);
    assertReceivedOnceInOrder(1);
  }

  @Test
  @DisplayName("a rejected command has its error code")
  void rejectedCommand() {
    String proc = newName();
    deployProc(proc);
    assertFails(mesh.procs(spawn(1).name(), proc), FailureKind.REFUSED, 409, true);
  }
}
