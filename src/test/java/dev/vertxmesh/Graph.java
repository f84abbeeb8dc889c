package dev.vertxmesh;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** A directed graph of names. */
final class Graph {

  private final Map<String, Set<String>> edges = new TreeMap<>();

  /** Adds both nodes, and an edge unless they are the same. */
  void add(String from, String to) {
    edges.computeIfAbsent(to, fresh -> new TreeSet<>());
    if (!from.equals(to)) {
      edges.computeIfAbsent(from, fresh -> new TreeSet<>()).add(to);
    }
  }

  Set<String> nodes() {
    return edges.keySet();
  }

  Set<String> successors(String node) {
    return edges.getOrDefault(node, Set.of());
  }

  /** The node, and all to which a path leads from it. */
  Set<String> reachable(String node) {
    Set<String> reached = new TreeSet<>();
    Deque<String> open = new ArrayDeque<>(Set.of(node));
    while (!open.isEmpty()) {
      String next = open.remove();
      if (reached.add(next)) {
        open.addAll(successors(next));
      }
    }
    return reached;
  }

  /** The strongly connected components that have more than {@code size} nodes. */
  Set<Set<String>> cyclesAbove(int size) {
    Map<String, Set<String>> reach = new TreeMap<>();
    nodes().forEach(node -> reach.put(node, reachable(node)));
    return nodes().stream()
        .map(
            node ->
                reach.get(node).stream()
                    .filter(other -> reach.get(other).contains(node))
                    .collect(Collectors.toCollection(TreeSet::new)))
        .filter(component -> component.size() > size)
        .collect(Collectors.toSet());
  }
}
