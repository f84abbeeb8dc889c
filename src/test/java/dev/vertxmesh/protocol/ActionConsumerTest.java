package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ControllerMessages.SubscriberCount;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.junit5.VertxExtension;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@ExtendWith(VertxExtension.class)
class ActionConsumerTest {

  private static final String ADDRESS = "door";
  private static final MeshQuery QUERY = new MeshQuery("scores");
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final List<MeshQuery> taken = new CopyOnWriteArrayList<>();
  private Vertx vertx;
  private EventBusClient caller;

  @BeforeEach
  void listen(Vertx fresh) {
    vertx = fresh;
    caller = new EventBusClient(vertx);
  }

  private static <T> T await(Future<T> future) throws Exception {
    return future.toCompletionStage().toCompletableFuture().get(30, TimeUnit.SECONDS);
  }

  private static Throwable failureOf(Future<?> future) throws Exception {
    return await(future.<Throwable>map(done -> null).otherwise(failure -> failure));
  }

  private ActionConsumer open(Function<MeshQuery, Future<?>> handler) throws Exception {
    ActionConsumer door =
        ActionConsumer.at(vertx, ADDRESS)
            .on(
                Action.GET_STATE,
                MeshQuery.class,
                query -> {
                  taken.add(query);
                  return handler.apply(query);
                });
    await(door.open());
    return door;
  }

  @Test
  @DisplayName("a request that is queued when the address closes is refused at once")
  void closedWithAQueuedRequest() throws Exception {
    Context context = Contexts.eventBus(vertx);
    ActionConsumer door =
        ActionConsumer.at(vertx, ADDRESS)
            .on(Action.GET_STATE, MeshQuery.class, query -> Future.succeededFuture());
    await(Contexts.on(context, door::open));

    Future<Void> asked =
        Contexts.on(
            context,
            () -> {
              Future<Void> sent = caller.tell(ADDRESS, Action.GET_STATE, QUERY, TIMEOUT);
              door.close();
              return sent;
            });

    assertThat(failureOf(asked)).matches(ReplyFailures::hasNoConsumer);
  }

  private Future<Object> send(Object body, String action) {
    DeliveryOptions options = new DeliveryOptions().setSendTimeout(TIMEOUT.toMillis());
    if (action != null) {
      options.addHeader(Headers.ACTION, action);
    }
    return vertx.eventBus().request(ADDRESS, body, options).map(reply -> reply.body());
  }

  @Test
  @DisplayName("the reply uses the same encoding as the request")
  void replyForm() throws Exception {
    open(query -> Future.succeededFuture(new SubscriberCount(3)));
    JsonObject expected = new JsonObject().put("count", 3);
    assertThat(await(send(Json.toJson(QUERY), "get-state"))).isEqualTo(expected);
    assertThat(await(send("{\"mesh\": \"scores\"}", "get-state"))).isEqualTo(expected);
    Object bytes = await(send(Json.toBuffer(QUERY), "get-state"));
    assertThat(bytes).isInstanceOf(Buffer.class);
    assertThat(((Buffer) bytes).toJsonObject()).isEqualTo(expected);
    assertThat(taken).containsExactly(QUERY, QUERY, QUERY);
  }

  @Test
  @DisplayName("an empty result is sent as an acknowledgement, and a buffer is sent unchanged")
  void otherReplies() throws Exception {
    open(query -> Future.succeededFuture());
    assertThat(await(send(Json.toJson(QUERY), "get-state")))
        .isEqualTo(new JsonObject().put("accepted", true));
    ActionConsumer raw = ActionConsumer.at(vertx, "raw");
    raw.onMessage(Action.ASK, message -> Future.succeededFuture(Buffer.buffer("as it is")));
    await(raw.open());
    assertThat(await(caller.send("raw", Action.ASK, "{}", TIMEOUT)).body())
        .isEqualTo(Buffer.buffer("as it is"));
  }

  @Test
  @DisplayName("an unknown action, or none, is refused by name, and nothing happens")
  void unknownAction() throws Exception {
    open(query -> Future.succeededFuture());
    assertRefused(
        send(Json.toJson(QUERY), "explode"),
        ErrorCode.BAD_REQUEST,
        "the message asks for 'explode'; known here: get-state");
    assertRefused(
        send(Json.toJson(QUERY), "stop"),
        ErrorCode.BAD_REQUEST,
        "the message asks for 'stop'; known here: get-state");
    assertRefused(
        send(Json.toJson(QUERY), null),
        ErrorCode.BAD_REQUEST,
        "the message has no header 'action'; known here: get-state");
    assertThat(taken).isEmpty();
  }

