package dev.vertxmesh.host.state;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ApplicationMetrics.Target;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.StateReporter;
import dev.vertxmesh.runtime.StatusWaiters;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Tracks the procs of this host, and reports their changes to the controllers. The host's own
 * status is reported too, as the only rank of an internal mesh. Confined to the host agent's
 * context.
 */
public final class Procs {

  private static final Logger LOG = LoggerFactory.getLogger(Procs.class);

  private final String host;
  private final String hostMesh;
  private final StateReporter reporter;
  private final StatusWaiters waiters;
  private final Map<String, LaunchedProc> procs = new LinkedHashMap<>();
  private final Map<String, Map<Integer, LaunchedProc>> latestByRank = new HashMap<>();
  private final Map<String, Long> epochs = new HashMap<>();
  private final Set<LaunchedProc> adopted = new HashSet<>();
  private Consumer<String> onService = mesh -> {};
  private ResourceState hostState = ResourceState.of(Status.RUNNING, 1, 1);

  public Procs(Scheduler scheduler, Transport transport, String host, Settings settings) {
    this.host = host;
    this.hostMesh = InternalNames.hostItself(host);
    this.reporter =
        new StateReporter(
            transport,
            settings.get(MeshSettings.NOTICE_TIMEOUT),
            settings.get(MeshSettings.NOTICE_MISSES),
            this::states);
    this.waiters = new StatusWaiters(scheduler, this::states);
  }

  public String host() {
    return host;
  }

  public StateReporter reporter() {
    return reporter;
  }

  public StatusWaiters waiters() {
    return waiters;
  }

  public boolean isHostStopping() {
    return hostState.status().isTerminating();
  }

  public void markHostStopping() {
    setHostStatus(Status.STOPPING, Optional.empty());
  }

  public void markHostRunning() {
    setHostStatus(Status.RUNNING, Optional.empty());
  }

  public void markHostStopped(String reason) {
    Subject subject = new Subject(Subject.Kind.HOST, "host " + host);
    Cause cause = Cause.of(DetectedBy.REQUEST, reason);
    setHostStatus(
        Status.STOPPED,
        Optional.of(MeshEvent.ended(subject, Status.STOPPED, cause, Instant.now())));
  }

  private void setHostStatus(Status status, Optional<MeshEvent> event) {
    hostState =
        new ResourceState(status, hostState.incarnation(), hostState.generation() + 1, event);
    repeat(hostMesh, 0);
  }

  /** Remembers the epoch of a controller, or rejects it if a newer one is known. */
  public void requireEpoch(String mesh, long epoch) {
    long known = epochs.getOrDefault(mesh, epoch);
    if (epoch < known) {
      throw ErrorCode.STALE_EPOCH.because(
          "epoch "
              + epoch
              + " of mesh '"
              + mesh
              + "' is outdated: host "
              + host
              + " has seen epoch "
              + known);
    }
    epochs.computeIfPresent(mesh, (name, before) -> epoch);
  }

  /** Whether that incarnation of that rank exists already; rejects it if a later one does. */
  public boolean hasIncarnation(ProcPlan plan) {
    long existing =
        latest(plan.mesh(), plan.rank())
            .map(LaunchedProc::plan)
            .filter(latest -> latest.epoch() == plan.epoch())
            .map(ProcPlan::incarnation)
            .orElse(0L);
    if (plan.incarnation() < existing) {
      throw ErrorCode.CONFLICT.because(
          "%s already has incarnation %s on host %s: it cannot start incarnation %s"
              .formatted(plan.place(), existing, host, plan.incarnation()));
    }
    return plan.incarnation() == existing;
  }

  public Optional<LaunchedProc> find(String id) {
    return Optional.ofNullable(procs.get(id));
  }

  public Optional<LaunchedProc> latest(String mesh, int rank) {
    return Optional.ofNullable(latestByRank.getOrDefault(mesh, Map.of()).get(rank));
  }

  /** Adds a proc, which becomes the latest incarnation of its rank. */
  public LaunchedProc admit(ProcPlan plan) {
    LaunchedProc proc = admitBeside(plan);
    epochs.put(plan.mesh(), plan.epoch());
    promote(proc);
    publish(proc, Status.NOT_EXIST);
    return proc;
  }

