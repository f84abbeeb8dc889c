package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.RankMap;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The instances that no longer serve their ranks, and may still run. They are found by rank or by
 * {@linkplain InstanceState state}, without a look at the others. Immutable.
 */
public final class Leftovers {

  static final Leftovers NONE =
      new Leftovers(
          new RankIndex<>(
              RankMap.empty(),
              instances -> instances.stream().<InstanceState>map(Instance::anonymous).toList()));

  /** The leftovers of each rank, oldest first. */
  private final RankIndex<List<Instance>, List<InstanceState>> index;

  private Leftovers(RankIndex<List<Instance>, List<InstanceState>> index) {
    this.index = index;
  }

  static Leftovers of(List<Placed> entries) {
    Leftovers leftovers = NONE;
    for (Placed one : entries) {
      leftovers = leftovers.with(one.ranks(), one.instance());
    }
    return leftovers;
  }

  Leftovers with(Ranks ranks, Instance instance) {
    RankIndex<List<Instance>, List<InstanceState>> next = index;
    Ranks first = ranks;
    for (Map.Entry<List<Instance>, Ranks> one : index.values().groups(ranks).entrySet()) {
      List<Instance> more =
          Stream.concat(one.getKey().stream(), Stream.of(instance)).distinct().toList();
      next = next.replace(one.getValue(), one.getKey(), more);
      first = first.minus(one.getValue());
    }
    return new Leftovers(next.replace(first, null, List.of(instance)));
  }

  Leftovers without(Ranks ranks, Instance instance) {
    RankIndex<List<Instance>, List<InstanceState>> next = index;
    for (Map.Entry<List<Instance>, Ranks> one : index.values().groups(ranks).entrySet()) {
      List<Instance> rest = one.getKey().stream().filter(other -> !other.equals(instance)).toList();
      next = next.replace(one.getValue(), one.getKey(), rest.isEmpty() ? null : rest);
    }
    return new Leftovers(next);
  }

  // By state

  public boolean isEmpty() {
    return index.states().isEmpty();
  }

  /** The states of the leftovers with their ranks. Those of one rank are in their order. */
  public List<Group<InstanceState>> states() {
    List<Group<InstanceState>> all = new ArrayList<>();
    for (Group<List<InstanceState>> group : index.states()) {
      group.state().forEach(state -> all.add(new Group<>(group.ranks(), state)));
    }
    return all;
  }

  public Ranks ranks(Predicate<InstanceState> test) {
    return index.ranks(states -> states.stream().anyMatch(test));
  }

  public boolean anyMatch(Predicate<InstanceState> test) {
    return states().stream().map(Group::state).anyMatch(test);
  }

  // By rank. These methods look at each different leftover that they return.

  /** The leftovers of these ranks, each with those of the ranks that have it. */
  public List<Placed> of(Ranks ranks) {
    if (isEmpty() || ranks.isEmpty()) {
      return List.of();
    }
    Map<Instance, Ranks> found = new LinkedHashMap<>();
    index
        .values()
        .groups(ranks)
        .forEach(
            (instances, some) -> instances.forEach(one -> found.merge(one, some, Ranks::union)));
    return found.entrySet().stream().map(one -> new Placed(one.getValue(), one.getKey())).toList();
  }

  /** The leftovers whose state passes {@code test}. */
  public List<Placed> select(Predicate<InstanceState> test) {
    return of(ranks(test)).stream().filter(one -> test.test(one.instance())).toList();
  }

  /** All leftovers. There may be one for each rank, so this is not for the path of events. */
  public List<Placed> all() {
    return select(any -> true);
  }

  Ranks differences(Leftovers other) {
    return index.values().differences(other.index.values());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Leftovers leftovers && differences(leftovers).isEmpty();
  }

  @Override
  public int hashCode() {
    return all().hashCode();
  }

  @Override
  public String toString() {
    return all().toString();
  }
}
