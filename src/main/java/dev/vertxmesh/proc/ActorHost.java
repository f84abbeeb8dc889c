package dev.vertxmesh.proc;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.proc.delivery.ActorRouter;
import dev.vertxmesh.proc.intercept.ActorType;
import dev.vertxmesh.proc.intercept.Caller;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates.Renewal;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.AgentMessages.WaitStatus;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.LifecycleMessages.CastPage;
import dev.vertxmesh.protocol.LifecycleMessages.FetchCasts;
import dev.vertxmesh.protocol.LifecycleMessages.PassPublished;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.RequestOutcome;
import dev.vertxmesh.protocol.SpawnPermission;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.Fence;
import dev.vertxmesh.runtime.LeaseMonitor;
import dev.vertxmesh.runtime.PendingSpawns;
import dev.vertxmesh.runtime.QuorumFence.Tenure;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.MeshSettings.FatalErrorPolicy;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * A controller asks this proc to start some actors, gets no reply in time, and asks again. Or an
 * owner has crashed, and spawns its mesh again while the earlier actors still run. In neither case
 * may two instances of a rank run: the repeated request is only acknowledged, and the earlier
 * actors stop before the new ones start.
 *
 * <p>This class holds the actors of this proc, in one {@link ActorGroup} for each mesh. It decides
 * which spawns and controllers it accepts, and how long it keeps the states of a terminated mesh.
 */
final class ActorHost implements ActorGroup.Listener {

  private static final String SPAWNED_AGAIN = "its mesh is spawned again";

  private final AgentContext agent;
  private final LeaseMonitor leases;
  private final boolean exposed;
  private final Optional<ServiceDefinition> service;
  private final Optional<OfferedVerticles> offers;
  private final PendingSpawns pending = new PendingSpawns();
  private final Map<String, ActorGroup> groups = new HashMap<>();

  /** The later epochs that have stopped a group, whose controller must not start it again. */
  private final Map<String, Long> stoppedBy = new HashMap<>();

  private final Map<String, Long> removalTimers = new HashMap<>();
  private final Map<String, ActorType> types = new HashMap<>();

  private final List<Promise<Void>> awaitingEnd = new ArrayList<>();
  private Optional<String> closed = Optional.empty();
  private Optional<Tenure> watchedTenure = Optional.empty();
  private ActorRouter router;
  private boolean anyFailed;
  private boolean migrating;

  /**
   * Creates a host without actors.
   *
   * @param exposed whether other machines can reach this proc: then it only spawns classes that a
   *     setting allows
   * @param service the service to deploy for the actor type {@value ServiceDefinition#ACTOR_TYPE}
   * @param offers if present, the only verticles that it runs
   */
  ActorHost(
      AgentContext agent,
      LeaseMonitor leases,
      boolean exposed,
      Optional<ServiceDefinition> service,
      Optional<OfferedVerticles> offers) {
    this.offers = offers;
    this.service = service;
    this.agent = agent;
    this.leases = leases;
    this.exposed = exposed;
  }

  /** Created at its first use, because actors that start ahead of their agent do not need it. */
  @Override
  public ActorRouter router() {
    if (router == null) {
      router =
          new ActorRouter(
              agent.context(),
              agent.proc(),
              context -> Caller.of(context).isPresent(),
              groups::get);
    }
    return router;
  }

  Optional<ActorGroup> find(String mesh) {
    return Optional.ofNullable(groups.get(mesh));
  }

  /** Reports the local states of a mesh, omitting the ranks in {@code known}. */
  StateReport report(String mesh, Ranks known) {
    return find(mesh)
        .map(group -> group.report(group.ranks().minus(known)))
        .orElseGet(() -> StateReport.unknown(mesh, agent.proc()));
  }

  /** The same for a receiver of reports, which gets thousands of terminations in those. */
  StateReport report(String mesh, Ranks known, String receiver) {
    StateReport all = report(mesh, known);
    return find(mesh).map(group -> group.limit(all, receiver)).orElse(all);
  }

  /** Whether any actor has failed in this JVM, which makes its exit code 1. */
  boolean isAnyFailed() {
    return anyFailed;
  }

  /** Describes the actors that have failed, or are starting, unless they are withdrawn. */
  List<String> failures() {
    return groups.values().stream()
        .filter(group -> offers.map(offered -> offered.has(group.mesh())).orElse(true))
        .flatMap(ActorGroup::unready)
        .toList();
  }

