package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Change.Stage;
import java.util.Optional;

/**
 * The reconciler's state of one rank: its current instance, the change in progress and its restart
 * history.
 *
 * @param version the version in which the rank is restarted
 * @param current the instance that serves the rank, or the last one that did
 * @param notBefore the earliest time for its next start; after a move between an application's
 *     JVMs, the time of its arrival
 * @param renewedAt for a proc, its last incarnation that was started by a restart request or an
 *     update
 * @param rejection for an actor, the proc on which it has failed during a migration
 */
public record Slot(
    int version,
    Instance current,
    Outcome outcome,
    Optional<Change> change,
    RestartHistory history,
    long notBefore,
    long renewedAt,
    Optional<Rejection> rejection)
    implements SlotState {

  /** Why a rank is not running. */
  public enum Outcome {
    /** It is running, or will be. */
    NONE,
    /** It is outside the mesh's shape. */
    REMOVED,
    /** A request has stopped it. */
    STOPPED,
    /** It has stopped by itself, without a failure. */
    FINISHED,
    /** It has terminated, and no policy restarts it. */
    FAILED,
    /** It has reached its restart limit, or its proc does not return. */
    GIVEN_UP
  }

  /** Records that an actor failed on the proc with the given incarnation. */
  public record Rejection(long proc, String cause) {}

  /** A rank without a history, and without a change in progress. */
  public static Slot of(int version, Instance current, Outcome outcome) {
    return new Slot(
        version, current, outcome, Optional.empty(), RestartHistory.NONE, 0, 0, Optional.empty());
  }

  @Override
  public Status status() {
    boolean first = current.incarnation() == 0 && change.isPresent();
    return first || current.status() == Status.NOT_EXIST ? Status.INITIALIZING : current.status();
  }

  @Override
  public Optional<Reason> reason() {
    return change.map(Change::reason);
  }

  @Override
  public Optional<Stage> stage() {
    return change.map(Change::stage);
  }

  @Override
  public int nextVersion() {
    return is(Reason.UPDATE) ? change.orElseThrow().version() : version;
  }

  @Override
  public Optional<Instance> candidate() {
    if (change.isEmpty() || change.get().replacement().isPresent()) {
      return replacement();
    }
    return current.incarnation() > change.get().after() ? Optional.of(current) : Optional.empty();
  }

  @Override
  public Optional<Instance> replacement() {
    return change.flatMap(Change::replacement);
  }

  @Override
  public Optional<Instance> starting() {
    return current.isStarting() ? Optional.of(current) : Optional.empty();
  }

  @Override
  public int failures() {
    return Math.min(history.consecutive(), MANY_FAILURES);
  }

  @Override
  public boolean hasFailedByInput() {
    return history.input().isPresent();
  }

  @Override
  public boolean waitsAfterFailure() {
    return is(Reason.FAILURE) && notBefore > failedAt();
  }

  /** The time of the latest failure of a rank that is being restarted for that. */
  long failedAt() {
    return change.orElseThrow().stageSince();
  }

  /** Returns a copy whose back-off ends {@code now}, whether that is sooner or later. */
  Slot dueAt(long now) {
    return with(history.prolonged(now - Math.max(notBefore, failedAt())), now);
  }

  /** The proc on which the actors of this rank belong. */
  public Instance listed() {
    return isOnTrial() ? replacement().orElseThrow() : current;
  }

  Slot with(Instance next) {
    return new Slot(version, next, outcome, change, history, notBefore, renewedAt, rejection);
  }

  Slot with(Change next) {
    return new Slot(
        version,
        current,
        Outcome.NONE,
        Optional.of(next),
        history,
        notBefore,
        renewedAt,
        rejection);
  }

  /** Returns a copy in which the change {@code next} begins to replace the current instance. */
  Slot begin(Change next) {
    return with(next.replacing(current.incarnation()));
  }

  /** Returns a copy with the given outcome, and no change in progress. */
  Slot settled(Outcome next) {
    return new Slot(
        version, current, next, Optional.empty(), history, notBefore, renewedAt, rejection);
  }

  Slot withVersion(int next) {
    return new Slot(next, current, outcome, change, history, notBefore, renewedAt, rejection);
  }

  Slot with(RestartHistory next, long earliest) {
    return new Slot(version, current, outcome, change, next, earliest, renewedAt, rejection);
  }

  Slot renewed() {
    return new Slot(
        version, current, outcome, change, history, notBefore, current.incarnation(), rejection);
  }

  Slot rejected(Optional<Rejection> next) {
    return new Slot(version, current, outcome, change, history, notBefore, renewedAt, next);
  }
}
