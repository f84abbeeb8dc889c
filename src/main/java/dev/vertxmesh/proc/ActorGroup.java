package dev.vertxmesh.proc;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.delivery.ActorRouter;
import dev.vertxmesh.proc.delivery.Envelope;
import dev.vertxmesh.proc.delivery.Recipients;
import dev.vertxmesh.proc.intercept.ActorType;
import dev.vertxmesh.proc.intercept.SpawnEndpoints;
import dev.vertxmesh.proc.lifecycle.Handover;
import dev.vertxmesh.proc.lifecycle.InboxMessage;
import dev.vertxmesh.proc.lifecycle.Lifecycle;
import dev.vertxmesh.proc.lifecycle.Lifecycle.Unprocessed;
import dev.vertxmesh.proc.restart.WaitingRooms;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.AgentMessages.WaitStatus;
import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.LifecycleMessages.CastPage;
import dev.vertxmesh.protocol.LifecycleMessages.FetchCasts;
import dev.vertxmesh.protocol.LocalActor.DrainingInbox;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.Journal;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.StateReporter;
import dev.vertxmesh.runtime.StatusWaiters;
import dev.vertxmesh.service.serving.Recorder;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The actors of one mesh on this proc, from one spawn or several, and the receivers of their
 * states. Changes within one event-loop turn are combined into one report.
 */
final class ActorGroup implements Recipients, SpawnedActors.Listener {

  private static final Duration QUICK_RESTART = Duration.ofSeconds(5);

  private final AgentContext agent;
  private final String mesh;
  private final long epoch;
  private final Listener listener;
  private final Spawns spawns = new Spawns();

  /** The spawns whose stopping actors may have open asks. */
  private final Set<SpawnedActors> answering = new LinkedHashSet<>();

  private final List<Replacement> replacements = new ArrayList<>();
  private final StateReporter reporter;
  private final StatusWaiters waiters;
  private final WaitingRooms rooms;
  private final Handover handover;
  private final Map<Promise<Void>, Ranks> awaitingRelease = new LinkedHashMap<>();

  /** The ranks that were released in this event-loop turn, by the address of their controller. */
  private final Map<String, Ranks.Builder> releases = new LinkedHashMap<>();

  private Optional<Ranks.Builder> changes = Optional.empty();
  private int inbox = SpawnActors.LARGEST_INBOX;
  private boolean settled;
  private boolean answerCheckScheduled;

  /** The {@link System#nanoTime} until which a restart after bad input counts as ready. */
  private long excusedUntil = System.nanoTime();

  private record Replacement(Ranks ranks, long incarnation, Future<Void> outcome) {}

  /** The proc that a group belongs to. */
  interface Listener {
    ActorRouter router();

    /** Whether stopping actors will restart on another proc. */
    boolean isMigrating();

    /** Called when instances terminate, unless they had already been replaced. */
    void onEnd(MeshEvent end);

    /** Called when a group {@linkplain #isDone is done}. */
    void onDone();

    /** Called once every rank has terminated and has been reported. */
    void onSettled(ActorGroup group);
  }

  ActorGroup(AgentContext agent, String mesh, long epoch, Listener listener) {
    this.agent = agent;
    this.mesh = mesh;
    this.epoch = epoch;
    this.listener = listener;
    this.reporter =
        new StateReporter(
            agent.client(),
            agent.settings().get(MeshSettings.NOTICE_TIMEOUT),
            agent.settings().get(MeshSettings.NOTICE_MISSES),
            (name, ranks) -> report(ranks));
    reporter.beforeWaitingReport(this::reportPendingChanges);
    this.handover =
        new Handover(Scheduler.of(agent.vertx()), agent.controller(), () -> onChange(Ranks.none()));
    this.rooms =
        new WaitingRooms(
            agent.context(),
            mesh,
            agent.settings(),
            agent.controller(),
            SpawnEndpoints::receiverOf);
    this.waiters = new StatusWaiters(Scheduler.of(agent.vertx()), name -> report(ranks()));
  }

  String mesh() {
    return mesh;
  }

  long epoch() {
    return epoch;
  }

  // State

  @Override
  public Ranks ranks() {
    return spawns.ranks();
  }