  /** The meshes with an instance that still runs after its stop deadline, and is not abandoned. */
  List<String> stuckMeshes() {
    return groups.values().stream().flatMap(ActorGroup::stuckNames).toList();
  }

  Optional<String> fatalError() {
    return Optional.ofNullable(agent.fatalError().future().result());
  }

  List<Traffic> traffic(DescribeProc question) {
    return groups.values().stream()
        .filter(group -> !group.isAllTerminated())
        .map(group -> group.traffic(question))
        .toList();
  }

  void withdraw() {
    groups.values().forEach(ActorGroup::withdraw);
  }

  void stopReports() {
    groups.values().forEach(ActorGroup::stopReports);
  }

  /** Marks this proc as being replaced: actors that stop from now on migrate to its successor. */
  void migrate() {
    migrating = true;
  }

  @Override
  public boolean isMigrating() {
    return migrating;
  }

  void passOn(PassPublished held) {
    find(held.mesh()).ifPresent(group -> group.passOn(held.rank(), held.messages()));
  }

  CastPage onFetch(FetchCasts request) {
    return find(request.mesh())
        .filter(group -> group.epoch() == request.epoch())
        .map(group -> group.onFetch(request))
        .orElse(CastPage.LAST);
  }

  // Spawning

  Future<?> spawnsSettled(String mesh) {
    return pending.settled(mesh);
  }

  Future<Ack> spawn(SpawnActors request) {
    SpawnActors spawn = offers.map(own -> own.require(request).localize(request)).orElse(request);
    return accept(spawn, type -> Future.succeededFuture(start(spawn, type)));
  }

  /** Starts actors beside their predecessors, and completes when they have taken over. */
  Future<Ack> replace(SpawnActors request) {
    SpawnActors spawn =
        offers.isPresent() && request.staysAvailable()
            ? offers.get().require(request).localize(request)
            : request;
    if (offers.isPresent() && !spawn.staysAvailable()) {
      throw ErrorCode.FORBIDDEN.because("offered verticles never run beside their predecessors");
    }
    return accept(spawn, type -> adopt(groupFor(spawn), spawn).replace(spawn, type).map(Ack.YES));
  }

  /** Starts the actors that the controller of {@code offer} will request first. Thread-safe. */
  void startAhead(OfferedVerticle offer, long epoch) {
    SpawnMesh spec = offer.spec();
    SpawnActors spawn =
        spec.spawnActors(
            epoch,
            Addresses.controller(spec.mesh()),
            Duration.ZERO,
            spec.extent(),
            Ranks.range(0, spec.extent().ranks()),
            1,
            Optional.empty());
    ActorGroup group = new ActorGroup(agent, spec.mesh(), epoch, this);
    group.startAhead(
        spawn,
        offer.type(),
        () -> {
          offers.orElseThrow().add(offer);
          groups.put(spec.mesh(), group);
        });
  }

  /** Drops the offer and the states of a mesh that has no controller any more. */
  void forget(String mesh) {
    offers.orElseThrow().remove(mesh);
    Optional.ofNullable(groups.remove(mesh)).ifPresent(ActorGroup::stopReports);
    Optional.ofNullable(removalTimers.remove(mesh)).ifPresent(agent.vertx()::cancelTimer);
    leases.release(mesh);
    checkEnd();
  }

  private Future<Ack> accept(SpawnActors spawn, Function<ActorType, Future<Ack>> start) {
    requireOpen();
    requireEpoch(spawn.mesh(), spawn.epoch());
    if (isAlreadySpawned(spawn)) {
      return Future.succeededFuture(acknowledgeDuplicate(spawn));
    }
    requireAllowed(spawn);
    Future<ActorType> loaded =
        stopEarlierEpoch(spawn)
            .compose(ended -> predecessorsReleased(spawn))
            .compose(released -> load(spawn));
    return pending
        .until(spawn.mesh(), spawn.epoch(), spawn.incarnation(), spawn.ranks(), loaded)
        .compose(
            type -> {
              requireOpen();
              requireEpoch(spawn.mesh(), spawn.epoch());
              return isAlreadySpawned(spawn)
                  ? Future.succeededFuture(acknowledgeDuplicate(spawn))
                  : start.apply(type);
            });
  }

