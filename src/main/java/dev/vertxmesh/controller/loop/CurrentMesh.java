package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop.Intent;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.controller.stored.Versions;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Deployment;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Drain;
import dev.vertxmesh.model.reconciler.Observed.Takeover;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.model.reconciler.Plan.Obstacle;
import dev.vertxmesh.model.reconciler.Plan.Waiting;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.model.reconciler.Stop;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ServiceControl;
import dev.vertxmesh.runtime.LocalHealthMonitor;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Setting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/** The state of one mesh. Only the plan loop and the lifecycle of the mesh change it. */
public final class CurrentMesh implements MeshView {

  /** Incarnations are reserved in blocks, so that a restart in place needs no write. */
  static final long BLOCK = 100;

  private final ControllerContext scope;
  private final Policy policy;
  private final LocalHealthMonitor health;
  private final Predicate<Member> lost;

  /** The offset from this node's clock to the mesh's clock. */
  private final long clockOffset;

  final Map<String, Drain> drains = new LinkedHashMap<>();
  Versions versions;
  Desired desired;
  Assignments assignments;
  Optional<Plan> plan = Optional.empty();
  Takeover takeover = new Takeover(Ranks.none(), 0);
  long reserved;
  long terminations;

  /** The number of pending preconditions that delay steps and replies. */
  int holds;

  /** How many requests are being stored. */
  int edits;

  /** Why a spawn may not start its ranks yet. */
  Optional<String> startObstacle = Optional.empty();

  /** The last desired state that a majority has confirmed as durable to this controller. */
  Optional<Desired> durable = Optional.empty();

  /** Why the latest state is in memory only. */
  Optional<String> diskFailure = Optional.empty();

  private Phase phase;
  private boolean up;
  private boolean exhausted;

  /** Whether only this controller has stopped, and another one continues the mesh. */
  private boolean handedOver;

  /** Creates the state from a saved one. After a takeover, the mesh begins in the running phase. */
  public CurrentMesh(
      ControllerContext scope,
      SavedMesh.State saved,
      LocalHealthMonitor health,
      Predicate<Member> lost) {
    this.scope = scope;
    this.policy = policyOf(scope);
    this.health = health;
    this.lost = lost;
    this.clockOffset = saved.plan().clock() - scope.now().toMillis();
    this.versions = saved.plan().versions();
    this.desired = saved.plan().desired();
    this.assignments = saved.plan().assignments();
    this.reserved = saved.plan().reserved();
    this.exhausted = saved.exhausted();
    enterPhase(scope.term().takeovers() > 0 ? Phase.RUNNING : Phase.STARTING);
  }

  private static Policy policyOf(ControllerContext scope) {
    SpawnMesh spec = scope.spec();
    Setting<Duration> stopDeadline =
        scope.kind() == Policy.Kind.ACTORS
            ? MeshSettings.ACTOR_STOP_TIMEOUT
            : MeshSettings.PROC_STOP_MAX_IDLE;
    return new Policy(
        scope.kind(),
        spec.restart().orElseGet(Restart::never),
        spec.startsFirst(),
        scope.resident(),
        spec.persistent().orElse(false),
        scope.settings().get(MeshSettings.REBALANCE),
        scope.settings().get(stopDeadline).toMillis(),
        scope.pollInterval().toMillis(),
        Set.of(),
        scope.service().isPresent(),
        scope.failsOver() || scope.spec().isKeyed());
  }

  /** The state of a new mesh. */
  public static SavedMesh.State first(SpawnMesh spec, Shape shape, SavedMesh.Members members) {
    Desired desired = spec.serviceName().isPresent() ? ofService(spec, shape) : Desired.of(shape);
    if (spec.isKeyed()) {
      desired = desired.withKeys(KeyTable.UNREAD);
    }
    SavedMesh.Plan plan =
        new SavedMesh.Plan(Versions.of(spec), desired, Assignments.of(desired.shape()), BLOCK, 0);
    return new SavedMesh.State(0, plan, members, List.of(), false);
  }

  private static Desired ofService(SpawnMesh spec, Shape shape) {
    Deployment first = Deployment.first(ServiceControl.FIRST_DEPLOYMENT, shape);
    return spec.beforeUpdate().isPresent() ? Desired.afterBeforeUpdate(first) : Desired.of(first);
  }

  // Phases

  public void enterPhase(Phase next) {
    phase = next;
    up |= next == Phase.RUNNING;
  }

  /**
   * Keeps the ranks of a spawn from starting, for the given reason. An empty reason lets them
   * start.
   */
  public void holdBack(Optional<String> reason) {
    startObstacle = reason;
  }