  @Test
  @DisplayName(
      "a command writes one audit line with its action, sender and outcome, and no secrets")
  void audit() throws Exception {
    ActionConsumer orders =
        ActionConsumer.at(vertx, "orders")
            .on(Action.SPAWN_ACTORS, SpawnActors.class, spawn -> Future.succeededFuture())
            .on(
                Action.KILL_ACTORS,
                StopRanks.class,
                kill -> Future.failedFuture(ErrorCode.CONFLICT.because("too\nlate")))
            .on(Action.GET_STATE, MeshQuery.class, query -> Future.succeededFuture());
    await(orders.open());
    try (LogLines log = LogLines.ofLogger("dev.vertxmesh.audit")) {
      SpawnActors spawn =
          new SpawnActors(
              "scores",
              1,
              "home",
              Duration.ZERO,
              Extent.parse("a=4"),
              Ranks.parse("0-3"),
              1,
              "com.acme.Score",
              new JsonObject().put("password", "secret"),
              SpawnActors.Threading.EVENT_LOOP,
              Optional.empty(),
              Optional.empty(),
              Optional.empty(),
              Optional.empty(),
              Optional.empty(),
              Optional.empty(),
              Optional.empty(),
              Optional.empty());
      DeliveryOptions options =
          new DeliveryOptions()
              .addHeader(Headers.ACTION, "spawn-actors")
              .addHeader(Headers.FROM, "n1\u001b[2J");
      await(vertx.eventBus().request("orders", Json.toJson(spawn), options));
      StopRanks kill = new StopRanks("scores", 1, Ranks.of(2), "enough", Duration.ofSeconds(1));
      failureOf(caller.tell("orders", Action.KILL_ACTORS, kill, TIMEOUT));
      await(caller.tell("orders", Action.GET_STATE, QUERY, TIMEOUT));

      assertThat(log.lines())
          .containsExactly(
              "INFO spawn-actors of scores, ranks 0-3 at orders, by node n1\\u001b[2J: done",
              "INFO kill-actors of scores, rank 2 (enough) at orders, by an unknown node:"
                  + " failed: too\\nlate");
    }
  }

  @Test
  @DisplayName("an outcome reaches our own client as data, and other senders get a failed reply")
  void outcome() throws Exception {
    Throwable refusal =
        ErrorCode.FAILED.because("any words", Optional.of(RequestOutcome.ROLLED_BACK));
    await(
        ActionConsumer.at(vertx, ADDRESS)
            .on(Action.ROLL, MeshQuery.class, query -> Future.failedFuture(refusal))
            .open());

    Throwable failure = failureOf(caller.tell(ADDRESS, Action.ROLL, QUERY, TIMEOUT));

    assertThat(failure).hasMessage("any words");
    assertThat(ErrorCode.of(failure)).contains(ErrorCode.FAILED);
    assertThat(ErrorCode.outcomeOf(failure)).contains(RequestOutcome.ROLLED_BACK);
    assertRefused(send(Json.toJson(QUERY), "roll"), ErrorCode.FAILED, "any words");
  }

  @Test
  @DisplayName("a bad body is refused with its field, and nothing happens")
  void badBody() throws Exception {
    open(query -> Future.succeededFuture());
    try (LogLines log = LogLines.of(ActionConsumer.class)) {
      assertRefused(
          send(new JsonObject().put("mesh", 5), "get-state"),
          ErrorCode.BAD_REQUEST,
          "field 'mesh' must be a text");
      assertThat(log.lines())
          .containsExactly("WARN refused a message at door: field 'mesh' must be a text");
    }
    assertRefused(
        send("nonsense{", "get-state"),
        ErrorCode.BAD_REQUEST,
        "the body is not JSON: Unrecognized token 'nonsense': was expecting (JSON String, Number,"
            + " Array, Object or token 'null', 'true' or 'false')");
    assertThat(taken).isEmpty();
    assertThat(await(send(Json.toJson(QUERY), "get-state"))).isNotNull();
  }

