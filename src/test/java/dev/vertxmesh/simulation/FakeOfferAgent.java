package dev.vertxmesh.simulation;

import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.lifecycle.ControllerCalls;
import dev.vertxmesh.proc.lifecycle.Handover;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.LifecycleMessages.CastPage;
import dev.vertxmesh.protocol.LifecycleMessages.FetchCasts;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.RequestOutcome;
import dev.vertxmesh.runtime.PendingSpawns;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.StateReporter;
import dev.vertxmesh.runtime.keys.KeyEntry;
import dev.vertxmesh.runtime.keys.KeySource;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/** The proc agent of an application's JVM, which runs only offered verticles. */
final class FakeOfferAgent {

  final Set<String> offered = new HashSet<>();
  final Set<String> withdrawing = new HashSet<>();
  final Set<String> withdrawn = new HashSet<>();
  final Map<String, KeySource> keys = new HashMap<>();
  final Endpoint endpoint;

  /** Whether the next start of keys is refused, like one that was decided in an earlier tenure. */
  boolean refusesNextStart;

  private final ApplicationJvm owner;
  private final String id;
  private final Optional<QuorumFence> fence;
  private final Consumer<OfferedActor> onStart;
  private final Settings settings;
  private final PendingSpawns pending = new PendingSpawns();
  private final Map<String, Group> groups = new LinkedHashMap<>();
  private long watchedTenure;
  private boolean closed;

  /** The latest instances of the ranks of one mesh. */
  private final class Group {
    private final String mesh;
    private final long epoch;
    private final Map<Integer, OfferedActor> actors = new TreeMap<>();
    private final StateReporter reporter =
        new StateReporter(
            owner.transport(0),
            settings.get(MeshSettings.NOTICE_TIMEOUT),
            settings.get(MeshSettings.NOTICE_MISSES),
            (name, ranks) -> report(ranks::contains));
    private final Handover handover =
        new Handover(
            owner.jvm,
            new ControllerCalls(
                owner.transport(0),
                settings.get(MeshSettings.NOTICE_TIMEOUT),
                id,
                Optional.empty(),
                new LineLimiter(() -> owner.jvm.now().toNanos())),
            () -> {});
    private Ranks changed = Ranks.none();
    private long removal = Scheduler.NO_TIMER;

    Group(SpawnActors spawn) {
      this.mesh = spawn.mesh();
      this.epoch = spawn.epoch();
    }

    Stream<OfferedActor> actors(IntPredicate ranks) {
      return actors.values().stream().filter(actor -> ranks.test(actor.rank));
    }

    StateReport report(IntPredicate ranks) {
      int[] unreleased =
          actors(ranks)
              .filter(actor -> !actor.isLive() && !actor.released().isComplete())
              .mapToInt(actor -> actor.rank)
              .toArray();
      return new StateReport(
              mesh,
              id,
              Optional.of(epoch),
              true,
              RankReport.together(actors(ranks).map(OfferedActor::report)))
          .withUnreleased(Ranks.of(unreleased))
          .withCasts(Ranks.of(handover.withCasts().stream().filter(ranks).toArray()));
    }

    void onChange(int rank) {
      OfferedActor actor = actors.get(rank);
      if (!actor.isLive()) {
        actor.leaveInbox(handover);
      } else if (actor.report().state().status() == Status.RUNNING) {
        handover.handOver(
            Ranks.of(rank),
            (same, casts) ->
                casts.forEach(
                    cast -> actor.deliver(owner.world.casts.inherit(cast, mesh, owner.jvm))));
      }
      if (changed.isEmpty()) {
        owner.jvm.execute(this::reportChanges);
      }
      changed = changed.union(Ranks.of(rank));
    }

    private void reportChanges() {
      reporter.changed(mesh, changed);
      changed = Ranks.none();
      if (actors.values().stream().allMatch(actor -> actor.released().isComplete())) {
        retain();
        removal =
            owner.jvm.after(
                settings.get(MeshSettings.ENDED_RETENTION), () -> groups.remove(mesh, this));
      }
    }

    void retain() {
      owner.jvm.cancel(removal);
    }

    Future<?> stop(Cause cause) {
      handover.close();
      actors.values().forEach(actor -> actor.stop(ActorStop.atOnce(cause)));
      return released(actors.values().stream()).compose(all -> handover.emptied());
    }
  }

