package dev.vertxmesh.simulation;

import dev.vertxmesh.agent.Fence;
import dev.vertxmesh.host.SimulatedHostAgent;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.QuorumLease;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.simulation.Version.Defect;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;

/** The process of a proc: it starts, runs a {@link FakeProcAgent}, fences itself and exits. */
final class Proc implements SimulatedHostAgent.Child {

  private static final int KILLED = 137;
  private static final int TERMINATED = 143;
  private static final Duration TIME_TO_CRASH = Duration.ofSeconds(2);

  /** How long the registry still lists a proc that has exited. */
  private static final Duration UNREGISTRATION = Duration.ofMillis(100);

  final World world;
  final Host host;
  final String id;
  final SpawnProcs request;
  final Jvm jvm;
  final Transport transport;
  final Instance instance;
  final FakeProcAgent agent;

  private final ProcRecord record;
  private final Fence fence;
  private final Promise<Void> ready = Promise.promise();
  private final Promise<Exit> exited = Promise.promise();

  Proc(World world, Host host, String id, int rank, SpawnProcs request) {
    this.world = world;
    this.host = host;
    this.id = id;
    this.request = request;
    this.jvm = new Jvm(world.timeline, id);
    this.transport = new SimulatedTransport(world.network, jvm, host.member, 0, true);
    this.fence = new Fence(jvm, this::kill);
    Version version = Version.named(request.classPath().get(0));
    this.instance = new Instance(this, request, rank, version);
    this.record =
        new ProcRecord(
            id,
            request.mesh(),
            rank,
            request.incarnation(),
            host.machine.name,
            host.member.localNode() + "/" + id,
            Addresses.proc(id),
            0,
            world.timeline.instant(),
            version.name());
    this.agent = new FakeProcAgent(this);
    instance.enter(Status.INITIALIZING);
    jvm.after(world.timeline.between(500, 2_000), this::boot);
  }

  private void boot() {
    Defect defect = instance.version.defect();
    if (defect == Defect.PROC_FAILS_AT_START) {
      exit(1);
      return;
    }
    if (defect == Defect.PROC_CRASHES) {
      jvm.after(TIME_TO_CRASH, () -> exit(1));
    }
    agent.open();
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

  void onHostGone() {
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
    host.member.attached.add(record.node());
    announce(MembershipChange.Kind.JOINED);
    return host.storage()
        .procs()
        .put(record)
        .onComplete(
            written -> {
              if (!jvm.isAlive()) {
                host.jvm.after(UNREGISTRATION, this::unregister);
              }
            });
  }

  private void unregister() {
    agent.close();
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
  public void send(QuorumLease lease) {
    jvm.execute(() -> onLease(lease));
  }

  private void onLease(QuorumLease lease) {
    Duration left = lease.deadline().minus(jvm.now());
    if (request.fastFailover().orElse(false)) {
      boolean isFirst = fence.check().isEmpty();
      fence.extend(lease.deadline());
      if (isFirst) {
        watchFence();
      }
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
    jvm.execute(() -> exit(TERMINATED));
  }

  @Override
  public void kill() {
    exit(KILLED);
  }

  @Override
  public String toString() {
    return id;
  }
}
