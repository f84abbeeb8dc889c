package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.RankCensus;
import dev.vertxmesh.reconciler.Assignments;
import dev.vertxmesh.reconciler.Assignments.Assignment;
import dev.vertxmesh.reconciler.Assignments.Exclusion;
import dev.vertxmesh.reconciler.Plan;
import dev.vertxmesh.reconciler.Slot;
import dev.vertxmesh.runtime.Scheduler;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Coordinates the placement of one mesh with the others on the same JVMs. It reports each plan to
 * the {@link RankCensus}, and gives a rank on a crowded JVM its turn to move. Turns come at random
 * times, or all meshes would move to a new JVM at once.
 */
final class SharedPlacement {
  /** An imbalance that passes within this time moves nothing. */
  private static final Duration MIN_WAIT = Duration.ofSeconds(5);

  /** The mean time between two turns in the cluster, if all meshes wait for one. */
  private static final long SPACING_MS = 50;

  private final ControllerContext scope;
  private final PlanLoop loop;
  private final RankCensus census;
  private long timer = Scheduler.NO_TIMER;
  private boolean turn;

  SharedPlacement(ControllerContext scope, PlanLoop loop) {
    this.scope = scope;
    this.loop = loop;
    this.census = scope.node().census();
  }

  boolean hasTurn() {
    return turn;
  }

  void onPlan(Plan plan) {
    turn = false;
    report(plan.assignments());
    if (!plan.needsHosts()) {
      scope.scheduler().cancel(timer);
      timer = Scheduler.NO_TIMER;
    } else if (timer == Scheduler.NO_TIMER) {
      double position = Math.abs(scope.scheduler().jitter()) * census.meshes();
      timer = scope.after(MIN_WAIT.plusMillis((long) (position * SPACING_MS)), this::takeTurn);
    }
  }

  private void takeTurn() {
    timer = Scheduler.NO_TIMER;
    turn = !census.isBusy();
    loop.run();
  }

  private void report(Assignments assignments) {
    Map<String, Integer> shares = new HashMap<>();
    for (Assignment one : assignments.slots()) {
      if (one.slot().staysOnMember()) {
        shares.merge(one.slot().current().member().name(), one.ranks().size(), Integer::sum);
      }
    }
    // A verticle that runs nowhere says nothing about a JVM.
    Set<String> avoided =
        assignments.exclusions().stream()
            .filter(
                one ->
                    !one.refused()
                        && assignments.anyMatch(
                            slot ->
                                slot.isSteady()
                                    && !slot.current().member().node().equals(one.node())))
            .map(Exclusion::node)
            .collect(Collectors.toSet());
    census.onPlanned(
        scope.mesh(),
        scope.spec().isKeyed() ? RankCensus.ofKeys(shares) : shares,
        avoided,
        assignments.anyMatch(Slot::isMoving));
  }

  void close() {
    scope.scheduler().cancel(timer);
    census.onControllerClosed(scope.mesh());
  }
}
