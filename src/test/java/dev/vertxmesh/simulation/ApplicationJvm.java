package dev.vertxmesh.simulation;

import dev.vertxmesh.application.ApplicationHost;
import dev.vertxmesh.application.ShutdownBudget;
import dev.vertxmesh.application.Withdrawal;
import dev.vertxmesh.application.vote.Votes;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.controller.SimulatedControllers;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.ControllerStore;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Majority;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.keys.KeySource;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.runtime.quorum.NodeSource;
import dev.vertxmesh.runtime.quorum.Voter;
import dev.vertxmesh.runtime.storage.MeshStore;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * One run of an application: the shipped embedded host, quorum, store and controllers on a
 * simulated JVM.
 */
final class ApplicationJvm implements SimulatedControllers.Environment {

  /** A JVM that leaves with more controllers does not wait for their successors. */
  static final int FEW_CONTROLLERS = 16;

  final World world;
  final Application application;

  /** The name of its node, which a restarted container keeps. */
  final String pod;

  /** The name of its host. */
  final String name;

  final Settings settings;
  final Jvm jvm;
  final Member member;
  final FakeOfferAgent agent;
  final SimulatedControllers controllers;

  /** The number of ranks that it offers for each mesh; 1 stands for a singleton. */
  final Map<String, Integer> offers;

  boolean failsStarts;

  /** How much longer than usual its verticles take to start. */
  Duration startTime = Duration.ZERO;

  /** How long after their start its verticles throw. */
  Optional<Duration> failsAfter = Optional.empty();

  private final QuorumFence fence;
  private final Optional<Arbiter.Session> session;
  private final RegistryClient registry;
  private final NodeQuorum quorum;
  private final MeshStore store;

  private final ApplicationHost host;
  private final Endpoint endpoint;
  private final Future<Void> started;
  private boolean leaving;

  /** Starts the JVM, which offers its meshes in turn. */
  ApplicationJvm(Application application, String pod, String node, Map<String, Integer> offers) {
    this.application = application;
    this.world = application.world;
    this.settings = application.settings();
    this.pod = pod;
    this.name = application.namesEachRun ? pod + "." + node : pod;
    this.offers = new TreeMap<>(offers);
    this.jvm = new Jvm(world.timeline, node);
    application.setClocks(jvm);
    this.member = new Member(node, world.machine(pod), jvm);
    this.fence = new QuorumFence(jvm);

    this.session =
        application.hasArbiter ? Optional.of(application.arbiter.open(this)) : Optional.empty();
    this.registry = new RegistryClient(world.timeline, world.cluster, member, this::store);
    this.quorum =
        new NodeQuorum(
            new NodeQuorum.Ports(
                jvm,
                transport(0),
                member,
                new Majority(member, registry.voters()),
                member::nodes,
                () -> member.side.meshes.list()));
    this.store =
        MeshStore.inMemory(
            new MeshStore.Ports(
                jvm.main::execute,
                jvm,
                transport(0),
                quorum,
                member,
                registry.meshes(),
                registry.controllerMap(),
                registry::reserveEpoch),
            settings,
            name);
    this.controllers = new SimulatedControllers(this, settings, true);
    this.agent =
        new FakeOfferAgent(
            this,
            node,
            Optional.of(fence).filter(any -> application.agentsFence),
            application.check::onStart);
    HostRecord record =
        new HostRecord(
            name,
            node,
            Addresses.host(name),
            0,
            jvm.instant(),
            pod,
            0,
            "",
            List.of(),
            Optional.of(true));
    this.host =
        new ApplicationHost(
            new ApplicationHost.Ports(
                jvm,
                transport(0),
                registry,
                quorum,
                fence,
                AgentMetrics.NONE,
                controllers::spawn,
                quorum::forget,
                agent::stopMesh,
                () -> Future.succeededFuture(agent.busyRanks()),
                SavedMesh::desiredOf,
                () -> application.isClustered),
            record,
            node,
            settings);
    this.endpoint = host.serve(transport(0).endpoint(record.address(), Long.MAX_VALUE));
    agent.offered.addAll(offers.keySet());
    if (application.isClustered) {
      world.cluster.join(member);
    } else {
      Cluster.keepApart(member);
    }
    jvm.thread.execute(() -> quorum.watch(application.check::onQuorum));
    this.started = jvm.main.call(this::start);
  }

