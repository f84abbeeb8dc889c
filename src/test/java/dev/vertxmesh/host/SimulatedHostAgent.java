package dev.vertxmesh.host;

import dev.vertxmesh.host.service.BeforeUpdateRuns;
import dev.vertxmesh.host.service.ReplicaHandover;
import dev.vertxmesh.host.service.ReplicaKeeper;
import dev.vertxmesh.host.state.HostRegistration;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.WaitStatus;
import dev.vertxmesh.protocol.BeforeUpdateMessages.RunQuery;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.HostMessages.DescribeHost;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.QuorumLease;
import dev.vertxmesh.protocol.ServiceMessages.Unshared;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.runtime.ControllerClient;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Setting;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The shipped parts of a {@link HostAgent} over simulated processes. */
public final class SimulatedHostAgent {

  private static final String SHUTDOWN = "its host is stopping";

  /** The process of a proc. Its futures complete on the event loop of the host. */
  public interface Child {
    Future<Void> ready();

    Future<Exit> exited();

    /** Enters the proc in the registry. */
    Future<?> register();

    /** Sends a lease over the control socket. */
    void send(QuorumLease lease);

    /** Requests a graceful shutdown over the control socket. */
    void stop(String reason);

    void terminate();

    /** Sends SIGKILL. */
    void destroy();

    /** Has the host answer at the address of a standalone replica, and hold its lease. */
    void connect(boolean adopted);
  }

  /** What the host provides. */
  public interface Environment {
    Scheduler scheduler();

    Transport transport(long takeovers);

    Quorum quorum();

    Members members();

    MeshRegistry storage();

    List<String> classPathEntries();

    boolean hasClass(String name);

    /** Fetches the uploaded jars among these entries that this host lacks. */
    Future<Void> provideJars(List<String> classPath);

    Child launch(String id, int rank, SpawnProcs request);
  }

  private final Environment host;
  private final HostRecord record;
  private final Settings settings;
  private final Procs procs;
  private final SimulatedLauncher launcher;
  private final ProcRequests requests;
  private final ReplicaKeeper keeper;
  private final Endpoint endpoint;

  public SimulatedHostAgent(Environment host, HostRecord record, Settings settings) {
    Scheduler scheduler = host.scheduler();
    Transport transport = host.transport(0);
    this.host = host;
    this.record = record;
    this.settings = settings;
    this.procs = new Procs(scheduler, transport, record.name(), settings);
    this.launcher = new SimulatedLauncher(host, procs, settings);
    ProcMigrator migrator = new ProcMigrator(scheduler, transport, directory(host), procs);
    this.requests =
        new ProcRequests(scheduler, record, procs, launcher, migrator, launcher::plan, settings);
    this.keeper =
        new ReplicaKeeper(
            new ReplicaKeeper.Ports(
                record.name(),
                scheduler,
                transport,
                directory(host),
                procs,
                launcher,
                launcher::plan,
                settings));
    this.endpoint =
        transport
            .endpoint(record.address(), Long.MAX_VALUE)
            .on(Action.DESCRIBE_HOST, Object.class, body -> Future.succeededFuture(describe(body)))
            .on(Action.STOP_HOST, StopAll.class, requests::drain)
            .on(Action.WAIT_STATUS, WaitStatus.class, procs.waiters()::await);
    requests.serve(endpoint);
  }

  private static HostRegistration.Directory directory(Environment host) {
    return new HostRegistration.Directory(null, null) {
      @Override
      protected ControllerClient controllers() {
        return new ControllerClient(host.scheduler(), host.transport(0), host.storage());
      }

      @Override
      public Registration watch(Handler<MembershipChange> handler) {
        return host.members().watch(handler);
      }

      @Override
      public boolean hasQuorum() {
        return host.quorum().holds();
      }

      @Override
      public Future<Boolean> isStored(String mesh) {
        return host.storage().controllers().find(mesh).map(Optional::isPresent);
      }
    };
  }

  public void serve(BeforeUpdateRuns runs) {
    endpoint.on(Action.BEFORE_UPDATE, RunQuery.class, runs::onQuery);
  }

  public void serveUnshared(Supplier<Future<Unshared>> answer) {
    endpoint.on(Action.FIND_UNSHARED, Object.class, query -> answer.get());
  }

  /** Adopts a replica of an earlier run of this host; precedes {@link #open}. */
  public void adopt(SpawnProcs request, int rank, Optional<Child> running) {
    launcher.adopt(request, rank, running);
  }

  public Future<Void> open() {
    keeper.start();
    return endpoint.open();
  }

  public boolean isDrained() {
    return requests.isDrained();
  }

  public void onLease(QuorumLease lease) {
    launcher.fencer().onLease(lease);
  }

  private HostState describe(Object body) {
    List<String> classes = body instanceof DescribeHost request ? request.classes() : List.of();
    return new HostState(
        record.name(),
        record.node(),
        record.pid(),
        record.machine(),
        record.startedAt(),
        procs.isHostStopping(),
        record.maxProcs(),
        host.classPathEntries(),
        List.of(),
        procs.describe(),
        0,
        host.quorum().holds(),
        host.quorum().unreachableHosts(),
        Optional.of(requests.isDrained()),
        Optional.of(requests.readyFor()),
        host.quorum().clusterIds(),
        Optional.of(classes.stream().allMatch(host::hasClass)).filter(any -> !classes.isEmpty()),
        Optional.empty());
  }

  /** Migrates or stops all procs, and reports that the host has stopped. */
  public Future<Void> shutDown() {
    return leave(false);
  }

  /** As {@link #shutDown}, but leaves the standalone replicas that serve to the next run. */
  public Future<Void> reload() {
    return leave(true);
  }

  private Future<Void> leave(boolean reloads) {
    keeper.stop();
    StopAll request = new StopAll(SHUTDOWN, settings.get(MeshSettings.PROCESS_EXIT_TIMEOUT));
    Duration limit = settings.get(MeshSettings.CLEANUP_TIMEOUT);
    return host.scheduler()
        .within(
            limit.plus(requests.stopExtension()),
            "the shutdown",
            requests.shutDown(request, limit, proc -> reloads && ReplicaHandover.isAdoptable(proc)))
        .<Void>mapEmpty()
        .recover(late -> killAll(reloads))
        .transform(
            exited -> {
              procs.markHostStopped("it was undeployed");
              return within(MeshSettings.NOTICE_TIMEOUT, procs.reporter().whenIdle());
            })
        .transform(reported -> endpoint.close())
        .onComplete(closed -> launcher.fencer().stop());
  }

  private Future<Void> killAll(boolean reloads) {
    return Future.join(
            procs.live().stream()
                .filter(proc -> !(reloads && ReplicaHandover.isAdoptable(proc)))
                .map(proc -> launcher.kill(proc, SHUTDOWN))
                .toList())
        .mapEmpty();
  }

  private <T> Future<T> within(Setting<Duration> limit, Future<T> future) {
    return host.scheduler().within(settings.get(limit), "the shutdown", future);
  }
}
