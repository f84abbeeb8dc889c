package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.RankMap;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Change.Stage;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The slots of a mesh, which are found by rank, by {@linkplain SlotState state} or by time, without
 * a look at the others. Immutable.
 */
public final class Slots {

  private static final ToLongFunction<Slot> START_TIME = Slots::startTime;

  private static final ToLongFunction<Slot> REST_TIME = Slots::restTime;

  private static final ToLongFunction<Slot> LAST_FAILURE = Slots::lastFailure;

  private static final ToLongFunction<Slot> LAST_ATTEMPT = Slots::lastAttempt;

  public static final Slots NONE =
      new Slots(
          new RankIndex<>(
              RankMap.empty(List.of(START_TIME, REST_TIME, LAST_FAILURE, LAST_ATTEMPT)),
              State::of));

  private final RankIndex<Slot, SlotState> index;

  /**
   * What the slots of one group have in common.
   *
   * @param current has its incarnation only while it is starting
   */
  private record State(
      Optional<Reason> reason,
      Optional<Stage> stage,
      int failures,
      boolean hasFailedByInput,
      boolean waitsAfterFailure,
      Status status,
      Outcome outcome,
      int version,
      int nextVersion,
      Instance current,
      Optional<Instance> candidate,
      Optional<Instance> replacement)
      implements SlotState {

    static State of(Slot slot) {
      return new State(
          slot.reason(),
          slot.stage(),
          slot.failures(),
          slot.hasFailedByInput(),
          slot.waitsAfterFailure(),
          slot.status(),
          slot.outcome(),
          slot.version(),
          slot.nextVersion(),
          slot.current().isStarting() ? slot.current() : slot.current().anonymous(),
          slot.candidate(),
          slot.replacement());
    }

    @Override
    public Optional<Instance> starting() {
      return current.isStarting() ? Optional.of(current) : Optional.empty();
    }
  }

  private Slots(RankIndex<Slot, SlotState> index) {
    this.index = index;
  }

  /** If two entries have the same rank, the first one counts. */
  static Slots of(List<Assignment> entries) {
    Slots slots = NONE;
    Ranks known = Ranks.none();
    for (Assignment one : entries) {
      slots = slots.adding(one.ranks().minus(known), one.slot());
      known = known.union(one.ranks());
    }
    return slots;
  }

  /** Gives a slot to ranks that have none. */
  Slots adding(Ranks ranks, Slot slot) {
    return new Slots(index.replace(ranks, null, slot));
  }

  Slots with(Assignment before, Slot next) {
    return new Slots(index.replace(before.ranks(), before.slot(), next));
  }

  Slots without(Assignment before) {
    return new Slots(index.replace(before.ranks(), before.slot(), null));
  }

  // By state

  /** Each state that a slot is in, with its ranks. */
  public List<Group<SlotState>> states() {
    return index.states();
  }

  public Ranks ranks(Predicate<SlotState> test) {
    return index.ranks(test);
  }

  /** Those of the ranks whose state passes {@code test}. */
  public Ranks ranks(Ranks among, Predicate<SlotState> test) {
    List<Ranks> parts = new ArrayList<>();
    for (Group<SlotState> group : states()) {
      if (test.test(group.state())) {
        parts.add(group.ranks().intersect(among));
      }
    }
    return Group.union(parts);
  }

  public int count(Predicate<SlotState> test) {
    int count = 0;
    for (Group<SlotState> group : states()) {
      count += test.test(group.state()) ? group.ranks().size() : 0;
    }
    return count;
  }

  public boolean anyMatch(Predicate<SlotState> test) {
    return count(test) > 0;
  }

  // By rank. These methods look at each different slot of the given ranks.

  public Optional<Slot> get(int rank) {
    return index.values().get(rank);
  }

  /** The different slots of these ranks, in the order of their first ranks. */
  public List<Assignment> of(Ranks ranks) {
    if (ranks.isEmpty()) {
      return List.of();
    }
    List<Assignment> found = new ArrayList<>();
    index.values().groups(ranks).forEach((slot, some) -> found.add(new Assignment(some, slot)));
    return found;
  }

  /** All different slots. There may be one for each rank, so this is not for the path of events. */
  public List<Assignment> all() {
    return of(Ranks.range(0, Integer.MAX_VALUE));
  }

  /** Those of the ranks whose slot passes {@code test}. */
  public Ranks select(Ranks among, Predicate<Slot> test) {
    return Group.union(
        of(among).stream().filter(one -> test.test(one.slot())).map(Assignment::ranks).toList());
  }

  /** Whether the slot of one of these ranks passes {@code test}. It stops at the first. */
  public boolean contains(Ranks among, Predicate<Slot> test) {
    return index.values().anyMatch(among, test);
  }

  /** About how many different slots there are. */
  public int entries() {
    return index.values().entries();
  }

  Ranks differences(Slots other) {
    return index.values().differences(other.index.values());
  }

  // By time

  /** Those of the ranks that await a start, and whose back-off is over. */
  public Ranks dueAt(long time, Ranks among) {
    return index.values().atMost(among, START_TIME, time);
  }

  /** When the first back-off of these ranks is over. */
  long firstDue(Ranks among) {
    return index.values().least(among, START_TIME);
  }

  /** As {@link #dueAt}, but also those that have waited for the shortest default back-off. */
  Ranks restedAt(long time, Ranks among) {
    return index.values().atMost(among, REST_TIME, time);
  }

  long firstRested(Ranks among) {
    return index.values().least(among, REST_TIME);
  }

  /** Those of the ranks that are restarting, and have no instance after {@code incarnation}. */
  Ranks untriedSince(long incarnation, Ranks among) {
    return index.values().atMost(among, LAST_ATTEMPT, incarnation);
  }

  /** The lowest incarnation of those of the ranks that are restarting. */
  long oldestAttempt(Ranks among) {
    return index.values().least(among, LAST_ATTEMPT);
  }

  /** Whether one of the ranks is steady, has not failed since {@code time}, and passes the test. */
  boolean containsHealthySince(long time, Ranks among, Predicate<Slot> test) {
    return index.values().anyMatch(among, LAST_FAILURE, time - 1, test);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Slots slots && differences(slots).isEmpty();
  }

  @Override
  public int hashCode() {
    return all().hashCode();
  }

  @Override
  public String toString() {
    return all().toString();
  }

  private static long startTime(Slot slot) {
    return slot.awaitsStart() ? slot.notBefore() : Long.MAX_VALUE;
  }

  private static long restTime(Slot slot) {
    return slot.awaitsStart()
        ? Math.min(slot.notBefore(), slot.failedAt() + RestartHistory.MIN_DELAY)
        : Long.MAX_VALUE;
  }

  private static long lastAttempt(Slot slot) {
    return slot.isRestarting() ? slot.current().incarnation() : Long.MAX_VALUE;
  }

  private static long lastFailure(Slot slot) {
    return slot.isSteady() ? slot.history().lastFailure() : Long.MAX_VALUE;
  }
}
