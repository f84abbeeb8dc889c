package dev.vertxmesh.controller.port;

import dev.vertxmesh.model.RankMap;
import dev.vertxmesh.model.Ranks;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The requests that wait for ranks. Those of some ranks are found without a look at the others. */
public final class ByRank<T> {

  private final Map<T, Ranks> all = new LinkedHashMap<>();
  private RankMap<List<T>> index = RankMap.empty();

  public void add(T request, Ranks ranks) {
    all.put(request, ranks);
    Map<List<T>, Ranks> earlier = index.groups(ranks);
    index = index.with(ranks, List.of(request));
    earlier.forEach(
        (others, shared) ->
            index =
                index.with(shared, Stream.concat(others.stream(), Stream.of(request)).toList()));
  }

  public void remove(T request) {
    Ranks ranks = all.remove(request);
    if (ranks == null) {
      return;
    }
    index
        .groups(ranks)
        .forEach(
            (requests, shared) -> {
              List<T> others = new ArrayList<>(requests);
              others.remove(request);
              index = others.isEmpty() ? index.without(shared) : index.with(shared, others);
            });
  }

  /** The requests that wait for any of these ranks. */
  public List<T> of(Ranks ranks) {
    Set<T> found = new LinkedHashSet<>();
    index.groups(ranks).keySet().forEach(found::addAll);
    return List.copyOf(found);
  }

  public List<T> all() {
    return List.copyOf(all.keySet());
  }
}
