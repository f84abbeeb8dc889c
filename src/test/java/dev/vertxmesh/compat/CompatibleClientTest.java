package dev.vertxmesh.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.ControllerMessages.EventsQuery;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.RestartRanks;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.Exits;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.JvmMessages.DescribeJvm;
import dev.vertxmesh.protocol.JvmMessages.JvmReport;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.junit5.VertxExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
@DisplayName("a client asks the nodes of earlier releases in their terms")
class CompatibleClientTest {

  private static final String ADDRESS = "mesh.controller.scores";
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** Ranks 0, 1 and 3 run; 2 has failed, and is to be restarted. */
  private volatile JsonObject state;

  private final AtomicInteger asked = new AtomicInteger();
  private CompatibleClient client;

  @BeforeEach
  void controller(Vertx vertx) throws Exception {
    state = released().getJsonObject("mesh-state");
    client = new CompatibleClient(vertx);
    await(
        ActionConsumer.at(vertx, ADDRESS)
            .on(
                Action.GET_STATE,
                MeshQuery.class,
                query -> {
                  asked.incrementAndGet();
                  return Future.succeededFuture(Json.readLenient(MeshState.class, state));
                })
            .open());
  }

  private static JsonObject released() throws IOException {
    Path file = Path.of("src", "test", "resources", "golden", "release-0.1", "news.json");
    return new JsonObject(Files.readString(file));
  }

  private static <T> T await(Future<T> future) throws Exception {
    return future.toCompletionStage().toCompletableFuture().get(30, TimeUnit.SECONDS);
  }

  private Future<FoundRanks> find(String ranks, String gone) {
    FindRanks question = new FindRanks("scores", Ranks.parse(ranks), 4L, gone, PATIENCE);
    return client.ask(ADDRESS, Action.FIND_RANKS, question, FoundRanks.class, PATIENCE);
  }

  @Test
  @DisplayName("locates running ranks in a later incarnation than the sender knows")
  void running() throws Exception {
    assertThat(await(find("1-3", "")).running())
        .containsExactly(
            new FoundRanks.Running("workers.0.e3", Ranks.of(1), 5),
            new FoundRanks.Running("workers.1.e3", Ranks.of(3), 5));
    assertThat(await(find("1-3", "workers.0.e3")).running())
        .extracting(FoundRanks.Running::ranks)
        .containsExactly(Ranks.of(3));
  }

  @Test
  @DisplayName("waits for a restarting rank, and reports the cause for one that will not restart")
  void ended() throws Exception {
    Future<FoundRanks> found = find("2", "");
    Awaitility.await().until(() -> asked.get() > 1);
    assertThat(found.isComplete()).isFalse();
    state = state.copy();
    state.remove("restarts");
    MeshEvent end = await(found).ended().get(0);
    assertThat(end.ranks()).isEqualTo(Ranks.of(2));
    assertThat(end.cause().message()).contains("no model");
    state = state.copy().put("failures", new JsonArray());
    assertThat(await(find("2", "")).ended()).hasSize(1).noneMatch(MeshEvent::isFailure);
  }

  @Test
  @DisplayName("serves past events from an earlier release, and explains unsupported actions")
  void others() throws Exception {
    EventsQuery events = new EventsQuery("scores", Optional.empty(), 10);
    assertThat(
            await(client.ask(ADDRESS, Action.GET_EVENTS, events, EventPage.class, PATIENCE))
                .events())
        .hasSize(1);
    RestartRanks restart = new RestartRanks("scores", Ranks.of(2), "again", PATIENCE);
    assertThat(client.ask(ADDRESS, Action.RESTART, restart, MeshState.class, PATIENCE))
        .satisfies(
            refused ->
                assertThat(await(refused.<Throwable>map(done -> null).otherwise(cause -> cause)))
                    .hasMessage(
                        "an older version of vertx-mesh runs there: the message asks for 'restart';"
                            + " known here: get-state"));
  }

  record ReleasedDescribe(boolean metrics) {}

  @Test
  @DisplayName("an earlier agent is asked to describe itself again without the new fields")
  void describe(Vertx vertx) throws Exception {
    ProcState proc = new ProcState("old", List.of(), Optional.empty(), List.of());
    await(
        ActionConsumer.at(vertx, "old")
            .on(Action.DESCRIBE_PROC, ReleasedDescribe.class, any -> Future.succeededFuture(proc))
            .open());
    DescribeProc question = new DescribeProc(false, true, 0.5);

    assertThat(await(client.ask("old", Action.DESCRIBE_PROC, question, ProcState.class, PATIENCE)))
        .isEqualTo(proc);
  }

