package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.member.MemberObserver;
import dev.vertxmesh.controller.member.MemberSteps;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.Reports;
import dev.vertxmesh.controller.watch.LostNodes;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Observed;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.Observed.Takeover;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.model.reconciler.Reconciler;
import dev.vertxmesh.model.reconciler.Rollout;
import dev.vertxmesh.protocol.EntityMessages.Token;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Runs the reconciler of one mesh, and carries its plans out: it publishes the events, stores the
 * plan, and only then sends the steps.
 */
public final class PlanRunner {

  private static final Duration STORE_RETRY = Duration.ofSeconds(1);

  public interface Listener {

    /** Called with each new plan, what preceded it, and the ranks that it has changed. */
    void onPlan(Plan plan, Assignments before, Rollout rollout, Ranks changed);

    /** Called once every permitted step of the plan has been started. */
    void onStepsStarted();
  }

  private final CurrentMesh mesh;
  private final PlanInput loop;
  private final Succession succession;
  private final MemberObserver observer;
  private final LostNodes lost;
  private final StepSender steps;
  private final Listener listener;
  private final ControllerContext scope;
  private final Optional<FencingTokens> tokens;
  private long timer = Scheduler.NO_TIMER;
  private long timerDue = Plan.NEVER;
  private boolean hadQuorum = true;

  /** Whether a new spawn may have taken the name of this owned mesh since it was last confirmed. */
  private boolean mayBeReplaced;

  public PlanRunner(
      CurrentMesh mesh,
      PlanInput loop,
      Succession succession,
      MemberObserver observer,
      LostNodes lost,
      StepSender steps,
      Listener listener) {
    this.mesh = mesh;
    this.loop = loop;
    this.succession = succession;
    this.observer = observer;
    this.lost = lost;
    this.steps = steps;
    this.listener = listener;
    this.scope = mesh.scope();
    this.tokens =
        scope.failsOver() || scope.term().takeovers() > 0
            ? Optional.of(new FencingTokens(mesh, loop::run))
            : Optional.empty();
  }

  /**
   * Prepares the first plan of a successor. Incarnations continue from the clock, because a host
   * with an outdated disk may have used those that follow the reserved ones. In case the clock is
   * behind, they also skip the blocks that earlier takeovers of this record may have used.
   */
  public void takeOver(MemberSteps members) {
    Ranks unverified =
        mesh.ranks(
            slot ->
                slot.current().member().exists() && (slot.current().isAlive() || slot.isPending()));
    long takeovers = scope.term().takeovers();
    long skipped = (takeovers - 1) * CurrentMesh.BLOCK;
    long floor = takeovers * (takeovers + 1) / 2 * CurrentMesh.BLOCK;
    mesh.takeover = new Takeover(unverified, mesh.reserved);
    mesh.assignments = mesh.assignments.after(Math.max(mesh.reserved + skipped, floor));
    tokens.ifPresent(FencingTokens::skipToClock);
    mesh.reserved = mesh.assignments.incarnation() + CurrentMesh.BLOCK;
    // A start that may have been carried out is not sent again: a poll shows its outcome.
    loop.observe(
        mesh.assignments.instances().stream()
            .filter(
                one -> one.instance().status() == Status.NOT_EXIST && !members.isRepeatable(one))
            .map(one -> Reports.of(one, Status.INITIALIZING))
            .toList());
  }

  public void start() {
    loop.start(this::reconcile);
  }

  /**
   * Takes a token for the entities of a shard, as a restart in place does for its rank. The shard
   * uses it only while its gate is open, and so before any start of its successor is planned.
   */
  public Future<Token> reserveToken() {
    Optional<String> obstacle = mesh.noQuorum().or(() -> tokens.flatMap(FencingTokens::prepare));
    if (obstacle.isPresent()) {
      throw ErrorCode.UNAVAILABLE.because(obstacle.get());
    }
    long incarnation = mesh.assignments.incarnation() + 1;
    mesh.assignments = mesh.assignments.after(incarnation);
    return loop.await(
            failures ->
                mesh.phase() == Phase.RUNNING && mesh.isStored() && incarnation <= mesh.reserved,
            STORE_RETRY)
        .map(
            stored -> {
              if (!stored) {
                throw ErrorCode.UNAVAILABLE.because("the token is not stored yet");
              }
              return new Token(SpawnActors.fencingToken(scope.epoch(), incarnation));
            });
  }

