package dev.vertxmesh.model.reconciler;

import java.util.List;
import java.util.Optional;

/**
 * The versions of a mesh, by number, and its latest rolling update.
 *
 * @param target the version that all ranks should have
 * @param lastGood the last version that reached all ranks
 * @param previous the good version before {@code lastGood}; 0 if there is none
 * @param back whether this is a rollback; its target has run before, and therefore needs no health
 *     gate
 * @param failure why the update failed; empty if it did not
 * @param upTo the highest incarnation in use when the update began; the update also restarts failed
 *     ranks whose incarnation is not above it
 * @param watch the period in which a regression can roll the completed update back; present only if
 *     the terms ask for one
 */
public record Rollout(
    State state,
    int target,
    int lastGood,
    int previous,
    boolean back,
    String failure,
    long upTo,
    Terms terms,
    Optional<Watch> watch) {

  private static final Terms NO_TERMS = new Terms(0, "", 1, 0, 0, false, Optional.empty());

  static final Rollout INITIAL = new Rollout(State.COMPLETE, 1, 1, 0, false, "", 0, NO_TERMS);

  public enum State {
    RUNNING,
    /** A rank has failed. The others keep the versions that they have. */
    HALTED,
    /** All ranks have the target. If there is a failure, the update was rolled back. */
    COMPLETE
  }

  /**
   * The options with which an update was requested.
   *
   * @param id identifies the update within its mesh
   * @param budget how many ranks may be unavailable
   * @param minHealthy how long each updated rank must stay healthy
   * @param reverts whether a failure rolls back the ranks that were updated
   * @param comparison present if the new version is compared with the old one while both serve
   */
  public record Terms(
      long id,
      String reason,
      int budget,
      long stopDeadline,
      long minHealthy,
      boolean reverts,
      Optional<Comparison> comparison) {}

  /**
   * How the versions of a service are compared.
   *
   * @param accepted the routes, addresses and ports that are exempt from the comparison
   * @param watch for how long after the update a regression can still roll it back
   */
  public record Comparison(List<String> accepted, long watch) {}

  /**
   * The period after an update during which a suspected regression starts a control replica: one
   * replica of the previous version, with which the new version is compared.
   *
   * @param until when the period ends
   * @param earlier the value of {@link Rollout#previous} before the update, which a rollback
   *     restores
   * @param controlled whether a regression is suspected and a control replica should therefore run
   */
  public record Watch(long until, int earlier, boolean controlled) {}

  /** Creates a rollout without a watch period. */
  public Rollout(
      State state,
      int target,
      int lastGood,
      int previous,
      boolean back,
      String failure,
      long upTo,
      Terms terms) {
    this(state, target, lastGood, previous, back, failure, upTo, terms, Optional.empty());
  }

  public boolean isRunning() {
    return state == State.RUNNING;
  }

  /** Begins an update to a new version, superseding any update in progress. */
  public Rollout forward(int version, long incarnation, Terms next) {
    return new Rollout(State.RUNNING, version, lastGood, previous, false, "", incarnation, next);
  }

  /** The version that a rollback returns to; 0 if there is none. */
  public int backTarget() {
    return state == State.COMPLETE && failure.isEmpty() ? previous : lastGood;
  }

  public Rollout backward(int version, long incarnation, Terms next) {
    return new Rollout(State.RUNNING, version, lastGood, previous, true, "", incarnation, next);
  }

  Rollout halt(String cause) {
    String all = failure.isEmpty() ? cause : failure + "; the rollback failed too: " + cause;
    return new Rollout(State.HALTED, target, lastGood, previous, back, all, upTo, terms);
  }

  Rollout revert(String cause, long incarnation) {
    return new Rollout(
        State.RUNNING, lastGood, lastGood, previous, true, cause, incarnation, terms);
  }

  /** Rolls back a completed update, and sets {@link #previous} to {@code restoredPrevious}. */
  Rollout undo(int restoredPrevious, String cause, long incarnation) {
    return new Rollout(
        State.RUNNING, previous, previous, restoredPrevious, true, cause, incarnation, terms);
  }

  Rollout complete(long now) {
    int before = target == lastGood ? previous : lastGood;
    Optional<Watch> next =
        terms
            .comparison()
            .filter(comparison -> comparison.watch() > 0 && !back && target != lastGood)
            .map(comparison -> new Watch(now + comparison.watch(), previous, false));
    return new Rollout(State.COMPLETE, target, target, before, back, failure, upTo, terms, next);
  }

  /** Whether the latest update was rolled back automatically. */
  public boolean isReverted() {
    return state == State.COMPLETE && !failure.isEmpty() && terms.reverts();
  }

  // The watch period after an update

  /**
   * Whether a regression can roll the latest update back. While a control replica runs, the watch
   * continues beyond its deadline until there is a verdict.
   */
  public boolean isWatched(long now) {
    return watch.filter(one -> now < one.until()).isPresent() || hasControl();
  }

  public boolean hasControl() {
    return watch.filter(Watch::controlled).isPresent();
  }

  /** Whether a change to that version starts the control replica. */
  boolean isControl(int version) {
    return hasControl() && version == previous;
  }

  /** Returns a copy with the control replica enabled or disabled. Has no effect without a watch. */
  public Rollout withControl(boolean wanted) {
    Optional<Watch> next = watch.map(one -> new Watch(one.until(), one.earlier(), wanted));
    return new Rollout(state, target, lastGood, previous, back, failure, upTo, terms, next);
  }

  /**
   * Rolls the update back because the control replica performs better. That replica keeps running.
   */
  public Rollout yieldToControl(String cause, long incarnation) {
    return hasControl() ? undo(watch.orElseThrow().earlier(), cause, incarnation) : this;
  }

  /** Whether the old instance keeps serving beside the new one of {@code slot}. */
  public boolean compares(Slot slot) {
    return slot.is(Change.Reason.UPDATE)
        && slot.change().filter(change -> change.passedAt().isEmpty()).isPresent()
        && terms.comparison().isPresent()
        && (isGated() || hasControl());
  }

  /** Whether a rank that has just been updated must pass the health gate. */
  public boolean isGated() {
    return isRunning() && !back && terms.minHealthy() > 0;
  }
}
