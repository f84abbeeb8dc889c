package dev.vertxmesh.host;

import static org.awaitility.Awaitility.await;

import dev.vertxmesh.host.attach.AttachedNodes.Attachment;
import dev.vertxmesh.host.state.HostAgentOptions;
import dev.vertxmesh.host.state.HostRegistration;
import dev.vertxmesh.host.state.JoinInfo;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.QuorumLease;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.runtime.process.ProcessGroup;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A host agent on a local Vertx, a controller that listens, and procs that obey the test. */
final class HostFixture implements AutoCloseable {

  static final Duration LIMIT = Duration.ofSeconds(40);
  static final String HOST = "alpha";
  static final String MESH = "procs";

  final Vertx vertx = Vertx.vertx();
  final EventBusClient caller = new EventBusClient(vertx);
  final FakeDirectory directory = new FakeDirectory();
  final List<StateReport> reports = new java.util.concurrent.CopyOnWriteArrayList<>();
  private final Map<String, NetSocket> procs = new ConcurrentHashMap<>();
  private final ConcurrentLinkedQueue<Long> pids = new ConcurrentLinkedQueue<>();
  private final Path home;
  private final int port;
  private UnaryOperator<LaunchPlan> plans = this::proc;
  private String behaviour = "ready";
  private String deployment = "";
  HostAgent agent;

  HostFixture(Path home) {
    this.home = home;
    this.port =
        get(vertx
                .createNetServer()
                .connectHandler(
                    socket -> socket.handler(id -> procs.put(id.toString().strip(), socket)))
                .listen(0, "127.0.0.1"))
            .actualPort();
    get(
        ActionConsumer.at(vertx, Addresses.controller(MESH))
            .on(
                Action.REPORT,
                StateReport.class,
                report -> {
                  reports.add(report);
                  return Future.succeededFuture();
                })
            .open());
  }

  HostFixture behaving(String how) {
    behaviour = how;
    return this;
  }

  HostFixture running(String... command) {
    plans = plan -> plan.running(List.of(command));
    return this;
  }

  HostFixture start(Object... settings) {
    agent = new HostAgent(Settings.defaults(), any -> directory, this::change, machine());
    deployment = get(vertx.deployVerticle(agent, options(settings)));
    return this;
  }

  /** Above the {@code proc} and the {@code sys} that the agent reads. */
  Path machine() {
    return home.resolve("machine");
  }

  DeploymentOptions options(Object... settings) {
    JsonObject config =
        new JsonObject()
            .put("mesh.host.name", HOST)
            .put("mesh.host.directory", home.toString())
            .put("mesh.process.exit-timeout", "200ms")
            .put("mesh.process.terminate-timeout", "5s");
    for (int i = 0; i < settings.length; i += 2) {
      config.put(settings[i].toString(), settings[i + 1]);
    }
    return new DeploymentOptions().setConfig(config);
  }

  void undeploy() {
    get(vertx.undeploy(deployment));
    deployment = "";
  }

  private LaunchPlan change(LaunchPlan plan) {
    return plans.apply(plan);
  }

  private LaunchPlan proc(LaunchPlan plan) {
    return plan.running(
        LaunchPlan.java(
            "",
            List.of(
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:+ExitOnOutOfMemoryError",
                "-Xmx64m",
                "-XX:ErrorFile=${logs}/${name}.hs_err.log"),
            List.of(System.getProperty("java.class.path").split(java.io.File.pathSeparator)),
            TestProc.class.getName(),
            "${name}",
            behaviour,
            Integer.toString(port)));
  }

  static SpawnProcs request(long epoch, Ranks ranks, long incarnation) {
    return new SpawnProcs(
        MESH,
        epoch,
        Addresses.controller(MESH),
        Duration.ZERO,
        Extent.of("procs", 8),
        ranks,
        incarnation,
        List.of(),
        "",
        Map.of(),
        Optional.empty(),
        Optional.empty());
  }

  Future<Ack> trySpawn(SpawnProcs request) {
    return ask(Action.SPAWN_PROCS, request, Ack.class);
  }

  void spawn(Ranks ranks) {
    get(trySpawn(request(1, ranks, 1)));
  }

  /** Spawns, and waits until all are up. */
  void up(Ranks ranks) {
    spawn(ranks);
    ranks.stream().forEach(rank -> awaitStatus(rank, Status.RUNNING));
    ranks.stream().forEach(this::pid);
  }

  void stop(Ranks ranks, Duration deadline) {
    get(ask(Action.STOP_PROCS, new StopRanks(MESH, 1, ranks, "enough", deadline), Ack.class));
  }

  <R> Future<R> stopHost(Class<R> reply) {
    return ask(Action.STOP_HOST, new StopAll("over", Duration.ofMillis(50)), reply);
  }

  <R> Future<R> ask(Action action, Object message, Class<R> reply) {
    return caller.ask(Addresses.host(HOST), action, message, reply, LIMIT);
  }

  HostState describe() {
    return get(ask(Action.DESCRIBE_HOST, Map.of(), HostState.class));
  }

  StateReport states(String mesh) {
    return get(ask(Action.GET_STATES, new GetStates(mesh, Optional.empty()), StateReport.class));
  }

  long pid(int rank) {
    long pid =
        describe().procs().stream()
            .filter(proc -> proc.rank() == rank)
            .reduce((earlier, later) -> later)
            .flatMap(HostState.Proc::pid)
            .orElseThrow();
    pids.add(pid);
    return pid;
  }

  void signal(int rank, String signal) throws IOException, InterruptedException {
    kill(signal, Long.toString(pid(rank)));
  }

  /** To two of them at the same moment, however busy the machine is. */
  void signalBoth(int one, int other, String signal) throws IOException, InterruptedException {
    kill(signal, pid(one) + " " + pid(other));
  }

