package dev.vertxmesh.controller;

import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.controller.ControlledMesh.Phase;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.controller.stored.Versions;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.reconciler.Assignments;
import dev.vertxmesh.reconciler.Assignments.Placed;
import dev.vertxmesh.reconciler.Desired;
import dev.vertxmesh.reconciler.Member;
import dev.vertxmesh.reconciler.Observed;
import dev.vertxmesh.reconciler.Observed.Drain;
import dev.vertxmesh.reconciler.Observed.Report;
import dev.vertxmesh.reconciler.Observed.Takeover;
import dev.vertxmesh.reconciler.Plan;
import dev.vertxmesh.reconciler.Plan.Waiting;
import dev.vertxmesh.reconciler.Policy;
import dev.vertxmesh.reconciler.Reconciler;
import dev.vertxmesh.reconciler.Rollout;
import dev.vertxmesh.reconciler.Shape;
import dev.vertxmesh.reconciler.Stop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Runs the reconciler of one mesh whenever something was observed or requested, and carries its
 * plans out: it publishes the events, stores the plan, and only then sends the steps.
 */
final class PlanRunner {

  /** Incarnations are reserved in blocks, so that a restart in place needs no write. */
  private static final long BLOCK = 100;

  private static final Duration STORE_RETRY = Duration.ofSeconds(1);

  private final ControlledMesh mesh;
  private final ControllerContext scope;
  private final Policy policy;
  private final StepSender steps;
  private final Waiters waiters;
  private final List<Report> reports = new ArrayList<>();
  private final Map<String, Drain> drains = new LinkedHashMap<>();

  /** Turns the time of this node into that of the mesh. */
  private final long clockOffset;

  private Versions versions;
  private Desired desired;
  private Assignments assignments;
  private long reserved;
  private Takeover takeover = new Takeover(Ranks.none(), 0);
  private Plan plan;

  /** How many things must complete before steps are sent and callers answered. */
  private int holds;

  /** How many requests are being stored. */
  private int edits;

  private long terminations;
  private long timer = Scheduler.NO_TIMER;
  private long timerDue = Plan.NEVER;
  private boolean hadQuorum = true;
  private boolean started;
  private boolean running;
  private boolean again;

  /** What a request changes. */
  record Intent(Desired desired, Versions versions) {}

  /** The state of a new mesh. */
  static SavedMesh.Plan first(SpawnMesh spec, Shape shape) {
    Desired desired =
        spec.serviceName().isPresent() ? DeploymentCommands.first(spec, shape) : Desired.of(shape);
    return new SavedMesh.Plan(
        Versions.of(spec), desired, Assignments.of(desired.shape()), BLOCK, 0);
  }

  PlanRunner(ControlledMesh mesh, SavedMesh.Plan saved) {
    this.mesh = mesh;
    this.scope = mesh.scope;
    this.policy = mesh.strategy.policy();
    this.steps = new StepSender(mesh);
    this.waiters = new Waiters(scope.scheduler());
    this.clockOffset = saved.clock() - scope.now().toMillis();
    this.versions = saved.versions();
    this.desired = saved.desired();
    this.assignments = saved.assignments();
    this.reserved = saved.reserved();
    if (scope.term().takeovers() > 0) {
      takeOver();
    }
  }

  /**
   * Incarnations continue above the reserved ones. The number of takeovers adds to them, so that
   * fencing tokens also differ if two successors have read the same record.
   */
  private void takeOver() {
    Ranks unverified =
        assignments.ranks(
            slot ->
                slot.current().member().exists() && (slot.current().isAlive() || slot.isPending()));
    takeover = new Takeover(unverified, reserved);
    assignments = assignments.after(reserved + (scope.term().takeovers() - 1) * BLOCK);
    reserved = assignments.incarnation() + BLOCK;
    // A start that may have been carried out is not sent again: a poll shows what became of it.
    for (Placed placed : assignments.instances()) {
      if (placed.instance().status() == Status.NOT_EXIST
          && !mesh.strategy.isRepeatable(assignments, placed)) {
        reports.add(Reports.of(placed, Status.INITIALIZING));
      }
    }
  }

  // State

  long now() {
    return scope.now().toMillis() + clockOffset;
  }

  Policy policy() {
    return scope.spec().serviceName().isPresent() ? serviceRules().applyTo(policy) : policy;
  }

  ServiceRules serviceRules() {
    return new ServiceRules(versions, desired.rollout());
  }

  /** Whether the latest plan may be acted on. */
  boolean isStored() {
    return holds == 0;
  }

  Versions versions() {
    return versions;
  }

  Desired desired() {
    return desired;
  }

  Assignments assignments() {
    return assignments;
  }

  List<Waiting> waiting() {
    return plan == null ? List.of() : plan.waiting();
  }

  /** The ranks whose members have not answered since the takeover. */
  Ranks unverified() {
    return takeover.unverified();
  }

  /** Rises whenever an instance terminates: a report from before then may be outdated. */
  long terminations() {
    return terminations;
  }

  boolean isEditing() {
    return edits > 0;
  }

  Map<String, Drain> drains() {
    return drains;
  }

  SavedMesh.Plan save() {
    return save(new Intent(desired, versions));
  }

  /** The state with which every successor stops the mesh. */
  SavedMesh.Plan save(Stop stop, boolean byOwner) {
    return save(new Intent(desired.terminate(stop, byOwner), versions));
  }

  private SavedMesh.Plan save(Intent intent) {
    return new SavedMesh.Plan(intent.versions(), intent.desired(), assignments, reserved, now());
  }

  // Input

  void start() {
    started = true;
    run();
  }

