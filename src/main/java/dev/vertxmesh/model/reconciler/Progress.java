package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Change.Stage;
import dev.vertxmesh.model.reconciler.Observed.Drain;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Plan.Obstacle;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import dev.vertxmesh.model.reconciler.Slot.Rejection;
import dev.vertxmesh.settings.DurationText;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Advances or abandons the changes whose new instance is running. */
final class Progress {

  /**
   * How long a host is avoided after a migration to it has failed. The host probably lacks
   * something that the mesh needs, and each attempt costs a stop.
   */
  private static final long HOST_EXCLUSION_MILLIS = Duration.ofMinutes(10).toMillis();

  /** How long a key that runs waits for the others of its batch, one of which may hang. */
  private static final long KEY_BATCH_MILLIS = 2_000;

  private final Draft draft;

  /**
   * The ranks that have passed the latest check. A rank is removed when it enters a new stage,
   * because the check predates that stage.
   */
  private Ranks checked;

  Progress(Draft draft) {
    this.draft = draft;
    this.checked = draft.observed.check().settled();
  }

  void advance() {
    if (!draft.slots().anyMatch(SlotState::isChanging)) {
      return;
    }
    draft.update(this::isObsolete, this::cancel);
    draft.update(slot -> isUp(slot) && slot.replacement().isPresent(), this::returnToOldProc);
    draft.update(checked, slot -> slot.is(Stage.REVERTING), this::reverted);
    draft.update(checked, slot -> slot.is(Stage.MIGRATING), this::verify);
    draft.update(
        checked,
        slot -> slot.is(Stage.VERIFYING),
        (ranks, slot) -> hasStayedHealthy(slot) ? pass(ranks, slot) : slot);
    draft.updateEach(draft.ranks(slot -> isUp(slot) && waitsForActors(slot)), this::migrate);
    draft.update(
        readyToServe(), (ranks, slot) -> isHeld(ranks, slot) ? slot : activate(ranks, slot));
    Ranks migrating = draft.ranks(slot -> slot.is(Stage.MIGRATING) || slot.is(Stage.REVERTING));
    draft.await(
        migrating,
        draft.wording(
            "its actors are migrating",
            "switching the traffic of " + Vocabulary.SERVICE.named(migrating)),
        Obstacle.TEMPORARY);
  }

  /**
   * The ranks whose new instances take over. Those that started together are announced together.
   */
  private Ranks readyToServe() {
    Predicate<SlotState> up = slot -> isUp(slot) && !waitsForActors(slot);
    if (!draft.slots().anyMatch(up)) {
      return Ranks.none();
    }
    Set<Long> starting =
        draft.slots().states().stream()
            .flatMap(one -> one.state().candidate().stream())
            .filter(Instance::isStarting)
            .map(Instance::incarnation)
            .collect(Collectors.toSet());
    Predicate<SlotState> waits =
        slot -> !slot.isNew() && starting.contains(slot.candidate().orElseThrow().incarnation());
    Ranks waitingKeys = draft.hasKeys() ? draft.ranks(up.and(waits)) : Ranks.none();
    return draft
        .ranks(up.and(waits.negate()))
        .union(
            draft
                .slots()
                .select(
                    waitingKeys,
                    slot ->
                        draft.isDue(slot.change().orElseThrow().stageSince() + KEY_BATCH_MILLIS)));
  }

  private boolean isHeld(Ranks ranks, Slot slot) {
    return draft.targetOf(ranks).filter(target -> target.holds(slot)).isPresent();
  }

  /** If a new proc is reverted before its actor has taken over, the old actor keeps serving. */
  private Slot returnToOldProc(Ranks ranks, Slot slot) {
    String old = slot.current().member().name();
    boolean returns =
        slot.current().isServing()
            && slot.replacement().filter(next -> !next.member().name().equals(old)).isPresent()
            && draft
                .targetOf(ranks)
                .filter(target -> target.isUsable() && target.member().name().equals(old))
                .isPresent();
    return returns
        ? reverted(
            ranks,
            slot.with(
                slot.change()
                    .orElseThrow()
                    .withMessage(draft.wording("its proc stays", "its old JVM stays"))))
        : slot;
  }

  /** Activates a new instance that has no actors to wait for. */
  Slot activate(Ranks ranks, Slot slot) {
    return verify(ranks, takeOver(ranks, slot));
  }

  static boolean isUp(SlotState slot) {
    return slot.is(Stage.STARTING) && slot.candidate().filter(Instance::isServing).isPresent();
  }

