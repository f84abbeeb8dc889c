package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.RankMap;
import dev.vertxmesh.model.Ranks;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * An immutable map from ranks to values, together with the ranks of each of the few states that
 * those values are in.
 */
final class RankIndex<V, S> {

  private final RankMap<V> values;
  private final Function<V, S> stateOf;
  private final List<Group<S>> states;

  /** The hash of each state. An outage has hundreds of states, which are slow to compare. */
  private final List<Integer> hashes;

  RankIndex(RankMap<V> empty, Function<V, S> stateOf) {
    this(empty, stateOf, List.of(), List.of());
  }

  private RankIndex(
      RankMap<V> values, Function<V, S> stateOf, List<Group<S>> states, List<Integer> hashes) {
    this.values = values;
    this.stateOf = stateOf;
    this.states = states;
    this.hashes = hashes;
  }

  RankMap<V> values() {
    return values;
  }

  /** Each state with its ranks, which are never empty. */
  List<Group<S>> states() {
    return states;
  }

  Ranks ranks(Predicate<? super S> test) {
    return Group.ranksOf(states, test);
  }

  /** Gives {@code next} to ranks that have the value {@code before}; null stands for no value. */
  RankIndex<V, S> replace(Ranks ranks, V before, V next) {
    if (ranks.isEmpty()) {
      return this;
    }
    List<Group<S>> moved = new ArrayList<>(states);
    List<Integer> movedHashes = new ArrayList<>(hashes);
    if (before != null) {
      int index = indexOf(stateOf.apply(before), moved, movedHashes);
      Ranks left = moved.get(index).ranks().minus(ranks);
      if (left.isEmpty()) {
        moved.remove(index);
        movedHashes.remove(index);
      } else {
        moved.set(index, new Group<>(left, moved.get(index).state()));
      }
    }
    if (next == null) {
      return new RankIndex<>(values.without(ranks), stateOf, moved, movedHashes);
    }
    S state = stateOf.apply(next);
    int index = indexOf(state, moved, movedHashes);
    if (index < 0) {
      moved.add(new Group<>(ranks, state));
      movedHashes.add(state.hashCode());
    } else {
      moved.set(index, new Group<>(moved.get(index).ranks().union(ranks), state));
    }
    return new RankIndex<>(values.with(ranks, next), stateOf, moved, movedHashes);
  }

  /** Searches from the end, where the states of the latest changes are. */
  private static <S> int indexOf(S state, List<Group<S>> states, List<Integer> hashes) {
    int hash = state.hashCode();
    int index = states.size() - 1;
    while (index >= 0 && (hashes.get(index) != hash || !states.get(index).state().equals(state))) {
      index--;
    }
    return index;
  }
}
