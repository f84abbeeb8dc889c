package dev.vertxmesh.reconciler;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.reconciler.Change.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The reconciler's decisions for the ranks of a mesh. Ranks with equal slots share an entry, so the
 * cost depends on how many different slots there are, not on the number of ranks.
 *
 * @param announced the shape that clients know
 * @param extent the extent of all ranks that have a slot; during scaling, the larger of the two
 *     extents
 * @param leftovers instances that no longer serve their ranks, and may still run
 * @param incarnation the highest incarnation used so far
 */
public record Assignments(
    Shape announced,
    Extent extent,
    List<Assignment> slots,
    List<Placed> leftovers,
    List<Exclusion> exclusions,
    long incarnation) {

  /** The slot of some ranks. */
  public record Assignment(Ranks ranks, Slot slot) {}

  /** The instance of some ranks. */
  public record Placed(Ranks ranks, Instance instance) {}

  /**
   * A host that gets no ranks of this mesh for a while.
   *
   * @param refused true if the host refused a start; false if an instance failed on it, in which
   *     case a rank that is down may still use it as a last resort
   */
  public record Exclusion(String node, String reason, long since, long until, boolean refused) {}

  /** The assignments of a new mesh, before anything is started. */
  public static Assignments of(Shape shape) {
    Slot slot =
        shape.size() == 0
            ? Slot.of(1, Instance.NONE, Slot.Outcome.REMOVED)
            : Slot.of(1, Instance.NONE, Slot.Outcome.NONE)
                .with(Change.of(Reason.SPAWN, "", 1, 0, 0));
    Ranks all = Ranks.range(0, shape.extent().ranks());
    return new Assignments(
        shape, shape.extent(), List.of(new Assignment(all, slot)), List.of(), List.of(), 0);
  }

  /** Builds the assignments of a running mesh whose previous controller did not store any. */
  public static Assignments adopted(
      Shape shape, List<Assignment> slots, Ranks restarting, long incarnation) {
    List<Assignment> all = new ArrayList<>();
    for (Assignment one : slots) {
      Slot slot = one.slot();
      Instance current = slot.current();
      Change restart =
          Change.of(Reason.FAILURE, "it is restarted", slot.version(), 0, 0)
              .replacing(current.incarnation() - (current.isStarting() ? 1 : 0));
      Ranks pending =
          current.isAlive() && !current.isStarting()
              ? Ranks.none()
              : one.ranks().intersect(restarting);
      all.add(new Assignment(pending, slot.with(restart)));
      all.add(new Assignment(one.ranks().minus(pending), slot));
    }
    all.removeIf(one -> one.ranks().isEmpty());
    return new Assignments(shape, shape.extent(), all, List.of(), List.of(), incarnation);
  }

  /** Returns a copy whose new incarnations are above {@code last}. */
  public Assignments after(long last) {
    return new Assignments(
        announced, extent, slots, leftovers, exclusions, Math.max(incarnation, last));
  }

  public Ranks ranks() {
    return Ranks.range(0, extent.ranks());
  }

  public Ranks ranks(Predicate<Slot> test) {
    return select(slots, test);
  }

  static Ranks select(List<Assignment> slots, Predicate<Slot> test) {
    List<Assignment> selected = slots.stream().filter(one -> test.test(one.slot())).toList();
    if (selected.size() == 1) {
      return selected.get(0).ranks();
    }
    Ranks.Builder ranks = Ranks.builder();
    selected.forEach(one -> ranks.addAll(one.ranks()));
    return ranks.build();
  }

  public boolean anyMatch(Predicate<Slot> test) {
    return slots.stream().anyMatch(one -> test.test(one.slot()));
  }

  public Optional<Slot> slotOf(int rank) {
    return slots.stream()
        .filter(one -> one.ranks().contains(rank))
        .findFirst()
        .map(one -> one.slot);
  }

  /** All instances that may be running: the current ones, replacements and leftovers. */
  public List<Placed> instances() {
    List<Placed> all = new ArrayList<>(leftovers);
    for (Assignment one : slots) {
      if (one.slot().current().isAlive()) {
        all.add(new Placed(one.ranks(), one.slot().current()));
      }
      one.slot()
          .replacement()
          .filter(Instance::isAlive)
          .ifPresent(next -> all.add(new Placed(one.ranks(), next)));
    }
    return all;
  }
}
