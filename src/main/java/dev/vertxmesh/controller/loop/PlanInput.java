package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.PlanLoop.Intent;
import dev.vertxmesh.controller.stored.Versions;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Drain;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.Observed.Takeover;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.model.reconciler.Stop;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Collects the input of the next plan, triggers that plan, and tracks the callers that wait for it.
 *
 * <p>In a large mesh, thousands of reports may arrive together. They share their plans, each of
 * which takes a limited number, and the event loop serves others in between.
 */
public final class PlanInput implements PlanLoop {

  /** So many commands may wait, and more in a mesh that has enough ranks. */
  private static final int MAX_COMMANDS = 1_000;

  private static final int MAX_COMMANDS_PER_RANK = 2;
  private static final int FEW_RANKS = 32;
  private static final int MAX_REPORTS_PER_PLAN = 500;
  private static final int MAX_SLOTS_PER_PLAN = 2_000;
  private static final int MAX_PAUSE_MILLIS = 100;

  /** Unlike a task, a timer also lets the event loop read its sockets and run its other timers. */
  private static final Duration NEXT_TURN = Duration.ofMillis(1);

  private final CurrentMesh mesh;
  private final Succession succession;
  private final Waiters waiters;
  private final Queue<Report> reports = new ArrayDeque<>();

  /** The members whose answers to a poll are among the reports. */
  private final List<Predicate<Member>> answered = new ArrayList<>();

  /** The requests of the last edit, until its write begins. */
  private List<UnaryOperator<Desired>> requests = new ArrayList<>();

  private Future<Void> requestsStored = Future.succeededFuture();
  private Optional<Runnable> planner = Optional.empty();
  private boolean running;
  private boolean again;
  private boolean queued;
  private long deferred = Scheduler.NO_TIMER;

  public PlanInput(CurrentMesh mesh, Succession succession) {
    this.mesh = mesh;
    this.succession = succession;
    this.waiters = new Waiters(mesh.scope().scheduler());
  }

  /** From now on {@code plan} runs after every input. */
  void start(Runnable plan) {
    planner = Optional.of(plan);
    run();
  }

  @Override
  public void run() {
    if (deferred != Scheduler.NO_TIMER) {
      mesh.scope().scheduler().cancel(deferred);
      deferred = Scheduler.NO_TIMER;
    }
    again = true;
    // After a handover, a plan would restart nothing, and the last write might store that as final.
    if (running || planner.isEmpty() || mesh.isHandedOver()) {
      return;
    }
    running = true;
    try {
      while (again) {
        again = false;
        planner.get().run();
      }
    } finally {
      running = false;
    }
    if (!reports.isEmpty()) {
      runAfter(NEXT_TURN);
    }
  }

  @Override
  public void observe(List<Report> observed) {
    if (observed.stream()
        .anyMatch(report -> report.status().isTerminated() && !isRepeated(report))) {
      mesh.terminations++;
    }
    reports.addAll(observed);
    Duration pause = pause();
    if (pause.isZero()) {
      runSoon();
    } else {
      runAfter(pause);
    }
  }

  /** In a large mesh, the inputs that are already queued share one plan. */
  private void runSoon() {
    if (!isLarge()) {
      run();
    } else if (!queued && deferred == Scheduler.NO_TIMER) {
      queued = true;
      mesh.scope().scheduler().execute(this::runQueued);
    }
  }

  private void runQueued() {
    queued = false;
    run();
  }

  private void runAfter(Duration delay) {
    if (deferred == Scheduler.NO_TIMER) {
      deferred = mesh.scope().after(delay, this::run);
    }
  }

  private boolean isLarge() {
    return mesh.policy().kind() == Policy.Kind.ACTORS
        && mesh.assignments.extent().ranks() > FEW_RANKS;
  }

  /**
   * Whether a JVM repeats an old termination while a lost instance waits to get its rank back. That
   * needs a poll which no termination overtakes, and the repeat could do so in every round.
   */
  private boolean isRepeated(Report end) {
    return mesh.policy().direct()
        && mesh.assignments.leftovers().anyMatch(one -> one.stop().isEmpty())
        && mesh.assignments.instancesOf(end.ranks()).stream()
            .noneMatch(one -> one.instance().incarnation() <= end.incarnation());
  }

  /**
   * How long reports and timers wait to share a plan, while many actors are being restarted. Each
   * plan that starts some takes an incarnation, and each block of those costs a write.
   */
  Duration pause() {
    int failing =
        isLarge() && mesh.phase() == Phase.RUNNING
            ? mesh.slots().count(SlotState::isRestarting)
            : 0;
    return Duration.ofMillis(failing > FEW_RANKS ? Math.min(failing, MAX_PAUSE_MILLIS) : 0);
  }

