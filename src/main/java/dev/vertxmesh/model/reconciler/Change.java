package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.MeshEvent;
import java.util.Optional;

/**
 * The replacement of a rank's instance by a new one, while it is in progress.
 *
 * @param message the human-readable reason
 * @param version the version of the new instance
 * @param after the incarnation that is replaced: a current instance with a higher incarnation is
 *     the new one
 * @param replacement the new instance, while it runs beside the current one
 * @param passedAt when the new instance passed its comparison; the old one's actors then stop
 */
public record Change(
    Reason reason,
    String message,
    int version,
    long after,
    long stopDeadline,
    long since,
    Stage stage,
    long stageSince,
    Optional<Instance> replacement,
    Optional<Long> passedAt) {

  public enum Reason {
    SPAWN,
    SCALE,
    /** The restart policy applies. */
    FAILURE,
    /** A restart was requested. */
    REQUEST,
    UPDATE,
    /** The rank returns to its version after a failed update. */
    RESTORE,
    /** A proc leaves its host, or an actor follows its proc. */
    MIGRATE,
    REBALANCE;

    /** Whether the rank is new, and so gets no events about a restart. */
    public boolean adds() {
      return this == SPAWN || this == SCALE;
    }

    /** Whether replacing a proc for this reason also restarts the actors that have failed on it. */
    public boolean renews() {
      return this == REQUEST || this == UPDATE || this == RESTORE;
    }

    MeshEvent.Kind begun() {
      return this == FAILURE || this == REQUEST ? MeshEvent.Kind.RESTARTING : MeshEvent.Kind.MOVING;
    }

    MeshEvent.Kind done() {
      return this == FAILURE || this == REQUEST ? MeshEvent.Kind.RESTARTED : MeshEvent.Kind.MOVED;
    }
  }

  public enum Stage {
    /** The new instance does not serve yet. */
    STARTING,
    /** The actors of a proc move to the new one. */
    MIGRATING,
    /** The new instance serves, and must stay healthy. */
    VERIFYING,
    /** The actors of a proc return to the old one. */
    REVERTING
  }

  static Change of(Reason reason, String message, int version, long stopDeadline, long now) {
    return new Change(
        reason,
        message,
        version,
        0,
        stopDeadline,
        now,
        Stage.STARTING,
        now,
        Optional.empty(),
        Optional.empty());
  }

  /** Restarts this change from its first stage, as the replacement of {@code incarnation}. */
  Change replacing(long incarnation) {
    return new Change(
        reason,
        message,
        version,
        incarnation,
        stopDeadline,
        since,
        Stage.STARTING,
        stageSince,
        Optional.empty(),
        Optional.empty());
  }

  Change with(Optional<Instance> next) {
    return new Change(
        reason, message, version, after, stopDeadline, since, stage, stageSince, next, passedAt);
  }

  Change at(Stage next, long now) {
    return new Change(
        reason, message, version, after, stopDeadline, since, next, now, replacement, passedAt);
  }

  Change withMessage(String text) {
    return new Change(
        reason,
        text,
        version,
        after,
        stopDeadline,
        since,
        stage,
        stageSince,
        replacement,
        passedAt);
  }

  Change passed(long now) {
    return new Change(
        reason,
        message,
        version,
        after,
        stopDeadline,
        since,
        stage,
        stageSince,
        replacement,
        Optional.of(now));
  }
}
