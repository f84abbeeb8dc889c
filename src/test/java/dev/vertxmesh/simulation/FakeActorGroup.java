package dev.vertxmesh.simulation;

import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.proc.lifecycle.Handover;
import dev.vertxmesh.proc.lifecycle.Lifecycle.Unprocessed;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.LifecycleMessages.CastPage;
import dev.vertxmesh.protocol.LifecycleMessages.FetchCasts;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.StateReporter;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.simulation.CastLedger.Cast;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/** The actors of one mesh on one simulated proc, and the receivers of their states. */
final class FakeActorGroup {

  final String mesh;
  final long epoch;

  private final Proc proc;
  private final Consumer<FakeActorGroup> onSettled;
  private final StateReporter reporter;
  private final List<FakeActor> live = new ArrayList<>();
  private final List<FakeActor> unreleased = new ArrayList<>();
  private final Handover handover;
  private final List<Replacement> replacements = new ArrayList<>();

  /** The actors that are reported, by rank. */
  private final Map<Integer, FakeActor> current = new TreeMap<>();

  private Ranks unreported = Ranks.none();
  private boolean reportDue;
  private boolean settled;
  private boolean failed;

  private record Replacement(Ranks ranks, long incarnation, Future<Void> outcome) {}

  /** Calls {@code onSettled} when all actors have terminated, and that was reported. */
  FakeActorGroup(Proc proc, String mesh, long epoch, Consumer<FakeActorGroup> onSettled) {
    Settings settings = proc.world.settings;
    this.proc = proc;
    this.mesh = mesh;
    this.epoch = epoch;
    this.onSettled = onSettled;
    this.handover = new Handover(proc.jvm, proc.agent.controller, this::reportSoon);
    this.reporter =
        new StateReporter(
            proc.transport,
            settings.get(MeshSettings.NOTICE_TIMEOUT),
            settings.get(MeshSettings.NOTICE_MISSES),
            (name, ranks) -> report(ranks::contains));
  }

  List<FakeActor> live() {
    return List.copyOf(live);
  }

  /** Completes once no terminated instance keeps a successor of {@code ranks} from starting. */
  Future<?> released(Ranks ranks) {
    return Future.join(
        unreleased.stream()
            .filter(actor -> actor.blocksSuccessor() && ranks.contains(actor.instance.rank))
            .map(FakeActor::released)
            .toList());
  }

  boolean isSettled() {
    return settled;
  }

  boolean hasFailed() {
    return failed;
  }

  // Starting

  /** The ranks of {@code spawn} that are not here, or only in an earlier incarnation. */
  Ranks toStart(SpawnActors spawn) {
    return Ranks.of(
        spawn.ranks().stream()
            .filter(
                rank ->
                    !current.containsKey(rank)
                        || current.get(rank).instance.incarnation < spawn.incarnation())
            .toArray());
  }

  void requireStartable(SpawnActors spawn) {
    requireNewer(spawn);
    if (spawn.ranks().stream().mapToObj(current::get).anyMatch(live::contains)) {
      throw ErrorCode.CONFLICT.because(
          "an earlier incarnation of ranks " + spawn.ranks() + " still runs; stop it first");
    }
  }

  private void requireNewer(SpawnActors spawn) {
    if (!toStart(spawn).equals(spawn.ranks())) {
      throw ErrorCode.CONFLICT.because("some of ranks " + spawn.ranks() + " are here already");
    }
  }

  void start(SpawnActors spawn) {
    deploy(spawn).forEach(actor -> current.put(actor.instance.rank, actor));
  }

  private List<FakeActor> deploy(SpawnActors spawn) {
    Future<?> inherited = handover.onStart(spawn);
    List<FakeActor> actors =
        spawn.ranks().stream()
            .mapToObj(rank -> new FakeActor(proc, spawn, rank, inherited, this::onChange))
            .toList();
    live.addAll(actors);
    unreleased.addAll(actors);
    actors.forEach(actor -> actor.released().onSuccess(done -> unreleased.remove(actor)));
    settled = false;
    return actors;
  }

  /** Starts actors beside their predecessors, which stop once all successors run. */
  Future<Void> replace(SpawnActors request) {
    for (Replacement known : replacements) {
      if (known.incarnation() == request.incarnation()
          && known.ranks().containsAll(request.ranks())) {
        return known.outcome();
      }
      if (known.incarnation() >= request.incarnation()
          && known.ranks().intersects(request.ranks())) {
        throw ErrorCode.CONFLICT.because("incarnation " + known.incarnation() + " was requested");
      }
    }
    requireNewer(request);
    List<FakeActor> successors = deploy(request);
    Future<Void> outcome =
        Future.all(successors.stream().map(FakeActor::started).toList())
            .compose(running -> takeOver(successors, request))
            .onFailure(failure -> retire(successors, request, "the replacement failed"));
    replacements.removeIf(known -> request.ranks().containsAll(known.ranks()));
    replacements.add(new Replacement(request.ranks(), request.incarnation(), outcome));
    return outcome;
  }

