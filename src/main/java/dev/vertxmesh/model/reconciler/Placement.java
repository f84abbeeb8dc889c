package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Ranks;
import java.util.List;
import java.util.Optional;

/** Chooses where the ranks of a mesh run, and learns from their failures there. */
interface Placement {

  static Placement of(Draft draft) {
    if (draft.hasProcs()) {
      return new Placer(draft);
    }
    return draft.policy.direct() ? new Spreader(draft) : new TargetPlacement(draft);
  }

  /** Divides ranks that are down into groups, each of which is placed together. */
  default List<Ranks> divide(Ranks due) {
    return List.of(due);
  }

  /**
   * Chooses the member for the next instance. If there is none yet, records the reason in the
   * draft.
   *
   * @param planned whether the ranks still serve, and so can wait for a good member
   */
  Optional<Member> place(Ranks ranks, Slot slot, boolean planned);

  /** The next ranks to leave members that are drained. */
  default Ranks displaced() {
    return Ranks.none();
  }

  /** The next ranks whose move improves the balance. */
  default Ranks misplaced() {
    return Ranks.none();
  }

  /** Whether a new count is a {@link Recount}, which restarts all ranks. */
  default boolean recounts() {
    return false;
  }

  /** Those of the ranks that can start again while the count changes. */
  default Ranks restartable(Ranks ranks) {
    return ranks;
  }

  /** Arranges another attempt after {@code member} has refused a start. */
  Slot onRefused(Slot slot, Member member, Cause cause);

  /** Called before the observations of a plan are applied. */
  default void review() {}

  default void onFailure(Slot failed, Cause cause) {}

  default void onHungStart(Slot hung, Cause cause) {}

  /** Whether a failed rank is about to leave its member without a back-off. */
  default boolean hasBetterMember(Slot failed) {
    return false;
  }

  /** Those of the failed ranks that start at once on the member that {@link #divide} has chosen. */
  default Ranks withoutBackoff(Ranks failed) {
    return Ranks.none();
  }
}
