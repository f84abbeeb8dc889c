package dev.vertxmesh.reconciler;

/**
 * The versions of a mesh, by number, and its latest rolling update.
 *
 * @param target the version that all ranks should have
 * @param lastGood the last version that reached all ranks
 * @param previous the good version before that one; 0 if there is none
 * @param back whether the target is a version that ran before; that needs no health gate
 * @param failure why the update failed; empty if it did not
 * @param upTo ranks that failed in an incarnation up to this one are started again
 */
public record Rollout(
    State state,
    int target,
    int lastGood,
    int previous,
    boolean back,
    String failure,
    long upTo,
    Terms terms) {

  static final Rollout INITIAL =
      new Rollout(State.COMPLETE, 1, 1, 0, false, "", 0, new Terms(0, "", 1, 0, 0, false));

  public enum State {
    RUNNING,
    /** A rank has failed. The others keep the versions that they have. */
    HALTED,
    /** All ranks have the target. If there is a failure, the update was rolled back. */
    COMPLETE
  }

  /**
   * What a request says about an update.
   *
   * @param id tells the updates of a mesh apart
   * @param budget how many ranks may be unavailable
   * @param minHealthy how long each updated rank must stay healthy
   * @param reverts whether a failure rolls back the ranks that were updated
   */
  public record Terms(
      long id, String reason, int budget, long stopDeadline, long minHealthy, boolean reverts) {}

  /** The state of a mesh whose controller was of a release without rollouts. */
  public static Rollout adopted(int latest, int before, boolean complete) {
    return complete
        ? new Rollout(
            State.COMPLETE,
            latest,
            latest,
            before == latest ? 0 : before,
            false,
            "",
            0,
            INITIAL.terms)
        : new Rollout(
            State.HALTED, latest, before, 0, false, "its controller failed over", 0, INITIAL.terms);
  }

  public boolean isRunning() {
    return state == State.RUNNING;
  }

  /** Begins an update to a new version, in place of one that is running. */
  public Rollout forward(int version, long incarnation, Terms next) {
    return new Rollout(State.RUNNING, version, lastGood, previous, false, "", incarnation, next);
  }

  /** The version that a rollback returns to; 0 if there is none. */
  public int backTarget() {
    return state == State.COMPLETE && failure.isEmpty() ? previous : lastGood;
  }

  public Rollout backward(long incarnation, Terms next) {
    return new Rollout(
        State.RUNNING, backTarget(), lastGood, previous, true, "", incarnation, next);
  }

  Rollout halt(String cause) {
    String all = failure.isEmpty() ? cause : failure + "; the rollback failed too: " + cause;
    return new Rollout(State.HALTED, target, lastGood, previous, back, all, upTo, terms);
  }

  Rollout revert(String cause, long incarnation) {
    return new Rollout(
        State.RUNNING, lastGood, lastGood, previous, true, cause, incarnation, terms);
  }

  /**
   * Takes back an update that has completed; {@code earlier} was the previous version before it.
   */
  Rollout undo(int earlier, String cause, long incarnation) {
    return new Rollout(State.RUNNING, previous, previous, earlier, true, cause, incarnation, terms);
  }

  Rollout complete() {
    int before = target == lastGood ? previous : lastGood;
    return new Rollout(State.COMPLETE, target, target, before, back, failure, upTo, terms);
  }

  /** Whether a rank that has just been updated must pass the health gate. */
  public boolean isGated() {
    return isRunning() && !back && terms.minHealthy() > 0;
  }
}
