package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.RankCensus;
import dev.vertxmesh.model.JobStatus;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.RunReport.Outcome;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Assignments.Exclusion;
import dev.vertxmesh.model.reconciler.BatchSize;
import dev.vertxmesh.model.reconciler.Group;
import dev.vertxmesh.model.reconciler.Observed.Moves;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.runtime.Scheduler;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Coordinates the placement of one mesh with the others on the same JVMs. It reports each plan to
 * the {@link RankCensus}, and gives a rank on a crowded JVM its turn to move. Turns come at random
 * times, or all meshes would move to a new JVM at once. A job gets its turn only between two runs.
 */
final class SharedPlacement {
  /** An imbalance that passes within this time moves nothing. */
  private static final Duration MIN_WAIT = Duration.ofSeconds(5);

  /** The mean time between two turns in the cluster, if all meshes wait for one. */
  private static final long SPACING_MS = 50;

  private static final Duration JOB_QUERY_TIMEOUT = Duration.ofSeconds(3);

  /** A run may begin just before the stop arrives. Its own timeout then bounds that stop. */
  private static final Duration JOB_STOP_DEADLINE = Duration.ofDays(1);

  private final ControllerContext scope;
  private final PlanLoop loop;
  private final RankCensus census;
  private final BatchSize batch;
  private long timer = Scheduler.NO_TIMER;
  private boolean turn;
  private boolean asking;
  private boolean isJob;

  SharedPlacement(ControllerContext scope, PlanLoop loop) {
    this.scope = scope;
    this.loop = loop;
    this.census = scope.node().census();
    this.batch = new BatchSize(scope.spec().isOnDemand());
  }

  boolean hasTurn() {
    return turn;
  }

  Moves moves(Ranks busy) {
    return new Moves(
        batch.next(scope.now().toMillis()), busy, isJob ? JOB_STOP_DEADLINE.toMillis() : 0);
  }

  void onPlan(Plan plan, Ranks busy) {
    turn = false;
    batch.onPlan(plan.assignments().slots(), busy, scope.now().toMillis());
    report(plan.assignments());
    scope.node().quorum().onFailing(scope.mesh(), keepsFailing(plan.assignments()));
    if (!plan.needsHosts()) {
      scope.scheduler().cancel(timer);
      timer = Scheduler.NO_TIMER;
    } else if (timer == Scheduler.NO_TIMER && !asking) {
      double position = Math.abs(scope.scheduler().jitter()) * census.meshes();
      timer = scope.after(MIN_WAIT.plusMillis((long) (position * SPACING_MS)), this::takeTurn);
    }
  }

  private void takeTurn() {
    timer = Scheduler.NO_TIMER;
    if (census.isBusy() || !scope.spec().type().equals(OfferKind.SINGLETON.type())) {
      offerTurn(true);
      return;
    }
    asking = true;
    scope
        .client()
        .ask(
            Addresses.job(scope.mesh()),
            Action.GET_JOB,
            new MeshQuery(scope.mesh()),
            JobStatus.class,
            JOB_QUERY_TIMEOUT)
        .onComplete(
            (job, failure) -> {
              if (asking) {
                asking = false;
                isJob |= failure == null;
                offerTurn(
                    failure == null ? isIdle(job) : !isJob && ReplyFailures.hasNoConsumer(failure));
              }
            });
  }

  private static boolean isIdle(JobStatus job) {
    return !job.stale() && job.lastRun().filter(run -> run.outcome() == Outcome.RUNNING).isEmpty();
  }

  private void offerTurn(boolean mayMove) {
    turn = mayMove && !census.isBusy();
    loop.run();
  }

  private void report(Assignments assignments) {
    Map<String, Integer> shares = new HashMap<>();
    for (Group<SlotState> one : assignments.slots().states()) {
      if (one.state().staysOnMember()) {
        shares.merge(one.state().current().member().name(), one.ranks().size(), Integer::sum);
      }
    }
    // A verticle that runs nowhere says nothing about a JVM.
    Set<String> avoided =
        assignments.exclusions().stream()
            .filter(
                one ->
                    !one.refused()
                        && assignments
                            .slots()
                            .anyMatch(
                                slot ->
                                    slot.isSteady()
                                        && !slot.current().member().node().equals(one.node())))
            .map(Exclusion::node)
            .collect(Collectors.toSet());
    census.onPlanned(
        scope.mesh(),
        scope.spec().isKeyed() ? RankCensus.ofKeys(shares) : shares,
        avoided,
        assignments.slots().anyMatch(SlotState::isMoving));
  }

  /** Whether a JVM is blamed, and no rank runs. Keys differ, so theirs say nothing about a JVM. */
  private boolean keepsFailing(Assignments assignments) {
    return !scope.spec().isKeyed()
        && assignments.exclusions().stream().anyMatch(one -> !one.refused())
        && assignments.slots().anyMatch(slot -> slot.isRecovering() || slot.hasFailed())
        && !assignments.slots().anyMatch(SlotState::isSteady);
  }

  void close() {
    scope.node().quorum().onFailing(scope.mesh(), false);
    asking = false;
    scope.scheduler().cancel(timer);
    census.onControllerClosed(scope.mesh());
  }
}