  /**
   * Adds a proc beside the others of its rank; it becomes the latest once they stop. A proc of a
   * newer mesh of the same name is the latest at once, because its controller ignores reports about
   * the older mesh.
   */
  public LaunchedProc admitPaired(ProcPlan plan) {
    if (latest(plan.mesh(), plan.rank())
        .filter(before -> before.plan().epoch() < plan.epoch())
        .isPresent()) {
      return admit(plan);
    }
    List<LaunchedProc> existing = live(plan.mesh(), Ranks.of(plan.rank()));
    existing.stream().filter(other -> !other.plan().isStandIn()).forEach(LaunchedProc::pair);
    if (latest(plan.mesh(), plan.rank()).filter(Procs::serves).isEmpty()) {
      return admit(plan);
    }
    LaunchedProc proc = admitBeside(plan);
    proc.pair();
    publish(proc, Status.NOT_EXIST);
    return proc;
  }

  /**
   * Adds a standalone replica that an earlier run of this host launched. The replicas of one rank
   * must be adopted in the order of their epochs and incarnations.
   */
  public LaunchedProc adopt(ProcPlan plan) {
    reporter.open(plan.mesh(), plan.request().controller());
    LaunchedProc proc = plan.isStandIn() ? admitBeside(plan) : admitPaired(plan);
    adopted.add(proc);
    proc.beginLaunch();
    return proc;
  }

  /** Whether {@code proc} has been ready, or may have been under an earlier run of this host. */
  public boolean hasServed(LaunchedProc proc) {
    return proc.isReady() || adopted.contains(proc);
  }

  /**
   * Sets the listener that is called with the proc mesh of each service whose controller reviews
   * replicas.
   */
  public void watchServices(Consumer<String> listener) {
    onService = listener;
    procs.values().forEach(this::announceService);
  }

  private void announceService(LaunchedProc proc) {
    proc.plan().request().keep().ifPresent(any -> onService.accept(proc.plan().mesh()));
  }

  /** Notifies the listener that a controller which reviews replicas has taken over {@code mesh}. */
  public void serviceTakenOver(String mesh) {
    onService.accept(mesh);
  }

  /** The procs of {@code mesh} that run or have recently exited, in the order of their start. */
  public List<LaunchedProc> of(String mesh) {
    return procs.values().stream().filter(proc -> proc.plan().mesh().equals(mesh)).toList();
  }

  /**
   * How many procs count against the limit of this host. Stand-ins, the replicas that the host has
   * restarted by itself, do not count, so that they cannot block another proc.
   */
  public int load() {
    return (int) live().stream().filter(proc -> !proc.plan().isStandIn()).count();
  }

  /** Sums the option {@code memory} of the replicas that are not stopping, by service. */
  public Map<String, Long> heapBytes() {
    Map<String, Long> heaps = new HashMap<>();
    for (ProcPlan plan : live().stream().filter(Procs::serves).map(LaunchedProc::plan).toList()) {
      plan.request()
          .service()
          .flatMap(ServiceDefinition::heapBytes)
          .ifPresent(heap -> heaps.merge(ServiceMessages.serviceOf(plan.mesh()), heap, Long::sum));
    }
    return heaps;
  }

  private static boolean serves(LaunchedProc proc) {
    return !proc.state().state().status().isTerminating();
  }

  private boolean isLatest(LaunchedProc proc) {
    return latest(proc.plan().mesh(), proc.plan().rank()).filter(proc::equals).isPresent();
  }

  /** Adds a proc without making it the latest of its rank, so the current one may keep running. */
  public LaunchedProc admitBeside(ProcPlan plan) {
    LaunchedProc proc = new LaunchedProc(plan);
    procs.put(proc.id(), proc);
    announceService(proc);
    return proc;
  }

  /** Makes the proc the latest of its rank. */
  private void promote(LaunchedProc proc) {
    ProcPlan plan = proc.plan();
    latestByRank
        .computeIfAbsent(plan.mesh(), first -> new LinkedHashMap<>())
        .put(plan.rank(), proc);
  }

