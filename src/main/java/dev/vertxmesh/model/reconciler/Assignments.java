package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Change.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The reconciler's decisions for the ranks of a mesh.
 *
 * @param announced the shape that clients know
 * @param extent the extent of all ranks that have a slot; during scaling, the larger of the two
 *     extents
 * @param incarnation the highest incarnation used so far
 */
public record Assignments(
    Shape announced,
    Extent extent,
    Slots slots,
    Leftovers leftovers,
    List<Exclusion> exclusions,
    long incarnation,
    Pace pace) {

  /** The assignments as plain lists, in which they are stored. */
  public record Listed(
      Shape announced,
      Extent extent,
      List<Assignment> slots,
      List<Placed> leftovers,
      List<Exclusion> exclusions,
      long incarnation) {

    public Assignments indexed() {
      return new Assignments(
          announced,
          extent,
          Slots.of(slots),
          Leftovers.of(leftovers),
          exclusions,
          incarnation,
          Pace.NONE);
    }
  }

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
        shape,
        shape.extent(),
        Slots.of(List.of(new Assignment(all, slot))),
        Leftovers.NONE,
        List.of(),
        0,
        Pace.NONE);
  }

  /** Returns a copy whose new incarnations are above {@code last}. */
  public Assignments after(long last) {
    return new Assignments(
        announced, extent, slots, leftovers, exclusions, Math.max(incarnation, last), pace);
  }

  public Ranks ranks() {
    return Ranks.range(0, extent.ranks());
  }

  public Listed listed() {
    return new Listed(announced, extent, slots.all(), leftovers.all(), exclusions, incarnation);
  }

  /** The ranks whose slots or leftovers differ from those of {@code earlier}. */
  public Ranks changedSince(Assignments earlier) {
    return slots.differences(earlier.slots).union(leftovers.differences(earlier.leftovers));
  }

  /** The states of all instances that may be running: leftovers, current ones and replacements. */
  public List<Group<InstanceState>> instanceStates() {
    List<Group<InstanceState>> all = new ArrayList<>(leftovers.states());
    for (Group<SlotState> one : slots.states()) {
      if (one.state().current().isAlive()) {
        all.add(new Group<>(one.ranks(), one.state().current()));
      }
      one.state()
          .replacement()
          .filter(Instance::isAlive)
          .ifPresent(next -> all.add(new Group<>(one.ranks(), next)));
    }
    return all;
  }

  /** The ranks that may have a running instance whose state passes {@code test}. */
  public Ranks ranksWithInstance(Predicate<InstanceState> test) {
    return Group.ranksOf(instanceStates(), test);
  }

  /** The instances of these ranks that may be running. */
  public List<Placed> instancesOf(Ranks ranks) {
    List<Placed> all = new ArrayList<>(leftovers.of(ranks));
    for (Assignment one : slots.of(ranks)) {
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

  /** All such instances. There may be one for each rank, so this is not for the path of events. */
  public List<Placed> instances() {
    return instancesOf(Ranks.range(0, Integer.MAX_VALUE));
  }

  /** The instances that are starting on the members that pass {@code test}. */
  public List<Placed> startingOn(Predicate<Member> test) {
    List<Placed> all =
        new ArrayList<>(leftovers.select(one -> one.isStarting() && test.test(one.member())));
    for (Group<SlotState> one : slots.states()) {
      Consumer<Instance> add =
          instance -> {
            if (instance.isStarting() && test.test(instance.member())) {
              all.add(new Placed(one.ranks(), instance));
            }
          };
      one.state().starting().ifPresent(add);
      one.state().replacement().ifPresent(add);
    }
    return all;
  }

  /**
   * The instances of these ranks to start or to stop. Each stays a step until its result is
   * observed, and may be sent any number of times.
   */
  public List<Placed> stepsOf(Ranks ranks) {
    return instancesOf(ranks).stream()
        .filter(placed -> !placed.instance().isUnreleased())
        .filter(
            placed ->
                placed.instance().stop().isPresent()
                    || placed.instance().status() == Status.NOT_EXIST)
        .toList();
  }
}