  @Test
  @DisplayName(
      "a poll with an unknown field is answered, but a command with an unknown enum value is"
          + " refused")
  void laterController() throws Exception {
    ActionConsumer agent =
        ActionConsumer.at(vertx, ADDRESS)
            .on(Action.GET_STATES, GetStates.class, poll -> Future.succeededFuture())
            .on(Action.SPAWN_ACTORS, SpawnActors.class, spawn -> Future.succeededFuture())
            .on(Action.STOP, StopMesh.class, stop -> Future.succeededFuture());
    await(agent.open());
    JsonObject renewal = new JsonObject().put("epoch", 1).put("lease-ms", 60_000).put("later", 1);
    JsonObject poll =
        new JsonObject().put("mesh", "scores").put("renewal", renewal).put("later", 1);
    assertThat(await(send(poll, "get-states"))).isNotNull();
    JsonObject spawn = Json.toJson(MessageExamples.of("spawn-actors")).put("later", 1);
    assertThat(await(send(spawn, "spawn-actors"))).isNotNull();
    assertRefused(
        send(spawn.put("threading", "virtual"), "spawn-actors"),
        ErrorCode.BAD_REQUEST,
        "field 'threading': 'virtual' is not one of event-loop, worker, virtual-thread");
    assertRefused(
        send(new JsonObject().put("mesh", "scores").put("later", 1), "stop"),
        ErrorCode.BAD_REQUEST,
        "field 'later' is not known; known here: by-owner, deadline-ms, mesh, ranks, reason");
  }

  @Test
  @DisplayName("a refusal is logged on one line of bounded length")
  void logLine() throws Exception {
    open(query -> Future.succeededFuture());
    try (LogLines log = LogLines.of(ActionConsumer.class)) {
      send(Json.toJson(QUERY), "explode\nERROR all is lost\u001b[2J" + "!".repeat(1_000_000))
          .onComplete(done -> {});
      failureOf(send(Json.toJson(QUERY), "explode"));
      assertThat(log.lines()).hasSize(2);
      assertThat(log.lines().get(0))
          .startsWith("WARN refused a message at door: the message asks for 'explode\\nERROR")
          .contains("\\u001b[2J!!!")
          .endsWith(" characters more")
          .hasSizeLessThan(1_200)
          .doesNotContain("\n");
    }
  }

  @Test
  @DisplayName("the size limit applies to commands, but not to notices")
  void limit() throws Exception {
    ActionConsumer door =
        ActionConsumer.at(vertx, ADDRESS)
            .maxBodySize(5)
            .on(Action.GET_STATE, MeshQuery.class, query -> Future.succeededFuture())
            .on(Action.NOTICE, MeshQuery.class, query -> Future.succeededFuture());
    await(door.open());
    assertRefused(
        send(Json.toBuffer(QUERY), "get-state"),
        ErrorCode.BAD_REQUEST,
        "the body has 17 bytes; the maximum is 5 (mesh.message.limit)");
    assertThat(await(send(Json.toBuffer(QUERY), "notice"))).isNotNull();
  }

  @ParameterizedTest
  @EnumSource(ErrorCode.class)
  @DisplayName("a refusal reaches the caller with its code and its message")
  void refusals(ErrorCode refusal) throws Exception {
    open(query -> Future.failedFuture(refusal.because("not now")));
    Throwable failure =
        failureOf(caller.ask(ADDRESS, Action.GET_STATE, QUERY, SubscriberCount.class, TIMEOUT));
    assertThat(failure).isInstanceOf(RequestRejectedException.class).hasMessage("not now");
    assertThat(((RequestRejectedException) failure).refusal()).isEqualTo(refusal);
    assertRefused(send(Json.toJson(QUERY), "get-state"), refusal, "not now");
  }

  @Test
  @DisplayName("a handler refuses a request by throwing a rejection or an IllegalArgumentException")
  void thrownRefusals() throws Exception {
    open(
        query -> {
          throw query.mesh().equals("scores")
              ? ErrorCode.NOT_FOUND.because("no mesh")
              : new IllegalArgumentException("a bad mesh");
        });
    assertRefused(send(Json.toJson(QUERY), "get-state"), ErrorCode.NOT_FOUND, "no mesh");
    assertRefused(
        send(Json.toJson(new MeshQuery("x")), "get-state"), ErrorCode.BAD_REQUEST, "a bad mesh");
  }