  public void ready(LaunchedProc proc) {
    proc.becameReady();
    transition(proc, proc.state().live(Status.RUNNING));
  }

  /** Records a stop request, unless the proc has exited or is already stopping. */
  public void stopping(LaunchedProc proc, String reason) {
    if (!proc.hasExited()) {
      proc.recordStopReason(reason);
      transition(proc, proc.state().live(Status.STOPPING));
    }
  }

  public void stopped(LaunchedProc proc, Cause cause) {
    Optional<LaunchedProc.State> stopped = proc.state().stopped(cause, Instant.now());
    transition(proc, proc.isMoving() ? stopped.map(LaunchedProc.State::moving) : stopped);
  }

  /** Records an exit that was not requested. */
  public void exited(LaunchedProc proc, Exit exit, List<String> output, ExitEvidence found) {
    transition(proc, proc.state().exited(exit, output, found, Instant.now()));
  }

  public void failed(LaunchedProc proc, Cause cause) {
    transition(proc, proc.state().givenUp(Status.FAILED, cause, Instant.now()));
  }

  public void timedOut(LaunchedProc proc, Cause cause) {
    transition(proc, proc.state().givenUp(Status.TIMEOUT, cause, Instant.now()));
  }

  private void transition(LaunchedProc proc, Optional<LaunchedProc.State> next) {
    next.ifPresent(
        state -> {
          Status before = proc.state().state().status();
          proc.setState(state);
          publish(proc, before);
        });
  }

  /** Publishes a state change. Waiting requests are answered before it is logged. */
  private void publish(LaunchedProc proc, Status before) {
    ProcPlan plan = proc.plan();
    if (proc.isPaired() && isLatest(proc) && !serves(proc)) {
      live(plan.mesh(), Ranks.of(plan.rank())).stream()
          .filter(other -> other.isPaired() && serves(other))
          .filter(other -> other.plan().incarnation() > plan.incarnation())
          .forEach(this::promote);
    }
    if (isLatest(proc) || proc.isPaired()) {
      repeat(plan.mesh(), plan.rank());
    }
    Status now = proc.state().state().status();
    LOG.atLevel(now.isFailure() ? Level.WARN : Level.INFO)
        .log(
            "proc {}, {}{}: {} → {}: {}",
            proc.id(),
            plan.place(),
            proc.process().map(process -> ", process " + process.pid()).orElse(""),
            before.text(),
            now.text(),
            proc.reason());
  }

  /** Reports the state of a rank even if it is unchanged, because a receiver may have missed it. */
  public void repeat(String mesh, int rank) {
    reporter.changed(mesh, Ranks.of(rank));
    waiters.changed(mesh);
  }

  /** Removes an exited proc, and its mesh if no other proc remains. */
  public void forget(LaunchedProc proc) {
    ProcPlan plan = proc.plan();
    procs.remove(proc.id());
    adopted.remove(proc);
    if (isLatest(proc)) {
      latestByRank.get(plan.mesh()).remove(plan.rank());
    }
    if (procs.values().stream().noneMatch(other -> other.plan().mesh().equals(plan.mesh()))) {
      latestByRank.remove(plan.mesh());
      epochs.remove(plan.mesh());
      reporter.close(plan.mesh());
    }
    waiters.changed(plan.mesh());
  }

  /** The procs whose process has not exited, in the order of their start. */
  public List<LaunchedProc> live() {
    return procs.values().stream().filter(proc -> !proc.isGone()).toList();
  }

  /**
   * A replica of that mesh, running or recently exited, that has listened on a port. One of the
   * same version is preferred, so that a rollback does not wait for a port of the version that it
   * replaces.
   */
  public Optional<Replica> predecessor(SpawnProcs next) {
    Function<LaunchedProc, List<Integer>> ports =
        proc -> proc.replica().map(Replica::ports).orElse(List.of());
    return procs.values().stream()
        .filter(
            proc -> proc.plan().mesh().equals(next.mesh()) && proc.plan().epoch() == next.epoch())
        .filter(proc -> !ports.apply(proc).isEmpty())
        .max(
            Comparator.comparing(
                    (LaunchedProc proc) -> proc.replica().orElseThrow().wasReadyAs(next))
                .thenComparing(proc -> !proc.isGone())
                .thenComparing(proc -> ports.apply(proc).size()))
        .flatMap(LaunchedProc::replica);
  }

