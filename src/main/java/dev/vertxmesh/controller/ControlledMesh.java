package dev.vertxmesh.controller;

import dev.vertxmesh.agent.LocalHealth;
import dev.vertxmesh.agent.LocalHealthMonitor;
import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.controller.Poller.PollRequest;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.reconciler.Assignments;
import dev.vertxmesh.reconciler.Assignments.Assignment;
import dev.vertxmesh.reconciler.Assignments.Placed;
import dev.vertxmesh.reconciler.Desired;
import dev.vertxmesh.reconciler.Plan;
import dev.vertxmesh.reconciler.Policy;
import dev.vertxmesh.reconciler.Rollout;
import dev.vertxmesh.reconciler.Slot;
import dev.vertxmesh.reconciler.Slot.Outcome;
import dev.vertxmesh.reconciler.Stop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.event.Level;

/** A mesh whose name is claimed: its parts, and its phases. Belongs to its controller's context. */
final class ControlledMesh implements Poller.Listener {

  enum Phase {
    STARTING,
    RUNNING,
    STOPPING,
    ENDED;

    /** As the registry has it, and the log. */
    String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  final ControllerContext scope;
  final MeshStrategy strategy;
  final MeshRegistration registration;
  final LocalHealthMonitor health;
  final EventPublisher publisher;
  final OwnerNotifier owner;
  final RankEvents events;
  final Poller poller;
  final LostNodes lost;
  final PlanRunner runner;
  final HealthGate gate;
  final StartupBarrier barrier;
  final RankFinder finder;
  final Succession succession;

  private final Consumer<String> onSuperseded;
  private final Promise<Void> ended = Promise.promise();
  private Optional<NodeMonitor> nodes = Optional.empty();
  private Phase phase;
  private boolean up;

  /** Whether only this controller has ended, and another one continues the mesh. */
  private boolean handedOver;

  private boolean suspended;
  private long stopTimer = Scheduler.NO_TIMER;

  /**
   * Whether all ranks of a resident mesh are down, and some were given up. To its users it has
   * ended, but it stays, so that a restart or an update can revive it.
   */
  private boolean exhausted;

  /**
   * Nothing is watched yet.
   *
   * @param phase RUNNING if another controller has spawned the mesh
   * @param onSuperseded gets the reason if a later controller holds it
   */
  ControlledMesh(
      ControllerContext scope,
      MeshStrategy strategy,
      MeshRegistration registration,
      SavedMesh.State state,
      Phase phase,
      Consumer<String> onSuperseded) {
    this.scope = scope;
    this.strategy = strategy;
    this.registration = registration;
    this.phase = phase;
    this.up = phase == Phase.RUNNING;
    this.exhausted = state.exhausted();
    this.onSuperseded = onSuperseded;
    this.health =
        new LocalHealthMonitor(
            scope.scheduler(),
            "controller of " + scope.mesh(),
            scope.healthLimits(),
            this::onHealth);
    this.publisher = new EventPublisher(scope, health);
    this.owner =
        new OwnerNotifier(scope, health, () -> stop("owner gone", strategy.stopDeadline()));
    this.events = new RankEvents(this);
    this.poller = new Poller(scope, health, this::polls, this);
    this.lost = new LostNodes(this);
    this.runner = new PlanRunner(this, state.plan());
    this.gate = new HealthGate(this, state.baselines());
    this.barrier = new StartupBarrier(this);
    this.finder = new RankFinder(this);
    this.succession = new Succession(this, state.revision());
    strategy.attach(this);
  }

  Phase phase() {
    return phase;
  }

  /** Whether the spawn has succeeded. */
  boolean isUp() {
    return up;
  }

  /** Refers a request to the successor, if there is one. Clients repeat it there. */
  void requireNotHandedOver() {
    if (handedOver) {
      throw referral();
    }
  }

  private RuntimeException referral() {
    return ErrorCode.STALE_EPOCH.because("another host takes over mesh " + scope.mesh());
  }

  boolean isExhausted() {
    return exhausted;
  }

  /** The specification of the desired version and shape. */
  SpawnMesh spec() {
    return runner.versions().spec(runner.desired());
  }

  /** Completes once it has ended, and the registry has that. */
  Future<Void> ended() {
    return ended.future();
  }

  void watch() {
    nodes = Optional.of(new NodeMonitor(this));
    health.start();
  }

  void onUp() {
    publisher.logPhase(phase.text(), Phase.RUNNING.text(), "all ranks run");
    phase = Phase.RUNNING;
    up = true;
    owner.start();
  }

  /** Writes the registry entry if it has changed. */
  Future<Void> register() {
    return registration.write(exhausted ? Phase.ENDED : phase, runner.assignments().announced());
  }

