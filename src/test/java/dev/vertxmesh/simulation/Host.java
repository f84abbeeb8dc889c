package dev.vertxmesh.simulation;

import dev.vertxmesh.controller.SimulatedControllers;
import dev.vertxmesh.host.SimulatedHostAgent;
import dev.vertxmesh.host.service.BeforeUpdateRuns;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.QuorumLease;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import dev.vertxmesh.protocol.ServiceMessages.Unshared;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.ControllerStore;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Majority;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.runtime.quorum.Voter;
import dev.vertxmesh.runtime.storage.MeshStore;
import dev.vertxmesh.service.Deployer;
import dev.vertxmesh.service.Services;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** One run of a host: the shipped agent, quorum, store and controllers on a simulated JVM. */
final class Host implements SimulatedControllers.Environment, SimulatedHostAgent.Environment {

  private static final Duration LEAVE_LIMIT = Duration.ofSeconds(30);

  private static final Duration RELOAD_WAIT = Duration.ofMinutes(2);

  final Machine machine;
  final Jvm jvm;
  final Member member;
  final SimulatedJars jars;

  /** How often it has gained quorum; its procs with fast failover were killed in between. */
  int quorumTerms;

  Duration quorumSince = Duration.ZERO;
  Duration quorumUntil = Duration.ZERO;

  /** The file of a service that two versions cannot share. */
  Future<Unshared> unshared = Future.succeededFuture(new Unshared(Optional.empty()));

  private final World world;
  private final RegistryClient registry;
  private final HostRecord record;
  private final NodeQuorum quorum;
  private final Supplier<Future<Void>> joinQuorum;
  private final MeshStore store;
  private final SimulatedHostAgent agent;
  private final SimulatedControllers controllers;
  private final List<Proc> procs = new ArrayList<>();
  private boolean started;
  private boolean leaving;
  private boolean reloading;
  private long reloadingSince;

  /** The standalone replicas that it has recorded, once it has exited. */
  private List<Proc> records = List.of();

  Host(World world, Machine machine, String node) {
    Settings settings = world.settings;
    Instant now = world.timeline.instant();
    String name = machine.name;
    this.world = world;
    this.machine = machine;
    this.jvm = new Jvm(world.timeline, node);
    this.member = new Member(node, machine, jvm);
    this.jars = new SimulatedJars(world, this);
    this.registry = new RegistryClient(world.timeline, world.cluster, member, this::store);
    this.record =
        new HostRecord(
            name, node, Addresses.host(name), 0, now, name, machine.capacity, "", machine.java);
    String seat = machine.disk.voters().map(stored -> stored.host().seat()).orElse(node);
    Duration timeout = settings.get(MeshSettings.QUORUM_TIMEOUT);
    String ip = world.oneMachine ? "127.0.0.1" : name;
    Voter voter = new Voter(seat, name, node, ip, "", timeout.toMillis(), now);
    Scheduler heartbeats = new QuorumScheduler(world, jvm, Voter.heartbeatInterval(timeout));
    SimulatedDisk.Mount disk =
        machine.disk.mount(
            jvm, other -> Optional.ofNullable(world.oneMachine ? world.host(other) : null));
    this.quorum =
        new NodeQuorum(
            new NodeQuorum.Ports(
                heartbeats,
                transport(0),
                member,
                new Majority(member, registry.voters()),
                member::nodes,
                this::meshesThatMayFailOver));
    this.joinQuorum = () -> quorum.join(voter, ip + ":5701", disk, settings, this::onLease);
    MeshStore.Ports ports =
        new MeshStore.Ports(
            jvm.main::execute,
            jvm,
            transport(0),
            quorum,
            member,
            registry.meshes(),
            registry.controllerMap(),
            registry::reserveEpoch,
            disk,
            jars);
    this.store = new MeshStore(ports, settings, name, stateDirectory());
    this.agent = new SimulatedHostAgent(this, record, settings);
    agent.serve(new BeforeUpdateRuns(jvm, now.toEpochMilli(), world.migrations.launcher(jvm)));
    agent.serveUnshared(() -> unshared);
    this.controllers = new SimulatedControllers(this, settings);
  }

