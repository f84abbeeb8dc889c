package dev.vertxmesh.host;

import dev.vertxmesh.host.service.StopDeadlines;
import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.ProcLauncher;
import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.HostStopped;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.PendingSpawns;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the requests that start, replace, stop and drain the procs of a host. */
final class ProcRequests {

  private static final Logger LOG = LoggerFactory.getLogger(HostAgent.class);

  private final Scheduler scheduler;
  private final HostRecord record;
  private final Procs procs;
  private final ProcLauncher runner;
  private final ProcMigrator migrator;
  private final Function<SpawnProcs, Future<List<ProcPlan>>> planner;
  private final StopDeadlines deadlines;
  private final PendingSpawns pending = new PendingSpawns();
  private Optional<Future<HostStopped>> stop = Optional.empty();
  private boolean closing;
  private boolean drained;
  private Duration readySince;

  /** {@code planner} fails for a request that this host cannot run. */
  ProcRequests(
      Scheduler scheduler,
      HostRecord record,
      Procs procs,
      ProcLauncher runner,
      ProcMigrator migrator,
      Function<SpawnProcs, Future<List<ProcPlan>>> planner,
      Settings settings) {
    this.deadlines = new StopDeadlines(settings);
    this.scheduler = scheduler;
    this.readySince = scheduler.now();
    this.record = record;
    this.procs = procs;
    this.runner = runner;
    this.migrator = migrator;
    this.planner = planner;
  }

  /** Adds the handlers to {@code endpoint}, except that of {@code stop-host}, and returns it. */
  <E extends Endpoint> E serve(E endpoint) {
    endpoint
        .on(Action.SPAWN_PROCS, SpawnProcs.class, request -> onSpawn(request, this::accept))
        .on(Action.SPAWN_BESIDE, SpawnProcs.class, request -> onSpawn(request, this::acceptBeside))
        .on(Action.REBALANCE, MeshQuery.class, request -> onRebalance())
        .on(Action.STOP_PROCS, StopRanks.class, this::onStopProcs)
        .on(Action.KILL_PROCS, StopRanks.class, this::onKillProcs)
        .on(Action.GET_STATES, GetStates.class, this::onGetStates)
        .on(Action.STREAM_STATES, StreamStates.class, this::onStreamStates);
    return endpoint;
  }

  /**
   * Migrates procs, stops the rest, and accepts none afterwards. It takes at most {@code limit} and
   * the {@link #stopExtension()}.
   *
   * @param stays the replicas that a reload leaves to the next run of this host. They are not
   *     reported as stopped, so their controllers wait for it
   */
  Future<HostStopped> shutDown(StopAll request, Duration limit, Predicate<LaunchedProc> stays) {
    closing = true;
    Duration grace = request.deadline();
    Duration migrationTimeout =
        Collections.max(
            List.of(Deadlines.forAnswers(grace), Deadlines.forNextLevel(limit.minus(grace))));
    return stopAllProcs(request, migrationTimeout, true, stays);
  }

  /** The time that the stop timeouts of the running replicas add to a shutdown. */
  Duration stopExtension() {
    return deadlines.extension(procs.live());
  }

  boolean isDrained() {
    return drained;
  }

  /** For how long this host has been eligible for rebalancing, unless it is drained. */
  Duration readyFor() {
    return scheduler.now().minus(readySince);
  }

  private Future<Ack> onRebalance() {
    drained = false;
    return Future.succeededFuture(Ack.YES);
  }

  private Future<Ack> onSpawn(SpawnProcs request, BiConsumer<SpawnProcs, List<ProcPlan>> start) {
    refuseWhileStopping();
    procs.requireEpoch(request.mesh(), request.epoch());
    if (request.ranks().size() > record.maxProcs()) {
      requireCapacity(request.ranks().size(), procs.load());
    }
    return pending
        .until(
            request.mesh(),
            request.epoch(),
            request.incarnation(),
            request.ranks(),
            planner.apply(request.withEffectiveLease()))
        .map(
            plans -> {
              refuseWhileStopping();
              procs.requireEpoch(request.mesh(), request.epoch());
              start.accept(request, plans);
              return Ack.YES;
            });
  }