  // Plans

  void onPlan(Plan plan, Assignments before, Rollout rollout) {
    boolean changed = !plan.assignments().equals(before);
    if (exhausted && phase == Phase.RUNNING && !isIdle()) {
      exhausted = false;
      publisher.log().reopen();
      publisher.logPhase(Phase.ENDED.text(), phase.text(), "its ranks start again");
    }
    events.publish(plan, before, rollout);
    if (changed) {
      measure();
      if (up
          && (plan.durable()
              || !plan.announcements().isEmpty()
              || scope.spec().kind() == MeshKind.PROCS)) {
        register();
      }
    }
    finder.onChange();
    if (changed && phase == Phase.STARTING) {
      barrier.onChange();
    }
  }

  void measure() {
    Assignments assignments = runner.assignments();
    Map<Status, Integer> counts = new EnumMap<>(Status.class);
    int desired = 0;
    int givenUp = 0;
    for (Assignment one : assignments.slots()) {
      Slot slot = one.slot();
      int size = one.ranks().size();
      counts.merge(slot.status(), size, Integer::sum);
      desired += slot.isResting() && !slot.current().isAlive() ? 0 : size;
      givenUp += slot.outcome() == Outcome.GIVEN_UP ? size : 0;
    }
    boolean stopped = publisher.log().stop().isPresent();
    int wanted = stopped ? 0 : desired;
    int lacking = stopped ? 0 : givenUp;
    strategy.count(
        meters -> {
          meters.ranks(status -> counts.getOrDefault(status, 0));
          meters.outOfReach(events.unreachable().size());
          meters.strength(wanted, lacking);
        });
  }

  // Agents and nodes

  /** Why nothing may be started: the other side of a partition may take this mesh over. */
  Optional<String> noQuorum() {
    MeshQuorum quorum = scope.quorum();
    return !scope.resident() || quorum.holds()
        ? Optional.empty()
        : Optional.of("no quorum: " + quorum.reason());
  }

  /** Without quorum the leases of ranks that the other side may restart have to expire. */
  private boolean isSuspended() {
    Policy policy = runner.policy();
    Optional<String> reason = noQuorum().filter(any -> policy.relocates() && !policy.startFirst());
    if (reason.isPresent() != suspended) {
      suspended = reason.isPresent();
      publisher.logLater(
          Level.WARN,
          reason
              .map(why -> "suspended, and its leases expire: " + why)
              .orElse("no longer suspended"));
    }
    return suspended;
  }

  private List<PollRequest> polls() {
    return isSuspended() ? List.of() : strategy.polls();
  }

  @Override
  public void onRound(Duration late) {
    if (!late.isZero()) {
      lost.frozen(late);
    }
    if (phase != Phase.STARTING && !exhausted) {
      publisher.heartbeat();
    }
    nodes.ifPresent(NodeMonitor::onRound);
    strategy.onRound();
    runner.run();
  }

  @Override
  public Ranks ended(PollRequest request) {
    if (!request.mesh().equals(scope.mesh())) {
      return Ranks.none();
    }
    return runner
        .assignments()
        .ranks(
            slot ->
                !slot.current().isAlive()
                    && slot.change().isEmpty()
                    && strategy.addressOf(slot.current().member()).equals(request.address()))
        .minus(request.ranks());
  }

  @Override
  public Consumer<StateReport> reader(PollRequest request) {
    ReportReader.Poll poll = new ReportReader.Poll(runner.assignments(), runner.terminations());
    return report -> strategy.read(report, Optional.of(poll));
  }

  @Override
  public void onUnreachable(PollRequest request, Throwable failure) {
    events.onUnreachable(request, failure);
  }

  @Override
  public void onReachable(PollRequest request) {
    events.onReachable(request);
  }

  @Override
  public void onSuperseded(String why) {
    onSuperseded.accept(why);
  }

  private void onHealth(LocalHealth.Change change, String reason) {
    if (up && phase != Phase.ENDED && !exhausted) {
      boolean degraded = change == LocalHealth.Change.DEGRADED;
      publisher.announce(
          degraded ? Kind.OBSERVER_DEGRADED : Kind.OBSERVER_RECOVERED,
          degraded ? Status.UNKNOWN : Status.RUNNING,
          Ranks.none(),
          reason);
    }
  }

  void onNodeEnded(String node) {
    publisher.nodeEnded(node);
    if (strategy.nodes().anyMatch(node::equals)) {
      lost.add(node);
      runner.run();
    }
  }

  // Its end

  Future<Void> stop(String reason, Duration deadline) {
    return stop(new Stop(reason, deadline.toMillis(), false, false), true);
  }