  /** Adopts the standalone replicas of the run before it, and ends all else; precedes the start. */
  void succeed(Host earlier) {

    earlier.procs().stream().filter(proc -> !proc.isAdoptable()).forEach(Proc::kill);
    List<Proc> recorded =
        earlier.records.stream()
            .sorted(
                Comparator.comparingLong((Proc proc) -> proc.request.epoch())
                    .thenComparingLong(proc -> proc.request.incarnation()))
            .toList();
    for (Proc proc : recorded) {
      if (proc.jvm.isAlive()) {
        proc.adoptBy(this);
        procs.add(proc);
      }
    }
    earlier.procs.removeAll(procs);
    jvm.execute(
        () ->
            recorded.forEach(
                proc ->
                    agent.adopt(
                        proc.request,
                        proc.instance.rank,
                        Optional.<SimulatedHostAgent.Child>of(proc)
                            .filter(any -> proc.jvm.isAlive()))));
  }

  void start() {
    world.cluster.join(member);
    member.side.hosts.removeIf(earlier -> earlier.name().equals(machine.name));
    member.side.hosts.put(record);
    quorum.expectReplica();
    jvm.main
        .call(
            () ->
                agent
                    .open()
                    .compose(open -> joinQuorum.get())
                    .compose(voting -> store.start())
                    .compose(restored -> controllers.start()))
        .onComplete(done -> started = true, failure -> crash());
  }

  Path stateDirectory() {
    return Path.of("/state", machine.name);
  }

  private void onLease(QuorumLease lease) {
    if (quorumUntil.compareTo(jvm.now()) <= 0 && lease.deadline().compareTo(jvm.now()) > 0) {
      quorumSince = jvm.now();
      quorumTerms++;
    }
    quorumUntil = lease.deadline();
    agent.onLease(lease);
  }

  /** Members that miss heartbeats because of the {@link QuorumScheduler} are not suspects. */
  private List<MeshRecord> meshesThatMayFailOver() {
    return member.side.meshes.list().stream()
        .filter(
            mesh ->
                !world.isReliable()
                    || !member.isPresent(mesh.node())
                    || mesh.isForeignTo(quorum.clusterIds()))
        .toList();
  }

  /** Whether it has started, and neither is shutting down nor has exited. */
  boolean isUp() {
    return started && !leaving && jvm.isAlive();
  }

  /** Whether it is in the cluster of the first hosts; another one does not know their meshes. */
  boolean isInFirstCluster() {
    return quorum.clusterIds().contains(World.FIRST_NODE);
  }

  boolean isLeaving() {
    return leaving;
  }

  boolean isDrained() {
    return agent.isDrained();
  }

  List<Proc> procs() {
    return procs.stream().filter(proc -> proc.jvm.isAlive()).toList();
  }

  Future<MeshState> spawn(SpawnMesh spec) {
    Promise<MeshState> spawned = Promise.promise();
    jvm.execute(() -> controllers.spawn(spec).onComplete(spawned));
    return spawned.future();
  }

  void stopFailover() {
    jvm.execute(controllers::stopFailover);
  }

  Future<Deployed> deploy(DeployService request) {
    Promise<Deployed> deployed = Promise.promise();
    SimulatedDeployer ports = new SimulatedDeployer(this);
    jvm.execute(
        () ->
            request
                .jar()
                .map(jars::upload)
                .orElseGet(Future::succeededFuture)
                .compose(uploaded -> new Deployer(ports.services(), ports).deploy(request))
                .onComplete(deployed));
    return deployed.future();
  }

  Future<Void> stopService(String name) {
    Services services = new SimulatedDeployer(this).services();
    return jvm.main.call(
        () ->
            services
                .find(name)
                .map(found -> found.orElseThrow(() -> ErrorCode.NOT_FOUND.because("no " + name)))
                .compose(
                    service -> services.stop(service, Ranks.none(), "a stop", Optional.empty())));
  }