  private Future<Void> takeOver(List<FakeActor> successors, SpawnActors request) {
    requireNewer(request);
    successors.forEach(actor -> current.put(actor.instance.rank, actor));
    successors.forEach(this::onChange);
    List<FakeActor> predecessors =
        live.stream()
            .filter(actor -> request.ranks().contains(actor.instance.rank))
            .filter(actor -> actor.instance.incarnation < request.incarnation())
            .toList();
    retire(predecessors, request, "it was replaced");
    return Future.succeededFuture();
  }

  private void retire(List<FakeActor> actors, SpawnActors request, String reason) {
    Duration deadline =
        request.stopDeadline().orElse(proc.world.settings.get(MeshSettings.ACTOR_STOP_TIMEOUT));
    actors.forEach(actor -> actor.stop(ActorStop.graceful(reason, deadline)));
  }

  CastPage onFetch(FetchCasts request) {
    return handover.onFetch(request);
  }

  // Stopping

  void stop(StopRanks request) {
    ActorStop stop = ActorStop.graceful(request.reason(), request.deadline());
    covered(request).forEach(actor -> actor.stop(stop));
  }

  /** Completes when all actors are released, and their inboxes are accounted for. */
  Future<?> stopAll(ActorStop stop) {
    List<FakeActor> actors = List.copyOf(unreleased);
    actors.forEach(actor -> actor.stop(stop));
    return Future.join(
        handover.close(), Future.join(actors.stream().map(FakeActor::released).toList()));
  }

  void kill(StopRanks request) {
    covered(request).forEach(actor -> actor.kill(request.reason()));
  }

  private List<FakeActor> covered(StopRanks request) {
    return live.stream()
        .filter(actor -> request.ranks().contains(actor.instance.rank))
        .filter(actor -> request.covers(epoch, actor.instance.incarnation))
        .toList();
  }

  // Reporting

  StateReport report(IntPredicate wanted) {
    Stream<RankReport> states =
        current.values().stream()
            .filter(actor -> wanted.test(actor.instance.rank))
            .map(FakeActor::report)
            .map(report -> proc.agent.isMigrating() ? report.moving() : report);
    int[] blocking =
        current.keySet().stream()
            .mapToInt(rank -> rank)
            .filter(rank -> wanted.test(rank) && current.get(rank).blocksSuccessor())
            .toArray();
    return new StateReport(mesh, proc.id, Optional.of(epoch), true, RankReport.together(states))
        .withUnreleased(Ranks.of(blocking))
        .withCasts(Ranks.of(handover.withCasts().stream().filter(wanted).toArray()));
  }

  Traffic traffic(boolean withEvidence) {
    long requests = current.values().stream().mapToLong(FakeActor::requests).sum();
    long failures = current.values().stream().mapToLong(FakeActor::failedRequests).sum();
    return new Traffic(
        mesh,
        List.of(),
        List.of(mesh),
        requests,
        failures,
        current.values().stream().flatMap(actor -> actor.unhealthy().stream()).findFirst(),
        Optional.empty(),
        current.values().stream()
            .filter(any -> withEvidence)
            .map(FakeActor::evidence)
            .reduce(Evidence::plus),
        Optional.empty(),
        Optional.empty());
  }

  void reportTo(String receiver) {
    reporter.open(mesh, receiver);
  }

  void stopReports() {
    reporter.close(mesh);
  }

  /** Completes when every receiver has received all changes until now. */
  Future<Void> reported() {
    return proc.jvm.main.call(reporter::whenIdle);
  }

  private void onChange(FakeActor actor) {
    Instance instance = actor.instance;
    if (!instance.isLive() && live.remove(actor)) {
      keepInbox(actor);
    }
    if (current.get(instance.rank) == actor) {
      unreported = unreported.union(Ranks.of(instance.rank));
      failed |= instance.status().isFailure();
      if (instance.isRunning()) {
        handover.handOver(
            Ranks.of(instance.rank),
            (rank, inbox) ->
                inbox.forEach(
                    cast -> actor.deliver(proc.world.casts.inherit(cast, mesh, proc.jvm))));
      }
    }
    reportSoon();
  }

  private void keepInbox(FakeActor actor) {
    Unprocessed<Cast> rest = actor.lifecycle.reclaimInbox();
    if (!rest.isEmpty()) {
      int rank = actor.instance.rank;
      Ranks replaced = current.get(rank) == actor ? Ranks.none() : Ranks.of(rank);
      actor.holdUntil(
          handover.accept(
              actor.spawn,
              actor.report().state().event().orElseThrow(),
              Map.of(rank, rest),
              replaced));
    }
  }

  private void reportSoon() {
    settled = false;
    if (!reportDue) {
      reportDue = true;
      proc.jvm.execute(this::reportChanges);
    }
  }

  private void reportChanges() {
    Ranks changed = unreported;
    unreported = Ranks.none();
    reportDue = false;
    if (!changed.isEmpty()) {
      reporter.changed(mesh, changed);
    }
    if (unreleased.isEmpty()) {
      reporter.whenIdle().onSuccess(reported -> settle());
    }
  }

  private void settle() {
    if (!settled && !reportDue && unreleased.isEmpty() && handover.isEmpty()) {
      settled = true;
      onSettled.accept(this);
    }
  }
}