  /**
   * Starts successors beside the procs that they replace. If the old proc is on this host, the proc
   * limit may be exceeded until it has exited.
   */
  private void acceptBeside(SpawnProcs request, List<ProcPlan> plans) {
    for (ProcPlan plan : plans) {
      if (procs.find(plan.id()).isEmpty() && !procs.hasIncarnation(plan)) {
        requireCapacity(procs.replacedBy(plan).isEmpty() ? 1 : 0, procs.load());
        procs.reporter().open(request.mesh(), request.controller());
        runner.start(procs.admitPaired(plan).asSuccessor());
      }
    }
  }

  private void accept(SpawnProcs request, List<ProcPlan> plans) {
    List<ProcPlan> missing = plans.stream().filter(plan -> !procs.hasIncarnation(plan)).toList();
    Set<LaunchedProc> replaced = new LinkedHashSet<>();
    missing.forEach(plan -> replaced.addAll(procs.replacedBy(plan)));
    long leaving = replaced.stream().filter(proc -> !proc.plan().isStandIn()).count();
    requireCapacity(missing.size(), procs.load() - (int) leaving);
    procs.reporter().open(request.mesh(), request.controller());
    List<LaunchedProc> admitted = missing.stream().map(procs::admit).toList();
    // Two procs of one rank must never run at once.
    String reason =
        request.incarnation() == 1
            ? "its mesh is spawned again"
            : "incarnation " + request.incarnation() + " begins";
    // A start-first replica is the exception: it is drained once its successor is ready. It may
    // serve before it counts as ready, because readiness waits for the registry.
    replaced.stream()
        .filter(before -> !(request.keeps() && before.plan().request().keeps()))
        .forEach(before -> runner.kill(before, reason));
    admitted.forEach(runner::start);
    plans.stream()
        .filter(plan -> !missing.contains(plan))
        .forEach(plan -> procs.repeat(plan.mesh(), plan.rank()));
  }

  private void refuseWhileStopping() {
    if (procs.isHostStopping()) {
      throw ErrorCode.CONFLICT.because(
          "host " + record.name() + " is stopping: spawn on another host, or later");
    }
  }

  private void requireCapacity(int additional, int live) {
    if (additional > 0 && live + additional > record.maxProcs()) {
      throw ErrorCode.CONFLICT.because(
          ("host %s runs %s of at most %s procs, and %s more would make %s: spawn on other"
                  + " hosts, or raise %s")
              .formatted(
                  record.name(),
                  live,
                  record.maxProcs(),
                  additional,
                  live + additional,
                  MeshSettings.HOST_MAX_PROCS));
    }
  }

  private Future<Ack> onStopProcs(StopRanks request) {
    runner
        .stopProcs(matchingProcs(request), request.reason(), request.deadline())
        .onFailure(failure -> LOG.error("cannot stop {}", request.mesh(), failure));
    return Future.succeededFuture(Ack.YES);
  }

  /** Sends KILL at once, whatever the deadline. */
  private Future<Ack> onKillProcs(StopRanks request) {
    matchingProcs(request).forEach(proc -> runner.kill(proc, request.reason()));
    return Future.succeededFuture(Ack.YES);
  }

  private List<LaunchedProc> matchingProcs(StopRanks request) {
    procs.requireEpoch(request.mesh(), request.epoch());
    pending.stop(request);
    List<LaunchedProc> matchingProcs =
        procs.live(request.mesh(), request.ranks()).stream()
            .filter(proc -> request.covers(proc.plan().epoch(), proc.plan().incarnation()))
            .toList();
    if (request.moving().orElse(false)) {
      matchingProcs.stream().filter(LaunchedProc::isWanted).forEach(LaunchedProc::move);
    }
    return matchingProcs;
  }

  /** Migrates procs, stops the rest, and accepts procs again afterwards. */
  Future<HostStopped> drain(StopAll request) {
    if (stop.isEmpty()) {
      Duration migrationTimeout =
          Deadlines.forAnswers(request.deadline()).plus(LeaveHost.START_ALLOWANCE);
      boolean useServiceTimeouts = request.serviceTimeouts().orElse(false);
      Duration longest =
          deadlines
              .longest(procs.live())
              .map(LeaveHost.START_ALLOWANCE::plus)
              .filter(
                  serviceTimeout ->
                      useServiceTimeouts && serviceTimeout.compareTo(migrationTimeout) > 0)
              .orElse(migrationTimeout);
      Future<HostStopped> stopped =
          stopAllProcs(request, longest, useServiceTimeouts, proc -> false)
              .andThen(done -> afterDrain());
      stop = Optional.of(stopped).filter(future -> !future.isComplete());
      return stopped;
    }
    return stop.get();
  }