  @Test
  @DisplayName("an earlier agent has to refuse the new fields only once")
  void describeAgain(Vertx vertx) throws Exception {
    ProcState proc = new ProcState("old", List.of(), Optional.empty(), List.of());
    List<Boolean> wanted = new CopyOnWriteArrayList<>();
    await(
        ActionConsumer.at(vertx, "old")
            .on(
                Action.DESCRIBE_PROC,
                DescribeProc.class,
                question -> {
                  wanted.add(question.evidence());
                  if (question.evidence()) {
                    throw ErrorCode.BAD_REQUEST.because(
                        "field 'evidence' is not known; known here: metrics");
                  }
                  return Future.succeededFuture(proc);
                })
            .open());
    DescribeProc question = new DescribeProc(false, true, 0);

    await(client.ask("old", Action.DESCRIBE_PROC, question, ProcState.class, PATIENCE));
    await(client.ask("old", Action.DESCRIBE_PROC, question, ProcState.class, PATIENCE));

    assertThat(wanted).containsExactly(true, false, false);
  }

  @Test
  @DisplayName("an earlier agent is asked about its JVM only once")
  void describeJvm(Vertx vertx) throws Exception {
    vertx
        .eventBus()
        .consumer(
            "old",
            message -> {
              asked.incrementAndGet();
              message.fail(400, "the message asks for 'describe-jvm'; known here: ask");
            });

    for (int poll = 0; poll < 2; poll++) {
      Future<JvmReport> report =
          client.ask("old", Action.DESCRIBE_JVM, new DescribeJvm(""), JvmReport.class, PATIENCE);
      assertThat(await(report.map(false).otherwise(Releases::isTooNew))).isTrue();
    }
    assertThat(asked).hasValue(1);
  }

  @Test
  @DisplayName("a host of an earlier release reports no exited replicas")
  void exits() throws Exception {
    assertThat(
            await(client.ask(ADDRESS, Action.LIST_EXITS, JsonObject.of(), Exits.class, PATIENCE))
                .exits())
        .isEmpty();
  }

  @Test
  @DisplayName(
      "a stop request is resent without the incarnation only if the agent rejects that field")
  void stop(Vertx vertx) throws Exception {
    List<JsonObject> received = new CopyOnWriteArrayList<>();
    vertx
        .eventBus()
        .<Buffer>consumer(
            "old",
            message -> {
              JsonObject body = message.body().toJsonObject();
              received.add(body);
              if (body.getString("reason").equals("invalid")) {
                message.fail(400, "field 'reason' is wrong");
              } else if (body.containsKey("incarnation")) {
                message.fail(400, "field 'incarnation' is not known; known here: epoch, mesh");
              } else {
                message.reply(null);
              }
            });
    Function<String, Future<Void>> stop =
        reason ->
            client.tell(
                "old",
                Action.STOP_PROCS,
                new StopRanks(
                    "workers",
                    3,
                    Ranks.of(1),
                    reason,
                    PATIENCE,
                    Optional.of(2L),
                    Optional.of(true)),
                PATIENCE);

    await(stop.apply("done"));
    assertThatThrownBy(() -> await(stop.apply("invalid")))
        .hasRootCauseMessage("field 'reason' is wrong");

    assertThat(received)
        .extracting(body -> body.containsKey("incarnation"))
        .containsExactly(true, false, true);
    assertThat(Json.read(StopRanks.class, received.get(1)))
        .isEqualTo(new StopRanks("workers", 3, Ranks.of(1), "done", PATIENCE));
  }

  @Test
  @DisplayName(
      "spawn-beside on an older host falls back to replacing a proc there, or to a plain spawn")
  void spawnBeside(Vertx vertx) throws Exception {
    List<Action> received = new CopyOnWriteArrayList<>();
    ActionConsumer host = ActionConsumer.at(vertx, "old");
    for (Action known : List.of(Action.SPAWN_PROCS, Action.REPLACE_PROCS)) {
      host.on(
          known, SpawnProcs.class, request -> Future.succeededFuture(new Ack(received.add(known))));
    }
    await(host.open());
    SpawnMesh spec = Json.read(SpawnMesh.class, JsonObject.of("mesh", "workers", "kind", "procs"));
    SpawnProcs request =
        SpawnProcs.of(spec, 3, ADDRESS, PATIENCE, Extent.of("procs", 2), Ranks.of(1), 2, Map.of());

    await(OlderProcHosts.spawnBeside(client, "old", request, true, PATIENCE));
    await(OlderProcHosts.spawnBeside(client, "old", request, false, PATIENCE));

    assertThat(received).containsExactly(Action.REPLACE_PROCS, Action.SPAWN_PROCS);
  }
}
