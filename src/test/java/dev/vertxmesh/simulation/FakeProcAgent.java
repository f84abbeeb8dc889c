package dev.vertxmesh.simulation;

import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.lifecycle.ControllerCalls;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.GetStates.Renewal;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.LifecycleMessages.CastPage;
import dev.vertxmesh.protocol.LifecycleMessages.FetchCasts;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.Examination;
import dev.vertxmesh.protocol.ProcMessages.ExamineProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.RequestOutcome;
import dev.vertxmesh.runtime.HeldLeases.Lease;
import dev.vertxmesh.runtime.LeaseMonitor;
import dev.vertxmesh.runtime.PendingSpawns;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** Answers as a real proc agent does; {@link AgentContract} compares the two. */
final class FakeProcAgent {

  final LeaseMonitor leases;
  final ControllerCalls controller;

  private final Proc proc;
  private final SpawnProcs own;
  private final Endpoint endpoint;
  private final PendingSpawns pending = new PendingSpawns();
  private final Map<String, FakeActorGroup> groups = new LinkedHashMap<>();
  private final Map<String, Long> stoppedBy = new HashMap<>();
  private final Map<String, Long> removals = new HashMap<>();
  private boolean stopping;
  private boolean migrating;

  FakeProcAgent(Proc proc) {
    this.proc = proc;
    this.own = proc.request;
    this.controller =
        new ControllerCalls(
            proc.transport,
            proc.world.settings.get(MeshSettings.NOTICE_TIMEOUT),
            proc.id,
            Optional.of(own.controller()),
            new LineLimiter(() -> proc.jvm.now().toNanos()));
    this.leases =
        new LeaseMonitor(proc.jvm, proc.world.settingsWith(own.settings()), proc.id, this::onLapse);
    this.endpoint =
        proc.transport
            .endpoint(Addresses.proc(proc.id), Long.MAX_VALUE)
            .on(Action.SPAWN_ACTORS, SpawnActors.class, spawn -> accept(spawn, this::start))
            .on(Action.REPLACE_ACTORS, SpawnActors.class, spawn -> accept(spawn, this::replace))
            .on(Action.STOP_ACTORS, StopRanks.class, stop -> obey(stop, FakeActorGroup::stop))
            .on(Action.KILL_ACTORS, StopRanks.class, kill -> obey(kill, FakeActorGroup::kill))
            .on(Action.FETCH_CASTS, FetchCasts.class, this::onFetch)
            .on(Action.STOP_ALL, StopAll.class, this::onStopAll)
            .on(Action.GET_STATES, GetStates.class, this::onGetStates)
            .on(Action.STREAM_STATES, StreamStates.class, this::onStreamStates)
            .on(Action.DESCRIBE_PROC, DescribeProc.class, this::describe)
            .on(
                Action.EXAMINE_PROC,
                ExamineProc.class,
                any -> Future.succeededFuture(new Examination("main: RUNNABLE", "byte[] 1 MB")));
  }

  void open() {
    leases.grant(own.mesh(), own.controller(), own.epoch(), own.lease());
    endpoint.open();
  }

  void close() {
    endpoint.close();
  }

  boolean isMigrating() {
    return migrating;
  }

  List<FakeActor> liveActors() {
    return groups.values().stream().flatMap(group -> group.live().stream()).toList();
  }

  private Optional<FakeActorGroup> find(String mesh) {
    return Optional.ofNullable(groups.get(mesh));
  }

  // Starting

  private Future<?> accept(SpawnActors spawn, Function<SpawnActors, Future<Void>> start) {
    if (isRepeated(spawn)) {
      return Future.succeededFuture();
    }
    if (spawn.ranks().runs().size() != 1
        || !Ranks.range(0, spawn.extent().ranks()).containsAll(spawn.ranks())) {
      throw ErrorCode.BAD_REQUEST.because(
          "ranks " + spawn.ranks() + " are not consecutive ranks of " + spawn.extent());
    }
    Promise<Void> loaded = Promise.promise();
    find(spawn.mesh())
        .<Future<?>>map(group -> group.released(spawn.ranks()))
        .orElseGet(Future::succeededFuture)
        .onSuccess(
            released -> proc.jvm.after(proc.world.timeline.between(1, 30), loaded::complete));
    return pending
        .until(spawn.mesh(), spawn.epoch(), spawn.incarnation(), spawn.ranks(), loaded.future())
        .compose(type -> isRepeated(spawn) ? Future.succeededFuture() : start.apply(spawn));
  }

