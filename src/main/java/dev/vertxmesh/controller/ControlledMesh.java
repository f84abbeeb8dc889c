package dev.vertxmesh.controller;

import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.controller.event.EventQueries;
import dev.vertxmesh.controller.event.OwnerNotifier;
import dev.vertxmesh.controller.event.RankEvents;
import dev.vertxmesh.controller.follow.ProcWatcher;
import dev.vertxmesh.controller.loop.BeforeUpdateRunner;
import dev.vertxmesh.controller.loop.CurrentMesh;
import dev.vertxmesh.controller.loop.DeploymentCommands;
import dev.vertxmesh.controller.loop.MeshCommands;
import dev.vertxmesh.controller.loop.MeshRegistration;
import dev.vertxmesh.controller.loop.PlanInput;
import dev.vertxmesh.controller.loop.PlanRunner;
import dev.vertxmesh.controller.loop.RemnantWait;
import dev.vertxmesh.controller.loop.ResizeNotifier;
import dev.vertxmesh.controller.loop.ServiceFollower;
import dev.vertxmesh.controller.loop.StartupBarrier;
import dev.vertxmesh.controller.loop.StepSender;
import dev.vertxmesh.controller.loop.Succession;
import dev.vertxmesh.controller.member.HostSurvey;
import dev.vertxmesh.controller.member.MeshMembers;
import dev.vertxmesh.controller.member.MeshParts;
import dev.vertxmesh.controller.member.RankFinder;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshLifecycle;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.controller.watch.MeshWatch;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.model.reconciler.Rollout;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import dev.vertxmesh.model.reconciler.Stop;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.registry.Lineage;
import dev.vertxmesh.runtime.LocalHealth;
import dev.vertxmesh.runtime.LocalHealthMonitor;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Creates and connects the parts of a controller once the name of its mesh is claimed, and takes
 * them through the mesh's phases: starting, running, stopping and ended.
 */
final class ControlledMesh implements MeshLifecycle, PlanRunner.Listener {

  private static final Logger LOG = LoggerFactory.getLogger(MeshController.class);
  private static final int MAX_SAVED_EVENTS = 100;

  /** The maximum number of notices that a crashed controller may not have saved. */
  private static final long UNSAVED_NOTICES = 1_000;

  /** With more names than this, an event for each of them would prolong a stall of their JVM. */
  private static final int MAX_NAMES_WITH_STALL_EVENTS = 32;

  private final ControllerContext scope;
  private final MeshRegistration registration;
  private final Consumer<String> onSuperseded;
  private final LocalHealthMonitor health;
  private final CurrentMesh mesh;
  private final Succession succession;
  private final PlanInput loop;
  private final EventPublisher publisher;
  private final OwnerNotifier owner;
  private final RankEvents events;
  private final MeshMembers members;
  private final MeshWatch watch;
  private final RankFinder finder;
  private final ResizeNotifier resizes;
  private final StartupBarrier barrier;
  private final Startup startup;
  private final RemnantWait remnants;
  private final PlanRunner runner;
  private final MeshRequests requests;
  private final Optional<BeforeUpdateRunner> beforeUpdate;
  private final Promise<Void> stopping = Promise.promise();
  private final Promise<Void> ended = Promise.promise();
  private long stopTimer = Scheduler.NO_TIMER;