  /**
   * Completes once it has ended. A second stop completes when the first has ended the mesh, or
   * after its own deadline.
   */
  Future<Void> stop(Stop stop, boolean byOwner) {
    Duration deadline = Duration.ofMillis(stop.deadline());
    if (phase == Phase.ENDED) {
      return Future.succeededFuture();
    }
    if (phase == Phase.STOPPING) {
      runner.terminate(stop, byOwner);
      return scope.scheduler().within(deadline, "the stop", ended()).otherwiseEmpty();
    }
    poller.discardPending();
    announceStop(stop.reason(), byOwner);
    giveUpAfter(deadline);
    register();
    barrier.fail(
        ErrorCode.CONFLICT.because("'" + scope.mesh() + "' was stopped: " + stop.reason()));
    runner.terminate(stop, byOwner);
    measure();
    return ended();
  }

  private void announceStop(String reason, boolean byOwner) {
    publisher.logPhase(phase.text(), Phase.STOPPING.text(), reason);
    phase = Phase.STOPPING;
    if (!exhausted) {
      Notice notice = publisher.announce(Kind.STOPPED, Status.STOPPED, Ranks.none(), reason);
      if (!byOwner) {
        owner.send(notice);
      }
    }
  }

  /** Waits longer if this node is late itself. */
  private void giveUpAfter(Duration deadline) {
    stopTimer =
        scope.after(
            deadline,
            () -> {
              if (!health.mayJudge()) {
                giveUpAfter(health.limits().hold());
                return;
              }
              String left = alive().named() + " did not end in time";
              publisher.logLater(Level.WARN, left + "; their lease stops them");
              end(left);
            });
  }

  /** The ranks that may have a running instance on a node that is not lost. */
  Ranks alive() {
    return runner.assignments().instances().stream()
        .filter(placed -> !lost.contains(placed.instance().member()))
        .map(Placed::ranks)
        .reduce(Ranks.none(), Ranks::union);
  }

  /** A later controller has spawned a mesh of this name. */
  void replaced(String why) {
    publisher.logLater(Level.ERROR, "epoch %s: replaced: %s".formatted(scope.epoch(), why));
    announceStop("epoch " + scope.epoch() + " is over: " + why, false);
    end("a newer controller holds the mesh");
  }

  /** Another host takes over: whoever waits is to ask there. */
  void leave() {
    handedOver |= phase != Phase.ENDED;
    phase = Phase.ENDED;
    runner.refer(referral());
    finder.refer(referral());
  }

  /** Whether nothing runs, and nothing will unless somebody asks. */
  private boolean isIdle() {
    Desired desired = runner.desired();
    Assignments assignments = runner.assignments();
    return !assignments.anyMatch(slot -> slot.current().isAlive() || slot.change().isPresent())
        && assignments.leftovers().stream()
            .map(Placed::instance)
            .allMatch(one -> one.stop().isPresent() && lost.contains(one.member()))
        && (desired.terminating()
            || (desired.restarts().isEmpty()
                && !desired.rollout().isRunning()
                && desired.shape().size() > 0
                && !runner.isEditing()));
  }

  void endIfOver() {
    if (phase == Phase.STARTING || !isIdle()) {
      return;
    }
    String message = "every rank has ended";
    boolean revivable =
        scope.resident()
            && phase == Phase.RUNNING
            && !strategy.isOrphaned()
            && runner.assignments().anyMatch(slot -> slot.outcome() == Outcome.GIVEN_UP);
    if (!revivable) {
      end(message);
    } else if (!exhausted) {
      announceEnd(message);
      exhausted = true;
      register();
      succession.write();
    }
  }

  private void announceEnd(String message) {
    if (!exhausted) {
      publisher.logPhase(phase.text(), Phase.ENDED.text(), message);
      publisher.announce(Kind.ENDED, Status.STOPPED, Ranks.none(), message);
    }
  }

  private void end(String message) {
    if (phase == Phase.ENDED) {
      return;
    }
    announceEnd(message);
    phase = Phase.ENDED;
    stopParts();
    owner.meshEnded();
    Future.join(register(), succession.remove()).onComplete(done -> ended.tryComplete());
  }

  private void stopParts() {
    scope.scheduler().cancel(stopTimer);
    poller.stop();
    health.stop();
    lost.close();
    strategy.close();
    runner.close();
    finder.close();
  }

  /** Its controller stops, whether the mesh has ended or not. */
  void close() {
    phase = Phase.ENDED;
    ended.tryComplete();
    nodes.ifPresent(NodeMonitor::close);
    barrier.close();
    stopParts();
    owner.close();
    scope.meters().close();
    succession.close();
  }
}