  public void setExhausted(boolean now) {
    exhausted = now;
  }

  /** Stops this controller, but not its mesh. */
  public void handOver() {
    handedOver |= phase != Phase.ENDED;
    phase = Phase.ENDED;
  }

  boolean isHandedOver() {
    return handedOver;
  }

  /**
   * Throws a redirect if the mesh was handed over. Clients then retry the request at the successor.
   */
  @Override
  public void requireNotHandedOver() {
    if (handedOver) {
      throw referral();
    }
  }

  public RuntimeException referral() {
    return ErrorCode.STALE_EPOCH.because("another host takes over mesh " + scope.mesh());
  }

  /** Whether nothing runs, and nothing will start without a new command. */
  public boolean isIdle() {
    return !assignments.slots().anyMatch(slot -> slot.current().isAlive() || slot.isChanging())
        && !assignments.leftovers().anyMatch(one -> one.stop().isEmpty() || !isLost(one.member()))
        && (desired.terminating()
            || (desired.restarts().isEmpty()
                && !desired.rollout().isRunning()
                && desired.shape().size() > 0
                && (desired.keys().isEmpty() || desired.isStopped())
                && !isEditing()));
  }

  // Saving

  /**
   * The instances that may be running, including those that a predecessor may have restarted in
   * place. Of the actors in one state, the first stands for all, because they share their proc.
   */
  List<Placed> possibleInstances() {
    Ranks ranks = assignments.ranksWithInstance(any -> true);
    if (scope.kind() == Policy.Kind.ACTORS) {
      ranks =
          Ranks.of(
              assignments.instanceStates().stream().mapToInt(one -> one.ranks().first()).toArray());
    }
    List<Placed> all = new ArrayList<>(assignments.instancesOf(ranks));
    for (Assignments.Assignment one :
        slots().of(slots().ranks(unverified(), slot -> !slot.current().isAlive()))) {
      all.add(new Placed(one.ranks(), one.slot().current()));
    }
    return all;
  }

  /**
   * Returns the state to store. A spawn does not fail over, so until it has succeeded, the stored
   * state makes a successor stop the mesh.
   */
  SavedMesh.Plan save() {
    return up
        ? save(new Intent(desired, versions))
        : save(new Stop("its spawn was interrupted", policy().stopDeadline(), false, false), false);
  }

  /** Returns a terminating state, which makes any successor stop the mesh. */
  SavedMesh.Plan save(Stop stop, boolean byOwner) {
    return save(new Intent(desired.terminate(stop, byOwner), versions));
  }

  SavedMesh.Plan save(Intent intent) {
    return new SavedMesh.Plan(intent.versions(), intent.desired(), assignments, reserved, now());
  }

  // The view

  @Override
  public ControllerContext scope() {
    return scope;
  }

  @Override
  public Phase phase() {
    return phase;
  }

  @Override
  public boolean isUp() {
    return up;
  }

  @Override
  public boolean isExhausted() {
    return exhausted;
  }

  @Override
  public long now() {
    return scope.now().toMillis() + clockOffset;
  }

  @Override
  public Policy policy() {
    return scope.isService() ? serviceRules().applyTo(policy) : policy;
  }

  @Override
  public Versions versions() {
    return versions;
  }

  @Override
  public Desired desired() {
    return desired;
  }

  @Override
  public Assignments assignments() {
    return assignments;
  }

  @Override
  public List<Waiting> blocked() {
    return waiting(Plan::blocked);
  }

  @Override
  public List<Waiting> waiting() {
    return waiting(Plan::waiting);
  }

  private List<Waiting> waiting(Function<Plan, List<Waiting>> planned) {
    // A service has no ranks until its before-update has run.
    return startObstacle
        .map(reason -> List.of(new Waiting(assignments.ranks(), reason, Obstacle.TEMPORARY)))
        .or(() -> plan.map(planned))
        .orElse(List.of());
  }

  @Override
  public Ranks unverified() {
    return takeover.unverified();
  }

  @Override
  public long terminations() {
    return terminations;
  }

  @Override
  public boolean isStored() {
    return holds == 0;
  }

  @Override
  public boolean isDurable(Predicate<Desired> fact) {
    return !scope.resident() || durable.filter(fact).isPresent();
  }

  @Override
  public Optional<String> diskFailure() {
    return diskFailure;
  }

  @Override
  public boolean isEditing() {
    return edits > 0;
  }

  @Override
  public boolean hasDrains() {
    return !drains.isEmpty();
  }

  @Override
  public boolean canDetectFailures() {
    return health.canDetectFailures();
  }

  @Override
  public boolean isLost(Member member) {
    return lost.test(member);
  }
}
