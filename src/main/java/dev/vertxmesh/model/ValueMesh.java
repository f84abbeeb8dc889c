package dev.vertxmesh.model;

import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * One value for each rank of a mesh.
 *
 * @param values in the order of the ranks; at least one, none null
 */
public record ValueMesh<T>(List<T> values) implements Iterable<T> {

  public ValueMesh {
    values = List.copyOf(values);
    if (values.isEmpty()) {
      throw new IllegalArgumentException("a mesh of values has at least 1 rank");
    }
  }

  /** How many ranks there are, at least 1. */
  public int ranks() {
    return values.size();
  }

  public T get(int rank) {
    if (rank < 0 || rank >= ranks()) {
      throw new IllegalArgumentException(
          "there is no rank %s: the ranks are 0 to %s".formatted(rank, ranks() - 1));
    }
    return values.get(rank);
  }

  @Override
  public Iterator<T> iterator() {
    return values.iterator();
  }

  public Ranks ranksOf(Predicate<? super T> kind) {
    return Ranks.of(IntStream.range(0, ranks()).filter(rank -> kind.test(get(rank))).toArray());
  }
}