  void observe(List<Report> news) {
    if (news.stream().anyMatch(report -> report.status().isTerminated())) {
      terminations++;
    }
    reports.addAll(news);
    run();
  }

  /** Observes all that {@code member} runs, or that it runs nothing any more. */
  void verify(Predicate<Member> member, List<Report> news) {
    if (!unverified().isEmpty()) {
      Ranks verified = assignments.ranks(slot -> member.test(slot.current().member()));
      takeover = new Takeover(unverified().minus(verified), takeover.upTo());
    }
    observe(news);
  }

  /**
   * Stores a change of the desired state, and then applies it. It is applied to the state as it is
   * by then, because the reconciler continues meanwhile.
   */
  Future<Void> edit(UnaryOperator<Intent> change) {
    edits++;
    return mesh.succession
        .commit(
            () -> save(change.apply(new Intent(desired, versions))),
            () -> {
              Intent next = change.apply(new Intent(desired, versions));
              desired = next.desired();
              versions = next.versions();
            })
        .andThen(
            done -> {
              edits--;
              run();
            });
  }

  /** Changes what is known about the versions; it is stored with the next plan that is. */
  void annotate(UnaryOperator<Versions> change) {
    versions = change.apply(versions);
    run();
  }

  /** Stops the mesh, whether or not that can be stored. A request has stored it before. */
  void terminate(Stop stop, boolean byOwner) {
    desired = desired.terminate(stop, byOwner);
    mesh.succession.onTerminating();
    run();
  }

  /** Completes with true once {@code condition} holds, or with false at the deadline. */
  Future<Boolean> await(Waiters.Condition condition, Duration deadline) {
    Future<Boolean> reached = waiters.add(condition, deadline);
    run();
    return reached;
  }

  // The loop

  /** Never re-entered: what a plan triggers is part of the next one. */
  void run() {
    again = true;
    if (running || !started) {
      return;
    }
    running = true;
    try {
      while (again) {
        again = false;
        reconcile();
      }
    } finally {
      running = false;
    }
  }

  private void reconcile() {
    Assignments before = assignments;
    Rollout rollout = desired.rollout();
    Policy rules = mesh.phase() == Phase.RUNNING ? policy() : policy().withoutRestarts();
    plan = Reconciler.reconcile(rules, desired, assignments, observed(), now());
    desired = plan.desired();
    assignments = plan.assignments();
    if (rollout.failure().isEmpty() && !desired.rollout().failure().isEmpty()) {
      versions = versions.failed(rollout.target(), desired.rollout().failure());
    }
    waiters.add(plan.failures());
    mesh.onPlan(plan, before, rollout);
    if (mesh.phase() == Phase.ENDED) {
      return;
    }
    boolean exhausted = assignments.incarnation() + BLOCK / 2 > reserved;
    reserved = exhausted ? assignments.incarnation() + BLOCK : reserved;
    // After a time without quorum, the write shows whether another host has taken over.
    boolean hasQuorum = mesh.noQuorum().isEmpty();
    boolean returned = hasQuorum && !hadQuorum;
    hadQuorum = hasQuorum;
    if (plan.durable() || exhausted || returned) {
      hold(store());
    } else if (!assignments.equals(before)) {
      mesh.succession.changed();
    }
    steps.update(plan.steps(), holds == 0 || desired.terminating());
    mesh.strategy.onPlan(plan);
    wakeAt(plan.wakeUp());
    if (holds == 0) {
      waiters.check();
    }
    mesh.endIfOver();
  }

  private Observed observed() {
    List<Report> news = new ArrayList<>(reports);
    reports.clear();
    news.addAll(mesh.lost.reports(assignments, unverified()));
    if (!unverified().isEmpty()) {
      Ranks lost = assignments.ranks(slot -> mesh.lost.contains(slot.current().member()));
      takeover = new Takeover(unverified().minus(lost), takeover.upTo());
    }
    drains.values().removeIf(drain -> drain.until() < now());
    return new Observed(
        news,
        mesh.lost.nodes(),
        mesh.noQuorum(),
        takeover,
        mesh.strategy.hosts(),
        drains,
        mesh.strategy.targets(),
        mesh.strategy.check(),
        scope.scheduler().jitter(),
        mesh.strategy.followers());
  }

  /** Succeeds once the state is stored, or the mesh is no longer this controller's. */
  private Future<?> store() {
    return mesh.succession
        .write()
        .recover(
            failure -> {
              if (mesh.phase() == Phase.ENDED) {
                return Future.succeededFuture();
              }
              Promise<Void> later = Promise.promise();
              scope.after(STORE_RETRY, later::complete);
              return later.future().compose(due -> store().mapEmpty());
            });
  }

  /** Sends no steps and answers no callers until {@code precondition} has completed. */
  void hold(Future<?> precondition) {
    if (!precondition.isComplete()) {
      holds++;
      precondition.onComplete(
          done -> {
            holds--;
            run();
          });
    }
  }

  private void wakeAt(long time) {
    if (time != timerDue) {
      scope.scheduler().cancel(timer);
      timerDue = time;
      timer =
          time == Plan.NEVER
              ? Scheduler.NO_TIMER
              : scope.after(
                  Duration.ofMillis(Math.max(1, time - now())),
                  () -> {
                    timerDue = Plan.NEVER;
                    run();
                  });
    }
  }

  /** Tells the waiting callers to ask the successor of this controller. */
  void refer(Throwable elsewhere) {
    waiters.failAll(elsewhere);
  }

  /** Answers the waiting callers with the state as it is. */
  void close() {
    scope.scheduler().cancel(timer);
    steps.close();
    waiters.close();
  }
}
