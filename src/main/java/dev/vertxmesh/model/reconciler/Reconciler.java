package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Desired.RestartRequest;
import dev.vertxmesh.model.reconciler.Desired.StopRequest;
import dev.vertxmesh.model.reconciler.Observed.Drain;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Decides what each rank needs next. The rules are in the order of their priority: surplus,
 * stopped, lost or failed, restart requested, displaced, outdated, misplaced. A rank has one {@link
 * Change} at a time. A rule that finds a rank busy applies again once that change is over.
 */
public final class Reconciler {

  /** How many new procs a requested restart starts beside their predecessors at a time. */
  private static final int RESTART_SURGE = 8;

  /** How many different slots a rule stops at a time. */
  static final int MAX_STOPS = 1_000;

  private final Draft draft;
  private final Placement placement;
  private final Recovery recovery;
  private final Starts starts;
  private final Progress progress;
  private final KeptReplicas kept;
  private final Recount recount;

  private Reconciler(Draft draft) {
    this.draft = draft;
    this.placement = Placement.of(draft);
    this.recovery = new Recovery(draft);
    this.starts = new Starts(draft, placement, recovery);
    this.progress = new Progress(draft);
    this.kept = new KeptReplicas(draft);
    this.recount = new Recount(draft, placement);
  }

  /** Returns the next plan. Changes none of its arguments. */
  public static Plan reconcile(
      Policy policy, Desired desired, Assignments assignments, Observed observed, long now) {
    Draft draft = new Draft(policy, desired, assignments, observed, now);
    new Reconciler(draft).run();
    return draft.toPlan();
  }

  private void run() {
    stopUnwanted();
    new Observations(draft, placement, progress, recovery).apply();
    resize();
    stopUnwanted();
    progress.advance();
    assignVersion(draft.rollout().lastGood(), SlotState::isIntentionallyDown);
    if (!draft.desired.terminating()) {
      restartRequested();
      kept.followProcs();
      followProcs();
      leaveDrainedHosts();
      dropUnusedVersion();
      updateOutdated();
      startControl();
      rebalance();
      begin(recount.early(), Reason.REQUEST, Recount.REASON, 0);
      starts.stopPredecessors();
      if (!recount.holdsStarts()) {
        starts.launch();
      }
      complete();
    }
    Deployment.advance(draft);
    retireSuperseded();
  }

  private void assignVersion(int version, Predicate<SlotState> test) {
    draft.update(
        slot -> slot.version() != version && test.test(slot),
        (ranks, slot) -> slot.withVersion(version));
  }

  // Surplus and stopped ranks

  /**
   * Adds the ranks that the desired shape needs. Clients are notified of a scale-down before the
   * ranks stop, and of a scale-up only once the new ranks run.
   */
  private void resize() {
    Shape shape = draft.desired.shape();
    if (shape.extent().ranks() > draft.extent.ranks()) {
      draft.resize(shape.extent());
    }
    if (draft.hasKeys()) {
      // Senders find a rank by its key, whatever the size.
      draft.announced = shape;
    } else if (shape.size() < draft.announced.size() && !recount.isUnderWay()) {
      announce(shape);
    }
    draft.update(
        draft.desired.wanted(),
        slot -> slot.outcome() == Outcome.REMOVED,
        (ranks, slot) -> starts.add(slot));
  }

  private void announce(Shape shape) {
    draft.announced = shape;
    draft.durable = true;
    String count = draft.policy.vocabulary().counted(shape.size());
    String message =
        shape.size() == 0 ? count : draft.wording(count + ", " + shape.extent(), count);
    draft.announce(Kind.RESIZED, Ranks.range(0, shape.extent().ranks()), message);
  }

  private void stopUnwanted() {
    Stop surplus =
        Stop.graceful(
            draft.hasKeys()
                ? Desired.KEY_REMOVED
                : draft.wording("the mesh", "the service") + " was scaled down",
            draft.policy.stopDeadline());
    Ranks removed = draft.all().minus(recount.wanted());
    stop(removed, surplus, Outcome.REMOVED);
    draft.desired = draft.desired.withoutRestarts(removed);
    for (StopRequest request : draft.desired.stops()) {
      stop(request.ranks().minus(draft.desired.vacant()), request.stop(), Outcome.STOPPED);
    }
  }