  private static void kill(String signal, String pids) throws IOException, InterruptedException {
    new ProcessBuilder("/bin/sh", "-c", "kill -s " + signal + " " + pids).start().waitFor();
  }

  /** Tells the proc of that id to exit, once it listens. */
  void exit(String id, int code) {
    order(id, Integer.toString(code));
  }

  /** Lets the watchdog in the proc of that id say {@code text}, which begins with a brace. */
  void hang(String id, String text) {
    order(id, text);
  }

  /** Waits until the proc of that id takes orders; not on an event loop, which may have to. */
  void awaitListening(String id) {
    await().atMost(LIMIT).until(() -> procs.containsKey(id));
  }

  private void order(String id, String line) {
    awaitListening(id);
    procs.get(id).write(Buffer.buffer(line + "\n"));
  }

  /** The last state that the controller was told of a rank. */
  Optional<ResourceState> told(int rank) {
    return states(rank).reduce((earlier, later) -> later);
  }

  List<Status> toldStatuses(int rank) {
    return states(rank).map(ResourceState::status).toList();
  }

  /** What the controller was told of a rank, in order, without what changes no state. */
  private Stream<ResourceState> states(int rank) {
    return reports.stream()
        .flatMap(report -> report.states().stream())
        .filter(report -> report.ranks().contains(rank))
        .map(RankReport::state)
        .filter(state -> state.event().filter(MeshEvent::isWarning).isEmpty());
  }

  /** The ranks of which the controller was warned by that, each time. */
  List<Ranks> warned(MeshEvent.Kind kind) {
    return reports.stream()
        .flatMap(report -> report.states().stream())
        .filter(report -> report.state().event().filter(event -> event.kind() == kind).isPresent())
        .map(RankReport::ranks)
        .toList();
  }

  ResourceState awaitStatus(int rank, Status status) {
    return await()
        .atMost(LIMIT)
        .until(() -> told(rank), last -> last.isPresent() && last.get().status() == status)
        .orElseThrow();
  }

  static <T> T get(Future<T> future) {
    try {
      return future.await(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new AssertionError("Nothing came of it within " + LIMIT, e);
    }
  }

  /** Fails if a process of it is left. */
  @Override
  public void close() {
    if (!deployment.isEmpty()) {
      undeploy();
    }
    get(vertx.close());
    pids.forEach(pid -> await().atMost(LIMIT).until(() -> !ProcessGroup.isAlive(pid)));
  }

  /** A directory of one node. */
  static final class FakeDirectory extends HostRegistration.Directory {

    final Map<String, HostRecord> hosts = new ConcurrentHashMap<>();
    final Map<String, ProcRecord> entered = new ConcurrentHashMap<>();
    volatile Function<String, Future<Void>> successor = mesh -> Future.failedFuture("it has ended");
    volatile Future<Void> entering = Future.succeededFuture();
    volatile Handler<MembershipChange> watcher = change -> {};

    FakeDirectory() {
      super(null, null);
    }

    @Override
    public String localNode() {
      return "node-1";
    }

    @Override
    public JoinInfo joinInfo() {
      return new JoinInfo("", "");
    }

    @Override
    public boolean isLoopback() {
      return true;
    }

    @Override
    public Future<Void> requireNoOlderHost() {
      return Future.succeededFuture();
    }

    @Override
    public Registration refuseOlderHosts(HostRecord own) {
      return () -> {};
    }

    @Override
    public Future<Boolean> claim(HostRecord host) {
      return Future.succeededFuture(hosts.putIfAbsent(host.name(), host) == null);
    }

    @Override
    public Future<Optional<HostRecord>> find(String name) {
      return Future.succeededFuture(Optional.ofNullable(hosts.get(name)));
    }

    @Override
    public Future<List<HostRecord>> hosts() {
      return Future.succeededFuture(List.copyOf(hosts.values()));
    }

    @Override
    public Future<Boolean> remove(HostRecord host) {
      return Future.succeededFuture(hosts.remove(host.name(), host));
    }

    @Override
    public Future<Void> joinQuorum(HostAgentOptions options, Consumer<QuorumLease> leases) {
      return Future.succeededFuture();
    }

    @Override
    public Future<?> leaveQuorum() {
      return Future.succeededFuture();
    }

    @Override
    public boolean hasQuorum() {
      return true;
    }

    @Override
    public List<String> clusterIds() {
      return List.of();
    }

    @Override
    public List<String> unreachableHosts() {
      return List.of();
    }

    @Override
    public Future<Boolean> forget(String silent) {
      return Future.succeededFuture(false);
    }

    /** Another host has it as soon as somebody looks for it. */
    @Override
    public Future<Void> sendToController(
        String mesh, Action action, Duration patience, Supplier<Future<Void>> tell) {
      return successor.apply(mesh).compose(there -> tell.get());
    }

    @Override
    public Registration watch(Handler<MembershipChange> handler) {
      watcher = handler;
      return () -> watcher = change -> {};
    }

    @Override
    public Attachment attach(String id, Consumer<String> tell) {
      return new Attachment() {
        @Override
        public String node() {
          return "node-1/1";
        }

        @Override
        public void onRequest(String request) {
          tell.accept(request);
        }

        @Override
        public Future<Void> registerProc(ProcRecord proc) {
          entered.put(proc.id(), proc);
          return entering;
        }

        @Override
        public Future<?> unregisterProc() {
          entered.remove(id);
          return Future.succeededFuture();
        }

        @Override
        public void detach() {
          entered.clear();
        }
      };
    }

    @Override
    public Future<Integer> reconcileProcs() {
      return Future.succeededFuture(0);
    }

    @Override
    public Future<Void> close() {
      return Future.succeededFuture();
    }
  }
}