  /**
   * Creates the parts without starting them. {@code onSuperseded} is called if a newer controller
   * takes over.
   */
  ControlledMesh(
      ControllerContext scope,
      MeshRegistration registration,
      SavedMesh.State state,
      HostSurvey survey,
      Consumer<String> onSuperseded,
      Supplier<Future<Boolean>> hasSteppedDown) {
    this.scope = scope;
    this.registration = registration;
    this.onSuperseded = onSuperseded;
    health =
        new LocalHealthMonitor(
            scope.scheduler(),
            "controller of " + scope.mesh(),
            scope.healthLimits(),
            this::onHealth);
    if (scope.isOffered()) {
      health.mute();
    }
    mesh = new CurrentMesh(scope, state, health, this::isLost);
    succession = new Succession(mesh, this, registration, this::snapshot, state.revision());
    loop = new PlanInput(mesh, succession);
    publisher = new EventPublisher(scope, health);
    owner = new OwnerNotifier(scope, health, () -> stop("owner gone", mesh.stopDeadline()));
    events = new RankEvents(mesh, loop, this, publisher, owner);

    MeshParts parts = new MeshParts(mesh, loop, this, publisher, events);
    members = MeshMembers.of(parts, state, survey);
    watch = new MeshWatch(parts, members, health);
    finder = new RankFinder(mesh, members.shape(), publisher.log());
    resizes = new ResizeNotifier(mesh, registration.record().extent());
    barrier = new StartupBarrier(mesh, members.steps());
    startup = Startup.of(mesh, loop, members.steps(), barrier);
    remnants = new RemnantWait(mesh, loop, members.observer()::onRemnant);
    StepSender steps = new StepSender(parts, members.steps(), watch.poller(), barrier);
    runner = new PlanRunner(mesh, loop, succession, members.observer(), watch.lost(), steps, this);

    MeshCommands commands = new MeshCommands(mesh, loop, members, publisher, succession);
    DeploymentCommands deployments =
        new DeploymentCommands(mesh, loop, commands, members.observer());
    beforeUpdate =
        scope
            .spec()
            .serviceName()
            .map(any -> new BeforeUpdateRunner(mesh, loop, deployments, publisher));
    requests =
        new MeshRequests(
            mesh,
            new MeshStatus(mesh, members, publisher, events, watch),
            events,
            commands,
            deployments,
            scope.followsService()
                ? members.procs().map(procs -> new ServiceFollower(mesh, this, procs, commands))
                : Optional.empty(),
            hasSteppedDown);
  }

  private boolean isLost(Member member) {
    return watch.lost().contains(member);
  }

  private SavedMesh snapshot(long revision, SavedMesh.Plan plan) {
    return new SavedMesh(
        new SavedMesh.State(
            revision, plan, members.shape().save(), members.gate().baselines(), mesh.isExhausted()),
        List.copyOf(publisher.subscribers().all()),
        publisher.log().save(MAX_SAVED_EVENTS, scope.now()));
  }

  MeshView view() {
    return mesh;
  }

  MeshState state() {
    return requests.status().state();
  }

  Succession succession() {
    return succession;
  }

  EventPublisher publisher() {
    return publisher;
  }

  // Endpoints

  @Override
  public Endpoint endpointFor(String name) {
    long limit = scope.settings().get(MeshSettings.MESSAGE_LIMIT);
    Endpoint endpoint = scope.client().endpoint(Addresses.controller(name), limit);
    new EventQueries(mesh, publisher, events, owner).serve(endpoint, this::storeSubscribers);
    requests.serve(endpoint);
    return endpoint.on(Action.FIND_RANKS, FindRanks.class, finder::find);
  }

  private Future<?> storeSubscribers(boolean changed) {
    watch.onSubscribed();
    return changed ? succession.changed() : succession.flushed();
  }

  /** The endpoint of this controller, which agents and other controllers use as well. */
  Endpoint endpoint() {
    Endpoint endpoint = endpointFor(scope.mesh());
    requests.serveService(endpoint);
    members.observer().serve(endpoint);
    if (scope.spec().isOnDemand()) {
      endpoint.on(Action.RESERVE_TOKEN, MeshQuery.class, query -> runner.reserveToken());
    }
    return endpoint.on(Action.REPORT, StateReport.class, this::onReport);
  }

