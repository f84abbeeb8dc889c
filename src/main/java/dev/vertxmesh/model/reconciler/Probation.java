package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.reconciler.Assignments.Exclusion;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Observed.Host;
import java.util.function.Predicate;

/**
 * Judges whether an application's JVM can run the verticle of a mesh. A JVM proves that with a rank
 * that keeps running. Without such a rank, it is blamed for repeated failures, and then avoided.
 */
final class Probation {

  /** How long a rank that has moved must run before it counts as proof. */
  private static final long TRIAL = 1_000;

  /** How soon after a restart a further failure is blamed on the JVM. */
  private static final long SOON = 30_000;

  /** How long such a JVM is avoided. */
  private static final long AVOIDANCE = 120_000;

  /** The same after a start has hung, because each further trial would cost a rank minutes. */
  private static final long LONG_AVOIDANCE = 86_400_000;

  private final Draft draft;

  Probation(Draft draft) {
    this.draft = draft;
  }

  /** Blames the JVM if a restart has not helped. Bad input would fail in any JVM. */
  void onFailure(Slot failed, Cause cause) {
    Member jvm = failed.current().member();
    boolean repeated =
        hasFailedLately(failed)
            || (failed.is(Reason.FAILURE) && failed.history().consecutive() > 0);
    // Keys differ, so only one that ran well in another JVM is evidence against this one.
    boolean evidence = draft.hasKeys() ? !repeated && hasJustArrived(failed) : repeated;
    if (evidence && !cause.isByInput()) {
      blame(jvm, cause, hasHung(jvm) ? LONG_AVOIDANCE : AVOIDANCE);
    }
  }

  /** Blames the JVM for a start that has timed out, unless the key may be at fault. */
  void onHungStart(Slot hung, Cause cause) {
    if (!draft.hasKeys() || hung.isMoving()) {
      blame(hung.current().member(), cause, LONG_AVOIDANCE);
    }
  }

  private void blame(Member jvm, Cause cause, long time) {
    if (!isProven(jvm)) {
      draft.exclusions.removeIf(earlier -> earlier.node().equals(jvm.node()));
      draft.exclude(jvm, cause.message(), time, false);
    }
  }

  private boolean hasHung(Member jvm) {
    return draft.exclusions.stream().anyMatch(one -> isLong(one) && one.node().equals(jvm.node()));
  }

  private static boolean isLong(Exclusion exclusion) {
    return !exclusion.refused() && exclusion.until() - exclusion.since() > AVOIDANCE;
  }

  /** Trusts a JVM in which a start has hung again, once a rank runs well there. */
  void review() {
    for (Host host : draft.observed.hosts().all()) {
      if (hasHung(host.member()) && isProven(host.member())) {
        draft.exclusions.removeIf(one -> isLong(one) && one.node().equals(host.member().node()));
      }
    }
  }

  private boolean hasJustArrived(Slot slot) {
    return slot.isMoving()
        || (slot.change().isEmpty() && slot.notBefore() > 0 && draft.now < slot.notBefore() + SOON);
  }

  /** Whether the JVM was blamed, and has not proved itself since. */
  boolean isAvoided(Member jvm) {
    return draft.exclusions.stream()
            .anyMatch(one -> !one.refused() && one.node().equals(jvm.node()))
        && !isProven(jvm);
  }

  /** Whether serving ranks may be rebalanced to the JVM. It gets one batch on trust. */
  boolean mayGain(Member jvm) {
    return !isAvoided(jvm)
        && (ranksOn(jvm, slot -> slot.current().isAlive()).isEmpty() || isProven(jvm));
  }

  /** Whether a failed rank is about to leave its JVM without a back-off. */
  boolean hasBetterJvm(Slot failed) {
    return isAvoided(failed.current().member())
        && draft.observed.hosts().all().stream()
            .anyMatch(host -> host.accepting() && waivesBackoff(failed, host.member()));
  }

  /**
   * Whether the failures of a rank say nothing about {@code jvm}, so that it starts there at once.
   */
  boolean waivesBackoff(SlotState failed, Member jvm) {
    return draft.policy.restart().scope() == Restart.Scope.ONE
        && !failed.current().member().isSameAgent(jvm)
        && (!draft.hasKeys() || isAvoided(failed.current().member()))
        && !isAvoided(jvm);
  }

  /** Whether a rank that has not failed lately has run in the JVM for long enough. */
  boolean isProven(Member jvm) {
    return draft
        .slots()
        .containsHealthySince(
            draft.now - lately(),
            ranksOn(jvm, SlotState::isSteady),
            slot -> draft.isDue(slot.notBefore() + TRIAL));
  }

  private boolean hasFailedLately(Slot slot) {
    return slot.history().hasFailedWithin(lately(), draft.now);
  }

  private long lately() {
    return Math.min(SOON, draft.policy.restart().window().toMillis());
  }

  private Ranks ranksOn(Member jvm, Predicate<SlotState> test) {
    return draft.ranks(slot -> slot.current().member().isSameAgent(jvm) && test.test(slot));
  }
}
