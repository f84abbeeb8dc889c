package dev.vertxmesh.host;

import dev.vertxmesh.agent.PendingSpawns;
import dev.vertxmesh.host.LaunchPlanner.ProcPlan;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.HostStopped;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the requests that start, replace, stop and drain the procs of a host. */
final class ProcRequests {

  private static final Logger LOG = LoggerFactory.getLogger(HostAgent.class);

  private final HostRecord record;
  private final Procs procs;
  private final ProcLauncher runner;
  private final ProcReplacer replacer;
  private final Function<SpawnProcs, Future<List<ProcPlan>>> planner;
  private final PendingSpawns pending = new PendingSpawns();
  private Optional<Future<HostStopped>> stop = Optional.empty();
  private boolean closing;

  /** {@code planner} fails for a request that this host cannot run. */
  ProcRequests(
      HostRecord record,
      Procs procs,
      ProcLauncher runner,
      ProcReplacer replacer,
      Function<SpawnProcs, Future<List<ProcPlan>>> planner) {
    this.record = record;
    this.procs = procs;
    this.runner = runner;
    this.replacer = replacer;
    this.planner = planner;
  }

  /** Adds the handlers to {@code endpoint}, and returns it. */
  <E extends Endpoint> E serve(E endpoint) {
    endpoint
        .on(Action.SPAWN_PROCS, SpawnProcs.class, this::onSpawn)
        .on(Action.REPLACE_PROCS, SpawnProcs.class, this::onReplace)
        .on(Action.STOP_PROCS, StopRanks.class, this::onStopProcs)
        .on(Action.KILL_PROCS, StopRanks.class, this::onKillProcs)
        .on(Action.STOP_HOST, StopAll.class, this::onStopHost)
        .on(Action.GET_STATES, GetStates.class, this::onGetStates)
        .on(Action.STREAM_STATES, StreamStates.class, this::onStreamStates);
    return endpoint;
  }

  /** Migrates or stops all procs, and accepts none afterwards. */
  Future<HostStopped> shutDown(StopAll request) {
    closing = true;
    return endAll(request);
  }

  private Future<Ack> onSpawn(SpawnProcs request) {
    refuseWhileStopping();
    procs.requireEpoch(request.mesh(), request.epoch());
    if (request.ranks().size() > record.maxProcs()) {
      requireRoom(request.ranks().size(), procs.live().size());
    }
    return pending
        .until(
            request.mesh(),
            request.epoch(),
            request.incarnation(),
            request.ranks(),
            planner.apply(request))
        .map(sound -> accept(request, sound));
  }

  /** There may be more procs than the limit meanwhile, by those that are to be replaced. */
  private Future<Ack> onReplace(SpawnProcs request) {
    refuseWhileStopping();
    procs.requireEpoch(request.mesh(), request.epoch());
    return planner
        .apply(request)
        .compose(
            plans -> {
              refuseWhileStopping();
              return Future.join(plans.stream().map(replacer::replace).toList()).map(Ack.YES);
            });
  }

  private Ack accept(SpawnProcs request, List<ProcPlan> plans) {
    refuseWhileStopping();
    procs.requireEpoch(request.mesh(), request.epoch());
    List<ProcPlan> missing = plans.stream().filter(plan -> !procs.isThere(plan)).toList();
    Set<LaunchedProc> replaced = new LinkedHashSet<>();
    missing.forEach(plan -> replaced.addAll(procs.replacedBy(plan)));
    requireRoom(missing.size(), procs.live().size() - replaced.size());
    procs.reporter().open(request.mesh(), request.controller());
    List<LaunchedProc> admitted = missing.stream().map(procs::admit).toList();
    // Two of one rank must never run at once.
    String reason =
        request.incarnation() == 1
            ? "its mesh is spawned again"
            : "incarnation " + request.incarnation() + " begins";
    replaced.forEach(before -> runner.kill(before, reason));
    admitted.forEach(runner::start);
    plans.stream()
        .filter(plan -> !missing.contains(plan))
        .forEach(plan -> procs.repeat(plan.mesh(), plan.rank()));
    return Ack.YES;
  }

  private void refuseWhileStopping() {
    if (procs.isHostStopping()) {
      throw ErrorCode.CONFLICT.because(
          "host " + record.name() + " is stopping: spawn on another host, or later");
    }
  }

  private void requireRoom(int more, int live) {
    if (more > 0 && live + more > record.maxProcs()) {
      throw ErrorCode.CONFLICT.because(
          ("host %s runs %s of at most %s procs, and %s more would make %s: spawn on other"
                  + " hosts, or raise %s")
              .formatted(
                  record.name(),
                  live,
                  record.maxProcs(),
                  more,
                  live + more,
                  MeshSettings.HOST_MAX_PROCS));
    }
  }

  private Future<Ack> onStopProcs(StopRanks request) {
    procs.requireEpoch(request.mesh(), request.epoch());
    pending.stop(request);
    runner
        .end(procs.live(request.mesh(), request.ranks()), request.reason(), request.deadline())
        .onFailure(failure -> LOG.error("stopping {} went wrong", request.mesh(), failure));
    return Future.succeededFuture(Ack.YES);
  }

  /** Sends KILL at once, whatever the deadline. */
  private Future<Ack> onKillProcs(StopRanks request) {
    procs.requireEpoch(request.mesh(), request.epoch());
    pending.stop(request);
    procs
        .live(request.mesh(), request.ranks())
        .forEach(proc -> runner.kill(proc, request.reason()));
    return Future.succeededFuture(Ack.YES);
  }

  private Future<HostStopped> onStopHost(StopAll request) {
    if (stop.isEmpty()) {
      Future<HostStopped> stopped = endAll(request).map(this::afterStop);
      stop = Optional.of(stopped).filter(future -> !future.isComplete());
      return stopped;
    }
    return stop.get();
  }

  /** It takes procs again, unless it ends. */
  private HostStopped afterStop(HostStopped result) {
    stop = Optional.empty();
    if (!closing) {
      LOG.info("host {}: stopping → running: its procs have ended", record.name());
      procs.hostRuns();
    }
    return result;
  }

  private Future<HostStopped> endAll(StopAll request) {
    procs.hostStops();
    List<LaunchedProc> live = procs.live();
    live.stream().filter(LaunchedProc::isWanted).forEach(LaunchedProc::move);
    LOG.info(
        "host {}: running → stopping: {}; it ends its {} procs",
        record.name(),
        request.reason(),
        live.size());
    return replacer
        .moveOut(live, request)
        .compose(moved -> runner.end(live, request.reason(), request.deadline()))
        .map(ok -> new HostStopped(live.size(), ok, live.size() - ok));
  }

  private Future<StateReport> onGetStates(GetStates question) {
    question.renewal().ifPresent(renewal -> procs.requireEpoch(question.mesh(), renewal.epoch()));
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
