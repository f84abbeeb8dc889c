package dev.vertxmesh.host.service;

import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.RestartHistory;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.service.Service;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restarts the failed start-first replicas of one service without its controller. Only a controller
 * can give out incarnations, so the temporary replacement, called a stand-in, reuses the
 * incarnation of the failed replica, with a new id. It is never reported: the controller replaces
 * the failed replica as usual, and the stand-in is drained once the controller's replacement is
 * ready.
 */
final class StandIns {

  private static final Logger LOG = LoggerFactory.getLogger(StandIns.class);
  private static final Restart POLICY = Restart.always().forever();
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final ReplicaKeeper.Ports host;
  private final Procs procs;
  private final String mesh;
  private final String service;
  private final Map<Integer, Rank> ranks = new TreeMap<>();

  /** Start-first replicas whose records are too old to say so. */
  private final Set<LaunchedProc> kept = new HashSet<>();

  /** Replicas that are not to be restarted. */
  private final Set<LaunchedProc> dismissed = new HashSet<>();

  private static final class Rank {
    /** The replica that served last; a stand-in gets its version. */
    private LaunchedProc last;

    private RestartHistory history = RestartHistory.NONE;

    /** When the next start is due; empty until its back-off has been chosen. */
    private Optional<Duration> due = Optional.empty();

    private int starts;
    private boolean planning;

    Rank(LaunchedProc last) {
      this.last = last;
    }
  }

  StandIns(ReplicaKeeper.Ports host, String mesh) {
    this.host = host;
    this.procs = host.procs();
    this.mesh = mesh;
    this.service = ServiceMessages.serviceOf(mesh);
  }

  /** Whether {@code proc} runs or is starting, and was not asked to stop. */
  static boolean isUp(LaunchedProc proc) {
    return !proc.state().state().status().isTerminating();
  }

  private static boolean hasFailed(LaunchedProc proc) {
    Status status = proc.state().state().status();
    return status.isFailure() || (status.isTerminated() && proc.stopReason().isEmpty());
  }

  private boolean isKept(LaunchedProc proc) {
    return (proc.plan().request().keeps() || kept.contains(proc)) && !dismissed.contains(proc);
  }

  void keep(LaunchedProc proc) {
    kept.add(proc);
  }

  void dismiss(LaunchedProc proc) {
    dismissed.add(proc);
  }

  private List<LaunchedProc> up(int rank) {
    return procs.live(mesh, Ranks.of(rank)).stream().filter(StandIns::isUp).toList();
  }

  /**
   * Notes which replica serves each rank. If two do, the older one is chosen, because its version
   * is known to work.
   */
  void observe() {
    List<LaunchedProc> all = procs.of(mesh);
    all.stream()
        .filter(procs::hasServed)
        .collect(Collectors.groupingBy(proc -> proc.plan().rank()))
        .forEach(
            (number, served) -> {
              LaunchedProc newest = served.get(served.size() - 1);
              Rank rank = ranks.computeIfAbsent(number, first -> new Rank(newest));
              rank.last =
                  served.stream()
                      .filter(StandIns::isUp)
                      .findFirst()
                      .orElse(
                          hasFailed(rank.last) && newest.stopReason().isEmpty()
                              ? rank.last
                              : newest);
            });
    ranks.values().removeIf(rank -> !all.contains(rank.last) && !isVacant(rank));
    for (Set<LaunchedProc> marked : List.of(kept, dismissed)) {
      marked.removeIf(
          proc ->
              !all.contains(proc) && ranks.values().stream().noneMatch(rank -> rank.last == proc));
    }
  }

  private boolean isVacant(Rank rank) {
    return hasFailed(rank.last) && isKept(rank.last);
  }

  /** The failed replicas that have no ready replacement on this host yet. */
  List<LaunchedProc> failed() {
    return ranks.values().stream().filter(this::isVacant).map(rank -> rank.last).toList();
  }

  private boolean needsStandIn(Rank rank) {
    return isVacant(rank) && up(rank.last.plan().rank()).isEmpty() && !procs.isHostStopping();
  }