  /**
   * Applies an agent's report. The reply waits for the next event-loop turn, so that subscribers
   * are notified first.
   */
  private Future<Ack> onReport(StateReport report) {
    members.observer().read(report, Optional.empty());
    Promise<Ack> answer = Promise.promise();
    scope.scheduler().execute(() -> answer.complete(Ack.YES));
    return answer.future();
  }

  // Starting

  /**
   * Spawns the mesh, and completes once every rank runs. On failure, stops the ranks on all
   * reachable agents.
   */
  Future<Void> spawn() {
    // Read the procs again: the proc mesh may have begun to replace one before it knew of this
    // mesh.
    return members.procs().isPresent()
        ? members.procs().get().refresh().compose(listed -> startRanks())
        : startRanks();
  }

  private Future<Void> startRanks() {
    int ranks = mesh.assignments().extent().ranks();
    publisher.logPhase("none", Phase.STARTING.text(), "ranks to start: " + ranks);
    watch.start();
    watch.poller().start();
    mesh.holdBack(Optional.of("it is being stored"));
    runner.start();
    remnants
        .findOrphans()
        .compose(
            found -> mesh.phase() == Phase.STARTING ? awaitRemnants() : Future.succeededFuture())
        .compose(
            free -> mesh.phase() == Phase.STARTING ? succession.create() : Future.succeededFuture())
        .onSuccess(stored -> release())
        .onFailure(barrier::fail);
    return barrier
        .passed()
        .onComplete(done -> barrier.close())
        .compose(all -> onUp())
        .recover(this::onSpawnFailed);
  }

  private Future<Void> awaitRemnants() {
    watch.keepAlive(remnants::all);
    return Future.all(remnants.start(), members.observer().beforeSpawn()).mapEmpty();
  }

  private void release() {
    if (mesh.phase() == Phase.STARTING) {
      startup.onStored();
      members
          .observer()
          .prepare()
          .onSuccess(ready -> startup.onPrepared())
          .onFailure(barrier::fail);
      loop.run();
    }
  }

  private Future<Void> onUp() {
    enterPhase(Phase.RUNNING, startup.reason());
    owner.start();
    return register()
        .compose(listed -> loop.edit(UnaryOperator.identity()))
        .compose(stored -> startup.onRunning());
  }

  /** Fails the spawn without stopping anything, because another controller has the name. */
  void abandonSpawn() {
    close();
    barrier.fail(mesh.referral());
  }

  private Future<Void> onSpawnFailed(Throwable reason) {
    stop("its spawn failed", mesh.stopDeadline());
    return ended()
        .transform(
            over -> Future.failedFuture(barrier.explain(reason, publisher.log().failures())));
  }

  Future<?> beforeTakeover() {
    return members.observer().beforeTakeover();
  }

  /**
   * Adopts the state that the previous controller has saved, and stores it again, because a
   * majority may not have confirmed it.
   */
  Future<Void> restore(SavedMesh saved, Lineage lineage) {
    succession.inherit(lineage);
    runner.takeOver(members.steps());
    publisher.restore(saved.subscribers(), saved.events(), UNSAVED_NOTICES);
    return succession.write().onFailure(failure -> close());
  }

  /**
   * Resumes the work of the controller that ran on {@code node}. Agents report the changes since
   * then.
   */
  Future<Void> resume(String node) {
    publisher.logPhase(
        "on node " + node, Phase.RUNNING.text(), "takeover " + scope.term().takeovers());
    publisher.onTakeover(node);
    watch.start();
    members
        .observer()
        .prepare()
        .onFailure(
            failure ->
                LOG.debug("{}: cannot subscribe to the reports of a host", scope.mesh(), failure));
    watch.catchUp();
    runner.start();
    events.meters().measure();
    watch.poller().resume();
    return register();
  }

  // Running

  private void enterPhase(Phase next, String reason) {
    publisher.logPhase(mesh.phase().text(), next.text(), reason);
    mesh.enterPhase(next);
  }

