package dev.vertxmesh.proc;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.AgentMessages.WaitStatus;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.HostMessages.HangReport;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcBootstrap;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors.Threading;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.settings.EscapeAction;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.awaitility.Awaitility;

/** A proc agent on a plain Vertx, and a controller of the mesh "scores" that only listens. */
public final class ProcBench implements AutoCloseable {

  public static final String MESH = "scores";
  public static final String CONTROLLER = Addresses.controller(MESH);
  public static final Duration PATIENCE = Duration.ofMinutes(1);

  public final Vertx vertx;
  public final EventBusClient caller;
  public final List<StateReport> reports = new CopyOnWriteArrayList<>();

  /** Where the test is a client: no actor can block that event loop. */
  private final Context agentLoop;

  public final ProcAgent agent;
  public final String deployment;
  private final String address;

  private ProcBench(Map<String, String> settings, Optional<ProcBootstrap> worker) {
    this(settings, worker, Optional.empty());
  }

  private ProcBench(
      Map<String, String> settings,
      Optional<ProcBootstrap> worker,
      Optional<Consumer<HangReport>> lifeline) {
    this(
        Vertx.vertx(),
        worker.map(ProcBootstrap::id).orElse("p1"),
        settings,
        worker,
        lifeline,
        Optional.empty());
  }

  private ProcBench(
      Vertx vertx,
      String proc,
      Map<String, String> settings,
      Optional<ProcBootstrap> worker,
      Optional<Consumer<HangReport>> lifeline,
      Optional<OfferedVerticles> offers) {
    this.vertx = vertx;
    caller = new EventBusClient(vertx);
    agentLoop = Contexts.eventBus(vertx);
    // With assertions on, Vert.x loses the result of a deployment that its close interrupts.
    Map<String, String> quick = new HashMap<>(Map.of("mesh.cleanup-timeout", "2s"));
    quick.putAll(settings);
    Settings all = Settings.of(SettingsLayer.commandLine(quick));
    ProcAgent.Options options = new ProcAgent.Options(proc, all, worker, offers);
    agent =
        new ProcAgent(any -> options, node -> ProcRegistration.none(), Ticker.system(), lifeline);
    agentLoop.runOnContext(turn -> vertx.eventBus().consumer(CONTROLLER, this::take));
    deployment = get(vertx.deployVerticle(agent));
    address = agent.address();
  }

  private void take(Message<Object> message) {
    reports.add(Json.read(StateReport.class, message.body()));
    InternalMessages.reply(message, "thanks");
  }

  public static ProcBench foreign(Map<String, String> settings) {
    return new ProcBench(settings, Optional.empty());
  }

  /** An agent whose watchdog reports to {@code lifeline}. */
  public static ProcBench watched(Map<String, String> settings, Consumer<HangReport> lifeline) {
    return new ProcBench(settings, Optional.empty(), Optional.of(lifeline));
  }

  /** An external proc in an application's Vertx. */
  public static ProcBench on(Vertx vertx, Map<String, String> settings) {
    return new ProcBench(
        vertx, "p1", settings, Optional.empty(), Optional.empty(), Optional.empty());
  }

  /** The agent of an application that offers these verticles. */
  static ProcBench offering(OfferedVerticles offers) {
    return new ProcBench(
        Vertx.vertx(), "p1", Map.of(), Optional.empty(), Optional.empty(), Optional.of(offers));
  }