  @Override
  public StateReport report(Ranks ranks) {
    Map<ResourceState, Ranks.Builder> alive = new LinkedHashMap<>();
    List<RankReport> states = new ArrayList<>();
    for (SpawnedActors spawn : spawns.current(ranks).toList()) {
      for (RankReport one : spawn.report(ranks)) {
        if (one.state().event().isPresent()) {
          states.add(one);
        } else {
          alive.computeIfAbsent(one.state(), first -> Ranks.builder()).addAll(one.ranks());
        }
      }
    }
    alive.forEach((state, same) -> states.add(new RankReport(same.build(), state)));
    if (listener.isMigrating()) {
      states.replaceAll(RankReport::moving);
    }
    return new StateReport(mesh, agent.proc(), Optional.of(epoch), true, states)
        .withUnreleased(collect(ranks, SpawnedActors::blockingRanks))
        .withCasts(handover.withCasts().intersect(ranks));
  }

  /**
   * Describes the ranks that have failed, or are starting. Callers wait through a quick restart,
   * and bad input must not take a JVM out of its load balancer.
   */
  Stream<String> unready() {
    // A key that fails says nothing about its JVM.
    return anySpawn().filter(Spawn::hasKeys).isPresent() || isAfterBadInput()
        ? Stream.empty()
        : report(ranks()).states().stream().flatMap(report -> whyUnready(report).stream());
  }

  private Optional<String> whyUnready(RankReport report) {
    if (report.state().status() == Status.INITIALIZING) {
      return Optional.of(
          spawnOf(report.ranks().first()).spawn().name(report.ranks()) + " is starting");
    }
    return report
        .state()
        .event()
        .filter(MeshEvent::isFailure)
        .map(end -> end.subject().name() + " has failed: " + end.cause().message());
  }

  /** One of the current spawns, for what all have in common. */
  private Optional<Spawn> anySpawn() {
    return ranks().isEmpty() ? Optional.empty() : Optional.of(spawnOf(ranks().first()).spawn());
  }

  private boolean isBlocked(Ranks ranks) {
    return spawns.current(ranks).anyMatch(spawn -> spawn.blockingRanks().intersects(ranks));
  }

  /** Completes once no terminated instance blocks the successors of {@code ranks}. */
  Future<Void> released(Ranks ranks) {
    return isBlocked(ranks)
        ? Future.future(promise -> awaitingRelease.put(promise, ranks))
        : Future.succeededFuture();
  }

  /**
   * Whether the stop is finished: each spawn has released all its ranks, or has a stuck singleton.
   */
  boolean isDone() {
    return spawns.active().allMatch(spawn -> spawn.gates().isStuck() || spawn.isClosing());
  }

  Stream<String> stuckNames() {
    return spawns
        .active()
        .map(SpawnedActors::gates)
        .filter(Gates::isStuck)
        .map(Gates::stuckName)
        .distinct();
  }

  private boolean isAllReleased() {
    return spawns.active().findAny().isEmpty();
  }

  boolean isAllTerminated() {
    return spawns.active().allMatch(SpawnedActors::isAllTerminated);
  }

  Ranks busyWithPlainRequests() {
    return spawns
        .active()
        .map(spawn -> spawn.endpoints().busyRanks().intersect(spawn.current()))
        .reduce(Ranks.none(), Ranks::union);
  }

  Traffic traffic(DescribeProc question) {
    Map<SpawnEndpoints, Ranks> serving = new LinkedHashMap<>();
    spawns.current(ranks()).forEach(spawn -> serving.put(spawn.endpoints(), spawn.current()));
    serving.keySet().forEach(endpoints -> endpoints.shed(question.shed()));
    return SpawnEndpoints.traffic(mesh, serving, question.evidence(), agent.loops()::blocked);
  }

  Optional<Future<ApplicationMetrics>> scrape() {
    return spawns
        .current(ranks())
        .findFirst()
        .flatMap(spawn -> spawn.endpoints().scrape(spawn.current()));
  }

  void withdraw() {
    spawns.all().forEach(SpawnedActors::withdraw);
  }