  /** Starts a stand-in for each failed replica whose back-off is over. */
  void restart() {
    Duration now = host.scheduler().now();
    for (Rank rank : ranks.values()) {
      if (rank.planning || !needsStandIn(rank)) {
        continue;
      }
      if (rank.due.isEmpty()) {
        RestartHistory.Verdict verdict =
            rank.history.onFailure(
                POLICY, rank.last.reason(), now.toMillis(), host.scheduler().jitter());
        rank.history = verdict.history();
        rank.due = Optional.of(now.plusMillis(verdict.delay()));
      }
      if (now.compareTo(rank.due.get()) >= 0) {
        rank.due = Optional.empty();
        start(rank);
      }
    }
  }

  private void start(Rank rank) {
    ProcPlan failed = rank.last.plan();
    int used =
        procs.of(mesh).stream()
            .filter(proc -> proc.plan().rank() == failed.rank())
            .mapToInt(proc -> proc.plan().request().standIn().orElse(0))
            .max()
            .orElse(0);
    rank.starts = Math.max(rank.starts, used) + 1;
    rank.planning = true;
    SpawnProcs request = failed.request().asStandIn(failed.rank(), rank.starts);
    Future.succeededFuture(request)
        .compose(host.planner())
        .onComplete(done -> rank.planning = false)
        .onFailure(
            failure -> LOG.warn("cannot restart {}: {}", failed.place(), failure.getMessage()))
        .onSuccess(
            plans -> {
              if (needsStandIn(rank)) {
                LaunchedProc standIn = procs.admitBeside(plans.get(0));
                LOG.warn(
                    "host {} restarts {} as proc {}, because it has no quorum or reaches no controller",
                    procs.host(),
                    failed.place(),
                    standIn.id());
                host.runner().start(standIn);
                standIn.settled().onSuccess(settled -> checkActors(false));
              }
            });
  }

  // The actors of clustered replicas

  /** Checks the actors of stand-ins, and if {@code unsupervised} those of all kept replicas. */
  void checkActors(boolean unsupervised) {
    GetStates query = new GetStates(service, Optional.empty());
    for (LaunchedProc proc : procs.of(mesh)) {
      ProcPlan plan = proc.plan();
      if (proc.isReady()
          && isUp(proc)
          && isKept(proc)
          && !plan.request().isStandalone()
          && (unsupervised || plan.isStandIn())) {
        host.client()
            .ask(Addresses.proc(proc.id()), Action.GET_STATES, query, StateReport.class, TIMEOUT)
            .onSuccess(report -> onActors(proc, report));
      }
    }
  }

  /**
   * Handles the actor states of a replica. If its actor has failed, the whole proc is replaced,
   * because a host cannot give an actor a new incarnation.
   */
  private void onActors(LaunchedProc proc, StateReport report) {
    if (!isUp(proc)
        || report.all().stream().anyMatch(one -> !one.state().status().isTerminated())) {
      return;
    }
    Optional<Cause> end =
        report.states().stream()
            .flatMap(one -> one.state().event().stream())
            .map(event -> event.cause())
            .findFirst();
    if (proc.plan().isStandIn() && !report.known()) {
      spawnActor(proc);
    } else if (end.filter(cause -> cause.learned() == DetectedBy.REQUEST).isPresent()) {
      dismiss(proc);
    } else if (proc.plan().isStandIn() || up(proc.plan().rank()).size() == 1) {
      replace(proc, end.orElseGet(() -> Cause.of(DetectedBy.POLL, "its verticle is not deployed")));
    }
  }

  /**
   * Deploys the verticle of a stand-in. The actor uses the epoch of its proc, so its fencing token
   * is below any that a controller issues.
   */
  private void spawnActor(LaunchedProc proc) {
    ProcPlan plan = proc.plan();
    SpawnActors spawn =
        Service.actorSpec(service)
            .spawnActors(
                plan.epoch(),
                Addresses.controller(service),
                Duration.ZERO,
                plan.request().extent(),
                Ranks.of(plan.rank()),
                plan.incarnation(),
                Optional.empty());
    host.client()
        .tell(Addresses.proc(proc.id()), Action.SPAWN_ACTORS, spawn, TIMEOUT)
        .onFailure(
            failure ->
                LOG.warn(
                    "{} has not deployed its verticle yet: {}", proc.id(), failure.getMessage()));
  }

  private void replace(LaunchedProc proc, Cause cause) {
    procs.failed(proc, cause);
    host.runner().kill(proc, "its verticle does not run");
  }
}