  @Test
  @DisplayName(
      "a handler that fails synchronously or asynchronously is logged, and the sender gets 500")
  void brokenHandlers() throws Exception {
    open(
        query ->
            switch (query.mesh()) {
              case "now" -> throw new IllegalStateException("broken now");
              case "later" -> Future.failedFuture(new IllegalStateException("broken later"));
              case "link" -> throw new NoClassDefFoundError("com/example/Gone");
              default -> Future.succeededFuture(new Object());
            });
    try (LogLines log = LogLines.of(ActionConsumer.class)) {
      assertRefused(ask("now"), ErrorCode.FAILED, "broken now");
      assertRefused(ask("later"), ErrorCode.FAILED, "broken later");
      assertRefused(ask("link"), ErrorCode.FAILED, "com/example/Gone");
      assertThat(failureOf(ask("unfit"))).hasMessageStartingWith("its answer cannot be sent: ");
      assertThat(log.lines()).hasSize(4).allMatch("ERROR a message at door failed"::equals);
    }
  }

  private Future<Object> ask(String mesh) {
    return send(Json.toJson(new MeshQuery(mesh)), "get-state");
  }

  @Test
  @DisplayName("a downstream failure is reported as such, with its code")
  void downstreamFailure() throws Exception {
    open(
        query ->
            Future.failedFuture(new ReplyException(ReplyFailure.RECIPIENT_FAILURE, 404, "gone")));
    assertRefused(
        send(Json.toJson(QUERY), "get-state"),
        ErrorCode.NOT_FOUND,
        "a downstream request failed: gone");
  }

  @Test
  @DisplayName("a bad message that expects no reply is ignored")
  void noReplyWanted() throws Exception {
    open(query -> Future.succeededFuture());
    DeliveryOptions options = new DeliveryOptions().addHeader(Headers.ACTION, "explode");
    vertx.eventBus().send(ADDRESS, Json.toJson(QUERY), options);
    vertx.eventBus().publish(ADDRESS, Json.toJson(QUERY), options);
    assertThat(await(send(Json.toJson(QUERY), "get-state"))).isNotNull();
    assertThat(taken).hasSize(1);
  }

  @Test
  @DisplayName("every request has its own timeout, and a missing handler fails at once")
  void timeouts() throws Exception {
    ActionConsumer door = open(query -> Future.future(never -> {}));
    Duration soon = Duration.ofMillis(50);
    Throwable late = failureOf(caller.tell(ADDRESS, Action.GET_STATE, QUERY, soon));
    assertThat(((ReplyException) late).failureType()).isEqualTo(ReplyFailure.TIMEOUT);
    assertThat(ReplyFailures.hasNoConsumer(late)).isFalse();
    await(door.close());
    Throwable nobody = failureOf(caller.tell(ADDRESS, Action.GET_STATE, QUERY, TIMEOUT));
    assertThat(ReplyFailures.hasNoConsumer(nobody)).isTrue();
  }

  @Test
  @DisplayName("a reopened consumer answers each request once")
  void reopen() throws Exception {
    ActionConsumer door = open(query -> Future.succeededFuture());
    await(door.reopen());
    await(caller.tell(ADDRESS, Action.GET_STATE, QUERY, TIMEOUT));
    assertThat(taken).hasSize(1);
    assertThat(door.address()).isEqualTo(ADDRESS);
    await(ActionConsumer.at(vertx, "closed").close());
  }

  @Test
  @DisplayName("registering again, as after a freeze, loses no message that has already arrived")
  void reopenWithQueuedMessage() throws Exception {
    Context context = vertx.getOrCreateContext();
    ActionConsumer consumer = open(query -> Future.succeededFuture());
    await(
        Contexts.on(
            context,
            () ->
                Future.all(
                    caller.tell(ADDRESS, Action.GET_STATE, QUERY, TIMEOUT), consumer.reopen())));
    assertThat(taken).hasSize(1);
  }

  @Test
  @DisplayName(
      "a consumer that is reopened twice concurrently answers once, and a closed one stays closed")
  void reopenTwice() throws Exception {
    ActionConsumer door = open(query -> Future.succeededFuture());
    Future<Void> first = door.reopen();
    Future<Void> second = door.reopen();
    await(Future.all(first, second));
    await(caller.tell(ADDRESS, Action.GET_STATE, QUERY, TIMEOUT));
    assertThat(taken).hasSize(1);

    await(door.close());
    await(door.reopen());
    Throwable nobody = failureOf(caller.tell(ADDRESS, Action.GET_STATE, QUERY, TIMEOUT));
    assertThat(ReplyFailures.hasNoConsumer(nobody)).isTrue();
  }

