package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Ranks;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Ranks that are in the same state. */
public record Group<S>(Ranks ranks, S state) {

  /** The ranks of the groups whose state passes {@code test}. */
  public static <S> Ranks ranksOf(List<Group<S>> groups, Predicate<? super S> test) {
    List<Ranks> parts = new ArrayList<>();
    for (Group<S> group : groups) {
      if (test.test(group.state)) {
        parts.add(group.ranks);
      }
    }
    return union(parts);
  }

  /** Joins the halves first, so that no rank is copied once for each part. */
  static Ranks union(List<Ranks> parts) {
    if (parts.size() < 2) {
      return parts.isEmpty() ? Ranks.none() : parts.get(0);
    }
    int half = parts.size() / 2;
    return union(parts.subList(0, half)).union(union(parts.subList(half, parts.size())));
  }
}