  @Override
  public Future<Void> register() {
    Shape shape = mesh.assignments().announced();
    Phase listed = mesh.isExhausted() ? Phase.ENDED : mesh.phase();
    SpawnMesh version = mesh.versions().get(mesh.rollout().target()).spec();
    List<String> listing = members.shape().listing(shape);
    return resizes
        .announce(shape.extent())
        .compose(notified -> registration.write(listed, shape, listing, version));
  }

  @Override
  public void onClusterChanged() {
    if (!registration.record().clusterId().equals(scope.quorum().listedCluster())
        || !registration.record().application().equals(scope.quorum().application())) {
      register();
    }
  }

  @Override
  public void onSuperseded(String why) {
    onSuperseded.accept(why);
  }

  @Override
  public void onPlan(Plan plan, Assignments before, Rollout rollout, Ranks changedRanks) {
    boolean changed = !plan.assignments().equals(before);
    if (mesh.isExhausted() && mesh.phase() == Phase.RUNNING && !mesh.isIdle()) {
      mesh.setExhausted(false);
      publisher.log().reopen();
      publisher.logPhase(Phase.ENDED.text(), mesh.phase().text(), "its ranks start again");
    }
    events.publish(plan, before, rollout);
    if (plan.assignments().incarnation() > before.incarnation()) {
      watch.onStarts();
    }
    if (changed) {
      events.meters().measure();
      if (mesh.isUp()
          && (plan.durable()
              || !plan.announcements().isEmpty()
              || scope.spec().kind() == MeshKind.PROCS)) {
        register();
      }
    }
    if (publisher.log().unsaved() > UNSAVED_NOTICES / 2) {
      succession.changed();
    }
    finder.onChange(changedRanks);
    if (changed && mesh.phase() == Phase.STARTING) {
      barrier.onChange();
    }
  }

  @Override
  public void onStepsStarted() {
    beforeUpdate.ifPresent(BeforeUpdateRunner::onPlan);
    if (mesh.phase() != Phase.STARTING && mesh.isIdle()) {
      onIdle();
    }
  }

  private void onHealth(LocalHealth.Change change, String reason) {
    if (scope.failsOver() && scope.node().census().meshes() > MAX_NAMES_WITH_STALL_EVENTS) {
      return;
    }
    if (mesh.isUp() && mesh.phase() != Phase.ENDED && !mesh.isExhausted()) {
      boolean degraded = change == LocalHealth.Change.DEGRADED;
      publisher.announce(
          degraded ? Kind.OBSERVER_DEGRADED : Kind.OBSERVER_RECOVERED,
          degraded ? Status.UNKNOWN : Status.RUNNING,
          Ranks.none(),
          reason);
    }
  }

  // Stopping

  @Override
  public Future<Void> stop(Stop stop, boolean byOwner) {
    Duration deadline = Duration.ofMillis(stop.deadline());
    if (mesh.phase() == Phase.ENDED) {
      return Future.succeededFuture();
    }
    if (mesh.phase() == Phase.STOPPING) {
      loop.terminate(stop, byOwner);
      return scope.scheduler().within(deadline, "the stop", ended()).otherwiseEmpty();
    }
    watch.poller().discardPending();
    stopping.tryComplete();
    remnants.close();
    announceStop(stop.reason(), byOwner);
    giveUpAfter(deadline);
    register();
    barrier.fail(
        ErrorCode.CONFLICT.because("'" + scope.mesh() + "' was stopped: " + stop.reason()));
    loop.terminate(stop, byOwner);
    mesh.holdBack(Optional.empty());
    events.meters().measure();
    return ended();
  }

  /** Makes the next stop count as a user's request. */
  void onStopRequested() {
    members.steps().onStopRequested(mesh.assignments().ranks());
  }

  private void announceStop(String reason, boolean byOwner) {
    enterPhase(Phase.STOPPING, reason);
    if (!mesh.isExhausted()) {
      Notice notice = publisher.announce(Kind.STOPPED, Status.STOPPED, Ranks.none(), reason);
      if (!byOwner) {
        owner.send(notice);
      }
    }
  }

