package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Change.Stage;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import java.util.Optional;

/**
 * A {@link Slot} without its times, causes and counts. Failures make all slots of a mesh differ,
 * but leave them in a few states, so a question about states costs the same in a mesh of any size.
 */
public interface SlotState {

  /** The most failures in a row that {@link #failures} tells apart. */
  int MANY_FAILURES = 3;

  /** The version in which the rank is restarted. */
  int version();

  /** The instance that serves the rank, or the last one that did. */
  InstanceState current();

  Outcome outcome();

  /** The status that users see: a rank is initializing as soon as its start is requested. */
  Status status();

  /** The reason of the change in progress. */
  Optional<Reason> reason();

  /** The stage of the change in progress. */
  Optional<Stage> stage();

  /** The version of its next instance: that of an update in progress, or else its own. */
  int nextVersion();

  /** The new instance of the change in progress, once it has been started. */
  Optional<Instance> candidate();

  /** The candidate, while it runs beside the current instance. */
  Optional<Instance> replacement();

  /** The current instance, while it is starting. */
  Optional<Instance> starting();

  /** How many failures in a row have raised its back-off, up to {@link #MANY_FAILURES}. */
  int failures();

  /** Whether messages or requests have caused some of its restarts, which have no back-off. */
  boolean hasFailedByInput();

  /** Whether it is down after a failure, and its start is or was delayed. */
  boolean waitsAfterFailure();

  default boolean isChanging() {
    return reason().isPresent();
  }

  default boolean is(Reason reason) {
    return reason().orElse(null) == reason;
  }

  default boolean is(Stage stage) {
    return stage().orElse(null) == stage;
  }

  /** The replacement if there is one, and otherwise the current instance. */
  default InstanceState latest() {
    return replacement().isPresent() ? replacement().get() : current();
  }

  /** Whether the actors of this proc move to its replacement, or are being checked there. */
  default boolean isOnTrial() {
    return replacement().isPresent() && (is(Stage.MIGRATING) || is(Stage.VERIFYING));
  }

  /** Whether the rank is not serving yet, but is expected to. */
  default boolean isPending() {
    return isChanging() && !current().isServing();
  }

  /** Whether the change in progress has yet to start its new instance. */
  default boolean awaitsStart() {
    return is(Stage.STARTING) && candidate().isEmpty();
  }

  /** Whether the rank is intentionally not running. */
  default boolean isIntentionallyDown() {
    return outcome() == Outcome.REMOVED
        || outcome() == Outcome.STOPPED
        || outcome() == Outcome.FINISHED;
  }

  /** Whether the rank should run, but stays down until a command restarts it. */
  default boolean hasFailed() {
    return outcome() == Outcome.FAILED || outcome() == Outcome.GIVEN_UP;
  }

  /** Whether the rank has failed by its own fault, and does not run again yet. */
  default boolean isRecovering() {
    return is(Reason.FAILURE) && failures() > 0;
  }

  /** As {@link #isRecovering}, but also if its input was at fault. */
  default boolean isRestarting() {
    return isRecovering() || (is(Reason.FAILURE) && hasFailedByInput());
  }

  /** Whether the rank serves, and no change is in progress. */
  default boolean isSteady() {
    return !isChanging() && current().isServing();
  }

  /** Whether the change in progress starts the first instance of a new rank. */
  default boolean isNew() {
    return reason().filter(Reason::adds).isPresent();
  }

  /** Whether the change in progress takes the rank away from its member. */
  default boolean isMoving() {
    return is(Reason.MIGRATE) || is(Reason.REBALANCE);
  }

  /** Whether the rank remains on the member of its current instance. */
  default boolean staysOnMember() {
    return (isMoving() || is(Reason.SCALE)) ? candidate().isPresent() : outcome() == Outcome.NONE;
  }

  /** Whether another change may begin: a new instance is never abandoned while it starts. */
  default boolean isIdle() {
    return !isChanging() || (!current().isAlive() && candidate().isEmpty() && !isNew());
  }
}