  /** Whether the change is only complete once the actors of a proc run on the new one. */
  private boolean waitsForActors(SlotState slot) {
    return draft.hasProcs()
        && (slot.replacement().isPresent() || slot.reason().orElseThrow().renews());
  }

  /**
   * Begins to move the actors to the new proc. Many new procs may start at the same time, but the
   * budget limits how many receive their actors at once.
   */
  private Slot migrate(Ranks ranks, Slot slot) {
    int budget = draft.rollout().isRunning() ? draft.updateBudget() : 1;
    int used = draft.slots().count(one -> one.is(Stage.MIGRATING) || one.is(Stage.REVERTING));
    if (slot.replacement().isPresent() && used >= budget && !isUrgent(slot)) {
      return slot;
    }
    return enter(ranks, slot, Stage.MIGRATING);
  }

  /**
   * Whether half of the time to drain the proc's host has passed. The remaining procs then move
   * together.
   */
  private boolean isUrgent(Slot slot) {
    Drain drain = draft.observed.drains().get(slot.current().member().host());
    return drain != null && draft.isDue((drain.since() + drain.until()) / 2);
  }

  private Slot enter(Ranks ranks, Slot slot, Stage stage) {
    checked = checked.minus(ranks);
    return slot.with(slot.change().orElseThrow().at(stage, draft.now));
  }

  private Slot verify(Ranks ranks, Slot slot) {
    Change change = slot.change().orElseThrow();
    boolean gated = draft.rollout().isGated() || draft.rollout().isControl(change.version());
    return slot.is(Reason.UPDATE) && gated && change.passedAt().isEmpty()
        ? enter(ranks, slot, Stage.VERIFYING)
        : commit(ranks, slot);
  }

  /**
   * Continues a change whose new instance has stayed healthy. After a comparison the old proc still
   * runs actors, which must stop before the proc does.
   */
  private Slot pass(Ranks ranks, Slot slot) {
    return slot.replacement().isPresent() && draft.rollout().compares(slot)
        ? enter(ranks, slot.with(slot.change().orElseThrow().passed(draft.now)), Stage.MIGRATING)
        : commit(ranks, slot);
  }

  private boolean hasStayedHealthy(Slot slot) {
    Rollout rollout = draft.rollout();
    long needed =
        rollout.back() || draft.observed.check().proven() ? 0 : rollout.terms().minHealthy();
    return !rollout.hasControl()
        && draft.observed.check().at() >= slot.change().orElseThrow().stageSince() + needed;
  }

  /** Makes the new instance the one that serves, and announces that. */
  private Slot takeOver(Ranks ranks, Slot slot) {
    Change change = slot.change().orElseThrow();
    Instance next = slot.candidate().orElseThrow();
    // A proc shuts down the predecessor of an actor that it has replaced in place.
    if (slot.replacement().isPresent()
        && (draft.hasProcs() || !next.member().equals(slot.current().member()))) {
      Stop stop = Stop.replaced("it was replaced", Starts.deadline(draft, change));
      draft.retire(ranks, slot.current(), stop);
    }
    if (slot.replacement().isPresent()) {
      draft.durable = true;
      draft.announce(change.reason().done(), ranks, "the new instance has taken over");
    } else if (!change.reason().adds()) {
      long away = draft.now - change.since();
      String message = "down for " + DurationText.formatForDisplay(Duration.ofMillis(away));
      draft.announce(change.reason().done(), ranks, message, away);
    }
    return slot.with(next).with(change.with(Optional.empty()));
  }

  private Slot commit(Ranks ranks, Slot slot) {
    Change change = slot.change().orElseThrow();
    Slot next = waitsForActors(slot) ? takeOver(ranks, slot) : slot;
    if (change.reason() == Reason.UPDATE) {
      draft.durable = true;
      next = next.withVersion(change.version());
    }
    return (draft.hasProcs() && change.reason().renews() ? next.renewed() : next)
        .with(next.history(), draft.policy.direct() && slot.isMoving() ? draft.now : 0)
        .rejected(Optional.empty())
        .settled(Outcome.NONE);
  }

  // Changes that do not complete

  /**
   * Whether the change is no longer wanted. A change is never cancelled while its new instance
   * starts, because the agent may be switching to that instance.
   */
  private boolean isObsolete(SlotState slot) {
    if (!slot.isChanging()
        || slot.is(Stage.REVERTING)
        || slot.candidate().filter(next -> !next.isServing()).isPresent()) {
      return false;
    }
    Rollout rollout = draft.rollout();
    int version = slot.nextVersion();
    return (slot.is(Reason.UPDATE)
            && !(rollout.isRunning() && rollout.target() == version)
            && !rollout.isControl(version))
        || (draft.hasProcs()
            && slot.replacement().filter(next -> draft.isDraining(next.member())).isPresent());
  }