  private void stop(Ranks unwanted, Stop stop, Outcome outcome) {
    Ranks due =
        draft
            .slots()
            .ranks(unwanted, slot -> slot.outcome() != outcome || slot.current().awaits(stop));
    draft.update(
        portionOf(due),
        (ranks, slot) -> {
          if (slot.isPending() && outcome == Outcome.STOPPED && !draft.desired.terminating()) {
            draft.announce(Kind.GAVE_UP, ranks, "asked to stop: " + stop.reason());
          }
          slot.replacement().ifPresent(next -> draft.retire(ranks, next, stop));
          return slot.with(slot.current().stopped(stop)).settled(outcome);
        });
  }

  /** A mesh that terminates starts nothing, so slots that all differ can stop in several plans. */
  private Ranks portionOf(Ranks due) {
    if (!draft.desired.terminating()
        || Math.min(due.size(), draft.slots().entries()) <= MAX_STOPS) {
      return due;
    }
    draft.wakeAt(draft.now);
    int end = due.first();
    for (int slots = 0; slots < MAX_STOPS && end < draft.extent.ranks(); end += MAX_STOPS) {
      slots += draft.slots().of(due.intersect(Ranks.range(end, end + MAX_STOPS))).size();
    }
    return due.intersect(Ranks.range(0, end));
  }

  // Planned changes

  private void restartRequested() {
    for (RestartRequest request : draft.desired.restarts()) {
      // Skip ranks that wait for another planned change, which gives them a new instance anyway.
      Ranks idle =
          draft
              .slots()
              .ranks(
                  request.ranks(),
                  slot ->
                      (slot.isIdle() && (!slot.isChanging() || slot.is(Reason.FAILURE)))
                          || isInterruptible(slot));
      Ranks old =
          draft.slots().select(idle, slot -> slot.current().incarnation() <= request.upTo());
      Ranks due = withinBudget(old, restartBudget());
      begin(
          due,
          Reason.REQUEST,
          draft.wording("on request: ", "") + request.reason(),
          request.stopDeadline());
    }
  }

  /**
   * The start of a key is interrupted, because it may hang on the value that was corrected. So is
   * one that all other ranks would have to wait for.
   */
  private boolean isInterruptible(SlotState slot) {
    return (draft.hasKeys() || recount.isUnderWay()) && slot.current().isStarting();
  }

  /** Begins a change in which each of the ranks keeps its version. */
  private void begin(Ranks selected, Reason reason, String message, long stopDeadline) {
    draft.updateEach(
        selected,
        (ranks, slot) ->
            starts.begin(
                ranks, slot, Change.of(reason, message, slot.version(), stopDeadline, draft.now)));
  }

  /**
   * How many more ranks may begin a requested restart. The replicas of a stop-first service are
   * unavailable while they restart, so they restart one at a time.
   */
  private int restartBudget() {
    if (!draft.hasProcs()) {
      return Integer.MAX_VALUE;
    }
    return draft.policy.stopsFirst(draft.rollout().lastGood())
        ? 1 - draft.slots().count(slot -> slot.is(Reason.REQUEST))
        : RESTART_SURGE - draft.slots().count(slot -> slot.replacement().isPresent());
  }

  /**
   * Moves actors to the proc that replaces theirs. If that proc was started by a restart request or
   * an update, failed actors start again too.
   */
  private void followProcs() {
    if (!draft.hasActors()) {
      return;
    }
    List<Ranks> displaced = new ArrayList<>();
    for (Group<SlotState> one : draft.slots().states()) {
      SlotState slot = one.state();
      if (slot.isIdle()
          && !slot.isIntentionallyDown()
          && slot.current().member().exists()
          && draft
              .targetOf(one.ranks())
              .filter(target -> target.isUsable() && isDisplaced(slot, target))
              .isPresent()) {
        displaced.add(one.ranks());
      }
    }
    draft.update(
        Group.union(displaced),
        (ranks, slot) ->
            draft
                .targetOf(ranks)
                .map(target -> starts.begin(ranks, slot, migration(slot, target)))
                .orElse(slot));
  }

  private boolean isDisplaced(SlotState slot, Target target) {
    Member member = slot.current().member();
    // A service gives up an actor only when it has no proc.
    if (slot.current().isServing() || (draft.policy.service() && slot.hasFailed())) {
      return !member.name().equals(target.member().name());
    }
    return (slot.hasFailed() || slot.is(Reason.FAILURE))
        && member.incarnation() < target.renewedAt();
  }

  private Change migration(Slot slot, Target target) {
    String message =
        target.message().isEmpty()
            ? draft.wording("its proc", "its JVM") + " was replaced"
            : target.message();
    return Change.of(Reason.MIGRATE, message, slot.version(), target.stopDeadlineMs(), draft.now);
  }