  private void reconcile() {
    if (!hadQuorum && mesh.noQuorum().isEmpty()) {
      tokens.ifPresent(FencingTokens::skipToClock);
    }
    Optional<String> noToken = tokens.flatMap(FencingTokens::prepare);
    succession.sharedStop().review();
    Assignments before = mesh.assignments;
    Rollout rollout = mesh.rollout();
    Plan plan = plan(observed(noToken));
    mesh.desired = plan.desired();
    mesh.assignments = plan.assignments();
    mesh.plan = Optional.of(plan);
    if (rollout.failure().isEmpty() && !mesh.rollout().failure().isEmpty()) {
      mesh.versions = mesh.versions.failed(rollout.target(), mesh.rollout().failure());
    }
    Ranks changed = plan.assignments().changedSince(before);
    loop.waiters().onPlan(changed, plan.failures());
    listener.onPlan(plan, before, rollout, changed);
    if (mesh.phase() == Phase.ENDED) {
      return;
    }
    save(plan, before);
    if (scope.canBeOrphaned()) {
      confirmName(plan, before);
    }
    steps.update(plan.assignments(), mesh.isStored() || mesh.desired.terminating());
    observer.onPlan(plan);
    wakeAt(plan.wakeUp());
    if (mesh.isStored()) {
      loop.waiters().check();
    }
    listener.onStepsStarted();
  }

  private Plan plan(Observed observed) {
    Policy rules = mesh.phase() == Phase.RUNNING ? mesh.policy() : mesh.policy().withoutRestarts();
    Plan plan = Reconciler.reconcile(rules, mesh.desired, mesh.assignments, observed, mesh.now());
    if (tokens.filter(own -> own.lagsBehindClock(plan.assignments())).isEmpty()) {
      return plan;
    }
    // Skipping before every plan would make a mesh at rest write its record.
    tokens.ifPresent(FencingTokens::skipToClock);
    return Reconciler.reconcile(rules, mesh.desired, mesh.assignments, observed, mesh.now());
  }

  private Observed observed(Optional<String> noToken) {
    List<Report> reports = loop.takeReports();
    reports.addAll(lost.reports());
    loop.markVerified(lost::contains);
    loop.endDrains((host, drain) -> drain.until() < mesh.now());
    return new Observed(
        reports,
        lost.nodes(),
        mesh.startObstacle.or(mesh::noQuorum).or(() -> noToken).or(observer::obstacle),
        mesh.takeover,
        observer.hosts(),
        mesh.drains,
        observer.targets(),
        observer.check(),
        scope.scheduler().jitter(),
        observer.followers());
  }

  private void save(Plan plan, Assignments before) {
    long incarnation = mesh.assignments.incarnation();
    boolean exhausted = incarnation + CurrentMesh.BLOCK / 2 > mesh.reserved;
    mesh.reserved = exhausted ? incarnation + CurrentMesh.BLOCK : mesh.reserved;
    // After a time without quorum, the write shows whether another host has taken over.
    boolean hasQuorum = mesh.noQuorum().isEmpty();
    boolean returned = hasQuorum && !hadQuorum;
    hadQuorum = hasQuorum;
    if (plan.durable() || exhausted || returned) {
      loop.hold(retry(succession::write));
    } else if (!mesh.assignments.equals(before) && !isInTransit()) {
      succession.ranksChanged();
    }
  }

  /**
   * Holds the starts of an owned mesh back until the registry has confirmed its name, and lists
   * their places. A plain restart in place does not wait for that.
   */
  private void confirmName(Plan plan, Assignments before) {
    mayBeReplaced |=
        !mesh.canDetectFailures()
            || !lost.nodes().isEmpty()
            || !plan.ends().stream().allMatch(end -> end.event().isFailure());
    if (plan.assignments().incarnation() > before.incarnation()
        && (plan.durable() || mayBeReplaced)) {
      mayBeReplaced = false;
      loop.hold(retry(succession::confirmName));
    }
  }

  /**
   * Whether all ranks are down because they move. The stop and the start are stored, and a
   * successor polls for what has happened since.
   */
  private boolean isInTransit() {
    return !mesh.slots().anyMatch(slot -> !slot.isMoving() || slot.current().isServing());
  }

  /** Succeeds once the write has succeeded, or the mesh is no longer this controller's. */
  private Future<?> retry(Supplier<Future<?>> write) {
    return write
        .get()
        .recover(
            failure -> {
              if (mesh.phase() == Phase.ENDED) {
                return Future.succeededFuture();
              }
              return scope.scheduler().delay(STORE_RETRY).compose(due -> retry(write).mapEmpty());
            });
  }

  private void wakeAt(long time) {
    if (time != timerDue) {
      scope.scheduler().cancel(timer);
      timerDue = time;
      timer =
          time == Plan.NEVER
              ? Scheduler.NO_TIMER
              : scope.after(
                  Duration.ofMillis(Math.max(1 + loop.pause().toMillis(), time - mesh.now())),
                  () -> {
                    timerDue = Plan.NEVER;
                    loop.run();
                  });
    }
  }

  /** Stops the runner, and completes the waiting callers based on the current state. */
  public void close() {
    scope.scheduler().cancel(timer);
    tokens.ifPresent(FencingTokens::close);
    steps.close();
    loop.waiters().close();
  }
}