  private Slot cancel(Ranks ranks, Slot slot) {
    Rollout rollout = draft.rollout();
    boolean control =
        rollout.watch().isPresent() && slot.change().orElseThrow().version() == rollout.previous();
    return abandon(
        ranks, slot, control ? "the previous version does no better" : "the change was cancelled");
  }

  /** Handles the failure of the new instance of a planned change, or of the actors on it. */
  Slot fail(Ranks ranks, Slot slot, String cause, Optional<MeshEvent> event) {
    Instance failed = slot.candidate().orElseThrow();
    Slot next = slot;
    switch (slot.change().orElseThrow().reason()) {
      case UPDATE -> {
        if (failed.version() == draft.rollout().target()) {
          failRollout(cause);
        } else if (draft.rollout().isControl(failed.version())) {
          draft.desired = draft.desired.with(draft.rollout().withControl(false));
        }
      }
      case REQUEST -> {
        draft.desired = draft.desired.withoutRestarts(ranks);
        draft.failures.add(new Plan.Failure(Reason.REQUEST, ranks, cause, event.stream().toList()));
      }
      case RESTORE -> {
        next = slot.with(slot.history(), draft.now + draft.policy.retryDelay());
        // The attempts continue, but a rollback must not wait for them for ever.
        if (draft.rollout().back()
            && slot.current().isServing()
            && slot.replacement().isPresent()) {
          failRollout(cause);
        }
      }
      case MIGRATE, REBALANCE -> {
        if (draft.hasProcs()) {
          draft.exclude(
              failed.member(), Vocabulary.withoutLog(cause), HOST_EXCLUSION_MILLIS, false);
        } else {
          next = slot.rejected(Optional.of(new Rejection(failed.member().incarnation(), cause)));
        }
      }
      case SPAWN, SCALE, FAILURE -> {}
    }
    return next;
  }

  /** Whether an actor runs on a proc that is reverted if the actor fails. */
  boolean isOnTrial(Ranks ranks, Instance actor) {
    return draft
        .targetOf(ranks)
        .filter(target -> target.state() == Target.State.TRIAL)
        .filter(target -> target.member().name().equals(actor.member().name()))
        .isPresent();
  }

  /** Halts the rolling update, or rolls it back if its terms say so. */
  void failRollout(String cause) {
    Rollout rollout = draft.rollout();
    if (!rollout.isRunning()) {
      return;
    }
    boolean reverts = rollout.target() != rollout.lastGood() && rollout.terms().reverts();
    draft.desired =
        draft.desired.with(
            reverts ? rollout.revert(cause, draft.lastIncarnation()) : rollout.halt(cause));
  }

  static void abandonScaling(Draft draft, Ranks ranks, String cause, Optional<MeshEvent> event) {
    draft.desired = draft.desired.scale(draft.announced);
    draft.failures.add(new Plan.Failure(Reason.SCALE, ranks, cause, event.stream().toList()));
    draft.wakeAt(draft.now);
  }

  /** Gives up a change. The old instance stays if it still serves; otherwise a rule replaces it. */
  Slot abandon(Ranks ranks, Slot slot, String cause) {
    String why = Vocabulary.withoutLog(cause);
    Change change = slot.change().orElseThrow();
    draft.durable = true;
    if (slot.candidate().isEmpty()) {
      Change restore = Change.of(Reason.RESTORE, why, slot.version(), 0, change.since());
      return slot.with(restore.replacing(change.after()));
    }
    if (slot.replacement().isEmpty() || (!draft.hasProcs() && slot.candidate().get().isServing())) {
      boolean announced = !draft.hasProcs() && !slot.is(Stage.STARTING);
      return (announced ? slot : takeOver(ranks, slot)).settled(Outcome.NONE);
    }
    Slot failed = slot.with(change.withMessage(why));
    return slot.is(Stage.STARTING)
        ? reverted(ranks, failed)
        : enter(ranks, failed, Stage.REVERTING);
  }

  private Slot reverted(Ranks ranks, Slot slot) {
    Change change = slot.change().orElseThrow();
    Stop stop = Stop.replaced("the old instance stays", draft.policy.stopDeadline());
    change.replacement().ifPresent(next -> draft.retire(ranks, next, stop));
    draft.announceAbandoned(ranks, change.message());
    return slot.settled(Outcome.NONE);
  }
}