  /** Checks that the spawn may be accepted, and renews the lease if its ranks are here already. */
  private boolean isRepeated(SpawnActors spawn) {
    if (stopping) {
      throw ErrorCode.CONFLICT.because(
          "proc " + proc.id + " takes no actors: it is stopping",
          Optional.of(RequestOutcome.PROC_CLOSED));
    }
    requireEpoch(spawn.mesh(), spawn.epoch());
    Optional<FakeActorGroup> present =
        find(spawn.mesh())
            .filter(group -> group.epoch == spawn.epoch() && group.toStart(spawn).isEmpty());
    present.ifPresent(
        group -> {
          renew(group, spawn.controller(), spawn.lease());
          group.reportTo(spawn.controller());
        });
    return present.isPresent();
  }

  private Future<Void> start(SpawnActors spawn) {
    FakeActorGroup group = groupFor(spawn);
    group.requireStartable(spawn);
    adopt(group, spawn).start(spawn);
    return Future.succeededFuture();
  }

  private Future<Void> replace(SpawnActors spawn) {
    return adopt(groupFor(spawn), spawn).replace(spawn);
  }

  private FakeActorGroup groupFor(SpawnActors spawn) {
    find(spawn.mesh())
        .filter(earlier -> earlier.epoch < spawn.epoch())
        .ifPresent(earlier -> earlier.live().forEach(actor -> actor.kill("it is spawned again")));
    return find(spawn.mesh())
        .filter(present -> present.epoch == spawn.epoch())
        .orElseGet(() -> new FakeActorGroup(proc, spawn.mesh(), spawn.epoch(), this::onSettled));
  }

  private FakeActorGroup adopt(FakeActorGroup group, SpawnActors spawn) {
    leases.grantToActors(spawn.mesh(), spawn.controller(), spawn.epoch(), spawn.lease());
    groups.put(spawn.mesh(), group);
    group.reportTo(spawn.controller());
    return group;
  }

  private void requireEpoch(String mesh, long epoch) {
    if (find(mesh).filter(group -> epoch < group.epoch).isPresent()
        || epoch < stoppedBy.getOrDefault(mesh, epoch)) {
      throw ErrorCode.STALE_EPOCH.because("epoch " + epoch + " of " + mesh + " is outdated");
    }
  }

  private void renew(FakeActorGroup group, String controller, Duration lease) {
    if (!group.live().isEmpty()) {
      leases.grantToActors(group.mesh, controller, group.epoch, lease);
    }
  }

  private Future<CastPage> onFetch(FetchCasts request) {
    return Future.succeededFuture(
        find(request.mesh())
            .filter(group -> group.epoch == request.epoch())
            .map(group -> group.onFetch(request))
            .orElse(CastPage.LAST));
  }

  // Reporting

  private Future<StateReport> onGetStates(GetStates query) {
    String mesh = query.mesh();
    query.renewal().ifPresent(renewal -> onRenewal(mesh, renewal));
    return pending.settled(mesh).map(settled -> report(mesh, query.ended().orElseGet(Ranks::none)));
  }

  private void onRenewal(String mesh, Renewal renewal) {
    if (mesh.equals(own.mesh())) {
      leases.grant(mesh, renewal.holder(mesh), renewal.epoch(), renewal.effectiveLease());
      return;
    }
    requireEpoch(mesh, renewal.epoch());
    find(mesh)
        .filter(group -> group.epoch == renewal.epoch())
        .ifPresent(group -> renew(group, renewal.holder(mesh), renewal.lease()));
  }

  private Future<StateReport> onStreamStates(StreamStates request) {
    find(request.mesh()).ifPresent(group -> group.reportTo(request.receiver()));
    return Future.succeededFuture(report(request.mesh(), Ranks.none()));
  }