  private void leaveDrainedHosts() {
    draft.updateEach(
        draft.slots().ranks(placement.displaced(), SlotState::isSteady),
        (ranks, slot) -> {
          String host = slot.current().member().host();
          Optional<Drain> drain = Optional.ofNullable(draft.observed.drains().get(host));
          String message = host + ": " + drain.map(Drain::reason).orElse("it is drained");
          long deadline = drain.map(Drain::stopDeadline).orElse(0L);
          return starts.begin(
              ranks, slot, Change.of(Reason.MIGRATE, message, slot.version(), deadline, draft.now));
        });
  }

  /**
   * Rolls back an update that has halted before any rank was updated, so that the mesh is not left
   * in a halted update.
   */
  private void dropUnusedVersion() {
    Rollout rollout = draft.rollout();
    if (rollout.state() == Rollout.State.HALTED
        && rollout.target() != rollout.lastGood()
        && !draft.slots().anyMatch(slot -> slot.version() == rollout.target())) {
      draft.desired =
          draft.desired.with(rollout.revert(rollout.failure(), draft.lastIncarnation()));
    }
  }

  private void updateOutdated() {
    Rollout rollout = draft.rollout();
    if (rollout.isRunning()) {
      int unavailable = draft.slots().count(SlotState::isChanging);
      Ranks idle = draft.ranks(slot -> slot.isIdle() && !slot.is(Reason.UPDATE));
      replace(
          limitToTrialBudget(outdated().intersect(idle).minus(returning())),
          unavailable,
          Reason.UPDATE);
    }
    Ranks wrongVersion = draft.ranks(slot -> !slot.isChanging() && servesWrongVersion(slot));
    if (!wrongVersion.isEmpty()) {
      int unavailable =
          draft.slots().count(slot -> slot.is(Reason.UPDATE) || slot.is(Reason.RESTORE));
      replace(
          rollout.isRunning() ? wrongVersion.minus(outdated()) : wrongVersion,
          unavailable,
          Reason.RESTORE);
    }
  }

  /**
   * Ranks that count as down, but may be running behind a partition. An update waits until they are
   * back or have been restarted, because it would stop them all at once.
   */
  private Ranks returning() {
    Ranks returning = Ranks.none();
    for (Placed leftover : draft.leftovers().select(one -> one.stop().isEmpty())) {
      Instance lost = leftover.instance();
      Predicate<Slot> waits =
          slot ->
              Observations.mayReinstate(draft.policy, slot, lost)
                  && (slot.is(Reason.FAILURE) || starts.blocks(lost));
      returning = returning.union(draft.slots().select(leftover.ranks(), waits));
    }
    return returning;
  }

  /**
   * Limits how many of the ranks that are down get a version that may still be rolled back. The
   * ranks beyond the budget restart in the last good version.
   */
  private Ranks limitToTrialBudget(Ranks candidates) {
    Rollout rollout = draft.rollout();
    if (!rollout.isGated() || !rollout.terms().reverts()) {
      return candidates;
    }
    Ranks down = candidates.minus(draft.ranks(slot -> slot.current().isServing()));
    int remainingBudget =
        draft.updateBudget() - draft.slots().count(slot -> slot.is(Reason.UPDATE));
    return down.size() <= remainingBudget
        ? candidates
        : Ranks.of(down.stream().limit(Math.max(0, remainingBudget)).toArray());
  }

  /**
   * Starts the control replica, which runs the previous version for comparison. It starts beside a
   * serving rank, and stays on trial until the comparison has a verdict.
   */
  private void startControl() {
    Rollout rollout = draft.rollout();
    if (rollout.hasControl() && !draft.slots().anyMatch(slot -> slot.is(Reason.UPDATE))) {
      Ranks idle = draft.ranks(SlotState::isSteady);
      Change control =
          Change.of(
              Reason.UPDATE,
              "the service has got worse: starting the previous version to compare",
              rollout.previous(),
              rollout.terms().stopDeadline(),
              draft.now);
      draft.update(
          Ranks.of(idle.stream().limit(1).toArray()),
          (ranks, slot) -> starts.begin(ranks, slot, control));
    }
  }

  private void replace(Ranks candidates, int unavailable, Reason reason) {
    Rollout rollout = draft.rollout();
    Rollout.Terms terms = rollout.terms();
    Ranks due = withinBudget(candidates, draft.updateBudget() - unavailable);
    if (reason == Reason.RESTORE) {
      begin(due, reason, "rollback", terms.stopDeadline());
    } else {
      String message = rollout.failure().isEmpty() ? terms.reason() : "rollback";
      Change update = Change.of(reason, message, rollout.target(), terms.stopDeadline(), draft.now);
      draft.updateEach(due, (ranks, slot) -> starts.begin(ranks, slot, update));
    }
  }