  /** Returns those of {@code ranks} that are in {@code part} of their current spawn. */
  private Ranks collect(Ranks ranks, Function<SpawnedActors, Ranks> part) {
    Ranks.Builder all = Ranks.builder();
    spawns
        .current(ranks)
        .forEach(
            spawn -> all.addAll(ranks.intersect(part.apply(spawn)).intersect(spawn.current())));
    return all.build();
  }

  @Override
  public boolean isUndisturbed(Ranks ranks) {
    return spawns.current(ranks).allMatch(SpawnedActors::isAllRunning);
  }

  @Override
  public boolean isRunning(int rank) {
    SpawnedActors spawn = spawns.find(rank);
    return spawn != null && spawn.isRunning(rank);
  }

  @Override
  public int inbox() {
    return inbox;
  }

  @Override
  public String address(int rank) {
    return spawnOf(rank).address(rank);
  }

  @Override
  public Lifecycle<Envelope> lifecycle(int rank) {
    return spawnOf(rank).gate(rank).lifecycle();
  }

  @Override
  public Optional<String> keyId(int rank) {
    Spawn spawn = spawnOf(rank).spawn();
    return spawn.hasKeys() ? Optional.of(spawn.keys().entry(rank).id()) : Optional.empty();
  }

  @Override
  public Ranks inheriting() {
    return handover.ranks();
  }

  private SpawnedActors spawnOf(int rank) {
    SpawnedActors spawn = spawns.find(rank);
    if (spawn == null) {
      throw new NoSuchElementException("rank " + rank + " of " + mesh + " is not on this proc");
    }
    return spawn;
  }

  // Commands

  /** Returns the requested ranks that are absent from this proc, or have an earlier incarnation. */
  Ranks toStart(SpawnActors command) {
    return command
        .ranks()
        .minus(
            collect(
                command.ranks(),
                spawn ->
                    spawn.incarnation() >= command.incarnation() ? spawn.current() : Ranks.none()));
  }

  /**
   * Deploys the requested actors in place of earlier incarnations. Their initializing status is not
   * reported, because the reply already implies it.
   */
  void start(SpawnActors command, ActorType type) {
    SpawnedActors spawn = newSpawn(command, type);
    spawns.add(spawn);
    promote(spawn, command);
    spawn.deploy();
  }

  /**
   * Starts the first actors of a shared deployment, on any thread, before any other use of this
   * group. They may run before {@code adopt} does, on the agent's context.
   */
  void startAhead(SpawnActors command, ActorType type, Runnable adopt) {
    SpawnedActors spawn = newSpawn(command, type);
    Runnable observe = spawn.deployAhead();
    agent
        .context()
        .runOnContext(
            turn -> {
              adopt.run();
              spawns.add(spawn);
              promote(spawn, command);
              observe.run();
            });
  }

  /** The verdict on an update needs the traffic of each spawn. Keys have none, and many spawns. */
  private SpawnedActors newSpawn(SpawnActors request, ActorType type) {
    Spawn spawn = new Spawn(request, type);
    Recorder recorder =
        spawn.hasKeys() && !ranks().isEmpty()
            ? spawnOf(ranks().first()).endpoints().recorder()
            : new Recorder();
    return new SpawnedActors(agent, spawn, rooms, recorder, this);
  }

  /** Drains and stops the broken actors whose successors run. */
  private void retireBroken() {
    for (SpawnedActors spawn : spawns.others()) {
      Ranks replaced =
          Ranks.of(
              spawn.broken().minus(spawn.current()).stream().filter(this::isRunning).toArray());
      if (!replaced.isEmpty()) {
        retire(spawn, replaced, Optional.empty(), "it was replaced");
      }
    }
  }

  private void promote(SpawnedActors successor, SpawnActors request) {
    spawns.promote(successor);
    successor.inherit(handover.onStart(request));
    inbox = request.inbox().orElse(SpawnActors.LARGEST_INBOX);
    settled = false;
    waiters.changed(mesh);
  }

