package dev.vertxmesh.model.reconciler;

/**
 * What {@link Recovery} remembers between plans. It is not stored: the next controller finds the
 * outage in the slots, and begins at the basic rate.
 *
 * @param startsFailUntil until when the latest failed start of the outage counts
 * @param lastAttempt when ranks were last released at the basic rate
 * @param credit how many further ranks the successes have released
 * @param turn the position of the next rank in the order of the attempts
 * @param beforeReturn the last incarnation that was started before the first success
 */
public record Pace(
    long startsFailUntil, long lastAttempt, int credit, int turn, long beforeReturn) {

  static final Pace NONE = new Pace(0, 0, 0, 0, Long.MAX_VALUE);
}