  /**
   * Selects all {@code candidates} that are already down, plus as many serving ones as the budget
   * allows.
   */
  private Ranks withinBudget(Ranks candidates, int budget) {
    Ranks serving = draft.slots().ranks(candidates, slot -> slot.current().isServing());
    Ranks failed = draft.slots().ranks(candidates, SlotState::hasFailed);
    int remainingBudget = Math.max(0, budget - failed.size());
    return serving.size() <= remainingBudget
        ? candidates
        : candidates
            .minus(serving)
            .union(Ranks.of(serving.stream().limit(remainingBudget).toArray()));
  }

  /** The ranks that the rolling update has yet to start, except failed actors without a proc. */
  private Ranks outdated() {
    Rollout rollout = draft.rollout();
    Ranks failed = draft.ranks(SlotState::hasFailed).minus(draft.withoutProc());
    return draft
        .ranks(
            slot ->
                slot.version() != rollout.target()
                    && !slot.isIntentionallyDown()
                    && !slot.hasFailed())
        .union(
            draft
                .slots()
                .select(
                    failed,
                    slot ->
                        slot.version() != rollout.target()
                            || slot.current().incarnation() <= rollout.upTo()));
  }

  /** Whether the rank serves with a version other than its own, left by an incomplete update. */
  private static boolean servesWrongVersion(SlotState slot) {
    return slot.current().isServing() && slot.current().version() != slot.version();
  }

  private void rebalance() {
    if (draft.policy.rebalances() && !recount.isUnderWay()) {
      begin(
          placement.misplaced(),
          Reason.REBALANCE,
          "rebalancing",
          draft.observed.hosts().moves().stopDeadline());
    }
  }

  // Requests that are fulfilled

  private void complete() {
    for (RestartRequest request : draft.desired.restarts()) {
      Ranks others = draft.slots().ranks(request.ranks(), slot -> !slot.is(Reason.REQUEST));
      Ranks restarted =
          draft.slots().select(others, slot -> slot.current().incarnation() > request.upTo());
      draft.desired = draft.desired.withoutRestarts(restarted);
      // A new proc that another change has started fulfils the request too, so it also restarts its
      // failed actors.
      draft.update(
          restarted,
          (ranks, slot) ->
              draft.hasProcs() && slot.renewedAt() <= request.upTo() ? slot.renewed() : slot);
    }
    if (draft.rollout().isRunning() && outdated().isEmpty() && !isUpdating()) {
      int version = draft.rollout().target();
      draft.desired = draft.desired.with(draft.rollout().complete(draft.now));
      assignVersion(version, slot -> true);
    }
    Shape shape = draft.desired.shape();
    if (recount.isUnderWay()) {
      if (recount.isOver()) {
        announce(shape);
        draft.wakeAt(draft.now);
      }
      return;
    }
    if (!shape.equals(draft.announced) && !draft.slots().anyMatch(slot -> slot.is(Reason.SCALE))) {
      announce(shape);
    }
    if (!shape.extent().equals(draft.extent)
        && shape.ranks().containsAll(draft.ranks(slot -> slot.current().isAlive()))
        && shape.ranks().containsAll(draft.observed.takeover().unverified())) {
      draft.resize(shape.extent());
    }
  }

  private boolean isUpdating() {
    return draft
        .slots()
        .anyMatch(
            slot -> slot.is(Reason.UPDATE) || slot.is(Reason.RESTORE) || servesWrongVersion(slot));
  }

  /**
   * Stops the leftovers that can no longer get their ranks back. Any other instance on a lost node
   * is spared, because it may be reinstated if the node returns.
   */
  private void retireSuperseded() {
    for (Placed leftover : draft.leftovers().select(one -> one.stop().isEmpty())) {
      Instance instance = leftover.instance();
      Ranks spared =
          draft
              .slots()
              .select(
                  leftover.ranks(),
                  slot ->
                      kept.covers(instance)
                          ? !slot.isIntentionallyDown()
                          : Observations.mayReinstate(draft.policy, slot, instance));
      Ranks superseded = leftover.ranks().minus(spared);
      if (!superseded.isEmpty()) {
        draft.forget(superseded, instance);
        Stop stop = Stop.replaced("its host was lost", draft.policy.stopDeadline());
        draft.retire(superseded, instance, stop);
      }
    }
  }
}