  public static ProcBench in(TestCluster cluster, String proc) {
    return new ProcBench(
        cluster.attachProc(proc),
        proc,
        Map.of(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  public static ProcBench service(ServiceDefinition service, Map<String, String> settings) {
    return new ProcBench(settings, bootstrap("workers-0", service));
  }

  public static ProcBench service(TestCluster cluster, String proc, ServiceDefinition service) {
    return service(cluster, proc, service, Map.of());
  }

  public static ProcBench service(
      TestCluster cluster, String proc, ServiceDefinition service, Map<String, String> settings) {
    return new ProcBench(
        cluster.attachProc(proc),
        proc,
        settings,
        bootstrap(proc, service),
        Optional.empty(),
        Optional.empty());
  }

  private static Optional<ProcBootstrap> bootstrap(String proc, ServiceDefinition service) {
    return Optional.of(
        new ProcBootstrap(
            proc,
            "alpha",
            "workers",
            0,
            1,
            Extent.of("procs", 1),
            5,
            Addresses.controller("workers"),
            Duration.ZERO,
            Map.of(),
            Optional.of(service),
            Optional.empty()));
  }

  /** Starts rank 0 of a start-first mesh whose exceptions are only reported. */
  public static SpawnActors startFirst(
      String mesh, String type, long incarnation, JsonObject config) {
    return new SpawnActors(
        mesh,
        7,
        CONTROLLER,
        Duration.ZERO,
        Extent.of("actors", 1),
        Ranks.of(0),
        incarnation,
        type,
        config,
        Threading.EVENT_LOOP,
        Optional.of(EscapeAction.REPORT),
        Optional.empty(),
        Optional.of(UpdateOrder.START_FIRST),
        Optional.of(PATIENCE.multipliedBy(5)),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  public void replace(SpawnActors spawn) {
    get(ask(Action.REPLACE_ACTORS, spawn, Ack.class));
  }

  public Traffic traffic() {
    return get(ask(Action.DESCRIBE_PROC, new DescribeProc(false), ProcState.class))
        .traffic()
        .get(0);
  }

  public static ProcBench foreign() {
    return foreign(Map.of());
  }

  public static ProcBench worker(Duration lease) {
    return worker(lease, Map.of());
  }

  public static ProcBench worker(Duration lease, Map<String, String> settings) {
    ProcBootstrap bootstrap =
        new ProcBootstrap(
            "workers-1",
            "alpha",
            "workers",
            1,
            3,
            Extent.of("procs", 2),
            5,
            Addresses.controller("workers"),
            lease,
            Map.of());
    return new ProcBench(settings, Optional.of(bootstrap));
  }

  public static SpawnActors spawn(Class<?> type, int count) {
    return spawn(type.getName(), count, Threading.EVENT_LOOP, Duration.ZERO);
  }

  public static SpawnActors spawn(Class<?> type, int count, EscapeAction onEscape) {
    return spawn(type.getName(), count, Threading.EVENT_LOOP, Duration.ZERO, Optional.of(onEscape));
  }

  public static SpawnActors spawn(String type, int count, Threading threading, Duration lease) {
    return spawn(type, count, threading, lease, Optional.empty());
  }

  private static SpawnActors spawn(
      String type,
      int count,
      Threading threading,
      Duration lease,
      Optional<EscapeAction> onEscape) {
    Extent extent = Extent.of("hosts", 2).and("actors", count);
    JsonObject config = new JsonObject().put("color", "blue");
    return new SpawnActors(
        MESH,
        7,
        CONTROLLER,
        lease,
        extent,
        Ranks.range(count, 2 * count),
        1,
        type,
        config,
        threading,
        onEscape,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  public static SpawnActors named(SpawnActors spawn, String mesh) {
    return new SpawnActors(
        mesh,
        spawn.epoch(),
        spawn.controller(),
        spawn.lease(),
        spawn.extent(),
        spawn.ranks(),
        spawn.incarnation(),
        spawn.type(),
        spawn.config(),
        spawn.threading(),
        spawn.onEscape(),
        spawn.inbox(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  public Ack spawned(SpawnActors spawn) {
    return get(ask(Action.SPAWN_ACTORS, spawn, Ack.class));
  }

  public StateReport running(SpawnActors spawn) {
    spawned(spawn);
    return waitFor(Status.RUNNING);
  }

  public StateReport waitFor(Status status) {
    return get(ask(Action.WAIT_STATUS, new WaitStatus(MESH, status, PATIENCE), StateReport.class));
  }

  public StateReport states(String mesh) {
    return get(ask(Action.GET_STATES, new GetStates(mesh, Optional.empty()), StateReport.class));
  }

  /** What it says of a mesh to who knows that {@code ended} have ended. */
  public StateReport states(String mesh, Ranks ended) {
    GetStates question = new GetStates(mesh, Optional.empty(), Optional.of(ended));
    return get(ask(Action.GET_STATES, question, StateReport.class));
  }

  public void stop(Ranks ranks, Duration deadline) {
    get(ask(Action.STOP_ACTORS, new StopRanks(MESH, 7, ranks, "enough", deadline), Ack.class));
  }

  public void kill(Ranks ranks) {
    StopRanks order = new StopRanks(MESH, 7, ranks, "enough", Duration.ZERO);
    get(ask(Action.KILL_ACTORS, order, Ack.class));
  }

  public <R> Future<R> ask(Action action, Object message, Class<R> reply) {
    return Contexts.on(agentLoop, () -> caller.ask(address, action, message, reply, PATIENCE));
  }

  public <R> R deliver(Action action, Ranks ranks, Object body, Class<R> reply, Duration timeout) {
    Message<Object> answer = get(request(action, ranks, body, timeout));
    answer.reply(null);
    return Json.read(reply, answer.body());
  }

  /** The answer, which is not confirmed yet. */
  public Future<Message<Object>> request(
      Action action, Ranks ranks, Object body, Duration timeout) {
    DeliveryOptions options =
        new DeliveryOptions()
            .setSendTimeout(PATIENCE.toMillis())
            .addHeader(Headers.ACTION, action.text())
            .addHeader(Headers.MESH, MESH)
            .addHeader(Headers.RANKS, ranks.toString())
            .addHeader(Headers.TIMEOUT_MS, Long.toString(timeout.toMillis()))
            .addHeader("trace", "42");
    return vertx.eventBus().request(address, body, options);
  }

  /** The state of one rank, as the agent tells it. */
  public ResourceState state(int rank) {
    return stateIn(states(MESH), rank);
  }

  public static ResourceState stateIn(StateReport report, int rank) {
    return report.states().stream()
        .filter(one -> one.ranks().contains(rank))
        .map(RankReport::state)
        .findFirst()
        .orElseThrow();
  }

  public ResourceState awaitStatus(int rank, Status status) {
    Awaitility.await().atMost(PATIENCE).until(() -> state(rank).status() == status);
    return state(rank);
  }

  /** The statuses of one rank in the order in which the controller was told. */
  public List<Status> told(int rank) {
    return reports.stream()
        .flatMap(report -> report.states().stream())
        .filter(one -> one.ranks().contains(rank))
        .map(one -> one.state().status())
        .distinct()
        .toList();
  }

  public static <T> T get(Future<T> future) {
    try {
      return future
          .toCompletionStage()
          .toCompletableFuture()
          .get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new AssertionError(failed.getCause());
    } catch (InterruptedException | TimeoutException late) {
      throw new AssertionError(late);
    }
  }

  @Override
  public void close() {
    get(vertx.close());
  }
}