  private StateReport report(String mesh, Ranks known) {
    if (mesh.equals(own.mesh())) {
      Status status = stopping ? Status.STOPPING : Status.RUNNING;
      ResourceState state = ResourceState.of(status, own.incarnation(), stopping ? 2 : 1);
      RankReport report = new RankReport(Ranks.of(proc.instance.rank), state);
      return new StateReport(mesh, proc.id, true, List.of(report));
    }
    return find(mesh)
        .map(group -> group.report(rank -> !known.contains(rank)))
        .orElseGet(() -> StateReport.unknown(mesh, proc.id));
  }

  private Future<ProcState> describe(DescribeProc question) {
    List<Traffic> traffic =
        groups.values().stream()
            .filter(group -> !group.live().isEmpty())
            .map(group -> group.traffic(question.evidence()))
            .toList();
    return Future.succeededFuture(new ProcState(proc.id, List.of(), Optional.empty(), traffic));
  }

  // Stopping

  private Future<?> obey(StopRanks request, BiConsumer<FakeActorGroup, StopRanks> method) {
    requireEpoch(request.mesh(), request.epoch());
    pending.stop(request);
    find(request.mesh())
        .filter(group -> group.epoch < request.epoch())
        .ifPresent(earlier -> stoppedBy.put(request.mesh(), request.epoch()));
    find(request.mesh()).ifPresent(group -> method.accept(group, request));
    return Future.succeededFuture();
  }

  private Future<?> onStopAll(StopAll request) {
    migrating |= request.moving().orElse(false);
    stopAll(ActorStop.graceful(request.reason(), request.deadline()));
    return Future.succeededFuture();
  }

  private void onLapse(Lease lease) {
    Cause cause = LeaseMonitor.expiryCause(lease);
    if (lease.mesh().equals(own.mesh())) {
      stopSilently(cause);
    } else {
      find(lease.mesh()).ifPresent(group -> group.stopAll(ActorStop.atOnce(cause)));
    }
  }

  void stopSilently(String reason) {
    close();
    stopSilently(Cause.of(DetectedBy.SELF, reason));
  }

  private void stopSilently(Cause cause) {
    groups.values().forEach(FakeActorGroup::stopReports);
    stopAll(ActorStop.atOnce(cause));
  }

  /** Stops all actors, reports that, and exits. */
  void stopAll(ActorStop stop) {
    boolean requested = stop.cause().learned() == DetectedBy.REQUEST;
    proc.instance.isOrphaned |= !stopping && !requested;
    stopping = true;
    proc.instance.enter(Status.STOPPING);

    Duration patience = proc.world.settings.get(MeshSettings.NOTICE_TIMEOUT);
    Future.join(groups.values().stream().map(group -> group.stopAll(stop)).toList())
        .compose(stopped -> proc.jvm.within(patience, "the last reports", reported()))
        .onComplete(
            reported ->
                proc.jvm.after(
                    proc.world.timeline.between(20, 300),
                    () -> {
                      proc.world.casts.onGracefulExit(proc.jvm);
                      proc.exit(requested && !hasFailedActors() ? 0 : 1);
                    }));
  }

  private Future<?> reported() {
    return Future.join(groups.values().stream().map(FakeActorGroup::reported).toList());
  }

  private boolean hasFailedActors() {
    return groups.values().stream().anyMatch(FakeActorGroup::hasFailed);
  }

  void onExit() {
    liveActors().forEach(FakeActor::onProcExit);
  }

  private void onSettled(FakeActorGroup group) {
    if (groups.get(group.mesh) == group) {
      leases.release(group.mesh);
      Optional.ofNullable(removals.get(group.mesh)).ifPresent(proc.jvm::cancel);
      Runnable removal =
          () -> {
            if (group.isSettled() && groups.remove(group.mesh, group)) {
              stoppedBy.remove(group.mesh);
            }
          };
      removals.put(
          group.mesh,
          proc.jvm.after(proc.world.settings.get(MeshSettings.ENDED_RETENTION), removal));
    }
  }
}