  /**
   * Starts actors beside their predecessors. Once all of them run, they are reported instead, and
   * the predecessors shut down; if one fails, the predecessors stay. A repeated request has the
   * outcome of the first.
   */
  Future<Void> replace(SpawnActors request, ActorType type) {
    for (Replacement known : replacements) {
      if (known.incarnation() == request.incarnation()
          && request.ranks().minus(known.ranks()).isEmpty()) {
        return known.outcome();
      }
      if (known.incarnation() >= request.incarnation()
          && known.ranks().intersects(request.ranks())) {
        throw ErrorCode.CONFLICT.because(
            "incarnation %s of ranks %s of %s was requested already"
                .formatted(known.incarnation(), known.ranks(), mesh));
      }
    }
    requireNewer(request);
    SpawnedActors successor = newSpawn(request, type);
    spawns.add(successor);
    settled = false;
    Future<Void> outcome =
        successor
            .deploy()
            .compose(running -> takeOver(successor, request))
            .onFailure(failure -> retire(successor, request, "the replacement failed"));
    replacements.removeIf(known -> known.ranks().minus(request.ranks()).isEmpty());
    replacements.add(new Replacement(request.ranks(), request.incarnation(), outcome));
    return outcome;
  }

  private Future<Void> takeOver(SpawnedActors successor, SpawnActors request) {
    requireNewer(request);
    promote(successor, request);
    onChange(request.ranks());
    spawns.concerning(request.ranks()).stream()
        .filter(spawn -> spawn.incarnation() < request.incarnation())
        .forEach(spawn -> retire(spawn, request, "it was replaced"));
    return Future.succeededFuture();
  }

  private void retire(SpawnedActors spawn, SpawnActors request, String reason) {
    retire(spawn, request.ranks(), request.stopDeadline(), reason);
  }

  private void retire(SpawnedActors spawn, Ranks ranks, Optional<Duration> limit, String reason) {
    Duration deadline =
        limit.orElseGet(() -> agent.settings().get(MeshSettings.ACTOR_STOP_TIMEOUT));
    retireInboxes(spawn, ranks);
    spawn.stop(ranks, Stop.graceful(Stop.requested(reason), deadline), Ranks.none());
  }

  /**
   * Rejects a spawn with CONFLICT if some of its ranks run here already, or an earlier incarnation
   * of them does.
   */
  void requireStartable(SpawnActors command) {
    requireNewer(command);
    Ranks alive =
        collect(command.ranks(), spawn -> spawn.live(command.ranks()).minus(spawn.broken()));
    if (!alive.isEmpty()) {
      throw ErrorCode.CONFLICT.because(
          "an earlier incarnation of ranks %s of %s still runs; stop it first"
              .formatted(alive, mesh));
    }
  }

  private void requireNewer(SpawnActors command) {
    Ranks present = command.ranks().minus(toStart(command));
    if (!present.isEmpty()) {
      throw ErrorCode.CONFLICT.because(
          "ranks "
              + present
              + " of "
              + mesh
              + " already exist on this proc; the others may be spawned");
    }
  }

  void stop(StopRanks request, Stop stop) {
    if (request.moving().isPresent()) {
      for (SpawnedActors spawn : matchingSpawns(request)) {
        Ranks live = spawn.live(request.ranks());
        live.stream().forEach(rank -> spawn.gate(rank).lifecycle().expectSuccessor());
        if (request.restartsInPlace()) {
          spawn.endpoints().expectSuccessors(live);
        } else {
          spawn.endpoints().expectMoves(live);
        }
      }
    }
    stop(matchingSpawns(request), request.ranks(), stop);
  }

  /** See {@link WaitingRooms#finishMoves}. */
  Future<?> finishMoves(Duration patience) {
    return rooms.finishMoves(patience);
  }

  /** Completes once the casts of terminated actors were fetched, or reported as dropped. */
  Future<?> finishHandover() {
    return handover.emptied().compose(empty -> handover.close());
  }

  void passOn(int rank, List<byte[]> published) {
    Optional.ofNullable(spawns.find(rank))
        .flatMap(spawn -> spawn.endpoints().existing(rank))
        .ifPresent(endpoints -> endpoints.passOn(published));
  }

  CastPage onFetch(FetchCasts request) {
    return handover.onFetch(request);
  }

  void kill(StopRanks request) {
    matchingSpawns(request)
        .forEach(spawn -> spawn.kill(request.ranks(), Stop.killed(request.reason())));
  }

  private List<SpawnedActors> matchingSpawns(StopRanks request) {
    return spawns.concerning(request.ranks()).stream()
        .filter(spawn -> request.covers(epoch, spawn.incarnation()))
        .toList();
  }