  /**
   * The live procs that {@code next} replaces: those of its rank, or of an earlier mesh of that
   * name.
   */
  public List<LaunchedProc> replacedBy(ProcPlan next) {
    return live().stream()
        .filter(proc -> proc.plan().mesh().equals(next.mesh()))
        .filter(proc -> proc.plan().rank() == next.rank() || proc.plan().epoch() < next.epoch())
        .toList();
  }

  /** The live procs of these ranks, including earlier incarnations. */
  public List<LaunchedProc> live(String mesh, Ranks ranks) {
    return live().stream()
        .filter(proc -> proc.plan().mesh().equals(mesh) && ranks.contains(proc.plan().rank()))
        .toList();
  }

  public StateReport states(String mesh) {
    if (!mesh.equals(hostMesh) && !latestByRank.containsKey(mesh)) {
      return StateReport.unknown(mesh, host);
    }
    return report(mesh, proc -> true);
  }

  private StateReport states(String mesh, Ranks ranks) {
    return report(mesh, proc -> ranks.contains(proc.plan().rank()));
  }

  /**
   * Builds the report of a mesh. Omits the procs of any earlier mesh of that name, which may have
   * had other ranks.
   */
  private StateReport report(String mesh, Predicate<LaunchedProc> reported) {
    if (mesh.equals(hostMesh)) {
      return new StateReport(mesh, host, true, List.of(new RankReport(Ranks.of(0), hostState)));
    }
    Collection<LaunchedProc> all = latestByRank.getOrDefault(mesh, Map.of()).values();
    Optional<Long> epoch = all.stream().map(proc -> proc.plan().epoch()).max(Long::compare);
    Predicate<LaunchedProc> included =
        reported.and(proc -> epoch.filter(latest -> latest == proc.plan().epoch()).isPresent());
    Stream<LaunchedProc> others =
        procs.values().stream()
            .filter(proc -> proc.isPaired() || !proc.isGone())
            .filter(proc -> !proc.plan().isStandIn())
            .filter(proc -> proc.plan().mesh().equals(mesh) && !isLatest(proc));
    return new StateReport(
        mesh,
        host,
        epoch,
        true,
        reports(all.stream().filter(included)),
        Optional.of(reports(others.filter(included))).filter(list -> !list.isEmpty()));
  }

  private static List<RankReport> reports(Stream<LaunchedProc> procs) {
    return RankReport.together(procs.map(proc -> proc.state().report()));
  }

  public List<HostState.Proc> describe() {
    return procs.values().stream()
        .map(
            proc ->
                new HostState.Proc(
                    proc.id(),
                    proc.plan().mesh(),
                    proc.plan().rank(),
                    proc.plan().incarnation(),
                    proc.process().map(LaunchedProcess::pid),
                    proc.state().state().status(),
                    proc.process().map(LaunchedProcess::startedAt),
                    proc.isGone() ? Optional.empty() : proc.usage(),
                    adopted.contains(proc) ? Optional.of(true) : Optional.empty(),
                    adopted.contains(proc) ? proc.plan().request().version() : Optional.empty(),
                    adopted.contains(proc)
                        ? Optional.of(proc.plan().request().classPath())
                        : Optional.empty()))
        .toList();
  }

  /** The replicas that serve, and have a metrics path. */
  public List<Target> metricsTargets() {
    return procs.values().stream()
        .filter(proc -> proc.isReady() && proc.isWanted())
        .map(LaunchedProc::plan)
        .filter(plan -> plan.request().service().flatMap(OptionTable.METRICS::of).isPresent())
        .map(
            plan ->
                new Target(
                    plan.id(),
                    ServiceMessages.serviceOf(plan.mesh()),
                    plan.rank(),
                    host,
                    plan.request().version().map(Object::toString).orElse("")))
        .toList();
  }
}