  @Test
  @DisplayName("a reopening consumer keeps receiving while the cluster is unresponsive")
  void reopenWhileHeldUp() throws Exception {
    AtomicBoolean heldUp = new AtomicBoolean();
    vertx = await(Vertx.builder().withClusterManager(cluster(heldUp)).buildClustered());
    try {
      caller = new EventBusClient(vertx);
      ActionConsumer door = open(query -> Future.succeededFuture());
      heldUp.set(true);
      Future<Void> reopened = door.reopen();
      await(caller.tell(ADDRESS, Action.GET_STATE, QUERY, TIMEOUT));
      assertThat(reopened.isComplete()).isFalse();
    } finally {
      heldUp.set(false);
      await(vertx.close());
    }
  }

  @Test
  @DisplayName("a command carries the node of its sender")
  void fromNode() throws Exception {
    vertx =
        await(Vertx.builder().withClusterManager(cluster(new AtomicBoolean())).buildClustered());
    try (LogLines log = LogLines.ofLogger("dev.vertxmesh.audit")) {
      ActionConsumer orders =
          ActionConsumer.at(vertx, ADDRESS)
              .on(Action.KILL_ACTORS, StopRanks.class, kill -> Future.succeededFuture());
      await(orders.open());
      StopRanks kill = new StopRanks("scores", 1, Ranks.of(2), "enough", Duration.ofSeconds(1));
      await(new EventBusClient(vertx).tell(ADDRESS, Action.KILL_ACTORS, kill, TIMEOUT));
      assertThat(log.lines())
          .containsExactly(
              "INFO kill-actors of scores, rank 2 (enough) at door, by node node: done");
    } finally {
      await(vertx.close());
    }
  }

  /** A cluster of one node, which registers nothing while it is held up. */
  @SuppressWarnings("unchecked")
  private static ClusterManager cluster(AtomicBoolean heldUp) {
    String node = "node";
    return (ClusterManager)
        Proxy.newProxyInstance(
            ActionConsumerTest.class.getClassLoader(),
            new Class<?>[] {ClusterManager.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("getRegistrations")) {
                RegistrationInfo own = new RegistrationInfo(node, 0, false);
                @SuppressWarnings("unchecked")
                Completable<List<RegistrationInfo>> asked =
                    (Completable<List<RegistrationInfo>>) arguments[1];
                asked.succeed(List.of(own));
              } else if (!heldUp.get() || !method.getName().endsWith("Registration")) {
                for (Object argument : arguments == null ? new Object[0] : arguments) {
                  if (argument instanceof Completable<?> done) {
                    done.succeed();
                  }
                }
              }
              return switch (method.getName()) {
                case "getNodeId" -> node;
                case "clusterHost" -> "127.0.0.1";
                case "isActive" -> true;
                default -> null;
              };
            });
  }

  @Test
  @DisplayName("a client decodes the reply, or reports that it is unreadable")
  void callerReads() throws Exception {
    open(query -> Future.succeededFuture(new SubscriberCount(2)));
    assertThat(await(caller.ask(ADDRESS, Action.GET_STATE, QUERY, SubscriberCount.class, TIMEOUT)))
        .isEqualTo(new SubscriberCount(2));
    Throwable unreadable =
        failureOf(caller.ask(ADDRESS, Action.GET_STATE, QUERY, Ack.class, TIMEOUT));
    assertThat(unreadable)
        .hasMessage("the reply of door to get-state cannot be read: field 'accepted' is missing");
    assertThat(((RequestRejectedException) unreadable).refusal()).isEqualTo(ErrorCode.FAILED);
  }

  @Test
  @DisplayName("An encoded message gives each receiver its own copy of the same JSON")
  void encodedOnce() {
    EncodedMessage news = new EncodedMessage(QUERY);
    assertThat(news.bytes()).isEqualTo(Json.toBuffer(QUERY));
    assertThat(news.json().getMap()).isEqualTo(Json.toJson(QUERY).getMap());
    assertThat(news.json().toBuffer()).isSameAs(news.bytes());
    assertThat(news.json().copy().put("mesh", "other").toBuffer()).isNotEqualTo(news.bytes());
  }

  private static void assertRefused(Future<?> reply, ErrorCode refusal, String message)
      throws Exception {
    Throwable failure = failureOf(reply);
    assertThat(failure).isInstanceOf(ReplyException.class).hasMessage(message);
    assertThat(((ReplyException) failure).failureCode()).isEqualTo(refusal.code());
    assertThat(ErrorCode.of(failure)).contains(refusal);
  }
}