  private Future<?> start() {
    Voter diskless =
        Voter.diskless(
            name,
            member.localNode(),
            pod,
            settings.get(MeshSettings.QUORUM_TIMEOUT),
            jvm.instant());
    Voter voter = application.hasSeparateKernels ? diskless.onKernel(pod) : diskless;
    Supplier<Set<String>> pods = application.nodeList(this);
    boolean hasOwnList = application.hasNodeList && application.isClustered;
    Votes votes =
        new Votes(
            settings,
            hasOwnList ? Optional.of(() -> Future.succeededFuture(pods.get())) : Optional.empty(),
            fence);
    Supplier<Future<Optional<NodeSource>>> discovered =
        hasOwnList || world.usesMulticast
            ? () -> Future.succeededFuture(Optional.empty())
            : new ListedMembers(this, pods)::admit;
    Optional<NodeSource> besideArbiter =
        application.listsMembersBesideArbiter
            ? Optional.of(new ListedMembers(this, pods).source())
            : Optional.empty();
    Future<Void> done =
        Future.all(agent.endpoint.open(), endpoint.open())
            .compose(
                open ->
                    jvm.thread.call(
                        () ->
                            session.isPresent()
                                ? votes.follow(
                                    quorum, voter, session.get(), secondSession(), besideArbiter)
                                : discovered
                                    .get()
                                    .compose(list -> votes.join(quorum, voter, list))))
            .compose(joined -> store.start())
            .compose(stored -> controllers.start())
            .compose(ready -> host.start());
    for (Map.Entry<String, Integer> offer : offers.entrySet()) {
      done = done.compose(previous -> offerWithRetries(offer.getKey(), offer.getValue()));
    }
    for (Workload workload : application.workloads) {
      done = done.compose(previous -> workload.call(this).mapEmpty());
    }
    return done;
  }

  private Optional<Arbiter.Session> secondSession() {
    return application.lacksSecondRecord
        ? Optional.empty()
        : Optional.of(application.arbiter.openSecond(this));
  }

  private Future<Void> offerWithRetries(String mesh, int ranks) {
    return offer(mesh, ranks)
        .recover(
            failure ->
                jvm.delay(Duration.ofSeconds(1)).compose(due -> offerWithRetries(mesh, ranks)));
  }

  Future<Void> offer(String mesh, int ranks) {
    SpawnMesh spec = spec(mesh, ranks == 1 ? OfferKind.SINGLETON : OfferKind.SPREAD, ranks).build();
    agent.withdrawn.remove(mesh);
    return jvm.main.call(
        () ->
            ApplicationHost.findMesh(registry, spec, settings.get(MeshSettings.APPLICATION))
                .compose(found -> host.offer(spec)));
  }

  Future<Void> perKey(String mesh, KeySource source) {
    SpawnMesh.Builder spec = spec(mesh, OfferKind.SPREAD, 1);
    spec.extent = Extent.of(OfferKind.KEYS, 1);
    agent.offered.add(mesh);
    agent.withdrawn.remove(mesh);
    agent.keys.put(mesh, source);
    return jvm.main.call(() -> host.offer(spec.build(), source));
  }

  Future<Void> onDemand(String mesh, int shards) {
    SpawnMesh.Builder spec = spec(mesh, OfferKind.SPREAD, shards);
    spec.extent = Extent.of(OfferKind.SHARDS, shards);
    agent.offered.add(mesh);
    return jvm.main.call(() -> host.offer(spec.build()));
  }

  Future<Void> withdraw(String mesh) {
    offers.remove(mesh);
    agent.withdrawing.add(mesh);
    return jvm.main.call(
        () -> host.withdraw(mesh, Withdrawal.FINAL, settings.get(MeshSettings.CLEANUP_TIMEOUT)));
  }