  /** Without a {@code fence}, the verticles need no quorum. */
  FakeOfferAgent(
      ApplicationJvm owner,
      String id,
      Optional<QuorumFence> fence,
      Consumer<OfferedActor> onStart) {
    this.owner = owner;
    this.id = id;
    this.fence = fence;
    this.onStart = onStart;
    this.settings = owner.world.settings;
    this.endpoint =
        owner
            .transport(0)
            .endpoint(Addresses.proc(id), Long.MAX_VALUE)
            .on(Action.SPAWN_ACTORS, SpawnActors.class, this::onSpawn)
            .on(Action.STOP_ACTORS, StopRanks.class, this::onStop)
            .on(Action.KILL_ACTORS, StopRanks.class, this::onStop)
            .on(Action.FETCH_CASTS, FetchCasts.class, this::onFetch)
            .on(Action.GET_STATES, GetStates.class, this::onGetStates)
            .on(Action.STREAM_STATES, StreamStates.class, this::onStreamStates);
  }

  private Optional<Group> find(String mesh) {
    return Optional.ofNullable(groups.get(mesh));
  }

  private static Future<?> released(Stream<OfferedActor> actors) {
    return Future.join(actors.map(OfferedActor::released).toList());
  }

  private Future<?> onSpawn(SpawnActors spawn) {
    if (!offered.contains(spawn.mesh())) {
      owner.world.fail(
          Invariant.WHERE_OFFERED,
          "a JVM gets a rank that it does not offer",
          spawn.mesh() + " on " + id);
    }
    if (isRepeated(spawn)) {
      return Future.succeededFuture();
    }
    requireTenure(spawn);
    keysOf(spawn);
    Future<?> free =
        find(spawn.mesh())
            .<Future<?>>map(
                group ->
                    group.epoch < spawn.epoch()
                        ? group.stop(Cause.of(DetectedBy.REQUEST, "its mesh is spawned again"))
                        : released(
                            group.actors(spawn.ranks()::contains).filter(actor -> !actor.isLive())))
            .orElseGet(Future::succeededFuture);
    return pending
        .until(spawn.mesh(), spawn.epoch(), spawn.incarnation(), spawn.ranks(), free)
        .map(ready -> isRepeated(spawn) ? Ack.YES : start(spawn));
  }

  private boolean isRepeated(SpawnActors spawn) {
    if (closed) {
      throw ErrorCode.CONFLICT.because(
          "proc " + id + " takes no actors: it is stopping",
          Optional.of(RequestOutcome.PROC_CLOSED));
    }
    requireEpoch(spawn.mesh(), spawn.epoch());
    return find(spawn.mesh()).filter(group -> group.epoch == spawn.epoch()).stream()
            .flatMap(group -> group.actors(spawn.ranks()::contains))
            .filter(actor -> actor.spawn.incarnation() >= spawn.incarnation())
            .count()
        == spawn.ranks().size();
  }

  private Optional<QuorumFence.Tenure> requireTenure(SpawnActors spawn) {
    if (fence.isPresent() && !owner.isUp()) {
      throw ErrorCode.UNAVAILABLE.because(id + " is leaving");
    }
    return fence.map(
        own ->
            own.tenure()
                .filter(tenure -> spawn.tenure().equals(Optional.of(tenure.number())))
                .orElseThrow(() -> ErrorCode.UNAVAILABLE.because(id + " has lost quorum")));
  }

  private Map<Integer, KeyEntry> keysOf(SpawnActors spawn) {
    return keys.containsKey(spawn.mesh()) ? keys.get(spawn.mesh()).entriesFor(spawn) : Map.of();
  }

  private Ack start(SpawnActors spawn) {
    if (withdrawn.contains(spawn.mesh())) {
      throw ErrorCode.UNAVAILABLE.because(id + " does not offer it");
    }
    if (refusesNextStart && keys.containsKey(spawn.mesh())) {
      refusesNextStart = false;
      throw ErrorCode.UNAVAILABLE.because(id + " has lost quorum");
    }
    Map<Integer, KeyEntry> entries = keysOf(spawn);
    Optional<QuorumFence.Tenure> tenure = requireTenure(spawn);
    Group group =
        find(spawn.mesh())
            .filter(own -> own.epoch == spawn.epoch())
            .orElseGet(() -> new Group(spawn));
    if (group
        .actors(spawn.ranks()::contains)
        .anyMatch(actor -> actor.isLive() || actor.spawn.incarnation() >= spawn.incarnation())) {
      throw ErrorCode.CONFLICT.because("some of ranks " + spawn.ranks() + " are here already");
    }
    groups.put(spawn.mesh(), group);
    group.retain();
    group.reporter.open(spawn.mesh(), spawn.controller());
    tenure.filter(own -> own.number() != watchedTenure).ifPresent(this::stopAtExpiry);
    Future<?> inherited = group.handover.onStart(spawn);
    for (int rank : spawn.ranks().stream().toArray()) {
      OfferedActor actor =
          new OfferedActor(owner, spawn, rank, tenure, inherited, () -> group.onChange(rank));
      actor.key = Optional.ofNullable(entries.get(rank));
      group.actors.put(rank, actor);
      onStart.accept(actor);
    }
    return Ack.YES;
  }