  /**
   * Stops the actors of an earlier epoch. After a crash, an owner may spawn its mesh again while
   * the earlier mesh still has a lease.
   */
  private Future<?> stopEarlierEpoch(SpawnActors spawn) {
    Optional<ActorGroup> earlier =
        find(spawn.mesh()).filter(group -> group.epoch() < spawn.epoch());
    if (earlier.isEmpty()) {
      return Future.succeededFuture();
    }
    Duration deadline = agent.settings().get(MeshSettings.ACTOR_STOP_TIMEOUT);
    ActorGroup group = earlier.get();
    group.stopAll(Stop.atOnce(Stop.requested(SPAWNED_AGAIN), deadline));
    return group.await(new WaitStatus(spawn.mesh(), Status.STOPPED, deadline.multipliedBy(2)));
  }

  /**
   * Waits until the previous instances have released their ranks. A controller of a new epoch does
   * not wait for that itself.
   */
  private Future<Void> predecessorsReleased(SpawnActors spawn) {
    return find(spawn.mesh())
        .map(group -> group.released(spawn.ranks()))
        .orElseGet(Future::succeededFuture);
  }

  private Future<ActorType> load(SpawnActors spawn) {
    if (offers.isPresent()) {
      return Future.succeededFuture(offers.get().typeFor(spawn));
    }
    return serviceOf(spawn)
        .map(own -> load(own.verticle()).map(type -> type.asService(own)))
        .orElseGet(() -> load(spawn.type()));
  }

  private Optional<ServiceDefinition> serviceOf(SpawnActors spawn) {
    if (!spawn.type().equals(ServiceDefinition.ACTOR_TYPE)) {
      return Optional.empty();
    }
    if (service.isEmpty()) {
      throw ErrorCode.BAD_REQUEST.because(
          "proc " + agent.proc() + " was not started for a service; use `mesh deploy`");
    }
    return service;
  }

  private Future<ActorType> load(String name) {
    ActorType known = types.get(name);
    if (known != null) {
      return Future.succeededFuture(known);
    }
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    return ActorType.fromFactory(agent.vertx(), name, loader)
        .orElseGet(
            () ->
                Blocking.run(agent.vertx(), () -> ActorType.load(name, loader))
                    .onSuccess(type -> types.put(name, type)));
  }

  private boolean isAlreadySpawned(SpawnActors spawn) {
    return find(spawn.mesh())
        .filter(group -> group.epoch() == spawn.epoch() && group.toStart(spawn).isEmpty())
        .isPresent();
  }

  private Ack acknowledgeDuplicate(SpawnActors spawn) {
    ActorGroup group = groups.get(spawn.mesh());
    renew(group, spawn.controller(), spawn.lease());
    group.reportTo(spawn.controller());
    if (spawn.staysAvailable()) {
      // The actors may have started before their controller.
      group.onChange(spawn.ranks());
    }
    return Ack.YES;
  }

  private Ack start(SpawnActors spawn, ActorType type) {
    ActorGroup group = groupFor(spawn);
    group.requireStartable(spawn);
    adopt(group, spawn).start(spawn, type);
    if (!type.tenure().equals(watchedTenure)) {
      watchedTenure = type.tenure();
      watchedTenure.ifPresent(this::stopAtExpiry);
    }
    return Ack.YES;
  }

  /** Undeploys all actors when this JVM loses quorum. Their gates close without this. */
  private void stopAtExpiry(Tenure tenure) {
    Stop stop =
        Stop.atOnce(
            Cause.of(DetectedBy.LEASE, "its JVM has lost quorum"),
            agent.settings().get(MeshSettings.ACTOR_STOP_TIMEOUT));
    long checks =
        agent.vertx().setPeriodic(Fence.CHECK_INTERVAL.toMillis(), due -> tenure.isValid());
    Runnable vacate = tenure.occupy();
    Handler<Void> onExpired =
        turn -> {
          agent.vertx().cancelTimer(checks);
          List.copyOf(groups.values()).forEach(group -> group.stopAll(stop));
          ended().compose(ended -> released()).onSuccess(released -> vacate.run());
        };
    tenure.expired().onSuccess(expired -> agent.context().runOnContext(onExpired));
  }

  private ActorGroup groupFor(SpawnActors spawn) {
    find(spawn.mesh())
        .filter(earlier -> earlier.epoch() < spawn.epoch())
        .ifPresent(earlier -> earlier.killAll(Stop.killed(SPAWNED_AGAIN)));
    return find(spawn.mesh())
        .filter(present -> present.epoch() == spawn.epoch())
        .orElseGet(() -> new ActorGroup(agent, spawn.mesh(), spawn.epoch(), this));
  }