  /** Spawns a singleton, as a JVM does that has not found it. */
  Future<?> spawnSingleton(String mesh) {
    return jvm.main.call(() -> controllers.spawn(spec(mesh, OfferKind.SINGLETON, 1).build()));
  }

  /** Supervises a verticle on a proc agent of its own. */
  Future<Void> supervise(String mesh) {
    String proc = member.localNode() + "-" + mesh;
    FakeOfferAgent own =
        new FakeOfferAgent(this, proc, Optional.empty(), application.check::onStart);
    own.offered.add(mesh);
    SpawnMesh.Builder spec = spec(mesh, OfferKind.SUPERVISED, 1);
    spec.members = List.of(proc);
    return jvm.main.call(
        () -> own.endpoint.open().compose(open -> controllers.spawnOwned(spec.build())));
  }

  private SpawnMesh.Builder spec(String mesh, OfferKind kind, int ranks) {
    SpawnMesh.Builder spec = new SpawnMesh.Builder(mesh, MeshKind.ACTORS);
    spec.type = kind.type();
    spec.extent = Extent.of(OfferKind.DIMENSION, ranks);
    spec.restart = Optional.of(application.restartPolicy);
    return spec;
  }

  /** Whether it runs, and is not leaving. */
  boolean isUp() {
    return jvm.isAlive() && !leaving;
  }

  String versionName() {
    return settings.get(MeshSettings.APPLICATION_VERSION);
  }

  boolean hasArbiter() {
    return session.isPresent();
  }

  boolean isReady() {
    return started.succeeded() && tenure() > 0;
  }

  /** Why its local readiness check fails; "" if it passes. */
  String localProblem() {
    StringBuilder found = new StringBuilder();
    world.await(
        jvm.main.call(
            () -> host.localProblem().andThen(done -> done.result().ifPresent(found::append))));
    return found.toString();
  }

  /** The number of its tenure; 0 without quorum. */
  long tenure() {
    return fence.tenure().map(QuorumFence.Tenure::number).orElse(0L);
  }

  /** Hands over its ranks, its controllers and its vote, and stays a member. */
  Future<Void> leave() {
    world.history.step(this + " leaves");
    leaving = true;
    return started.transform(
        any ->
            jvm.main.call(
                () ->
                    host.leave(new ShutdownBudget(settings))
                        .transform(moved -> agent.close())
                        .transform(stopped -> host.stop())
                        .transform(stopped -> handControllersOver())
                        .transform(handedOver -> quorum.leave())
                        .andThen(left -> session.ifPresent(Arbiter.Session::close))
                        .transform(left -> store.stop())
                        .transform(stopped -> endpoint.close())));
  }

  private Future<?> handControllersOver() {
    long own =
        offers.keySet().stream()
            .filter(mesh -> world.network.listeners(Addresses.controller(mesh)).contains(member))
            .count();
    if (own > FEW_CONTROLLERS && !application.up().isEmpty()) {
      world.coverage.reach(Danger.MANY_CONTROLLERS_LEAVE);
    }
    return controllers.leave();
  }

  /** Exits, while its node continues to exist. */
  void kill() {
    world.history.step(this + " exits");
    jvm.exit();
    world.cluster.onExit(member);
    session.ifPresent(any -> application.arbiter.onExit(this));
  }

  /** Sends a command from this JVM. */
  <R> Future<R> request(String address, Action action, Object body, Class<R> reply) {
    world.history.step(action.text() + " at " + address);
    return new SimulatedTransport(world.network, jvm, member, 0, false)
        .ask(address, action, body, reply, Duration.ofMinutes(1));
  }

  private ControllerStore store() {
    return store;
  }

  @Override
  public Scheduler scheduler() {
    return jvm;
  }

  @Override
  public Transport transport(long takeovers) {
    return new SimulatedTransport(world.network, jvm, member, takeovers, true);
  }

  @Override
  public MeshRegistry storage() {
    return registry;
  }

  @Override
  public NodeQuorum quorum() {
    return quorum;
  }

  @Override
  public Context newDeployment() {
    return new Context(world.timeline, jvm);
  }

  @Override
  public String toString() {
    return member.localNode();
  }
}
