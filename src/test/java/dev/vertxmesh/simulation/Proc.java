package dev.vertxmesh.simulation;

import dev.vertxmesh.host.SimulatedHostAgent;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.QuorumLease;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.runtime.Fence;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.simulation.Version.Defect;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Optional;

/**
 * The process of a proc: it starts, runs a {@link FakeProcAgent} or a standalone application,
 * fences itself and exits.
 */
final class Proc implements SimulatedHostAgent.Child {

  private static final int KILLED = 137;
  private static final int TERMINATED = 143;
  private static final Duration TIME_TO_CRASH = Duration.ofSeconds(2);

  /** How long the registry still lists a proc that has exited. */
  private static final Duration UNREGISTRATION = Duration.ofMillis(100);

  final World world;

  final String id;
  final SpawnProcs request;
  final Jvm jvm;
  final Transport transport;
  final Instance instance;
  final FakeProcAgent agent;

  /** The run of the host that has launched or adopted it. */
  Host host;

  private ProcRecord record;
  private Optional<FakeStandaloneReplica> replica = Optional.empty();
  private final Fence fence;
  private final Promise<Void> ready = Promise.promise();
  private Promise<Exit> exited = Promise.promise();

  Proc(World world, Host host, String id, int rank, SpawnProcs request) {
    this.world = world;
    this.host = host;
    this.id = id;
    this.request = request;
    this.jvm = new Jvm(world.timeline, id);
    this.transport = new SimulatedTransport(world.network, jvm, host.member, 0, true);
    this.fence = new Fence(jvm, this::onFenced);
    Version version =
        Version.named(request.classPath().stream().findFirst().orElse(Version.good(1).name()));
    this.instance = new Instance(this, request, rank, version);
    this.record = record();
    this.agent = new FakeProcAgent(this);
    instance.enter(Status.INITIALIZING);
    jvm.after(world.timeline.between(500, 2_000), this::boot);
  }

  private ProcRecord record() {
    String node = host.member.localNode();
    return new ProcRecord(
        id,
        request.mesh(),
        instance.rank,
        request.incarnation(),
        host.machine.name,
        request.isStandalone() ? node : node + "/" + id,
        Addresses.proc(id),
        0,
        world.timeline.instant(),
        instance.version.name());
  }

  private void boot() {
    Defect defect = instance.version.defect();
    if (instance.cannotStart()) {
      exit(1);
      return;
    }
    if (defect == Defect.PROC_CRASHES) {
      jvm.after(TIME_TO_CRASH, () -> exit(1));
    }
    if (!request.isStandalone()) {
      agent.open();
    }
    instance.enter(Status.RUNNING);
    host.jvm.execute(ready::complete);
  }

  void exit(int code) {
    if (!jvm.isAlive()) {
      return;
    }
    jvm.exit();
    agent.onExit();
    instance.enter(code == 0 || code == TERMINATED ? Status.STOPPED : Status.FAILED);
    host.jvm.execute(() -> exited.complete(new Exit(code)));
    host.jvm.after(UNREGISTRATION, this::unregister);
  }

  /** A standalone replica that serves waits so long for the next run of its host. */
  void onHostGone(Duration detachedTimeout) {
    Host gone = host;
    if (request.isStandalone() && instance.isRunning() && !detachedTimeout.isZero()) {
      jvm.after(
          detachedTimeout,
          () -> {
            if (host == gone) {
              endWithHost();
            }
          });
    } else {
      endWithHost();
    }
  }

  boolean isAdoptable() {
    return request.isStandalone() && instance.isRunning() && !instance.endsWithHost;
  }

  void adoptBy(Host successor) {
    host = successor;
    record = record();
    exited = Promise.promise();
  }

  private void endWithHost() {
    instance.endsWithHost = true;
    jvm.execute(() -> agent.stopSilently("its host is gone"));
    jvm.after(world.settings.get(MeshSettings.LIFELINE_CLOSE_GRACE), this::kill);
  }

  @Override
  public Future<Void> ready() {
    return ready.future();
  }

  @Override
  public Future<Exit> exited() {
    return exited.future();
  }

  @Override
  public Future<?> register() {
    if (!request.isStandalone()) {
      host.member.attached.add(record.node());
      announce(MembershipChange.Kind.JOINED);
    }
    return host.storage()
        .procs()
        .put(record)
        .onComplete(
            written -> {
              if (!jvm.isAlive()) {
                host.jvm.after(UNREGISTRATION, this::unregister);
              } else if (written.failed() && request.isStandalone()) {
                host.jvm.after(
                    world.settings.get(MeshSettings.REGISTRY_RECONCILE_INTERVAL), this::register);
              }
            });
  }

  private void unregister() {
    agent.close();
    replica.ifPresent(FakeStandaloneReplica::close);
    host.member.side.procs.remove(record);
    if (host.member.attached.remove(record.node())) {
      announce(MembershipChange.Kind.LEFT);
    }
  }

  private void announce(MembershipChange.Kind change) {
    host.member.side.members.stream()
        .filter(member -> world.network.passesMembers(host.machine, member.machine))
        .forEach(member -> member.report(change, record.node()));
  }

  @Override
  public void connect(boolean adopted) {
    replica = Optional.of(new FakeStandaloneReplica(this, adopted));
  }

  @Override
  public void send(QuorumLease lease) {
    replica.ifPresentOrElse(own -> own.onLease(lease), () -> jvm.execute(() -> onLease(lease)));
  }

  /** The Java agent of a standalone replica gets the deadline of its lease. */
  void extendLease(Duration deadline) {
    jvm.execute(() -> extendFence(deadline));
  }

  private void extendFence(Duration deadline) {
    boolean isFirst = fence.check().isEmpty();
    fence.extend(deadline);
    if (isFirst) {
      watchFence();
    }
  }

  void onFenced() {
    instance.isOrphaned |= request.isStandalone();
    destroy();
  }

  private void onLease(QuorumLease lease) {
    Duration left = lease.deadline().minus(jvm.now());
    if (request.fastFailover().orElse(false)) {
      extendFence(lease.deadline());
    }
    if (!left.isNegative()) {
      lease.failingOver().forEach(agent.leases::renew);
    }
  }

  private void watchFence() {
    fence
        .check()
        .ifPresent(
            due -> jvm.after(due.minus(jvm.now()).plus(Fence.CHECK_INTERVAL), this::watchFence));
  }

  @Override
  public void stop(String reason) {
    Duration deadline = world.settings.get(MeshSettings.PROCESS_EXIT_TIMEOUT);
    jvm.execute(() -> agent.stopAll(ActorStop.graceful(reason, deadline)));
  }

  @Override
  public void terminate() {
    instance.isSignalled = true;
    jvm.execute(() -> exit(TERMINATED));
  }

  @Override
  public void destroy() {
    instance.isSignalled = true;
    kill();
  }

  /** Ends it as a fault does. */
  void kill() {
    exit(KILLED);
  }

  @Override
  public String toString() {
    return id;
  }
}