  private ActorGroup adopt(ActorGroup group, SpawnActors spawn) {
    leases.grantToActors(spawn.mesh(), spawn.controller(), spawn.epoch(), spawn.lease());
    groups.put(spawn.mesh(), group);
    group.reportTo(spawn.controller());
    return group;
  }

  /** Refuses further spawns; {@code reason} ends the sentence "proc p1 takes no actors: ". */
  void close(String reason) {
    closed = Optional.of(reason);
  }

  void reopen() {
    closed = Optional.empty();
  }

  private void requireOpen() {
    if (closed.isPresent()) {
      throw ErrorCode.CONFLICT.because(
          "proc " + agent.proc() + " takes no actors: " + closed.orElseThrow(),
          Optional.of(RequestOutcome.PROC_CLOSED));
    }
  }

  /** Rejects a spawn that is invalid, not allowed here, or comes after a fatal error. */
  private void requireAllowed(SpawnActors spawn) {
    if (spawn.ranks().runs().size() != 1) {
      throw ErrorCode.BAD_REQUEST.because(
          "ranks " + spawn.ranks() + " are not consecutive; spawn each range separately");
    }
    int ranks = spawn.extent().ranks();
    if (spawn.ranks().runs().get(0).end() > ranks) {
      throw ErrorCode.BAD_REQUEST.because(
          "ranks " + spawn.ranks() + " are not in the " + ranks + " ranks of " + spawn.extent());
    }
    int maxRanks = agent.settings().get(MeshSettings.SPAWN_MAX_RANKS);
    if (spawn.ranks().size() > maxRanks) {
      throw ErrorCode.BAD_REQUEST.because(
          "%s ranks exceed the limit of proc %s for one mesh, which is %s (%s)"
              .formatted(
                  spawn.ranks().size(), agent.proc(), maxRanks, MeshSettings.SPAWN_MAX_RANKS));
    }
    Future<String> fatalError = agent.fatalError().future();
    if (fatalError.isComplete()) {
      throw ErrorCode.CONFLICT.because(
          "cannot spawn new actors on proc %s, because %s; spawn on another proc (%s)"
              .formatted(agent.proc(), fatalError.result(), MeshSettings.POISON));
    }
    if (offers.isPresent()) {
      // This is checked again later, but a stale request must not stop an earlier epoch.
      offers.get().typeFor(spawn);
      return;
    }
    String verticle = serviceOf(spawn).map(ServiceDefinition::verticle).orElse(spawn.type());
    SpawnPermission.require(verticle, agent.settings().get(MeshSettings.SPAWN_ALLOW), exposed);
  }

  /** The ranks of each mesh whose oldest open ask or request is the same as at the last call. */
  Map<String, Ranks> busyRanks() {
    Map<String, Ranks> busy = new HashMap<>(router().busyRanks());
    groups.forEach((mesh, group) -> busy.merge(mesh, group.busyWithPlainRequests(), Ranks::union));
    busy.values().removeIf(Ranks::isEmpty);
    return busy;
  }

  // Controllers

  private void requireEpoch(String mesh, long epoch) {
    long present =
        Math.max(
            find(mesh).map(ActorGroup::epoch).orElse(epoch), stoppedBy.getOrDefault(mesh, epoch));
    if (epoch < present) {
      throw ErrorCode.STALE_EPOCH.because(
          "epoch " + epoch + " of " + mesh + " is outdated: this proc accepts epoch " + present);
    }
  }

  void renew(String mesh, Renewal renewal) {
    requireEpoch(mesh, renewal.epoch());
    find(mesh)
        .filter(group -> group.epoch() == renewal.epoch())
        .ifPresent(group -> renew(group, renewal.holder(mesh), renewal.lease()));
  }

  private void renew(ActorGroup group, String controller, Duration lease) {
    // The poll of a large mesh does not ask for all ranks.
    group.resumeReports(controller);
    if (!group.isAllTerminated()) {
      leases.grantToActors(group.mesh(), controller, group.epoch(), lease);
    }
  }

  // Stopping

  void stop(StopRanks command) {
    acceptStop(command).ifPresent(group -> group.stop(command, stopFor(command)));
  }

  /** The end of a shutdown cuts the paced stops short with one of its own. */
  private Stop stopFor(StopRanks command) {
    Cause cause = Stop.requested(command.reason());
    if (command.moving().orElse(false)) {
      return Stop.paced(cause, command.deadline());
    }
    return offers.filter(own -> own.isGivingUp(command.mesh())).isPresent()
        ? Stop.paced(cause, agent.settings().get(MeshSettings.ACTOR_STOP_TIMEOUT))
        : Stop.graceful(cause, command.deadline());
  }