  private void stopAtExpiry(QuorumFence.Tenure tenure) {
    watchedTenure = tenure.number();
    Runnable vacate = tenure.occupy();
    tenure
        .expired()
        .onSuccess(
            expired ->
                owner.jvm.main.execute(
                    () ->
                        stopAll(Cause.of(DetectedBy.LEASE, "its JVM has lost quorum"))
                            .onComplete(stopped -> vacate.run())));
  }

  Map<String, Ranks> busyRanks() {
    Map<String, Ranks> busy = new HashMap<>();
    for (Group group : groups.values()) {
      group.actors.values().stream()
          .filter(actor -> actor.isLive() && actor.parts.keepItsOldestAsk())
          .forEach(actor -> busy.merge(group.mesh, Ranks.of(actor.rank), Ranks::union));
    }
    return busy;
  }

  Future<?> stopMesh(String mesh) {
    withdrawing.remove(mesh);
    withdrawn.add(mesh);
    Cause cause = Cause.of(DetectedBy.REQUEST, "its JVM no longer offers it");
    return find(mesh).<Future<?>>map(group -> group.stop(cause)).orElseGet(Future::succeededFuture);
  }

  private Future<?> stopAll(Cause cause) {
    return Future.join(groups.values().stream().map(group -> group.stop(cause)).toList());
  }

  private Future<?> onStop(StopRanks stop) {
    requireEpoch(stop.mesh(), stop.epoch());
    pending.stop(stop);
    find(stop.mesh()).stream()
        .flatMap(group -> group.actors(stop.ranks()::contains))
        .filter(actor -> stop.covers(actor.spawn.epoch(), actor.spawn.incarnation()))
        .forEach(actor -> actor.stop(stopFor(stop)));
    return Future.succeededFuture();
  }

  private ActorStop stopFor(StopRanks stop) {
    if (stop.moving().orElse(false)) {
      return ActorStop.graceful(stop.reason(), stop.deadline()).asPaced();
    }
    return owner.isUp() && !withdrawing.contains(stop.mesh())
        ? ActorStop.graceful(stop.reason(), stop.deadline())
        : ActorStop.graceful(stop.reason(), FakeActor.STOP_TIMEOUT).asPaced();
  }

  private Future<CastPage> onFetch(FetchCasts request) {
    return Future.succeededFuture(
        find(request.mesh())
            .filter(group -> group.epoch == request.epoch())
            .map(group -> group.handover.onFetch(request))
            .orElse(CastPage.LAST));
  }

  private Future<StateReport> onGetStates(GetStates query) {
    query.renewal().ifPresent(renewal -> requireEpoch(query.mesh(), renewal.epoch()));
    return pending
        .settled(query.mesh())
        .map(settled -> report(query.mesh(), query.ended().orElseGet(Ranks::none)));
  }

  private Future<StateReport> onStreamStates(StreamStates request) {
    find(request.mesh())
        .ifPresent(group -> group.reporter.open(request.mesh(), request.receiver()));
    return Future.succeededFuture(report(request.mesh(), Ranks.none()));
  }

  private StateReport report(String mesh, Ranks known) {
    return find(mesh)
        .map(group -> group.report(rank -> !known.contains(rank)))
        .orElseGet(() -> StateReport.unknown(mesh, id));
  }

  private void requireEpoch(String mesh, long epoch) {
    if (find(mesh).filter(group -> epoch < group.epoch).isPresent()) {
      throw ErrorCode.STALE_EPOCH.because("epoch " + epoch + " of " + mesh + " is outdated");
    }
  }

  /** Stops all verticles, reports that, and gives up the address. */
  Future<?> close() {
    closed = true;
    return stopAll(Cause.of(DetectedBy.REQUEST, "its JVM is leaving"))
        .compose(
            stopped ->
                owner.jvm.within(
                    settings.get(MeshSettings.NOTICE_TIMEOUT),
                    "the last reports",
                    owner.jvm.main.call(
                        () ->
                            Future.join(
                                groups.values().stream()
                                    .map(group -> group.reporter.whenIdle())
                                    .toList()))))
        .andThen(reported -> owner.world.casts.onGracefulExit(owner.jvm))
        .transform(reported -> endpoint.close());
  }
}