  /** Accepts procs again, unless the host is shutting down. */
  private void afterDrain() {
    stop = Optional.empty();
    if (!closing) {
      LOG.info("host {}: stopping → running: the drain is over", record.name());
      drained = true;
      readySince = scheduler.now();
      procs.markHostRunning();
    }
  }

  /**
   * Migrates the procs of this host, and stops the rest. A drain leaves the procs that cannot
   * migrate running, and fails with the reason.
   *
   * @param migrationTimeout how long to wait for migrations
   * @param useServiceTimeouts whether the stop timeout of a service overrides the request's
   *     deadline
   * @param stays the procs that are left alone; the others of their meshes stop without migrating
   */
  private Future<HostStopped> stopAllProcs(
      StopAll request,
      Duration migrationTimeout,
      boolean useServiceTimeouts,
      Predicate<LaunchedProc> stays) {
    procs.markHostStopping();
    List<LaunchedProc> live = procs.live().stream().filter(stays.negate()).toList();
    Function<List<LaunchedProc>, Optional<Duration>> serviceTimeout =
        meshProcs -> useServiceTimeouts ? deadlines.longest(meshProcs) : Optional.empty();
    Map<String, Duration> migrations = new LinkedHashMap<>();
    byMesh(live)
        .forEach(
            (mesh, meshProcs) ->
                migrations.put(
                    mesh,
                    serviceTimeout
                        .apply(meshProcs)
                        .map(LeaveHost.START_ALLOWANCE::plus)
                        .orElse(migrationTimeout)));
    procs.live().stream().filter(stays).forEach(proc -> migrations.remove(proc.plan().mesh()));
    LOG.info(
        "host {}: running → stopping: {}; it migrates or stops its {} procs",
        record.name(),
        request.reason(),
        live.size());
    return migrator
        .moveOut(migrations, request.reason(), migrationTimeout)
        .compose(
            refusals -> {
              Map<String, String> staying = closing ? Map.of() : refusals;
              List<LaunchedProc> toStop =
                  live.stream().filter(proc -> !staying.containsKey(proc.plan().mesh())).toList();
              toStop.stream().filter(LaunchedProc::isWanted).forEach(LaunchedProc::move);
              List<Future<Integer>> stops =
                  byMesh(toStop).values().stream()
                      .map(
                          meshProcs ->
                              runner.stopProcs(
                                  meshProcs,
                                  request.reason(),
                                  serviceTimeout.apply(meshProcs).orElse(request.deadline())))
                      .toList();
              return Future.all(stops)
                  .map(all -> stops.stream().mapToInt(Future::result).sum())
                  .map(ok -> result(live.size(), ok, staying));
            });
  }

  private static Map<String, List<LaunchedProc>> byMesh(List<LaunchedProc> procs) {
    return procs.stream()
        .collect(
            Collectors.groupingBy(
                proc -> proc.plan().mesh(), LinkedHashMap::new, Collectors.toList()));
  }

  private HostStopped result(int attempted, int ok, Map<String, String> staying) {
    if (!staying.isEmpty()) {
      throw ErrorCode.CONFLICT.because(
          "host %s still runs procs that cannot migrate: %s"
              .formatted(record.name(), String.join("; ", staying.values())));
    }
    return new HostStopped(attempted, ok, attempted - ok);
  }

  private Future<StateReport> onGetStates(GetStates question) {
    question.renewal().ifPresent(renewal -> procs.requireEpoch(question.mesh(), renewal.epoch()));
    question
        .renewal()
        .flatMap(GetStates.Renewal::keep)
        .ifPresent(any -> procs.serviceTakenOver(question.mesh()));
    StateReport states = procs.states(question.mesh());
    return Future.succeededFuture(question.ended().map(states::without).orElse(states));
  }

  private Future<StateReport> onStreamStates(StreamStates request) {
    StateReport present = procs.states(request.mesh());
    if (present.known()) {
      procs.reporter().open(request.mesh(), request.receiver());
    }
    return Future.succeededFuture(present);
  }
}