  /** Limits the wait for a stop. The deadline is extended while this node is itself stalled. */
  private void giveUpAfter(Duration deadline) {
    stopTimer =
        scope.after(
            deadline,
            () -> {
              if (!health.canDetectFailures()) {
                giveUpAfter(health.limits().hold());
                return;
              }
              String left = mesh.liveRanks().named() + " did not stop in time";
              publisher.logLater(Level.WARN, left + "; their lease or their host stops them");
              finishTermination(left);
            });
  }

  /** Terminates this mesh, because a later controller has spawned a mesh of the same name. */
  void replaced(String why) {
    publisher.logLater(Level.ERROR, "epoch %s: replaced: %s".formatted(scope.epoch(), why));
    announceStop("epoch " + scope.epoch() + " is superseded: " + why, false);
    remnants.abandon();
    finishTermination("a newer controller holds the mesh");
    if (scope.canBeOrphaned()) {
      barrier.fail(ErrorCode.CONFLICT.because("'" + scope.mesh() + "' was spawned again: " + why));
    }
  }

  private void onIdle() {
    String message = scope.vocabulary().choose("every rank has terminated", "no replica is left");
    boolean revivable =
        (scope.resident() || scope.spec().isKeyed())
            && mesh.phase() == Phase.RUNNING
            && members.procs().filter(ProcWatcher::isOrphaned).isEmpty()
            && (mesh.policy().direct()
                || mesh.slots().anyMatch(slot -> slot.outcome() == Outcome.GIVEN_UP));
    if (!revivable) {
      finishTermination(message);
    } else if (!mesh.isExhausted()) {
      announceTermination(message);
      mesh.setExhausted(true);
      register();
      succession.write();
    }
  }

  private void announceTermination(String message) {
    if (!mesh.isExhausted()) {
      publisher.logPhase(mesh.phase().text(), Phase.ENDED.text(), message);
      publisher.announce(Kind.ENDED, Status.STOPPED, Ranks.none(), message);
    }
  }

  private void finishTermination(String message) {
    if (mesh.phase() == Phase.ENDED) {
      return;
    }
    announceTermination(message);
    mesh.enterPhase(Phase.ENDED);
    stopParts();
    owner.meshEnded();
    Future.join(register(), succession.remove()).onComplete(done -> ended.tryComplete());
  }

  @Override
  public Future<Void> ended() {
    return ended.future();
  }

  /** Completes once the mesh begins to stop, or has terminated. */
  Future<?> stopping() {
    return Future.any(stopping.future(), ended());
  }

  private void stopParts() {
    scope.scheduler().cancel(stopTimer);
    watch.stop();
    remnants.close();
    members.observer().close();
    beforeUpdate.ifPresent(BeforeUpdateRunner::close);
    runner.close();
    finder.close();
  }

  List<String> offeringNodes() {
    return members.observer().offeringNodes();
  }

  /** Whether all ranks serve, and no JVM is about to ask for their move. */
  boolean isAtRest() {
    return mesh.phase() == Phase.RUNNING
        && !mesh.isEditing()
        && !mesh.slots().anyMatch(slot -> !slot.isSteady())
        && members.observer().hosts().all().stream()
            .allMatch(host -> host.accepting() && !host.drained());
  }

  /** Hands the mesh over to another host, and redirects waiting callers there. */
  void leave() {
    mesh.handOver();
    loop.waiters().failAll(mesh.referral());
    finder.refer(mesh.referral());
  }

  /** Called when the controller stops, whether or not the mesh has terminated. */
  void close() {
    mesh.enterPhase(Phase.ENDED);
    ended.tryComplete();
    watch.close();
    barrier.close();
    stopParts();
    owner.close();
    events.close();
    scope.meters().close();
    succession.close();
  }
}