  /** Abandons the ranks immediately, ignoring the deadline. */
  void kill(StopRanks command) {
    acceptStop(command).ifPresent(group -> group.kill(command));
  }

  private Optional<ActorGroup> acceptStop(StopRanks command) {
    requireEpoch(command.mesh(), command.epoch());
    pending.stop(command);
    if (offers.isEmpty()
        && find(command.mesh()).filter(group -> group.epoch() < command.epoch()).isPresent()) {
      stoppedBy.put(command.mesh(), command.epoch());
    }
    return find(command.mesh());
  }

  void stop(String mesh, Stop stop) {
    find(mesh).ifPresent(group -> group.stopAll(stop));
  }

  /**
   * Stops every actor.
   *
   * @return completed once all have terminated, and that was reported or a notice timeout has
   *     passed
   */
  Future<Void> stopAll(Stop stop) {
    Future<?> released = forAllGroups(group -> group.stopAll(stop));
    Future<?> forwarded = forAllGroups(group -> group.finishMoves(stop.forMoves()));
    Future<?> handedOver = ended().compose(ended -> forAllGroups(ActorGroup::finishHandover));
    return Future.join(released, forwarded, handedOver).compose(ended -> reported());
  }

  private Future<?> forAllGroups(Function<ActorGroup, Future<?>> step) {
    return Future.join(List.copyOf(groups.values()).stream().map(step).toList());
  }

  private Future<Void> ended() {
    Promise<Void> end = Promise.promise();
    awaitingEnd.add(end);
    checkEnd();
    return end.future();
  }

  /** Unlike {@link #ended}, waits for a singleton that is stuck. */
  private Future<?> released() {
    Ranks all = Ranks.range(0, Integer.MAX_VALUE);
    return forAllGroups(group -> group.released(all));
  }

  /** Discards the inboxes retained for successors. Completes once the losses are reported. */
  Future<?> discardInboxes() {
    return forAllGroups(ActorGroup::discardInboxes);
  }

  private void checkEnd() {
    if (!awaitingEnd.isEmpty() && groups.values().stream().allMatch(ActorGroup::isDone)) {
      List<Promise<Void>> ended = List.copyOf(awaitingEnd);
      awaitingEnd.clear();
      ended.forEach(Promise::complete);
    }
  }

  private Future<Void> reported() {
    List<Future<Void>> reports = groups.values().stream().map(ActorGroup::reported).toList();
    Duration timeout = agent.settings().get(MeshSettings.NOTICE_TIMEOUT);
    Future<Void> all = Future.join(reports).mapEmpty();
    return Deadlines.within(agent.vertx(), timeout, "reporting the final states", all)
        .otherwiseEmpty();
  }

  // Changes

  void onReportedFailure(ActorAddress actor, Throwable failure, boolean byInput) {
    find(actor.mesh()).ifPresent(group -> group.onReportedFailure(actor, failure, byInput));
  }

  @Override
  public void onDone() {
    checkEnd();
  }

  @Override
  public void onEnd(MeshEvent end) {
    boolean failed = end.isFailure();
    // A restart in place has not helped, so a service gets a fresh JVM.
    boolean serviceFailedBefore = anyFailed && service.isPresent();
    anyFailed |= failed;
    if (failed
        && (serviceFailedBefore
            || agent.settings().get(MeshSettings.POISON) == FatalErrorPolicy.ANY_FAILURE)) {
      agent.fatalError().tryComplete(end.event().toString());
    }
  }

  /** Schedules the removal of the mesh after its retention time. */
  @Override
  public void onSettled(ActorGroup group) {
    if (groups.get(group.mesh()) == group) {
      leases.release(group.mesh());
      long retention = agent.settings().get(MeshSettings.ENDED_RETENTION).toMillis();
      Optional.ofNullable(removalTimers.get(group.mesh())).ifPresent(agent.vertx()::cancelTimer);
      removalTimers.put(
          group.mesh(), agent.vertx().setTimer(retention, fired -> removeIfSettled(group)));
    }
  }

  private void removeIfSettled(ActorGroup group) {
    removalTimers.remove(group.mesh());
    if (group.isSettled() && groups.remove(group.mesh(), group)) {
      stoppedBy.remove(group.mesh());
    }
  }
}