  /**
   * Discards the inboxes retained for successors, and retains none for ranks that terminate later.
   */
  Future<?> discardInboxes() {
    return Future.join(rooms.close(), handover.close());
  }

  /** Completes once the addresses and ports that waited for successors here are released. */
  Future<?> stopAll(Stop stop) {
    Future<?> released = rooms.close();
    handover.closeAfter(stop.forMoves());
    stop(spawns.all(), Ranks.range(0, Integer.MAX_VALUE), stop);
    return released;
  }

  private void stop(List<SpawnedActors> chosen, Ranks ranks, Stop stop) {
    chosen.forEach(spawn -> retireInboxes(spawn, ranks));
    for (SpawnedActors spawn : chosen) {
      Ranks own = ranks.intersect(spawn.ranks());
      spawn.stop(own, stop, unanswered(spawn, own.intersect(spawn.current())));
      if (spawn.isAnswering()) {
        answering.add(spawn);
      }
    }
  }

  private Ranks unanswered(SpawnedActors spawn, Ranks ranks) {
    return listener.router().unanswered(ranks, rank -> spawn.gate(rank).lifecycle());
  }

  private void retireInboxes(SpawnedActors spawn, Ranks ranks) {
    listener.router().retire(ranks.intersect(spawn.ranks()), rank -> spawn.gate(rank).lifecycle());
  }

  void killAll(Cause cause) {
    discardInboxes();
    spawns.all().forEach(spawn -> spawn.kill(spawn.ranks(), cause));
  }

  @Override
  public DrainingInbox onSelfCall(int rank) {
    // A cast, or an ask that the inbox refuses, has no answer that would complete the drain.
    answering.add(spawnOf(rank));
    onAnswer();
    return listener.router().drainingInbox(mesh, this, rank);
  }

  @Override
  public Ranks withAsksFrom(SpawnedActors spawn, Ranks ranks, long nanos) {
    return listener.router().withAsksFrom(ranks, rank -> spawn.gate(rank).lifecycle(), nanos);
  }

  @Override
  public boolean extendDrain(int rank) {
    SpawnedActors spawn = spawns.find(rank);
    return spawn != null && spawn.drainingInbox(rank).isPresent();
  }

  /** Handles the answers of one event-loop turn together. */
  @Override
  public void onAnswer() {
    if (!answerCheckScheduled && !answering.isEmpty()) {
      answerCheckScheduled = true;
      agent
          .context()
          .runOnContext(
              turn -> {
                answerCheckScheduled = false;
                for (SpawnedActors spawn : List.copyOf(answering)) {
                  spawn.onAnswers(unanswered(spawn, spawn.answering()));
                }
                answering.removeIf(spawn -> !spawn.isAnswering());
              });
    }
  }

  void onReportedFailure(ActorAddress actor, Throwable failure, boolean byInput) {
    spawns.concerning(Ranks.of(actor.rank())).stream()
        .filter(spawn -> spawn.address(actor.rank()).equals(actor.address()))
        .findFirst()
        .ifPresent(spawn -> spawn.onReportedFailure(actor.rank(), failure, byInput));
  }

  /** See {@link StateReporter#limit}. */
  StateReport limit(StateReport answer, String receiver) {
    return reporter.limit(answer, receiver);
  }

  void reportTo(String receiver) {
    reporter.open(mesh, receiver);
  }

  void resumeReports(String receiver) {
    reporter.resume(mesh, receiver);
  }

  void stopReports() {
    reporter.close(mesh);
  }

  Future<StateReport> await(WaitStatus wait) {
    return waiters.await(wait);
  }

  // Changes

  @Override
  public void onEnd(SpawnedActors spawn, Ranks ended, MeshEvent event) {
    MeshEvent end = new MeshEvent(mesh, ended, event).ofIncarnation(spawn.incarnation());
    excusedUntil = System.nanoTime() + (event.cause().isByInput() ? QUICK_RESTART.toNanos() : 0);
    if (!spawn.isAnswering()) {
      answering.remove(spawn);
    }
    Ranks replaced = ended.minus(spawn.current());
    if (!replaced.equals(ended)) {
      listener.onEnd(end.withRanks(ended.minus(replaced)));
    }
    if (!spawn.inherited().isComplete()) {
      spawn.gates().holdUntil(ended, spawn.inherited());
    }
    Map<Integer, Unprocessed<InboxMessage>> inboxes =
        listener.router().onEnd(end, rank -> spawn.gate(rank).lifecycle());
    if (!inboxes.isEmpty()) {
      spawn
          .gates()
          .holdUntil(
              Handover.ranksOf(inboxes),
              handover.accept(spawn.spawn().request(), end, inboxes, replaced));
    }
  }

