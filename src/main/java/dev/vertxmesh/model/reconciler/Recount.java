package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Desired.RestartRequest;
import java.util.function.Predicate;

/**
 * Changes the count of a spread mesh or of stop-first actors, which moves keys between its ranks. A
 * key must not meet a lower fencing token there, so all ranks of both counts stop, and start again
 * in one plan, which gives them one token. Only then do senders learn of the new count.
 *
 * <p>A rank that is too slow for that plan starts after the announcement, with a higher token.
 */
public final class Recount {

  static final String REASON = "the count of ranks changes";

  private final Draft draft;
  private final Placement placement;

  Recount(Draft draft, Placement placement) {
    this.draft = draft;
    this.placement = placement;
  }

  /** The desired state in which a spread mesh changes to {@code shape}. */
  public static Desired request(Desired desired, Assignments assignments, Shape shape) {
    Ranks active = assignments.slots().ranks(Recount::isActive).minus(desired.stopped());
    return desired
        .scale(shape)
        .restart(new RestartRequest(active, assignments.incarnation(), REASON, 0));
  }

  /**
   * The desired state in which a mesh on hosts changes to {@code shape}. Ranks that have one token
   * already keep running, and so do those that no token can fence. Surplus ones have no proc in the
   * new shape, and serve with their old tokens until senders know it.
   */
  public static Desired resize(
      Policy policy, Desired desired, Assignments assignments, Shape shape) {
    boolean isFenced =
        policy.kind() == Policy.Kind.ACTORS && !policy.service() && !policy.startFirst();
    long tokens =
        assignments.slots().of(assignments.announced().ranks()).stream()
            .map(one -> one.slot().current().incarnation())
            .distinct()
            .count();
    return isFenced && tokens > 1
        ? request(desired, assignments, shape)
            .withoutRestarts(assignments.announced().ranks().minus(shape.ranks()))
        : desired.scale(shape);
  }

  private static boolean isActive(SlotState slot) {
    return slot.current().isServing() || slot.current().isStarting();
  }

  boolean isUnderWay() {
    return placement.recounts()
        && draft.announced.size() != draft.desired.shape().size()
        && !draft.desired.isStopped();
  }

  /** The ranks that must run. Senders reach surplus ones until they know the new count. */
  Ranks wanted() {
    return isUnderWay()
        ? draft.desired.wanted().union(draft.announced.ranks())
        : draft.desired.wanted();
  }

  /** The ranks that must restart, because they have started ahead of others. */
  Ranks early() {
    return isUnderWay() && awaitsStops()
        ? draft.slots().ranks(active(), slot -> !slot.awaitsStart())
        : Ranks.none();
  }

  /** Whether a start would have to do without some ranks, or give them different tokens. */
  boolean holdsStarts() {
    return isUnderWay() && (!active().isEmpty() || awaitsStops());
  }

  /** Whether the ranks have started again, or cannot be expected to. */
  boolean isOver() {
    Ranks active = active();
    boolean hasOldInstances =
        draft.desired.restarts().stream()
            .map(
                request ->
                    draft
                        .slots()
                        .select(
                            request.ranks().intersect(active),
                            slot -> slot.current().incarnation() <= request.upTo()))
            .anyMatch(old -> !old.isEmpty());
    return !hasOldInstances
        && !awaitsStops()
        && !isInTime(draft.ranks(slot -> slot.current().isStarting()), 2)
        && (!active.isEmpty() || !draft.slots().anyMatch(SlotState::awaitsStart));
  }

  private Ranks active() {
    return placement.restartable(draft.ranks(Recount::isActive));
  }

  private boolean awaitsStops() {
    Predicate<SlotState> planned = slot -> slot.awaitsStart() && !slot.is(Reason.FAILURE);
    Ranks stopping =
        draft
            .ranks(slot -> slot.current().isAlive())
            .union(draft.leftovers().ranks(InstanceState::isUnreleased));
    return isInTime(draft.slots().ranks(stopping, planned), 1);
  }

  /** Whether the change of any of these ranks is younger than so many stop deadlines. */
  private boolean isInTime(Ranks ranks, int deadlines) {
    Predicate<Slot> young =
        slot ->
            slot.change()
                .filter(
                    change ->
                        !draft.isDue(change.since() + deadlines * Starts.deadline(draft, change)))
                .isPresent();
    return !draft.slots().select(ranks, young).isEmpty();
  }
}