  @Override
  public void verify(Predicate<Member> member, List<Report> observed) {
    answered.add(member);
    observe(observed);
    if (deferred != Scheduler.NO_TIMER) {
      run();
    }
  }

  void markVerified(Predicate<Member> member) {
    if (!mesh.unverified().isEmpty()) {
      Ranks verified = mesh.ranks(slot -> member.test(slot.current().member()));
      mesh.takeover = new Takeover(mesh.unverified().minus(verified), mesh.takeover.upTo());
    }
  }

  /** Removes and returns the reports for the next plan. */
  List<Report> takeReports() {
    List<Report> observed = take(reports, mesh.slots().entries());
    // A rank may start again only once the plan has all that its member has said about it.
    if (reports.isEmpty()) {
      answered.forEach(this::markVerified);
      answered.clear();
    }
    return observed;
  }

  /**
   * Removes the reports for one plan. Once an outage has left many different slots, a report costs
   * as much as it has ranks.
   */
  static List<Report> take(Queue<Report> reports, int slots) {
    long maxRanks = slots > MAX_SLOTS_PER_PLAN ? MAX_SLOTS_PER_PLAN : Long.MAX_VALUE;
    List<Report> taken = new ArrayList<>();
    long ranks = 0;
    while (!reports.isEmpty() && taken.size() < MAX_REPORTS_PER_PLAN && ranks < maxRanks) {
      ranks += reports.element().ranks().size();
      taken.add(reports.remove());
    }
    return taken;
  }

  @Override
  public Future<Void> edit(UnaryOperator<Intent> change) {
    requests = new ArrayList<>();
    return commit(change, this::run);
  }

  @Override
  public Future<Void> request(UnaryOperator<Desired> change) {
    if (!requests.isEmpty() && !requestsStored.isComplete()) {
      requests.add(change);
      return requestsStored;
    }
    List<UnaryOperator<Desired>> shared = new ArrayList<>(List.of(change));
    requests = shared;
    Future<Void> stored = commit(intent -> apply(shared, intent), this::runSoon);
    requestsStored = requests == shared ? stored : requestsStored;
    return stored;
  }

  private Intent apply(List<UnaryOperator<Desired>> shared, Intent intent) {
    requests = requests == shared ? new ArrayList<>() : requests;
    Desired desired = intent.desired();
    for (UnaryOperator<Desired> change : shared) {
      desired = change.apply(desired);
    }
    return intent.with(desired);
  }

  private Future<Void> commit(UnaryOperator<Intent> change, Runnable plan) {
    mesh.edits++;
    return succession
        .commit(
            () -> mesh.save(change.apply(new Intent(mesh.desired, mesh.versions))),
            () -> {
              Intent next = change.apply(new Intent(mesh.desired, mesh.versions));
              mesh.desired = next.desired();
              mesh.versions = next.versions();
            })
        .andThen(
            done -> {
              mesh.edits--;
              plan.run();
            });
  }

  @Override
  public void requireRoom() {
    int limit = Math.max(MAX_COMMANDS, MAX_COMMANDS_PER_RANK * mesh.assignments.extent().ranks());
    // The requests share one edit.
    if (mesh.edits + Math.max(0, requests.size() - 1) + waiters.size() >= limit) {
      throw ErrorCode.UNAVAILABLE.because(
          "%s commands already wait for '%s': send this one again once they have completed"
              .formatted(limit, mesh.scope().displayName()));
    }
  }

  @Override
  public void annotate(UnaryOperator<Versions> change) {
    mesh.versions = change.apply(mesh.versions);
    run();
  }

  /**
   * Stops the mesh, whether or not that can be stored. A requested stop has already been stored.
   */
  public void terminate(Stop stop, boolean byOwner) {
    mesh.desired = mesh.desired.terminate(stop, byOwner);
    succession.onTerminating();
    run();
  }

  @Override
  public Future<Boolean> await(Condition condition, Duration deadline) {
    Future<Boolean> reached = waiters.add(condition, deadline);
    runSoon();
    return reached;
  }

  @Override
  public Future<Boolean> watch(Ranks ranks, Condition condition, Duration deadline) {
    return waiters.add(ranks, condition, deadline, mesh.isStored());
  }

  public Waiters waiters() {
    return waiters;
  }

  @Override
  public void hold(Future<?> precondition) {
    if (!precondition.isComplete()) {
      mesh.holds++;
      precondition.onComplete(
          done -> {
            mesh.holds--;
            run();
          });
    }
  }

  @Override
  public void beginDrain(String host, Drain drain) {
    mesh.drains.put(host, drain);
  }

  @Override
  public void endDrains(BiPredicate<String, Drain> over) {
    mesh.drains.entrySet().removeIf(one -> over.test(one.getKey(), one.getValue()));
  }
}