  Future<Void> stopMesh(String mesh) {
    StopMesh stop = new StopMesh(mesh, Ranks.none(), "a stop", LEAVE_LIMIT, false);
    return jvm.main.call(
        () ->
            transport(0)
                .ask(
                    Addresses.controller(mesh),
                    Action.STOP,
                    stop,
                    MeshState.class,
                    LEAVE_LIMIT.multipliedBy(2)));
  }

  /** Moves the procs, gives up the vote, hands the controllers over and exits. */
  void shutDown() {
    leave(agent::shutDown, () -> {});
  }

  /** Leaves as in a shutdown, but without its standalone replicas, and then calls {@code next}. */
  void reload(Runnable next) {
    reloading = true;
    reloadingSince = world.timeline.now();
    leave(agent::reload, next);
  }

  /** Whether a reload has begun while {@code replica} was serving. */
  boolean isReloadingWith(Instance replica) {
    return reloading && replica.readyAt() <= reloadingSince;
  }

  private void leave(Supplier<Future<Void>> endProcs, Runnable next) {
    leaving = true;
    jvm.execute(
        () ->
            endProcs
                .get()
                .transform(stopped -> Future.join(registry.hosts().remove(record), quorum.leave()))
                .transform(left -> stopControllers())
                .onComplete(
                    stopped -> {
                      crash();
                      next.run();
                    }));
  }

  private Future<?> stopControllers() {
    if (quorum.voters().stream().allMatch(member.localNode()::equals)
        && quorum.unreachableHosts().isEmpty()) {
      world.losses.onShutdownWithoutSuccessor();
    }
    return jvm.within(LEAVE_LIMIT, "leaving", Future.join(store.stop(), controllers.stop()));
  }

  /** Kills the JVM of the host. Its procs notice that, and exit or wait for the next one. */
  void crash() {
    exit();
    world.cluster.onExit(member);
    Duration timeout = world.settings.get(MeshSettings.HOST_DETACHED_TIMEOUT);
    Duration wait = reloading ? Collections.max(List.of(timeout, RELOAD_WAIT)) : timeout;
    records = procs().stream().filter(proc -> proc.request.isStandalone()).toList();
    procs().forEach(proc -> proc.onHostGone(wait));
  }

  void powerOff() {
    machine.disk.losePower();
    exit();
    reboot();
  }

  /** Ends the processes that are left on its machine. */
  void reboot() {
    records = List.of();
    procs().forEach(Proc::kill);
  }

  private void exit() {
    if (jvm.isAlive()) {
      world.losses.onExit(this);
    }
    jvm.exit();
  }

  /** Declares the unreachable hosts with this name dead, as an operator would. */
  void forget(String name) {
    jvm.execute(() -> quorum.forget(name));
  }

  /** The other clusters that have meshes in the registry of this host. */
  List<String> foreignClusters() {
    return member.side.meshes.list().stream()
        .filter(mesh -> mesh.isForeignTo(quorum.clusterIds()))
        .flatMap(mesh -> mesh.clusterId().stream())
        .distinct()
        .toList();
  }

  /** Declares all hosts of those clusters dead, as an operator would. */
  void forgetForeignClusters() {
    foreignClusters().forEach(this::forget);
  }

  ControllerStore store() {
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
  public Members members() {
    return member;
  }

  @Override
  public Context newDeployment() {
    return new Context(world.timeline, jvm);
  }

  @Override
  public List<String> classPathEntries() {
    return machine.classPathEntries();
  }

  @Override
  public boolean hasClass(String name) {
    return machine.classes.contains(name);
  }

  @Override
  public Future<Void> provideJars(List<String> classPath) {
    return jars.provide(classPath);
  }

  @Override
  public Proc launch(String id, int rank, SpawnProcs request) {
    Proc proc = new Proc(world, this, id, rank, request);
    procs.add(proc);
    return proc;
  }

  @Override
  public String toString() {
    return machine.name;
  }
}