  /**
   * Gives the successors that have just started the inboxes of their predecessors.
   *
   * @return the ranks that are reported later. After bad input, more may be queued, and senders
   *     that learn of each successor would resend all their messages in vain
   */
  private Ranks handOver(Ranks changed) {
    Ranks.Builder later = Ranks.builder();
    for (RankReport report : report(changed.intersect(handover.ranks())).states()) {
      if (report.state().status() == Status.RUNNING) {
        handover.handOver(
            report.ranks(),
            (rank, inherited) -> {
              Future<?> posted = redeliver(rank, inherited);
              if (!posted.isComplete() && isAfterBadInput()) {
                later.add(rank);
                posted.onComplete(done -> onChange(Ranks.of(rank)));
              }
            });
      }
    }
    return later.build();
  }

  private boolean isAfterBadInput() {
    return System.nanoTime() - excusedUntil < 0;
  }

  private Future<?> redeliver(int rank, List<InboxMessage> inherited) {
    Spawn spawn = spawnOf(rank).spawn();
    Ranks ranks = Ranks.of(rank);
    String reason =
        "its start() has registered no consumer or no codec for the inbox of its predecessor";
    return listener
        .router()
        .redeliver(mesh, this, rank, inherited)
        .onSuccess(
            lost ->
                agent
                    .controller()
                    .reportDropped(spawn.request(), ranks, spawn.subject(ranks), reason, lost));
  }

  @Override
  public void onChange(Ranks changed) {
    settled = false;
    if (changes.isEmpty()) {
      changes = Optional.of(Ranks.builder());
      agent.context().runOnContext(turn -> reportPendingChanges());
    }
    Ranks later = handover.isEmpty() ? Ranks.none() : handOver(changed);
    changes.get().addAll(changed.minus(later));
  }

  /** A release changes no state, so it is reported only to the controller, which waits for it. */
  @Override
  public void onReleased(SpawnedActors spawn, Ranks released) {
    releases
        .computeIfAbsent(spawn.spawn().request().controller(), first -> Ranks.builder())
        .addAll(released);
    onChange(Ranks.none());
  }

  private void reportPendingChanges() {
    if (changes.isPresent()) {
      reportChanges();
    }
  }

  private void reportChanges() {
    retireBroken();
    Ranks changed = changes.orElseGet(Ranks::builder).build();
    changes = Optional.empty();
    waiters.changed(mesh);
    spawns.prune();
    boolean isSingleton = anySpawn().filter(Spawn::isSingleton).isPresent();
    Journal.of(agent.vertx())
        .onState(mesh, isSingleton && spawns.all().stream().allMatch(SpawnedActors::isAllRunning));
    if (!changed.isEmpty()) {
      reporter.changed(mesh, changed);
    }
    releases.forEach(
        (controller, ranks) -> reporter.changedFor(controller, mesh, ranks.build().minus(changed)));
    releases.clear();
    for (Promise<Void> waiting : List.copyOf(awaitingRelease.keySet())) {
      if (!isBlocked(awaitingRelease.get(waiting))) {
        awaitingRelease.remove(waiting);
        waiting.complete();
      }
    }
    if (isDone()) {
      listener.onDone();
      reporter
          .whenIdle()
          .onSuccess(
              delivered -> {
                if (!settled && changes.isEmpty() && isAllReleased() && handover.isEmpty()) {
                  settled = true;
                  listener.onSettled(this);
                }
              });
    }
  }

  /** Whether every rank has terminated, and every receiver knows it. */
  boolean isSettled() {
    return settled;
  }

  /** Completes when every receiver has received all changes until now. */
  Future<Void> reported() {
    return Contexts.on(agent.context(), reporter::whenIdle);
  }
}
